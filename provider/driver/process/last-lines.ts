const keptBytes = 16 * 1024;
const keptLines = 20;

/** The command that requests the driver's last output from the supervisor. */
export const linesCommand = "lines";

/** Keeps the tail of a stream in bounded memory. */
export class LastLines {
  /** One character for each byte. Strings make V8 collect garbage early, whereas buffers alone pile up to 64 MB. */
  #kept = "";
  #cut = false;

  add(chunk: Buffer): void {
    this.#cut ||= this.#kept.length + chunk.length > keptBytes;
    this.#kept = (this.#kept + chunk.toString("latin1")).slice(-keptBytes);
  }

  /** Returns up to 20 lines. A truncated first line is dropped, because a partial secret cannot be masked. */
  get(): string[] {
    const lines = Buffer.from(this.#kept, "latin1").toString().split("\n");
    return lines
      .slice(this.#cut ? 1 : 0)
      .filter((line) => line.trim() !== "")
      .slice(-keptLines);
  }
}

/** How the report of an exit, which precedes these lines, names the status. */
export function exitStatus(code: number | null): string {
  return `exit status ${code ?? "unknown"}`;
}
