import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { namespaceKind } from "../../../provider/kubernetes/object";
import { assertCode } from "../../support/errors";
import { Cluster } from "../../support/kubernetes/cluster";
import { runProgram } from "../../support/packaging/installed-package";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const volumeKind = { apiVersion: "v1", kind: "PersistentVolumeClaim", plural: "persistentvolumeclaims" };

// provider/pulumi/replaced-provider.test.ts has the other cases of the decision.
describe("a Kubernetes provider that gets another address", function () {
  this.timeout(600_000);
  const cleanup: (() => unknown)[] = [];
  const up = ["up", "--yes", "--skip-preview"];
  let cluster: Cluster;
  let stack: Stack;
  let endpoint: string;

  function write(address: string, settings = "") {
    const kubeconfig = fs
      .readFileSync(cluster.plane.kubeconfig, "utf8")
      .replace(
        '"server": "https://127.0.0.1:',
        `"tls-server-name": "kubernetes", "server": "https://${address}:`,
      );
    fs.writeFileSync(path.join(stack.folder, "kubeconfig"), kubeconfig, { mode: 0o600 });
    stack.write(`
import { readFileSync } from "node:fs";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const kubeconfig = pulumi.secret(readFileSync("kubeconfig", "utf8"));
const opts = { provider: new k8s.Provider("cluster", { kubeconfig, ${settings} }) };
const namespace = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } }, opts).metadata.name;
const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const metadata = { namespace, name: "data", annotations: { "pulumi.com/skipAwait": "true" } };
new k8s.core.v1.PersistentVolumeClaim("data", { metadata, spec }, opts);
const driver = new cosi.Driver("store", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "STORE" } });
new cosi.AppBucket("photos", { namespace, driver }, opts);
`);
  }

  const objects = async () =>
    [await cluster.get(namespaceKind, "shop"), await cluster.get(volumeKind, "data", "shop")].map(
      ({ metadata }) => [metadata.uid, metadata.deletionTimestamp],
    );

  before(async function () {
    const store = await startStoreOrSkip(this, "minio");
    cleanup.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    ({ endpoint } = store);
    const key = { STORE_ACCESS_KEY_ID: store.accessKeyId, STORE_SECRET_ACCESS_KEY: store.secretAccessKey };
    stack = await Stack.create({ source: "" }, { ...cluster.variables, ...key, ...quickProgram });
    cleanup.unshift(() => stack.remove());
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  it("stops the preview and an update without one, and the printed repair keeps the namespace", async () => {
    write("127.0.0.1");
    await stack.succeed(up);
    const before = await objects();

    write("localhost");
    assertCode(await stack.fail(["preview"]), "ProviderReplaced", "namespace shop", "apply that alone");
    const error = await stack.fail(up);
    assertCode(error, "ProviderReplaced", "awaits its deletion");
    assert.doesNotMatch(error, /revert|repeat/i);
    assertCode(await stack.fail(up), "ProviderReplaced", "awaits its deletion");
    write("127.0.0.1");
    assertCode(await stack.fail(["preview"]), "ProviderReplaced", "awaits its deletion");

    const [repair = ""] = /node_modules\/\.bin\/pulumi-cosi repair-provider .*/.exec(error) ?? [];
    // The test's project has no installed commands.
    const script = repair.replace(/^\S+/, `node ${path.resolve("dist/cli/main.js")}`);
    const env = { ...stack.environment.env, ...stack.variables };
    const PATH = [path.dirname(stack.environment.pulumi), env["PATH"]].join(path.delimiter);
    const repaired = await runProgram("sh", ["-ec", script], { cwd: stack.folder, env: { ...env, PATH } });
    assert.equal(repaired.code, 0, repaired.text);
    write("localhost", 'clusterIdentifier: "test"');
    assert.doesNotMatch(await stack.succeed(up), /replaced|deleted/);
    assert.deepEqual(await objects(), before);
  });
});
