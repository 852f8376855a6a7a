import { runCommandLine } from "../../../cli/commands";

/** Runs `pulumi-cosi graph` and returns its output and exit code. */
export async function graph(
  args: readonly string[],
  input?: string,
): Promise<{ code: number; out: string; err: string }> {
  let [out, err] = ["", ""];
  const code = await runCommandLine(["graph", ...args], {
    out: (text) => (out += text),
    err: (text) => (err += text),
    input: input === undefined ? undefined : () => Promise.resolve(input),
    interactive: false,
    environment: { PATH: "" },
    interrupt: new AbortController().signal,
  });
  return { code, out, err };
}
