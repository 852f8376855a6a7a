import { runCommandLine } from "../../../cli/commands";

/** Runs `pulumi-cosi review` and returns its output and exit code. */
export async function reviewOf(
  args: readonly string[],
  input = "",
): Promise<{ code: number; out: string; err: string }> {
  let [out, err] = ["", ""];
  const code = await runCommandLine(["review", ...args], {
    out: (text) => (out += text),
    err: (text) => (err += text),
    input: () => Promise.resolve(input),
    interactive: false,
    environment: process.env,
    interrupt: new AbortController().signal,
  });
  return { code, out, err };
}
