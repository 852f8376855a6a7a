import { spawn } from "node:child_process";
import { join } from "node:path";

import type { Stack } from "../local/stack";
import { step } from "../setup/progress.mjs";

const pulumiCosi = join(__dirname, "..", "..", "dist", "cli", "main.js");

/** Runs the demo's commands. Unless it is verbose, it holds their output back until something fails. */
export class Cli {
  #transcript = "";

  constructor(readonly verbose: boolean) {}

  /** The output that was held back. */
  get transcript(): string {
    return this.#transcript;
  }

  /** Runs `pulumi`, and prints its counts of resources and its warnings. @returns the output. */
  pulumi(stack: Stack, command: "up" | "destroy" | "preview"): Promise<string> {
    const flags = command === "preview" ? ["--expect-no-changes"] : ["--yes", "--skip-preview"];
    const args = [command, ...flags, "--non-interactive", "--suppress-progress"];
    return step(
      `pulumi ${command}`,
      async ({ detail, note }) => {
        const { code, text } = await this.#run(stack, stack.environment.pulumi, args);
        if (code !== 0) throw new Error(`pulumi ${command} exited with ${code ?? "a signal"}.`);
        if (!this.verbose) for (const warning of text.match(/(?<=^ {4})warning: .*/gim) ?? []) note(warning);
        detail(text.match(/\d+ (created|updated|replaced|deleted|unchanged)$/gm)?.join(", ") ?? "done");
        return text;
      },
      { writes: this.verbose },
    );
  }

  /** Runs `up`, and also prints the completed steps in their order. */
  async upWithSteps(stack: Stack): Promise<void> {
    const text = await this.pulumi(stack, "up");
    if (this.verbose) return;
    for (const [line] of text.matchAll(/^ [-+~]+ +(?!pulumi:)\S+ \S+ (created|updated|deleted)( \w+)?/gm))
      console.log(` ${line}`);
  }

  /** Runs `status` and prints its table. @throws Error if it has a finding, or a check could not run. */
  async showStatus(stack: Stack): Promise<void> {
    const table = await step(
      "pulumi-cosi status",
      async () => {
        const { code, text } = await this.#run(stack, process.execPath, [pulumiCosi, "status"]);
        if (code !== 0) throw new Error(`status exited with ${code ?? "a signal"}.`);
        return text;
      },
      { writes: this.verbose },
    );
    if (!this.verbose) console.log(table.trimEnd().replaceAll(/\n+/g, "\n").replaceAll(/^/gm, "  "));
  }

  /** Runs `pulumi preview` and prints its error. @throws Error unless it stops to protect data. */
  async expectProtection(stack: Stack): Promise<void> {
    const error = await step(
      "pulumi preview",
      async ({ detail }) => {
        const args = ["preview", "--non-interactive", "--suppress-progress"];
        const { code, text } = await this.#run(stack, stack.environment.pulumi, args);
        const found = /\[DataProtected\] .+/.exec(text)?.[0];
        if (code === 0 || found === undefined) throw new Error("The preview did not stop the rename.");
        detail("stopped");
        return found;
      },
      { writes: this.verbose },
    );
    if (!this.verbose) console.log(`  ${error.replaceAll(". ", ".\n    ")}`);
  }

  /** Runs `review` and prints its findings of data loss. @throws Error unless it fails because of them. */
  async expectDataLoss(stack: Stack): Promise<void> {
    const args = ["review", "--fail-on", "data-loss"];
    const findings = await step(
      `pulumi-cosi ${args.join(" ")}`,
      async ({ detail }) => {
        const { code, text } = await this.#run(stack, process.execPath, [pulumiCosi, ...args]);
        const found = /^## Data loss\s+(.+)/m.exec(text)?.[1];
        if (code !== 1 || found === undefined)
          throw new Error("review did not report the loss of the bucket.");
        detail(`exit code ${code}`);
        return found;
      },
      { writes: this.verbose },
    );
    if (!this.verbose) console.log(`  ${findings.replaceAll(". ", ".\n    ")}`);
  }

  #run(
    stack: Stack,
    program: string,
    args: readonly string[],
  ): Promise<{ code: number | null; text: string }> {
    return new Promise((resolve, reject) => {
      const env = { ...stack.environment.env, ...stack.variables };
      const child = spawn(program, args, { cwd: stack.folder, env, stdio: ["ignore", "pipe", "pipe"] });
      let text = "";
      for (const stream of [child.stdout, child.stderr]) {
        stream.setEncoding("utf8").on("data", (chunk: string) => {
          text += chunk;
          if (this.verbose) process.stdout.write(chunk);
          else this.#transcript += chunk;
        });
      }
      child.once("error", reject).once("close", (code) => {
        resolve({ code, text });
      });
    });
  }
}
