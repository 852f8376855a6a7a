import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { provideConsumers } from "../../../tools/consumers/provide-consumers";
import { runProgram } from "../../support/packaging/installed-package";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { consumerWith, type Consumer } from "../../support/packaging/consumer";
import type { ManagerName } from "../../support/packaging/package-manager";
import { ProjectStack } from "../../support/packaging/project-stack";
import {
  mockedProgram,
  mocks,
  printed,
  programAt,
  type ModuleSystem,
} from "../../support/packaging/programs";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const repository = path.join(__dirname, "..", "..", "..");

/**
 * Each package manager type-checks one module system, so that each system meets both compilers. Each also runs a
 * program under Pulumi, precompiled or compiled by Pulumi.
 */
const projects: readonly {
  readonly manager: ManagerName;
  readonly typescript: string;
  readonly system: ModuleSystem;
  readonly up: { readonly system: ModuleSystem; readonly main: "index.ts" | "out/index.js" };
}[] = [
  {
    manager: "npm",
    typescript: "~5.9.3",
    system: "commonjs",
    up: { system: "commonjs", main: "index.ts" },
  },
  {
    manager: "pnpm",
    typescript: "~6.0.3",
    system: "module",
    up: { system: "module", main: "out/index.js" },
  },
  {
    manager: "yarn classic",
    typescript: "~6.0.3",
    system: "commonjs",
    up: { system: "module", main: "index.ts" },
  },
  {
    manager: "yarn",
    typescript: "~5.9.3",
    system: "module",
    up: { system: "commonjs", main: "index.ts" },
  },
];

const page = fs.readFileSync(path.join(repository, "docs", "compatibility.md"), "utf8");

/** The versions documented as supported. */
function documented(name: string): string[] {
  const [, versions = ""] = new RegExp(`^\\| ${name} \\| ([^|]*) \\|`, "mi").exec(page) ?? [];
  return versions.split(", ");
}

for (const { manager, typescript, system, up } of projects) {
  describe(`the package, installed by ${manager}`, function () {
    this.timeout(600_000);
    let consumer: Consumer;

    before(async function () {
      await skipIfUnavailable(this, manager, provideConsumers());
      consumer = await consumerWith(manager, typescript);
    });

    it("documents support for this package manager and the other tested tools", () => {
      const [name = ""] = manager.split(" ");
      const [major, minor] = consumer.manager.version.split(".");
      // The other npm version is whichever the machine has installed.
      const version = major === "1" ? `1.${minor ?? ""}` : (major ?? "");
      assert.ok(name === "npm" || documented(name).includes(version), `${manager} ${version}`);
      const compiler = typescript.replace(/^~(\d+\.\d+).*/, "$1");
      assert.ok(documented("TypeScript").includes(compiler), compiler);
      assert.ok(documented("Node.js").includes(process.versions.node.replace(/\..*/, "")), process.version);
    });

    it("matches the current repository", () => {
      const built = fs.readFileSync(path.join(repository, "dist", "core.js"), "utf8");
      const found = path.join(consumer.folder, "node_modules", "pulumi-cosi", "dist", "core.js");
      assert.equal(fs.readFileSync(found, "utf8"), built);
    });

    it(`has types for TypeScript ${typescript}, and runs, in a program with "type": "${system}"`, async () => {
      // pnpm's layout is the strictest: it resolves only the types of declared dependencies. The check is slow, so it
      // runs once.
      const skipLibCheck = manager !== "pnpm";
      const files = { "mocks.ts": mocks, "index.ts": mockedProgram };
      const folder = consumer.write(system, { system, skipLibCheck, files });
      const { code, text } = await consumer.compile(system);
      assert.equal(code, 0, text);
      const ended = await runProgram(process.execPath, ["out/index.js"], { cwd: folder });
      assert.equal(ended.code, 0, ended.text);
      assert.deepEqual(JSON.parse(ended.stdout), printed);
    });

    describe(`in a program with "type": "${up.system}" where pulumi runs ${up.main}`, () => {
      let driver: WatchedDriver;
      let stack: ProjectStack | undefined;

      before(async () => {
        driver = await new WatchedDriver().start();
      });
      after(async () => {
        driver.fake.stop();
        await stack?.remove();
      });

      it("creates a bucket and an account, shows no changes, and deletes both", async () => {
        const files = { "index.ts": programAt(driver.fake.endpoint) };
        const folder = consumer.write("up", { ...up, files });
        if (up.main !== "index.ts") {
          const { code, text } = await consumer.compile("up");
          assert.equal(code, 0, text);
        }
        stack = await ProjectStack.at(folder, path.dirname(process.execPath));
        await stack.up();
        const { version, bucket, account } = await stack.outputs();
        assert.equal(version, process.version);
        await stack.succeed(["preview", "--expect-no-changes"]);
        await stack.destroy();
        const calls = [
          `create ${String(bucket)}`,
          `grant ${String(bucket)} ${String(account)}`,
          `revoke ${String(bucket)} ${String(account)}`,
          `delete ${String(bucket)}`,
        ];
        assert.deepEqual(
          driver.events,
          calls.flatMap((call) => [`received ${call}`, `answered ${call}`]),
        );
      });
    });
  });
}
