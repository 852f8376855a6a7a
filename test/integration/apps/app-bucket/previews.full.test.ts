import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { readPreview } from "../../../../cli/review/preview";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { namespaceKind } from "../../../../provider/kubernetes/object";
import { graph } from "../../../cli/graph/terminal";
import { assertPicture } from "../../../support/docs/picture";
import { assertCode } from "../../../support/errors";
import { Cluster } from "../../../support/kubernetes/cluster";
import { shownResources } from "../../../support/programs/previews/preview-text";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";

const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };

const template = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web }, annotations: {{ toJson .Values.podAnnotations }} }
    spec: { containers: [{ name: web, image: web }] }
`;

describe("the previews of a stack with AppBuckets and a chart", function () {
  this.timeout(600_000);
  const cleanup: (() => unknown)[] = [];
  let cluster: Cluster;
  let stack: Stack;
  let endpoint: string;

  function write({ photos = "", days = 90, provider = "", kubeconfig = cluster.plane.kubeconfig } = {}) {
    stack.write(`
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
const opts = { provider: new k8s.Provider("cluster", { kubeconfig: ${JSON.stringify(kubeconfig)}, ${provider} }) };
const namespace = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } }, opts).metadata.name;
const driver = new cosi.Driver("store", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "STORE" } });
const settings = { lifecycleRules: [{ id: "old", expirationDays: ${days} }] };
const photos = new cosi.AppBucket("photos", { namespace, driver, deletionPolicy: "Delete", settings, ${photos} }, opts);
const archive = new cosi.Bucket("archive", { driver });
new cosi.AppBucketAccess("backup", {
  namespace, bucket: archive, allowDelete: false, additionalBuckets: [{ bucket: photos, accessMode: "ro" }],
}, opts);
const values = { podAnnotations: photos.podAnnotations };
new k8s.helm.v4.Chart("web", { namespace, chart: "./chart", values, skipAwait: true }, opts);
`);
  }

  const previewJson = (...args: string[]) =>
    stack.succeed(["preview", "--json", "--show-sames", "--show-replacement-steps", ...args]);
  const podTemplate = async () =>
    fieldAt(await cluster.get(deploymentKind, "web", "shop"), "spec", "template");
  const up = ["up", "--yes", "--skip-preview"];

  before(async function () {
    const store = await startStoreOrSkip(this, "minio");
    cleanup.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    ({ endpoint } = store);
    const key = { STORE_ACCESS_KEY_ID: store.accessKeyId, STORE_SECRET_ACCESS_KEY: store.secretAccessKey };
    const variables = { ...cluster.variables, ...key, ...quickProgram, PULUMI_EXPERIMENTAL: "true" };
    stack = await Stack.create({ source: "" }, variables);
    cleanup.unshift(() => stack.remove());
    const chart = path.join(stack.folder, "chart");
    fs.mkdirSync(path.join(chart, "templates"), { recursive: true });
    fs.writeFileSync(path.join(chart, "Chart.yaml"), "{ apiVersion: v2, name: web, version: 1.0.0 }");
    fs.writeFileSync(path.join(chart, "templates", "web.yaml"), template);
    write();
    await stack.succeed(up);
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  it("draw the manual's picture of who may do what", async () => {
    await assertPicture("access.svg", (await stack.state()).text, ["--access"]);
  });

  it("show only the changed inputs of a rotation and of a setting", async () => {
    write({ photos: "rotation: { trigger: 1 }", days: 9 });
    const shown = shownResources(await stack.succeed(["preview", "--diff"]));
    const text = shown.flatMap(({ name, text }) => (name === "photos" ? text : [])).join("\n");
    const inputs = [...text.matchAll(/^ {2}([ ~+-] \w+) *:/gm)].map(([, input]) => input);
    assert.deepEqual(inputs, ["~ data", "~ settings", "~ name", "+ rotation"], text);
    assert.match(text, /expirationDays: 90 => 9/);
  });

  it("name the store that lacks a setting", async () => {
    const corsRules = '[{ allowedMethods: ["GET"], allowedOrigins: ["*"] }]';
    write({ photos: `...{ settings: { corsRules: ${corsRules} } as object }` });
    assertCode(await stack.fail(["preview"]), "UnsupportedFeature", "corsRules on MinIO");
  });

  it("keep the chart when an overlap is added, and the saved plan applies", async () => {
    const before = await podTemplate();
    write({ photos: "rotation: { overlapHours: 24 }" });
    const preview = await previewJson("--save-plan", "plan.json");
    const steps = readPreview(preview, "a test").filter(({ type }) => type.startsWith("kubernetes:apps"));
    assert.deepEqual(
      steps.map(({ op }) => op),
      ["same"],
    );
    assert.match((await graph(["-", "--access"], preview)).out, /"key photos<br\/>CHANGED"/);
    await stack.succeed([...up, "--plan", "plan.json"]);
    assert.deepEqual(await podTemplate(), before);
  });

  it("stop at a new address that would delete the namespace, unless the error's advice is followed", async () => {
    const kubeconfig = path.join(stack.folder, "renamed");
    const original = fs.readFileSync(cluster.plane.kubeconfig, "utf8");
    const renamed = '"tls-server-name": "kubernetes", "server": "https://localhost:';
    fs.writeFileSync(kubeconfig, original.replace('"server": "https://127.0.0.1:', renamed));
    write({ kubeconfig });
    assertCode(await stack.fail(["preview"]), "ProviderReplaced", "provider cluster", "clusterIdentifier");

    const provider = 'clusterIdentifier: "test"';
    write({ provider });
    await stack.succeed(up);
    write({ provider, kubeconfig });
    assert.doesNotMatch(await stack.succeed(["up", "--yes"]), /ProviderReplaced|to replace|to delete/);
    const { metadata } = await cluster.get(namespaceKind, "shop");
    assert.equal(metadata.deletionTimestamp, undefined);
  });
});
