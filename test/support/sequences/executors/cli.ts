import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Step } from "../../../../provider/util/errors";
import { openLedger } from "../../../../tools/local/process-ledger";
import { Stack } from "../../../../tools/local/stack";
import { OwnTemporaryFolder } from "../../programs/leftovers";
import { wire } from "../../lifecycle";
import type { Executor, Invocation, Result, StackExecutor, StateResource } from "./executor";
import { faultVariables } from "./faults";
import { untilKillPoint } from "./kill-point";

/** Longer than any retry budget, even on an overloaded machine. */
const commandLimitMilliseconds = 10 * 60_000;

const recordsAdvice = `--require ${JSON.stringify(path.join(__dirname, "advice-recorder.cjs"))}`;

/** Runs the Pulumi CLI with a file backend. */
export const cliExecutor: Executor = {
  createStack: (name) => CliStack.create(name),
  stop: () => Promise.resolve(),
};

interface ExportedResource {
  readonly urn: string;
  readonly outputs?: object;
  readonly initErrors?: readonly string[];
  readonly pendingReplacement?: boolean;
  readonly delete?: boolean;
}

class CliStack implements StackExecutor {
  #exported = "";
  readonly #configured = new Map<string, string>();

  private constructor(
    private readonly stack: Stack,
    private readonly temporary: OwnTemporaryFolder,
  ) {}

  static async create(name: string): Promise<CliStack> {
    const temporary = await OwnTemporaryFolder.create();
    const stack = await Stack.create({ source: "" }, temporary.variables);
    const files = {
      "Pulumi.yaml": "name: program\nruntime: { name: nodejs, options: { typescript: false } }\n",
      "package.json": '{ "main": "index.js" }',
      "index.js": `require(${JSON.stringify(path.join(__dirname, "declare.cjs"))})(require("./program.json"));`,
    };
    for (const [file, text] of Object.entries(files)) fs.writeFileSync(path.join(stack.folder, file), text);
    await stack.succeed(["stack", "init", name]);
    return new CliStack(stack, temporary);
  }

  async run(invocation: Invocation): Promise<Result> {
    await this.#configure("cosi:leaveData", invocation.leaveData ?? {});
    await this.#configure("cosi:resumeData", invocation.resumeData ?? {});
    const { environment, folder } = this.stack;
    fs.writeFileSync(path.join(folder, "program.json"), JSON.stringify(invocation.program));
    const adviceFile = path.join(folder, "advice.jsonl");
    fs.writeFileSync(adviceFile, "");
    const steps = () =>
      fs
        .readFileSync(adviceFile, "utf8")
        .split("\n")
        .filter(Boolean)
        .map((line) => JSON.parse(line) as Step);
    return untilKillPoint(folder, invocation.killAfter, async (variables, reached) => {
      const env: NodeJS.ProcessEnv = {
        ...environment.env,
        ...this.stack.variables,
        ...invocation.variables,
        ...faultVariables(invocation),
        ...variables,
      };
      const cli = spawn(environment.pulumi, argumentsOf(invocation), {
        cwd: folder,
        env: {
          ...env,
          NODE_OPTIONS: `${env["NODE_OPTIONS"] ?? ""} ${recordsAdvice}`,
          SEQUENCES_ADVICE_FILE: adviceFile,
        },
        stdio: ["ignore", "pipe", "pipe"],
      });
      let output = "";
      for (const stream of [cli.stdout, cli.stderr]) stream.on("data", (data) => (output += String(data)));
      const closed = once(cli, "close", { signal: AbortSignal.timeout(commandLimitMilliseconds) });
      (await openLedger()).recordProcess("pulumi", cli.pid ?? 0);
      try {
        const ended = await Promise.race([closed, reached]);
        if (ended !== "killed")
          return { status: cli.exitCode === 0 ? "succeeded" : "failed", output, steps: steps() };
        this.#killProcesses();
        await closed;
      } catch (cause) {
        this.#killProcesses();
        throw new Error(`pulumi ${invocation.command} did not finish:\n${output}`, { cause });
      }
      await this.stack.succeed(["cancel", "--yes"]);
      return { status: "killed", output, steps: [] };
    });
  }

  async #configure(key: string, entries: Readonly<Record<string, string>>): Promise<void> {
    const pairs = Object.entries(entries).map(([name, value]) => `${key}["${name}"]=${value}`);
    const configured = this.#configured.get(key) ?? "";
    if (pairs.join() === configured) return;
    if (configured !== "") await this.stack.succeed(["config", "rm", key]);
    if (pairs.length > 0)
      await this.stack.succeed([
        "config",
        "set-all",
        "--path",
        ...pairs.flatMap((pair) => ["--plaintext", pair]),
      ]);
    this.#configured.set(key, pairs.join());
  }

  async state(): Promise<StateResource[]> {
    const text = await this.stack.succeed(["stack", "export", "--show-secrets"]);
    this.#exported = text.slice(text.indexOf("{"), text.lastIndexOf("\n}") + 2);
    const { deployment } = JSON.parse(this.#exported, revealSecret) as {
      deployment: { resources?: ExportedResource[] };
    };
    return (deployment.resources ?? []).map((resource) => ({
      urn: resource.urn,
      outputs: wire(resource.outputs),
      isComplete: !resource.initErrors?.length && !resource.pendingReplacement && !resource.delete,
    }));
  }

  backUp(): () => Promise<void> {
    const exported = this.#exported;
    return async () => {
      fs.writeFileSync(path.join(this.stack.folder, "backup.json"), exported);
      await this.stack.succeed(["stack", "import", "--file", "backup.json"]);
    };
  }

  async remove(): Promise<void> {
    this.#killProcesses();
    await this.stack.remove();
    await this.temporary.remove();
  }

  /** Stops all processes of this stack first, so that none can react to another's exit. */
  #killProcesses(): void {
    const processes = this.temporary.processes();
    for (const signal of ["SIGSTOP", "SIGKILL"]) {
      for (const { pid } of processes) {
        try {
          process.kill(pid, signal);
        } catch {
          // The process has already exited.
        }
      }
    }
  }
}

function argumentsOf({ command, skipPreview, refresh, runProgram, targets, replace }: Invocation): string[] {
  return [
    ...[command, "--non-interactive", "--yes", "--suppress-progress"],
    ...(skipPreview ? ["--skip-preview"] : []),
    ...(refresh ? ["--refresh"] : []),
    ...(runProgram ? ["--run-program"] : []),
    ...(targets ? ["--target-dependents", ...targets.map((end) => `--target=**${end}`)] : []),
    ...(replace === undefined ? [] : [`--replace=**${replace}`]),
  ];
}

function revealSecret(_key: string, value: unknown): unknown {
  const isSecret = typeof value === "object" && value !== null && "plaintext" in value;
  return isSecret ? JSON.parse(String(value.plaintext), revealSecret) : value;
}
