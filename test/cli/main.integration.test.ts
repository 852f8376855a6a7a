import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { promisify } from "node:util";

const root = resolve(__dirname, "../..");
const { version, bin } = JSON.parse(readFileSync(resolve(root, "package.json"), "utf8")) as {
  version: string;
  bin: Record<string, string>;
};
const drivers = ["cosi-driver-s3", "deployment-driver-postgres"];

/** Runs an executable with an empty environment. Rejects unless it exits with 0. */
async function run(name: string, flag: string): Promise<string> {
  const args = [resolve(root, bin[name] ?? name), flag];
  return (await promisify(execFile)(process.execPath, args, { env: {} })).stdout;
}

/** The modules that `pulumi-cosi` has loaded when it exits, as paths from `dist/`. */
async function loadedModules(...args: string[]): Promise<string[]> {
  const script = `process.on("exit", () => console.error(JSON.stringify(Object.keys(require.cache))));
    require(process.argv[1]);`;
  const main = resolve(root, bin["pulumi-cosi"] ?? "");
  const { stderr } = await promisify(execFile)(process.execPath, ["-e", script, main, ...args], { env: {} });
  return (JSON.parse(stderr) as string[]).map((file) => relative(resolve(root, "dist"), file));
}

describe("--help and --version", () => {
  for (const name of ["pulumi-cosi", ...drivers]) {
    it(`${name} prints the package version`, async () => {
      assert.equal(await run(name, "--version"), `${version}\n`);
    });
  }

  it("pulumi-cosi lists its commands and --version", async () => {
    assert.match(await run("pulumi-cosi", "--help"), /import-claims.*--version/s);
  });

  for (const flag of ["--help", "--version"]) {
    it(`pulumi-cosi ${flag} loads no command and no library`, async () => {
      assert.deepEqual((await loadedModules(flag)).sort(), [
        "cli/commands.js",
        "cli/exit-codes.js",
        "cli/main.js",
        "provider/util/package-info.js",
      ]);
    });
  }

  it("a command of pulumi-cosi loads no other command", async () => {
    const commands = (await loadedModules("graph", "--help")).filter((file) =>
      /^cli.*\/command\.js$/.test(file),
    );
    assert.deepEqual(commands, ["cli/graph/command.js"]);
  });

  for (const name of drivers) {
    it(`${name} lists variables that its manual documents`, async () => {
      const help = await run(name, "--help");
      assert.match(help, new RegExp(`^Usage: ${name} `));
      const manual = readFileSync(/parameters: (.*)/.exec(help)?.[1] ?? "", "utf8");
      const variables = help.match(/(?<=^ {2})\w+/gm) ?? assert.fail(help);
      for (const variable of variables) assert.ok(manual.includes(`\`${variable}\``), variable);
    });
  }
});

describe("a bundled driver", () => {
  function startOn(nodeVersion: string, name: string) {
    const script = `Object.defineProperty(process.versions, "node", { value: "${nodeVersion}" });
      require(process.argv[1]);`;
    return promisify(execFile)(process.execPath, ["-e", script, resolve(root, bin[name] ?? "")], { env: {} });
  }

  for (const name of drivers) {
    it(`${name} does not start on a Node.js that reports a version before 26`, async () => {
      const stderr = `${name}: Node.js 24.21.0 is too old. Install Node.js 26 or later, and repeat the command.\n`;
      await assert.rejects(startOn("24.21.0", name), { code: 1, stderr });
      // On a supported version, it goes on to read its empty environment.
      await assert.rejects(startOn("26.0.0", name), { code: 78 });
    });
  }
});
