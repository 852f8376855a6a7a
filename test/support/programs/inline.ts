import { fork } from "node:child_process";
import { once } from "node:events";
import * as path from "node:path";
import type { EngineEvent } from "@pulumi/pulumi/automation";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import type { Stack } from "../stack";

export interface InlineResult {
  readonly succeeded: boolean;
  readonly events: readonly EngineEvent[];
  /** The CLI's output, with diffs. */
  readonly text: string;
  readonly warnings: string;
  readonly errors: string;
}

/**
 * Runs a TypeScript file as an inline Automation API program. Unlike the tests' language host, that forwards hooks and
 * the other recent resource options to the engine.
 */
export async function runInline(
  stack: Stack,
  command: "preview" | "up" | "up --continue-on-error" | "destroy",
  file: string,
  variables: Readonly<Record<string, string>> = {},
): Promise<InlineResult> {
  const child = fork(path.join(__dirname, "inline-runner.ts"), [command, file], {
    cwd: stack.folder,
    env: { ...stack.environment.env, ...stack.variables, ...variables },
    execArgv: ["--require", typescriptLoader],
    stdio: ["ignore", "ignore", "pipe", "ipc"],
  });
  let result: Omit<InlineResult, "warnings" | "errors"> | undefined;
  let errors = "";
  child.on("message", (message: InlineResult) => (result = message));
  child.stderr?.on("data", (part: Buffer) => (errors += part.toString()));
  await once(child, "close");
  if (result === undefined) throw new Error(`the inline program crashed:\n${errors}`);
  const diagnostics = result.events.flatMap(({ diagnosticEvent }) => diagnosticEvent ?? []);
  const textOf = (wanted: string) =>
    diagnostics.flatMap(({ severity, urn = "", message }) =>
      severity === wanted ? `${urn} ${message}` : [],
    );
  return { ...result, warnings: textOf("warning").join(""), errors: textOf("error").join("") };
}
