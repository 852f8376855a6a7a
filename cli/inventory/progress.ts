import type { Terminal } from "../command";
import { InterruptedError } from "../run-pulumi";

export type ProgressTerminal = Pick<Terminal, "err" | "interactive" | "interrupt">;

/** A terminal shows every 25th entry in one line. A log gets a line for every 1,000. */
const steps = { interactive: 25, log: 1000 };

const clearLine = "\r\u001b[K";

/** Reports a growing count on standard error. */
export class Progress {
  #shown = "";
  #isEnded = false;

  constructor(private readonly terminal: ProgressTerminal) {}

  /** @throws InterruptedError after Ctrl-C. */
  update(activity: string, count: number, total?: number): void {
    const { interactive, interrupt, err } = this.terminal;
    if (interrupt.aborted) throw new InterruptedError("Interrupted.");
    const step = Math.floor(count / steps[interactive ? "interactive" : "log"]);
    const key = `${activity} ${step}`;
    if (this.#isEnded || step === 0 || key === this.#shown) return;
    this.#shown = key;
    const text = `${activity}: ${count}${total === undefined ? "" : ` of ${total}`}`;
    err(interactive ? clearLine + text : `${text}\n`);
  }

  end(): void {
    this.#isEnded = true;
    if (this.terminal.interactive && this.#shown !== "") this.terminal.err(clearLine);
  }
}
