import type { Terminal } from "../command";
import { InterruptedError } from "../run-pulumi";

export type ProgressTerminal = Pick<Terminal, "err" | "interactive" | "interrupt">;

/** A terminal rewrites one line, and a log gets a new one. A step that ends sooner prints nothing. */
const intervalMs = { interactive: 250, log: 5000 };

const clearLine = "\r\u001b[K";

/** Reports a growing count on standard error, also while the store does not respond. Call {@link end} in any case. */
export class Progress {
  readonly #timer: NodeJS.Timeout;
  #count = 0;
  #isShown = false;

  constructor(
    private readonly terminal: ProgressTerminal,
    activity: string,
    total?: number,
  ) {
    const { interactive, err } = terminal;
    this.#timer = setInterval(
      () => {
        const text = `${activity}: ${this.#count}${total === undefined ? "" : ` of ${total}`}`;
        err(interactive ? clearLine + text : `${text}\n`);
        this.#isShown = true;
      },
      intervalMs[interactive ? "interactive" : "log"],
    );
  }

  /** @throws InterruptedError after Ctrl-C. */
  update(count: number): void {
    if (this.terminal.interrupt.aborted) throw new InterruptedError("Interrupted.");
    this.#count = count;
  }

  end(): void {
    clearInterval(this.#timer);
    if (this.terminal.interactive && this.#isShown) this.terminal.err(clearLine);
  }
}
