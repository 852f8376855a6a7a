import type { ReleaseRecipe } from "./release/release";

/** How a tool is built from its pinned Go module. */
export interface GoRecipe {
  /** The folder below tools/go that holds go.mod and go.sum. */
  readonly module: string;
  /** The main package, as an import path or `.`. */
  readonly package: string;
  /** Linker flags. */
  readonly ldflags: string;
  /**
   * Files of a required module that the main package embeds: they are copied beside it, and the module's folder is
   * built as a copy outside the repository.
   */
  readonly embedded?: {
    readonly module: string;
    /** Relative to the module's root. */
    readonly files: readonly string[];
    /** A JSON file among them whose top-level `version` becomes the tool's version. */
    readonly versioned: string;
  };
  /** A file of a required module that the program needs in its own folder. Its path is relative to the module's root. */
  readonly beside?: { readonly module: string; readonly file: string };
}

/** A tool's package on conda-forge. */
export interface CondaRecipe {
  readonly package: string;
  readonly version: string;
  /** @default the name of the tool */
  readonly program?: string;
  /** Other packages to install with it, in the same version unless they are written as `name==version`. */
  readonly companions?: readonly string[];
}

/** Where to look for a tool that the user installed. */
export type InstallLocation =
  | {
      /** In the folder that an environment variable names, or on PATH. */
      readonly kind: "path";
      readonly folderVariable?: string;
      readonly versionArguments: readonly string[];
      /** The oldest supported version. */
      readonly minimum: string;
    }
  /** Beside another installed tool from the same release. */
  | {
      readonly kind: "beside";
      readonly tool: string;
      readonly place: InstallLocation & { readonly kind: "path" };
    }
  /** Among the installed plugins of Pulumi, in exactly the tool's version. */
  | { readonly kind: "pulumi-plugin"; readonly plugin: string }
  /** Never installed, because it is part of this repository or for another `reason`. */
  | { readonly kind: "own"; readonly reason?: string };

/** A program that the demo and the tests run. */
export interface Tool {
  /** The file name of the program. */
  readonly name: string;
  /** The version that is built here. */
  readonly version: string;
  readonly user: InstallLocation;
  /** The official release, whose version may differ from the one that is built. */
  readonly release: ReleaseRecipe;
  readonly conda?: CondaRecipe;
  readonly go?: GoRecipe;
}

/** A tool that can be built with Go. */
export type GoTool = Tool & { readonly go: GoRecipe };

export function isGoTool(tool: Tool): tool is GoTool {
  return tool.go !== undefined;
}
