import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import {
  createPulumiEnvironment,
  type PulumiEnvironment,
  type PulumiEnvironmentOptions,
} from "../toolchain/pulumi-environment";

const repository = path.join(__dirname, "..", "..");

/** The result of a CLI command. */
export interface CommandResult {
  readonly code: number;
  /** Standard output, followed by standard error. */
  readonly text: string;
}

/** The fields of a preview step that tests read. */
export interface PreviewStep {
  readonly op: string;
  readonly urn: string;
  readonly replaceReasons?: readonly string[];
}

export interface ExportedResource {
  readonly urn: string;
  readonly id?: string;
  readonly type: string;
  /** URN. */
  readonly parent?: string;
  readonly initErrors?: readonly string[];
  readonly inputs?: Readonly<Record<string, unknown>>;
  readonly outputs?: Readonly<Record<string, unknown>>;
}

/** A program and its stack in a temporary folder, run by the real CLI with a file backend. */
export class Stack {
  protected constructor(
    readonly environment: PulumiEnvironment,
    readonly folder: string,
    readonly variables: Readonly<Record<string, string>>,
  ) {}

  /**
   * @param program A folder in `examples/`, or the source of an `index.ts`.
   * @param variables Additional environment variables for the CLI.
   */
  static async create(
    program: { example: string } | { source: string },
    variables: Readonly<Record<string, string>> = {},
    options: Pick<PulumiEnvironmentOptions, "kubernetesPlugin"> = {},
  ): Promise<Stack> {
    const environment = await createPulumiEnvironment(options);
    const folder = path.join(environment.folder, "program");
    if ("example" in program) {
      fs.cpSync(path.join(repository, "examples", program.example), folder, { recursive: true });
    } else {
      fs.mkdirSync(folder);
      fs.writeFileSync(path.join(folder, "Pulumi.yaml"), "name: program\nruntime: nodejs\n");
      fs.writeFileSync(path.join(folder, "package.json"), '{ "main": "index.ts" }');
      fs.writeFileSync(path.join(folder, "index.ts"), program.source);
    }
    fs.rmSync(path.join(folder, "node_modules"), { recursive: true, force: true });
    fs.symlinkSync(path.join(repository, "node_modules"), path.join(folder, "node_modules"));
    linkPlugin();
    const stack = new this(environment, folder, variables);
    await stack.succeed(["stack", "init", "test"]);
    return stack;
  }

  /** Replaces the program. */
  write(source: string): void {
    fs.writeFileSync(path.join(this.folder, "index.ts"), source);
  }

  /** Runs a command and returns its result, even if it fails. */
  run(args: readonly string[], variables: Readonly<Record<string, string>> = {}): Promise<CommandResult> {
    return new Promise((resolve) => {
      execFile(
        this.environment.pulumi,
        ["--non-interactive", ...args],
        {
          cwd: this.folder,
          env: { ...this.environment.env, ...this.variables, ...variables },
          maxBuffer: 64 * 1024 * 1024,
        },
        (error, stdout, stderr) => {
          const code = error === null ? 0 : typeof error.code === "number" ? error.code : 1;
          resolve({ code, text: stdout + stderr });
        },
      );
    });
  }

  /** Runs a command that must succeed, and returns its output. */
  async succeed(args: readonly string[], variables: Readonly<Record<string, string>> = {}): Promise<string> {
    const { code, text } = await this.run(args, variables);
    if (code !== 0) throw new Error(`pulumi ${args.join(" ")} exited with ${code}:\n${text}`);
    return text;
  }

  /** Runs a command that must fail, and returns its output. */
  async fail(args: readonly string[], variables: Readonly<Record<string, string>> = {}): Promise<string> {
    const { code, text } = await this.run(args, variables);
    if (code === 0) throw new Error(`pulumi ${args.join(" ")} succeeded but was expected to fail:\n${text}`);
    return text;
  }

  up(variables?: Readonly<Record<string, string>>): Promise<string> {
    return this.succeed(["up", "--yes", "--skip-preview"], variables);
  }

  destroy(variables?: Readonly<Record<string, string>>): Promise<string> {
    return this.succeed(["destroy", "--yes", "--skip-preview"], variables);
  }

  /** The steps of a preview, without unchanged resources. */
  async plannedSteps(variables?: Readonly<Record<string, string>>): Promise<PreviewStep[]> {
    const text = await this.succeed(["preview", "--json"], variables);
    const { steps } = JSON.parse(text.slice(text.indexOf("{"), text.lastIndexOf("\n}") + 2)) as {
      steps: PreviewStep[];
    };
    return steps.filter(({ op }) => op !== "same");
  }

  /** The exported state, parsed and as JSON. */
  async state(): Promise<{ resources: readonly ExportedResource[]; text: string }> {
    const text = await this.succeed(["stack", "export"]);
    const exported = JSON.parse(text) as { deployment: { resources?: ExportedResource[] } };
    return { resources: exported.deployment.resources ?? [], text };
  }

  /** Stack outputs, secrets shown. */
  async outputs(): Promise<Readonly<Record<string, unknown>>> {
    return JSON.parse(await this.succeed(["stack", "output", "--json", "--show-secrets"])) as Record<
      string,
      unknown
    >;
  }

  async remove(): Promise<void> {
    await this.environment.remove();
  }
}

/** npm links the plugin only if `dist/` existed at the install, which it does not in a fresh checkout. */
function linkPlugin(): void {
  const link = path.join(repository, "node_modules", ".bin", "pulumi-resource-cosi");
  try {
    fs.symlinkSync(path.join("..", "..", "dist", "components", "plugin", "main.js"), link);
  } catch (error) {
    if (!(error instanceof Error && "code" in error && error.code === "EEXIST")) throw error;
  }
}
