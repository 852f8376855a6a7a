// default-restart.test.ts has the same rotation with a simulated engine, which runs one step at a time.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { stringAt } from "../../../provider/kubernetes/fields";
import { podKind, secretKind } from "../../../provider/kubernetes/object";
import { startLocalStore } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { Cluster } from "../../support/kubernetes/cluster";
import { FakeDeployment } from "../../support/kubernetes/fake-deployment";
import { nextSecond } from "../../support/kubernetes/fake-pods";
import { linkPlugin } from "../../support/linked-plugin";
import { languageVariables } from "../../support/programs/languages/project";
import { Stack } from "../../support/stack";
import { keyInSecret } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const namespace = "shop";
const names = Array.from({ length: 8 }, (_, index) => `photos-${index}`);

describe("more leaked keys than --parallel, in a YAML program with the Pulumi CLI [DATA-015]", function () {
  this.timeout(600_000);
  const stops: (() => unknown)[] = [];
  let store: LocalStore, cluster: Cluster, stack: Stack;

  before(async function () {
    store = await skipIfUnavailable(this, "minio", startLocalStore("minio"));
    stops.unshift(store.stop);
    cluster = await Cluster.start({ controllerManager: false });
    stops.unshift(() => cluster.stop());
    await cluster.createNamespace(namespace);
    const serviceAccountKind = { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" };
    await cluster.client.create(serviceAccountKind, { metadata: { namespace, name: "default" } });
    const variables = {
      ...cluster.variables,
      ...driverEnvironment(store),
      ...(await languageVariables("yaml")),
    };
    stack = await Stack.create({ source: "" }, variables);
    stops.unshift(() => stack.remove());
    linkPlugin(stack);
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  function write(rotation: object): void {
    const command = [process.execPath, join(__dirname, "../../../dist/drivers/s3/main.js")];
    const app = { type: "cosi:AppBucket", properties: { namespace, driver: "${store.reference}", rotation } };
    const resources = {
      store: { type: "cosi:Driver", properties: { command } },
      ...Object.fromEntries(names.map((name) => [name, app])),
    };
    const plugins = { providers: [{ name: "cosi", path: "plugins" }] };
    writeFileSync(
      join(stack.folder, "Pulumi.yaml"),
      JSON.stringify({ name: "program", runtime: "yaml", plugins, resources }),
    );
  }

  const secrets = () =>
    Promise.all(
      names.map(async (name) => decoded(secretFormat, await cluster.get(secretKind, name, namespace))),
    );
  function works(variables: Readonly<Record<string, string>>): Promise<boolean> {
    const key = keyInSecret(variables);
    return s3Client(key)
      .listObjectsV2({ Bucket: key.bucket })
      .then(Boolean, (error: unknown) => {
        assert.match(String(error), /InvalidAccessKeyId/);
        return false;
      });
  }

  async function startPod(name: string): Promise<void> {
    const containers = [{ name: "app", image: "app", envFrom: [{ secretRef: { name } }] }];
    const { metadata } = await cluster.client.create(podKind, {
      metadata: { namespace, name },
      spec: { containers },
    });
    const state = { running: { startedAt: stringAt(metadata, "creationTimestamp") } };
    const container = { name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state };
    await cluster.client.patchStatus(podKind, metadata, { phase: "Running", containerStatuses: [container] });
  }

  it("are all revoked by an update that fails once, and restarts the Deployment", async () => {
    write({ trigger: "1" });
    await stack.up();
    const olds = await secrets();
    const [restarted = "", ...held] = names;
    const web = await FakeDeployment.start(cluster.client, { namespace, name: "web", secret: restarted });
    stops.unshift(() => web.remove());
    for (const name of held) await startPod(name);
    await nextSecond();

    write({ trigger: "2", waitSeconds: 5 });
    const output = await stack.fail(["up", "--yes", "--skip-preview", "--parallel", "2"]);
    const errors = new Set(output.match(/error: \[.*/g));
    assert.equal(errors.size, 1, output);
    for (const name of held) assert.match([...errors].join(), new RegExp(`OldKeyInUse.*Pod shop/${name}`));
    assert.ok(!(await Promise.all(olds.map(works))).includes(true));
    assert.ok((await Promise.all([...(await secrets()), web.variables].map(works))).every(Boolean));

    assert.doesNotMatch(await stack.up(), /OldKeyInUse|Waiting|Revoking/);
    await stack.succeed(["preview", "--expect-no-changes"]);
  });
});
