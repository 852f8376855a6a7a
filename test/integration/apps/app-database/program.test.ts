import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { readPreview } from "../../../../cli/review/preview";
import { fieldAt, listAt, stringAt } from "../../../../provider/kubernetes/fields";
import { podKind } from "../../../../provider/kubernetes/object";
import { program, useAppDatabaseStack } from "../../../support/apps/app-database-stack";
import { Page } from "../../../support/docs/page";
import { assertCode } from "../../../support/errors";

const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };

const chartTemplate = `apiVersion: apps/v1
kind: Deployment
metadata: { name: flows, annotations: { pulumi.com/skipAwait: "true" } }
spec:
  selector: { matchLabels: { app: flows } }
  template:
    metadata: { labels: { app: flows }, annotations: {{ toJson .Values.podAnnotations }} }
    spec:
      containers:
        - name: flows
          image: flows
          env:
            {{- with .Values.database }}
            - { name: PGHOST, value: {{ quote .host }} }
            - { name: PGPORT, value: {{ quote .port }} }
            - { name: PGDATABASE, value: {{ quote .name }} }
            - { name: PGUSER, value: {{ quote .user }} }
            - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: {{ .existingSecret }}, key: {{ .passwordKey }} } } }
            {{- end }}
`;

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

  /** Writes the manual's program with its chart. */
  function writeWithChart(trigger: number): void {
    const chart = path.join(stack().folder, "chart");
    fs.mkdirSync(path.join(chart, "templates"), { recursive: true });
    fs.writeFileSync(path.join(chart, "Chart.yaml"), "{ apiVersion: v2, name: flows, version: 1.0.0 }");
    fs.writeFileSync(path.join(chart, "templates", "flows.yaml"), chartTemplate);
    const recipe = new Page("docs/app-database.md")
      .blocks("ts")
      .find((text) => text.includes("helm.v4.Chart"));
    stack().write(
      `${program(`rotation: { trigger: ${trigger}, waitSeconds: 0 }`, "protect: true")}${recipe ?? ""}`,
    );
  }

  /** The variables that the chart's container would get. */
  async function chartVariables(): Promise<Record<string, string>> {
    const deployment = await cluster().get(deploymentKind, "flows", "shop");
    const [container] = listAt(deployment, "spec", "template", "spec", "containers");
    const variables: Record<string, string> = {};
    for (const entry of listAt(container, "env")) {
      const reference = (key: string) => String(fieldAt(entry, "valueFrom", "secretKeyRef", key));
      variables[String(fieldAt(entry, "name"))] =
        stringAt(entry, "value") ?? (await secret(reference("name"))).env[reference("key")] ?? "";
    }
    return variables;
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
    writeWithChart(2);
    assert.match(await upFails(), /error: \[OldKeyInUse\].*shop\/bare/);
    await cluster().client.patchStatus(podKind, { namespace: "shop", name: "bare" }, { phase: "Succeeded" });
    await stack().up();
    const now = await observe();
    assert.equal(now.uid, first.uid);
    assert.notDeepEqual(now.template, first.template);
    await assert.rejects(psql(first.env, "SELECT 1"), /password authentication failed/);
    await assertOnlyCurrentLogins();
    await psql(now.env, "ALTER TABLE orders ADD amount int DEFAULT 1; CREATE INDEX ON orders (item)");
    await psql(now.url, "INSERT INTO orders (item) VALUES ('milk'); DROP SCHEMA billing CASCADE");
    assert.equal(await psql(now.url, "SELECT * FROM orders ORDER BY id"), "1|tea|1\n2|milk|1");
  });

  it("gives a Helm chart its login as values, and the saved plan of a rotation applies", async () => {
    const before = await chartVariables();
    assert.equal(await psql(before, "SELECT count(*) FROM orders"), "2");
    writeWithChart(3);
    const plans = { PULUMI_EXPERIMENTAL: "true" };
    const preview = await stack().succeed(["preview", "--json", "--save-plan", "plan.json"], plans);
    const steps = readPreview(preview, "a test").filter(({ name }) => name.endsWith("shop/flows"));
    assert.deepEqual(
      steps.map(({ op }) => op),
      ["update"],
    );
    await stack().succeed(["up", "--yes", "--skip-preview", "--plan", "plan.json"], plans);
    const after = await chartVariables();
    assert.ok(JSON.stringify(steps[0]?.after).includes(`"${after["PGUSER"] ?? ""}"`));
    assert.equal(await psql(after, "SELECT count(*) FROM orders"), "2");
    await assert.rejects(psql(before, "SELECT 1"), /password authentication failed/);
    // The provider cannot tell whether the host is a secret input, so it must not store it in plain text.
    const { resources } = await stack().state();
    const addresses = resources.map((resource) => fieldAt(resource, "inputs", "__address", "PGHOST"));
    assert.deepEqual([...new Set(addresses.filter(Boolean).map((host) => typeof host))], ["object"]);
  });
});
