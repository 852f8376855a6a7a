import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import type { Application } from "../../../../tools/applications/application";
import { provideMoto, providePythonClients } from "../../../../tools/languages/provide-packages";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import type { StoreProxy } from "./store-proxy";

/** The programs of an application, as command lines by name. */
export type Programs = Readonly<Record<string, readonly string[]>>;

export async function providePrograms({ client }: Application): Promise<Programs> {
  if ("package" in client) {
    const bin = join(await (client.environment === "moto" ? provideMoto() : providePythonClients()), "bin");
    const python = join(bin, "python");
    // The scripts' first lines name the folder in which the environment was built.
    const scripts = readdirSync(bin).map((name) => [name, [python, join(bin, name)]] as const);
    return { ...Object.fromEntries(scripts), python: [python] };
  }
  const { path } = await provideTool(client.tool);
  const python = [(await provideTool("python3")).path];
  if (client.tool === "pulumi") {
    // Otherwise the CLI downloads the language host of the test's YAML project.
    const host = await provideTool("pulumi-language-yaml");
    return { pulumi: [path], "pulumi-language-yaml": [host.path] };
  }
  if (client.tool !== "duckdb") return { [client.tool]: [path], python };
  // conda-forge's build of the S3 extension is not signed.
  const extensions = join(dirname(path), "..", "duckdb", "extensions");
  return { duckdb: [path, "-unsigned", "-cmd", `SET extension_directory = '${extensions}'`] };
}

/** A fake container: an empty folder, an application's programs, and a Secret as both variables and files. */
export class FakeContainer {
  readonly #folder: string;
  readonly #env: Record<string, string>;

  constructor(
    parent: string,
    private readonly application: Application,
    programs: Programs,
    secret: Readonly<Record<string, string>>,
    private readonly proxy: StoreProxy,
  ) {
    // pyarrow ignores the proxy variables, so only this keeps it from Amazon S3.
    assert.equal(secret["AWS_ENDPOINT_URL_S3"], proxy.endpoint);
    const home = mkdtempSync(join(parent, "container-"));
    const scripts = Object.entries(programs).map(
      ([name, command]) => [name, `#!/bin/sh\nexec ${command.map(quoted).join(" ")} "$@"\n`] as const,
    );
    this.#folder = writeFolder(join(home, "work"), []);
    this.#env = {
      ...secret,
      HOME: home,
      PATH: `${writeFolder(join(home, "bin"), scripts)}:/usr/bin:/bin`,
      SECRET_DIR: writeFolder(join(home, "secret"), Object.entries(secret)),
      AWS_EC2_METADATA_DISABLED: "true",
      ...{ HTTP_PROXY: proxy.url, HTTPS_PROXY: proxy.url, http_proxy: proxy.url, https_proxy: proxy.url },
    };
  }

  write(word: string): Promise<Outcome> {
    return this.#run(word, this.application.write);
  }

  read(): Promise<Outcome> {
    return this.#run("unused", this.application.read, this.application.print);
  }

  /** @throws if the client asks the proxy for another host than the store. */
  async #run(word: string, step: string, print = ""): Promise<Outcome> {
    const { language, prepare = "", setup = "" } = this.application;
    writeFileSync(join(this.#folder, "data.csv"), `word\n${word}\n`);
    const source = `${setup}\n${step}`;
    const script = [prepare, language === "sh" ? source : `python -c ${quoted(source)}`, print].join("\n");
    const shell = spawn("/bin/sh", ["-ec", script], {
      cwd: this.#folder,
      env: this.#env,
      stdio: ["ignore", "pipe", "pipe"],
      detached: true,
    });
    // Clients retry for minutes.
    const kill = () => {
      if (shell.pid !== undefined && shell.exitCode === null && shell.signalCode === null)
        process.kill(-shell.pid, "SIGKILL");
    };
    const deadline = setTimeout(kill, 120_000);
    this.proxy.events.once("refused", kill);
    const [stdout, stderr] = await Promise.all([text(shell.stdout), text(shell.stderr), once(shell, "exit")]);
    clearTimeout(deadline);
    this.proxy.events.off("refused", kill);
    const output = stdout + stderr;
    assert.deepEqual(this.proxy.refused.splice(0), [], `The client asked for another host.\n${output}`);
    assert.equal(shell.signalCode, null, `The client did not finish.\n${output}`);
    return { succeeded: shell.exitCode === 0, output };
  }
}

interface Outcome {
  readonly succeeded: boolean;
  readonly output: string;
}

function writeFolder(folder: string, files: readonly (readonly [string, string])[]): string {
  mkdirSync(folder);
  for (const [name, content] of files) writeFileSync(join(folder, name), content, { mode: 0o700 });
  return folder;
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
