import * as fs from "node:fs";
import * as path from "node:path";
import { Stack as LocalStack, type CommandResult } from "../../tools/local/stack";
import { precompile } from "../../tools/setup/preload/precompiled-program.cjs";
import { SecretWatch } from "./secret-leaks/secret-watch";

export type { CommandResult, ExportedResource, PreviewStep } from "../../tools/local/stack";

/** A test stack whose commands fail if they leak a secret. */
export class Stack extends LocalStack {
  #watch: { readonly secrets: SecretWatch; readonly temporary: string } | undefined;

  static override async create(...args: Parameters<typeof LocalStack.create>): Promise<Stack> {
    const stack = await super.create(...args);
    if (!(stack instanceof Stack)) throw new Error("the stack is none of a test");
    return stack;
  }

  /** Registers a secret that is in neither the state nor a Secret. */
  registerSecret(name: string, secret: string): void {
    this.#watched().secrets.registerSecret(name, secret);
  }

  /** Includes the output of a separately run command in later leak checks. */
  watchOutput(args: readonly string[], printed: () => string): void {
    this.#watched().secrets.watchOutput(args, printed);
  }

  override run(
    args: readonly string[],
    variables: Readonly<Record<string, string>> = {},
  ): Promise<CommandResult> {
    const { secrets, temporary } = this.#watched();
    const env = { ...this.environment.env, TMPDIR: temporary, ...this.variables, ...variables };
    const program = path.join(this.folder, "index.ts");
    // This process has the compiler loaded already.
    if ("PULUMI_COSI_TEST_PRECOMPILED" in env && fs.existsSync(program))
      precompile(fs.readFileSync(program, "utf8"));
    return secrets.during({ args, env }, () => super.run(args, { ...variables, TMPDIR: env.TMPDIR }));
  }

  #watched(): { readonly secrets: SecretWatch; readonly temporary: string } {
    if (this.#watch !== undefined) return this.#watch;
    const { folder, backend, env } = this.environment;
    let temporary = this.variables["TMPDIR"];
    if (temporary === undefined) {
      temporary = path.join(folder, "tmp");
      fs.mkdirSync(temporary, { recursive: true, mode: 0o700 });
    }
    const secrets = new SecretWatch({
      home: env["HOME"] ?? "",
      temporary,
      backend,
      passphrase: env["PULUMI_CONFIG_PASSPHRASE"] ?? "",
    });
    this.#watch = { secrets, temporary };
    return this.#watch;
  }
}
