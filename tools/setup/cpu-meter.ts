import { readdirSync, readFileSync } from "node:fs";

const INTERVAL_MS = 250;
/** `sysconf(_SC_CLK_TCK)` of every Linux that Node.js runs on. */
const TICKS_PER_SECOND = 100;

/** The last reading of a process, in ticks. */
interface Usage {
  own: number;
  /** What the kernel has added up for the children that the process waited for. */
  reaped: number;
  hasExited: boolean;
  readonly children: Usage[];
}

/**
 * Measures the CPU time of this process and its descendants. The kernel counts a child only if its parent waits for it,
 * which leaves out Pulumi's plugins and detached drivers. So the meter also samples /proc, and misses only what such a
 * process uses after its last sample. Without /proc, it measures only this process.
 */
export class CpuMeter {
  readonly #root: Usage = { own: 0, reaped: 0, hasExited: false, children: [] };
  readonly #running = new Map([[process.pid, this.#root]]);
  /** The processes that are known not to be descendants. */
  #others = new Set<number>();
  /** The ticks of the children that had exited before the first sample. */
  readonly #earlier = readStat(process.pid)?.reaped ?? 0;

  constructor() {
    setInterval(() => {
      this.#sample();
    }, INTERVAL_MS).unref();
  }

  /** The seconds since this process started. */
  seconds(): number {
    this.#sample();
    const { user, system } = process.cpuUsage();
    const root = { ...this.#root, own: this.#earlier, reaped: this.#root.reaped - this.#earlier };
    return (user + system) / 1e6 + ticksOf(root) / TICKS_PER_SECOND;
  }

  #sample(): void {
    const pids = processIds();
    const others = new Set(pids.filter((pid) => this.#others.has(pid)));
    const stats = new Map(pids.filter((pid) => !others.has(pid)).map((pid) => [pid, readStat(pid)]));
    // IDs wrap around, so a child can come before its parent.
    const usageOf = (pid: number): Usage | undefined => {
      const known = this.#running.get(pid);
      const stat = stats.get(pid);
      if (known !== undefined || stat === undefined) return known;
      const parent = usageOf(stat.parent);
      if (parent === undefined) return undefined;
      const usage = { own: 0, reaped: 0, hasExited: false, children: [] };
      parent.children.push(usage);
      this.#running.set(pid, usage);
      return usage;
    };
    for (const pid of stats.keys()) if (usageOf(pid) === undefined) others.add(pid);
    this.#others = others;
    for (const [pid, usage] of this.#running) {
      const stat = stats.get(pid);
      Object.assign(usage, stat ?? { hasExited: true });
      if (usage.hasExited) this.#running.delete(pid);
    }
  }
}

/** The kernel's sum and the samples are both lower bounds for the children that have exited. */
function ticksOf({ own, reaped, children }: Usage): number {
  const sum = (count: (child: Usage) => number) => children.reduce((all, child) => all + count(child), 0);
  const running = sum((child) => (child.hasExited ? 0 : ticksOf(child)));
  const exited = sum((child) => (child.hasExited ? ticksOf(child) : 0));
  return own + running + Math.max(reaped, exited);
}

function processIds(): number[] {
  try {
    return readdirSync("/proc").map(Number).filter(Number.isInteger);
  } catch {
    return [];
  }
}

/** Returns `undefined` if the process has exited. */
function readStat(pid: number): { parent: number; own: number; reaped: number } | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The program's name, in parentheses, can contain any character.
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    const field = (index: number) => Number(fields[index]);
    return { parent: field(1), own: field(11) + field(12), reaped: field(13) + field(14) };
  } catch {
    return undefined;
  }
}
