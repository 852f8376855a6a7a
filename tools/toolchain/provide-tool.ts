import type { GoProfile } from "./go-profile";
import type { Tool } from "./tool";
import type { Report, ToolSource } from "./tool-source";

/** An installed, working tool. */
export interface ProvidedTool {
  readonly name: string;
  readonly version: string;
  /** Absolute path of the program. */
  readonly path: string;
  /** Where it came from: "yours", "cache", "release", "built". */
  readonly source: string;
  /** Set if it was compiled on this machine. */
  readonly profile?: GoProfile;
}

/** A tool that this machine lacks, for the line that lists what a test run has skipped. */
export interface MissingTool {
  readonly name: string;
  /** How to get it, in a few words. Tools with the same remedy are listed together. */
  readonly remedy: string;
}

/** No source has the tool. The message lists each failure and its remedy. */
export class ToolUnavailableError extends Error {
  override readonly name = "ToolUnavailableError";

  constructor(
    readonly tool: MissingTool,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/**
 * Returns the tool from the first source that has it.
 *
 * @throws ToolUnavailableError if none has it.
 */
export async function provideFrom(
  sources: readonly ToolSource[],
  tool: Tool,
  report: Report,
): Promise<ProvidedTool> {
  const tried: string[] = [];
  const remedies: string[] = [];
  for (const source of sources) {
    const answer = await source.find(tool, report);
    if (answer.path !== undefined) {
      return { name: tool.name, ...answer, source: source.label };
    }
    tried.push(`  - ${source.description}: ${answer.reason}`);
    if (answer.remedy !== undefined) remedies.push(answer.remedy);
  }
  throw new ToolUnavailableError(
    { name: tool.name, remedy: tool.conda === undefined ? "install Go" : "install micromamba" },
    [
      `${tool.name} ${tool.version} is unavailable. Tried, in this order:`,
      ...tried,
      "To fix this, do one of the following:",
      ...remedies.map((remedy) => `  - ${remedy}`),
    ].join("\n"),
  );
}
