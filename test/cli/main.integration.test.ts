import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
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

describe("--help and --version", () => {
  for (const name of ["pulumi-cosi", ...drivers]) {
    it(`${name} prints the package version`, async () => {
      assert.equal(await run(name, "--version"), `${version}\n`);
    });
  }

  it("pulumi-cosi lists its commands and --version", async () => {
    assert.match(await run("pulumi-cosi", "--help"), /import-claims.*--version/s);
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
