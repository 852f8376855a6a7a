import assert from "node:assert/strict";
import { podKind } from "../../../../provider/kubernetes/object";
import { program, useAppDatabaseStack } from "../../../support/apps/app-database-stack";
import { assertCode } from "../../../support/errors";

describe("an AppDatabase, with the Pulumi CLI and PostgreSQL [DATA-015]", function () {
  this.timeout(600_000);
  const { stack, cluster, contents, psql, secret, observe, assertOnlyCurrentLogins } = useAppDatabaseStack();
  let first: Awaited<ReturnType<typeof observe>>;

  /** A Pod that no rollout replaces. There is no kubelet, so the test writes its status. */
  async function startBarePod(): Promise<void> {
    const containers = [{ name: "app", image: "app", envFrom: [{ secretRef: { name: "orders" } }] }];
    const { metadata } = await cluster().client.create(podKind, {
      metadata: { namespace: "shop", name: "bare" },
      spec: { nodeName: "node", containers },
    });
    const state = { running: { startedAt: "2020-01-01T00:00:00Z" } };
    await cluster().client.patchStatus(podKind, metadata, {
      phase: "Running",
      containerStatuses: [{ name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state }],
    });
  }

  const upFails = () => stack().fail(["up", "--yes", "--skip-preview"]);

  it("creates no database if the namespace is missing", async () => {
    assertCode(await upFails(), "KubernetesRejected", "Namespace shop does not exist");
    assert.deepEqual(await contents().databases(), []);
  });

  it("gives a workload a database through the variables and through the URL", async () => {
    await cluster().createNamespace("shop");
    await stack().up();
    first = await observe();
    await startBarePod();
    assert.match(JSON.stringify(first.template), /"envFrom":\[\{"secretRef":\{"name":"orders"\}\}\]/);
    await psql(first.env, "CREATE TABLE orders (id serial, item text); CREATE SCHEMA billing");
    await psql(first.url, "INSERT INTO orders (item) VALUES ('tea'); CREATE TABLE billing.invoices (id int)");
    assert.equal(await psql(first.env, "SELECT item FROM orders"), "tea");
    await stack().succeed(["preview", "--expect-no-changes"]);
  });

  it("has the declared name and extension, and a reader in another namespace", async () => {
    const { url } = await secret("reports", "bi");
    assert.equal(
      await psql(url, "SELECT current_database(), item, '[1]'::vector FROM orders"),
      "orders|tea|[1]",
    );
    await assert.rejects(psql(url, "DELETE FROM orders"), /permission denied/);
  });

  it("keeps the old password if the rollout fails", async () => {
    stack().write(
      program("rotation: { trigger: 2, waitSeconds: 0 }", "protect: true").replace(
        "selector:",
        "replicas: -1, selector:",
      ),
    );
    assert.match(await upFails(), /spec\.replicas/);
    assert.equal(await psql(first.env, "SELECT item FROM orders"), "tea");
  });

  it("rotates under protect, and the new role reads and alters the tables of the old one", async () => {
    stack().write(program("rotation: { trigger: 2, waitSeconds: 0 }", "protect: true"));
    assertCode(await stack().up(), "OldKeyInUse", "shop/bare");
    const now = await observe();
    assert.equal(now.uid, first.uid);
    assert.notDeepEqual(now.template, first.template);
    await assert.rejects(psql(first.env, "SELECT 1"), /password authentication failed/);
    await assertOnlyCurrentLogins();
    await psql(now.env, "ALTER TABLE orders ADD amount int DEFAULT 1; CREATE INDEX ON orders (item)");
    await psql(now.url, "INSERT INTO orders (item) VALUES ('milk'); DROP SCHEMA billing CASCADE");
    assert.equal(await psql(now.url, "SELECT * FROM orders ORDER BY id"), "1|tea|1\n2|milk|1");
  });
});
