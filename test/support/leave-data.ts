import assert from "node:assert/strict";
import type { Stack } from "../../tools/local/stack";

/** The `pulumi config set` command of a `DataLeftBehind` error, with the old data and its successor. */
export const leaveDataCommand =
  /pulumi config set --path 'cosi:leaveData\["([^"]+)"\]' '?([^']+?)'? --plaintext/;

/** The value of `cosi:leaveData` after the user has run the command in this output. */
export function printedMove(output: string): Record<string, string> {
  const [, old, successor] = leaveDataCommand.exec(output) ?? [];
  assert.ok(
    old !== undefined && successor !== undefined,
    `The output has no command to leave data:\n${output}`,
  );
  return { [old]: successor };
}

/** Runs the `pulumi config set` command in this output. */
export async function runPrintedCommand(stack: Pick<Stack, "succeed">, output: string): Promise<void> {
  for (const [old, successor] of Object.entries(printedMove(output))) await leaveData(stack, old, successor);
}

/** Adds a move to a stack's configuration. @param successor The name of the new data or of its resource. */
export async function leaveData(
  stack: Pick<Stack, "succeed">,
  old: string,
  successor: string,
): Promise<void> {
  await stack.succeed(["config", "set", "--path", `cosi:leaveData["${old}"]`, successor, "--plaintext"]);
}

/** The JSON of a preview without the stack's configuration, so that a review fails on the configured moves too. */
export function withoutConfiguration(preview: string): string {
  return JSON.stringify({ ...(JSON.parse(preview) as object), config: {} });
}
