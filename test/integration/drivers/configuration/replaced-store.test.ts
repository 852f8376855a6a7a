import assert from "node:assert/strict";
import { STORE_NAMES } from "../../../../tools/local/store";
import { assertCode } from "../../../support/errors";
import type { Executor, Invocation, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import {
  LocalPort,
  startForwardedStore,
  type ForwardedStore,
} from "../../../support/stores/forwarded-stores";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

function advisedVariable(output: string): Record<string, string> {
  const [, name, value = ""] = /(PULUMI_COSI_\w*STORE\w*)=([\w,]+)/.exec(output) ?? [];
  return name === undefined ? {} : { [name]: value };
}

function advisedCommand(output: string): Partial<Invocation> {
  const [, prefix = "", replace] =
    /error: \[BucketMissing\].*`(.*)pulumi up --replace '?([^'`]+)'?`/.exec(output) ?? assert.fail(output);
  return { replace, variables: advisedVariable(prefix) };
}

for (const product of [
  "minio",
  "garage",
  "postgres",
  ...STORE_NAMES.filter((name) => name === "rustfs"),
] as const) {
  describe(`${product} behind a forwarded port, with the simulated engine`, function () {
    this.timeout(180_000);
    const [command, type] =
      product === "postgres" ? ["deployment-driver-postgres", "Deployment"] : ["cosi-driver-s3", "Bucket"];
    const contract = product === "postgres" ? "deployment.v1alpha1" : "cosi.v1alpha1";
    const ports = [new LocalPort(), new LocalPort()] as const;
    const servers: { stop(): unknown }[] = [];
    let home: ForwardedStore, other: ForwardedStore, executor: Executor, stack: StackExecutor;
    let shell: Record<string, string>;
    let count = 0;

    before(async function () {
      servers.push((home = await skipIfUnavailable(this, product, startForwardedStore(product))));
      servers.push((other = await startForwardedStore(product)));
      await Promise.all(ports.map((port) => port.start()));
      servers.push(...ports, (executor = await simulatedExecutor()));
    });
    after(async () => {
      for (const server of servers) await server.stop();
    });
    beforeEach(async () => {
      count += 1;
      stack = await executor.createStack("production");
      shell = home.forward(...ports);
      await succeed({});
    });

    const name = () => `shop${count}`;
    const program = (trigger = 1) => [
      { type: "Driver", name: "store", args: { command: [command], contract, retryBudgetSeconds: 1 } },
      {
        type,
        name: "data",
        args: { driver: { $resource: "store" }, name: name(), deletionPolicy: "Delete" },
      },
      {
        type: `${type}Access`,
        name: "app",
        args: { [type.toLowerCase()]: { $resource: "data" }, rotation: { trigger } },
      },
    ];
    const run = (expected: string) => async (options: Partial<Invocation>) => {
      const variables = { ...shell, ...options.variables };
      const { status, output } = await stack.run({
        command: "up",
        program: program(),
        skipPreview: true,
        ...options,
        variables,
      });
      assert.equal(status, expected, output);
      return output;
    };
    const [succeed, fail] = [run("succeeded"), run("failed")];
    const key = async () =>
      (await stack.state()).find(({ urn }) => urn.endsWith("::app"))?.outputs ?? assert.fail("no access");

    it("[DATA-011] neither rotates nor destroys at another store with the same address and administrator", async () => {
      const [old, accounts] = [await key(), await other.accounts()];
      shell = other.forward(...ports);
      assertCode(await fail({ program: program(2) }), "WrongStore");
      assertCode(
        await fail({ command: "destroy" }),
        "WrongStore",
        "Configure the driver for the original store",
      );
      assert.deepEqual(await other.accounts(), accounts);
      await home.assertWorks(old);

      shell = home.forward(...ports);
      await succeed({ command: "destroy" });
      await assert.rejects(home.assertWorks(old));
      assert.ok(!(await home.buckets()).includes(name()));
    });

    it("reissues a lost key after a refresh, and recreates lost data only with the command in the message", async () => {
      const old = await key();
      shell = other.forward(...ports);
      assertCode(await succeed({ command: "refresh" }), "WrongStore");
      shell = home.forward(...ports);
      await succeed({});
      assert.equal((await key())["checksum"], old["checksum"]);

      await home.deleteAccount(old);
      assertCode(await succeed({ refresh: true }), "KeyRejected");
      await home.assertWorks(await key());
      await assert.rejects(home.assertWorks(old));

      await home.deleteBucket(name());
      const missing = await fail({ refresh: true });
      assert.ok(!(await home.buckets()).includes(name()));
      await succeed(advisedCommand(missing));
      await home.assertWorks(await key());
    });

    it("starts afresh on a new volume only after the store is accepted", async () => {
      shell = other.forward(...ports);
      const variables = advisedVariable(await fail({ refresh: true }));
      const missing = await fail({ variables });
      assert.ok(!(await other.buckets()).includes(name()));
      await succeed(advisedCommand(missing));
      await other.assertWorks(await key());
      const state = await stack.state();
      assert.equal(await succeed({ refresh: true }), "");
      assert.deepEqual(await stack.state(), state);
    });

    it("destroys without the store only if it is confirmed as gone and does not respond", async () => {
      const [old, state, restore] = [await key(), await stack.state(), stack.backUp()];
      for (const port of ports) port.forwardTo(undefined);
      assert.match(await succeed({ command: "refresh" }), /could not be checked/);
      assert.deepEqual(await stack.state(), state);
      const variables = advisedVariable(
        await fail({ command: "destroy", variables: { PULUMI_COSI_STORE_GONE: "0123abcd" } }),
      );
      const output = await succeed({ command: "destroy", variables });
      assert.match(output, new RegExp(`${String(old["accountId"])}.*StoreGone.*not revoked`));
      assert.match(output, new RegExp(`${name()}.*not deleted`));
      assert.doesNotMatch(output, /Deleted/);
      assert.deepEqual(await stack.state(), []);

      await restore();
      shell = home.forward(...ports);
      assert.doesNotMatch(await succeed({ command: "destroy", variables }), /StoreGone/);
      await assert.rejects(home.assertWorks(old));
    });
  });
}
