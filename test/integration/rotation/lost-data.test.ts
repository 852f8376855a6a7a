// `--replace` of a bucket or database under a workload that has no Pod during a restart. The workload is a fake.
import assert from "node:assert/strict";
import { useRotatingApps } from "../../support/apps/rotating-app";
import { query, queryAs } from "../../support/drivers/postgres-query";
import { assertCode } from "../../support/errors";
import { FakeDeployment } from "../../support/kubernetes/fake-deployment";
import { nextSecond } from "../../support/kubernetes/fake-pods";
import { withFakePolls } from "../../support/kubernetes/fake-polls";
import { appDatabase, DatabaseStack } from "../../support/sequences/databases/database-stack";

const strategy = { type: "Recreate" };

describe("a bucket that --replace creates again [DATA-015] [DATA-016]", () => {
  const { stack, app, deploy, secret, work, startDeployment } = useRotatingApps();
  const replace = ":Bucket::photos";

  it("is a routine rotation if the bucket still exists", async () => {
    const [old] = await deploy();
    const single = await startDeployment({ strategy });
    assertCode(await stack.up([app()], { replace }), "OldKeyValid", "Deployment staging/web");
    assert.deepEqual([await single.restarts(), ...(await work(old, await secret()))], [0, true, true]);
  });

  it("is a move if the bucket was lost, also in the retries", async () => {
    const [old] = await deploy();
    const single = await startDeployment({ strategy });
    await stack.store().deleteBucket("photos");
    await stack.failingUp([app()], { replace, stepFault: { at: 1, file: "bucket-access", on: "create" } });
    await stack.store().seed("photos");
    await stack.failingUp([app()], { stepFault: { at: 1, file: "app-secret", on: "update" } });
    const [output] = await withFakePolls(
      5,
      () => single.step(),
      () => stack.up([app()]),
    );
    assert.doesNotMatch(output, /stays valid/);
    assert.deepEqual(await work(old, single.variables), [false, true]);

    await stack.up([app()], { refresh: true });
    assert.deepEqual([await single.restarts(), await secret()], [1, single.variables]);
  });
});

describe("a lost database that --replace creates again [DATA-015]", () => {
  const stack = DatabaseStack.use();

  it("gives a single Pod the new login", async () => {
    const program = [appDatabase()];
    await stack.succeed(program);
    const old = await stack.secret();
    const options = { namespace: "staging", name: "web", secret: "orders", strategy, isStepped: true };
    const single = await FakeDeployment.start(await stack.client(), options);
    await nextSecond();
    await query(stack.postgres, `DROP DATABASE "${old["PGDATABASE"] ?? ""}"`);
    const [output] = await withFakePolls(
      5,
      () => single.step(),
      () => stack.succeed(program, { replace: ":Deployment::orders" }),
    );
    assert.doesNotMatch(output, /stays valid/);
    assert.deepEqual(await queryAs(single.variables, "SELECT 1 AS one"), [{ one: 1 }]);
    await assert.rejects(queryAs(old, "SELECT 1"), /password authentication failed/);
    await single.remove();
  });
});
