import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { linkCli } from "../../cli/ci-templates";
import { Page } from "../../docs/page";
import { runProgram } from "../../packaging/installed-package";
import type { ControllerEnvironment } from "./environment";

interface Servers extends Pick<ControllerEnvironment, "controller" | "v1alpha2"> {
  readonly store: { readonly folder: string };
  readonly cluster: { readonly plane: { readonly kubeconfig: string } };
}

/** Runs the commands of docs/cosi-upgrade.md as they are, in a shell with the real kubectl. */
export class PlatformMove {
  readonly #blocks = new Page("docs/cosi-upgrade.md").blocks("sh");
  readonly #folder: string;

  /** @param cli The file of another build's `pulumi-cosi` command. */
  constructor(
    private readonly env: Servers,
    private readonly kubectl: string,
    cli?: string,
  ) {
    this.#folder = path.join(env.store.folder, "platform");
    fs.mkdirSync(path.join(this.#folder, "node_modules"), { recursive: true });
    linkCli(this.#folder, undefined, cli);
  }

  /** Runs the page's first block that contains `part`. */
  run(part: string) {
    const block = this.#blocks.find((one) => one.includes(part)) ?? assert.fail(`No command has "${part}".`);
    return runProgram("sh", ["-ec", block], {
      cwd: this.#folder,
      env: {
        PATH: [path.dirname(this.kubectl), process.env["PATH"]].join(path.delimiter),
        HOME: this.#folder,
        KUBECONFIG: this.env.cluster.plane.kubeconfig,
      },
    });
  }

  async succeed(part: string): Promise<string> {
    const { code, text } = await this.run(part);
    assert.equal(code, 0, text);
    return text;
  }

  /** Steps 1 and 2. */
  async prepare(): Promise<void> {
    await this.succeed("deletionPolicy");
    await this.env.controller.setBehavior("stuck");
    await this.succeed("import-claims");
  }

  /** Step 3, until the new programs are started. */
  async replaceDefinitions(): Promise<void> {
    await this.succeed("remove-v1alpha1.sh");
    await this.env.v1alpha2.installDefinitions();
    await this.succeed("create-v1alpha2.sh");
  }

  /** The accesses whose old keys are still valid, as `<namespace>/<name>`. */
  async oldKeys(): Promise<string[]> {
    const [, ...rows] = (await this.succeed("custom-columns")).trim().split("\n");
    return rows.filter((row) => !row.endsWith("<none>")).map((row) => row.split(/ +/, 2).join("/"));
  }
}
