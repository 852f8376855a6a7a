import * as fs from "node:fs";
import * as path from "node:path";

/** A driver that the package started, its supervisor, or a Pulumi process. */
export type ProcessRole = "driver" | "supervisor" | "pulumi";

/** A snapshot of a running process. */
export interface SeenProcess {
  readonly role: ProcessRole;
  /** Space-separated arguments. */
  readonly command: string;
  /** `NAME=value` entries. */
  readonly environment: readonly string[];
}

/** A file or folder that the package created in the run's temporary folder. */
export interface SeenEntry {
  readonly path: string;
  readonly mode: number;
  readonly isFolder: boolean;
}

/** In milliseconds. */
const interval = 150;
/** In bytes. Larger files are executables or archives. */
const largestFile = 1024 * 1024;
/** Prefix of the folders that the package creates. */
const ownPrefix = "cosi-";

/** Samples the processes and temporary files of running commands. */
export class ProcessWatch {
  /** Processes that predate the command. They are skipped because inspecting them is expensive. */
  #earlier: ReadonlySet<string> = new Set();
  readonly #processes = new Map<string, SeenProcess>();
  readonly #files = new Map<string, string>();
  readonly #own = new Map<string, SeenEntry>();

  /**
   * @param mark An environment entry, such as `HOME=…`, that identifies the run's processes.
   * @param temporary The run's temporary folder.
   */
  constructor(
    private readonly mark: string,
    private readonly temporary: string,
  ) {}

  get processes(): readonly SeenProcess[] {
    return [...this.#processes.values()];
  }

  /** Every observed version of each temporary file, by path. */
  get files(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.#files);
  }

  get ownEntries(): readonly SeenEntry[] {
    return [...this.#own.values()];
  }

  async during<Result>(action: () => Promise<Result>): Promise<Result> {
    this.#earlier = new Set(processIds());
    const timer = setInterval(() => {
      this.#look();
    }, interval);
    try {
      return await action();
    } finally {
      clearInterval(timer);
      this.#look();
    }
  }

  #look(): void {
    for (const pid of processIds()) {
      if (!this.#earlier.has(pid))
        ignoringAbsence(() => {
          this.#lookAt(pid);
        });
    }
    this.#lookInto(this.temporary, false);
  }

  #lookAt(pid: string): void {
    const read = (file: string) => fs.readFileSync(`/proc/${pid}/${file}`, "utf8");
    const variables = read("environ");
    const environment = variables.split("\0");
    if (!environment.includes(this.mark)) return;
    const command = read("cmdline").replaceAll("\0", " ").trim();
    // After an exec between the two reads, the command would get its parent's environment. The next look sees both anew.
    if (read("environ") !== variables) return;
    const seen = { role: roleOf(command, environment), command, environment };
    this.#processes.set(JSON.stringify(seen), seen);
  }

  #lookInto(folder: string, own: boolean): void {
    ignoringAbsence(() => {
      for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
        const file = path.join(folder, entry.name);
        const isOwn = own || entry.name.startsWith(ownPrefix);
        ignoringAbsence(() => {
          const { mode, size, mtimeMs } = fs.lstatSync(file);
          if (isOwn) {
            const seen = { path: file, mode: mode & 0o777, isFolder: entry.isDirectory() };
            this.#own.set(`${file} ${seen.mode}`, seen);
          }
          if (entry.isFile() && size <= largestFile) {
            const id = `${file} of ${mtimeMs}, ${size} bytes`;
            if (!this.#files.has(id)) this.#files.set(id, fs.readFileSync(file, "latin1"));
          }
        });
        if (entry.isDirectory()) this.#lookInto(file, isOwn);
      }
    });
  }
}

function processIds(): string[] {
  return fs.readdirSync("/proc").filter((entry) => /^\d+$/.test(entry));
}

function roleOf(command: string, environment: readonly string[]): ProcessRole {
  if (environment.some((variable) => /^COSI_ENDPOINT=unix:.*\/cosi-[^/]+\/driver\.sock$/.test(variable)))
    return "driver";
  return command.includes("provider/driver/process/supervisor") ? "supervisor" : "pulumi";
}

/** Ignores errors from a process or file that has disappeared or belongs to another user. */
function ignoringAbsence(action: () => void): void {
  try {
    action();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined || !["ENOENT", "ESRCH", "EACCES", "EPERM", "ENOTDIR"].includes(code)) throw error;
  }
}
