import type { GoProfile } from "./go-profile";
import type { Tool } from "./tool";

/** The tool's location, or the reason why the source cannot provide it. */
export type Answer =
  | { readonly path: string; readonly version: string; readonly profile?: GoProfile }
  | {
      readonly path?: undefined;
      /** Shown after the source's description. */
      readonly reason: string;
      /** What the user can do about it. */
      readonly remedy?: string;
    };

/** Logs one progress line. */
export type Report = (text: string) => void;

/** One place that a tool can come from. */
export interface ToolSource {
  /** A short label, shown beside the tool's version. */
  readonly label: string;
  /** Where it looks, for the error message. */
  readonly description: string;
  /** Looks for the tool. Does not throw if it is missing, outdated or broken. */
  find(tool: Tool, report: Report): Promise<Answer>;
}

/** Whether `PULUMI_COSI_TOOLS_OFFLINE` turns downloads off. */
export function isOffline(environment: Readonly<NodeJS.ProcessEnv>): boolean {
  return !["", "0", "false"].includes(environment["PULUMI_COSI_TOOLS_OFFLINE"] ?? "");
}
