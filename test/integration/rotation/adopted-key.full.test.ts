// Repeats adopted-key.test.ts for more changes and components.
import assert from "node:assert/strict";
import { startPostgres } from "../../../tools/local/postgres";
import { app, claim, key, useAdoptedKeyStack } from "../../support/apps/adopted-key-stack";
import { assertCode } from "../../support/errors";

describe("a key that another provider issues and deletes, in more cases", function () {
  this.timeout(120_000);
  const { stack, run, up, secret, currentKey, startPod, assertHeld, assertOutlivesPod, assertRevertible } =
    useAdoptedKeyStack();

  const sameId = 'accountId: "app", waitForPods: true';
  for (const [title, before, after] of [
    ["a replaced key resource", app(key("a")), app(key("a", undefined, "{ version: 2 }"))],
    ["a key of the driver", app(key("a")), app("")],
    ["a claim's new key of the same account", claim(key("a", sameId)), claim(key("b", sameId))],
  ] as const)
    it(`outlives its Pod after ${title}, also in a retry`, () => assertOutlivesPod(before, after));

  it("outlives its Pod when a third key follows", async () => {
    await up(app(key("a")));
    const job = await startPod("job");
    await assertHeld(app(key("b")), job);
    await assertHeld(app(key("c")), job);
    await job.exit();
    await up(app(key("c")));
    assert.deepEqual(await stack.store().accounts(), [await currentKey()]);
  });

  it("keeps its Secret and names the Pod if the key's provider deletes first", async () => {
    await up(app(key("a")));
    const job = await startPod("job");
    const next = app(key("a", undefined, "{ version: 2, deleteBeforeReplace: true }"));
    const output = await run(stack.failingUp, next, "1");
    assertCode(output, "OldKeyHeld", "staging/job");
    assert.doesNotMatch(output, /valid/);
    assert.deepEqual(await stack.store().accounts(), [await currentKey()]);
    await job.exit();
    await up(next);
  });

  it("is kept by the revert of a claim's access", () => assertRevertible(claim));

  it("waits for the Pods of a database login whose password changes", async () => {
    const server = await startPostgres();
    const login = (PGPASSWORD: string) => `
      const { DeploymentClass, DeploymentRequest, DeploymentAccessClass, DeploymentAccess } = cosi.deployment;
      const postgres = new cosi.Driver("postgres", {
        contract: "deployment.v1alpha1", command: ["deployment-driver-postgres"], environment: ${JSON.stringify(server.environment)},
      });
      new DeploymentAccess("orders", {
        namespace,
        deploymentRequest: new DeploymentRequest("orders", { namespace, deploymentClass: new DeploymentClass("databases", { driver: postgres }) }),
        deploymentAccessClass: new DeploymentAccessClass("logins", { driver: postgres, authenticationType: "Key" }),
        credentialsSecretName: "photos",
        existingAccount: { accountId: "app", credentials: { postgres: ${JSON.stringify({ PGUSER: "app", PGPASSWORD })} }, waitForPods: true },
      });`;
    try {
      await up(login("the-first-password"));
      const job = await startPod("job");
      assertCode(await run(stack.failingUp, login("the-second-password"), "1"), "OldKeyHeld", "staging/job");
      assert.equal((await secret())["PGPASSWORD"], "the-second-password");
      await job.exit();
      await up(login("the-second-password"));
    } finally {
      await server.stop();
    }
  });
});
