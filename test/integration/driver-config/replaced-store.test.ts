import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import type { Executor, Invocation, StackExecutor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { LocalPort, startForwardedStore, type ForwardedStore } from "../../support/stores/forwarded-stores";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

for (const product of ["minio", "garage", "postgres"] as const) {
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
      servers.push(...ports, (executor = await simulatedExecutor({ sharesDrivers: false })));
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
      { type: "Driver", name: "store", args: { command: [command], contract, retryBudgetSeconds: 0.1 } },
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
  });
}
