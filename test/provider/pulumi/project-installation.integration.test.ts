import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { packageTarball, packageVersion } from "../../../provider/util/package-info";
import { runProgram } from "../../support/packaging/installed-package";
import { withoutNpmSettings } from "../../support/packaging/package-manager";
import { temporaryFolder } from "../../tools/fixtures/temporary-folder";

const repository = path.join(__dirname, "..", "..", "..");

describe("the installation in the program's folder", () => {
  const folder = temporaryFolder();

  /**
   * Declares two Drivers under mocks, in a folder that has manifests of the given versions.
   *
   * @param script The script that the process pretends to be started with.
   */
  function declare(script: string, versions: Readonly<Record<string, string>>) {
    for (const [name, version] of Object.entries(versions)) {
      fs.mkdirSync(path.join(folder(), "node_modules", name), { recursive: true });
      fs.writeFileSync(
        path.join(folder(), "node_modules", name, "package.json"),
        JSON.stringify({ version }),
      );
    }
    const source = `
      const { Driver } = require("${repository}/dist/core.js");
      require("${repository}/dist/testing").setMocks().then(() => {
        for (const name of ["one", "two"]) new Driver(name, { command: ["driver"] });
      });`;
    return runProgram(process.execPath, ["-e", source, script], { cwd: folder() });
  }

  const [program, component] = [
    "/@pulumi/pulumi/cmd/run/index.js",
    "/@pulumi/pulumi/cmd/run-plugin/index.js",
  ];
  const sdk = { "@pulumi/pulumi": "3.278.0" };

  it("stops a component package and names the tarball if the package is missing", async () => {
    const { code, text } = await declare(component, sdk);
    assert.notEqual(code, 0);
    assert.match(text, /\[IncompleteInstallation\] Driver one: Pulumi loads pulumi-cosi from /);
    assert.ok(text.includes(`npm install ./${packageTarball()} @pulumi/pulumi`), text);
  });

  it("advises npm ci in a checkout that lists the package, which then installs it", async () => {
    const dependencies = { "pulumi-cosi": "file:fake-cosi", "@pulumi/pulumi": "file:fake-sdk" };
    const files = {
      "package.json": { dependencies },
      "fake-cosi/package.json": { name: "pulumi-cosi", version: packageVersion() },
      "fake-sdk/package.json": { name: "@pulumi/pulumi", version: sdk["@pulumi/pulumi"] },
    };
    for (const [file, content] of Object.entries(files)) {
      fs.mkdirSync(path.dirname(path.join(folder(), file)), { recursive: true });
      fs.writeFileSync(path.join(folder(), file), JSON.stringify(content));
    }
    const npm = async (...args: string[]) => {
      const env = withoutNpmSettings(process.env);
      const { code, text } = await runProgram("npm", [...args, "--offline"], { cwd: folder(), env });
      assert.equal(code, 0, text);
    };
    await npm("install", "--package-lock-only");
    const { text } = await declare(component, {});
    assert.match(
      text,
      /\[IncompleteInstallation\] .* not installed\. Its package.json lists it, so run npm ci/,
    );
    await npm("ci");
    const after = await declare(component, {});
    assert.deepEqual([after.code, after.text], [0, ""]);
  });

  it("stops a component package if Pulumi's SDK is missing", async () => {
    const { code, text } = await declare(component, { "pulumi-cosi": packageVersion() });
    assert.notEqual(code, 0);
    assert.match(text, /\[IncompleteInstallation\] Driver one: Pulumi loads @pulumi\/pulumi from /);
  });

  it("warns once about another version", async () => {
    const other = "0.1.0";
    const { code, text } = await declare(component, { ...sdk, "pulumi-cosi": other });
    assert.equal(code, 0, text);
    assert.equal(text.match(/warning.*\[IncompleteInstallation\].* pulumi-cosi 0\.1\.0 /g)?.length, 1, text);
  });

  it("only warns a program, which may have changed its working directory", async () => {
    const { code, text } = await declare(program, sdk);
    assert.equal(code, 0, text);
    assert.match(text, /warning.*\[IncompleteInstallation\]/);
  });

  it("is not checked for an inline program, whose providers run in another folder", async () => {
    const { code, text } = await declare("/service/main.js", {});
    assert.deepEqual([code, text], [0, ""]);
  });
});
