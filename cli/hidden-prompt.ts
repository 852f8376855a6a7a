import { createInterface } from "node:readline";
import { Writable } from "node:stream";

/** Asks for one line on the terminal without echoing it. Returns `undefined` on Ctrl-D or an interrupt. */
export function askHidden(question: string, interrupt: AbortSignal): Promise<string | undefined> {
  const output = new Writable({
    write: (_chunk, _encoding, done) => {
      done();
    },
  });
  const reader = createInterface({ input: process.stdin, output, terminal: true, signal: interrupt });
  process.stderr.write(question);
  return new Promise((resolve) => {
    reader.once("line", (line) => {
      resolve(line);
      reader.close();
    });
    // While the echo is off, the terminal passes Ctrl-C as a character instead of sending the signal.
    reader.once("SIGINT", () => process.emit("SIGINT"));
    reader.once("close", () => {
      process.stderr.write("\n");
      resolve(undefined);
    });
  });
}
