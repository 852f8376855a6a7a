import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readPreview } from "../../../../cli/review/preview";
import { review } from "../../../../cli/review/review";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { configMapKind, deploymentKind } from "../../../../provider/kubernetes/object";
import { IMAGE } from "../../../../tools/load/load-node";
import { until } from "../../../../tools/load/traffic";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { RunningApp } from "../../../support/apps/pods/running-app";
import { ctx } from "../../../support/run";

const appBucket = (args: string) => `
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const photos = new cosi.AppBucket("photos", { namespace, driver, ${args} });`;

const withCharts = (args: string) => `${appBucket(args)}
const chart = { chart: "./chart", namespace, values: { existingSecret: photos.secretName } };
new k8s.helm.v4.Chart("chart", chart);
new k8s.helm.v3.Release("release", { ...chart, name: "release" });`;

/** One replica of the application, which takes three seconds to shut down. */
function manifest(
  name: string,
  { kind = "Deployment", env = {}, container = {}, pod = {}, spec = {}, metadata = {} } = {},
) {
  const field = (variable: string, fieldPath: string) => ({
    name: variable,
    valueFrom: { fieldRef: { fieldPath } },
  });
  const application = {
    name: "application",
    image: IMAGE,
    envFrom: [{ secretRef: { name: "photos" } }],
    env: [
      field("POD_NAME", "metadata.name"),
      field("POD_NAMESPACE", "metadata.namespace"),
      ...Object.entries({ WORKLOAD: name, SHUTDOWN_SECONDS: "3", ...env }).map(([key, value]) => ({
        name: key,
        value,
      })),
    ],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
    ...container,
  };
  const labels = { app: name };
  const template = { metadata: { labels, ...metadata }, spec: { containers: [application], ...pod } };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  };
}

describe("Pods of charts and of workloads outside Pulumi during a rotation", function () {
  this.timeout(900_000);
  const cluster = usePodCluster();
  const created: RunningApp[] = [];
  let app: RunningApp;
  let client: KubernetesClient;
  let count = 0;

  beforeEach(async () => {
    app = await RunningApp.create(cluster(), `shop-${++count}`);
    created.push(app);
    client = await ctx.clusters.connect({ kubeconfig: cluster().issuer.plane.kubeconfig });
    writeChart(join(app.stack.folder, "chart"));
  });
  afterEach(() => created.pop()?.remove());

  function writeChart(folder: string): void {
    const container = { envFrom: [{ secretRef: { name: "{{ .Values.existingSecret }}" } }] };
    const deployment = manifest("{{ .Release.Name }}", {
      container,
      metadata: { annotations: "ANNOTATIONS" },
    });
    const text = JSON.stringify(deployment, undefined, 1).replace(
      '"ANNOTATIONS"',
      "{{ .Values.podAnnotations | default dict | toJson }}",
    );
    mkdirSync(join(folder, "templates"), { recursive: true });
    writeFileSync(join(folder, "Chart.yaml"), "apiVersion: v2\nname: application\nversion: 1.0.0\n");
    writeFileSync(join(folder, "templates", "deployment.yaml"), text);
  }

  const apply = (object: { kind: string }) =>
    cluster().issuer.send(
      "POST",
      `/apis/apps/v1/namespaces/${app.namespace}/${object.kind.toLowerCase()}s`,
      object,
    );
  const restart = (name: string) =>
    client.patch(
      deploymentKind,
      { namespace: app.namespace, name },
      { spec: { template: { metadata: { annotations: { restarted: "once" } } } } },
    );

  /** Saves the plan that `applyPlan` applies, as the CI templates do. */
  async function reviewOf(program: string) {
    app.write(program);
    const flags = ["--json", "--show-sames", "--show-replacement-steps", "--save-plan", "plan.json"];
    return review(readPreview(await app.stack.succeed(["preview", ...flags]), "the preview"));
  }
  const applyPlan = () => app.stack.succeed(["up", "--yes", "--skip-preview", "--plan", "plan.json"]);

  it("lose no request with restartWorkloads, under a saved plan", async () => {
    const program = (args: string) => `${withCharts(args)}
const { podAnnotations, endpoint, region, bucketName } = photos;
new k8s.helm.v4.Chart("annotated", { ...chart, values: { ...chart.values, podAnnotations, endpoint, region, bucketName } });`;
    await app.up(program("rotation: { trigger: 1 }"));
    const updateStrategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
    await apply(manifest("outside"));
    await apply(manifest("db", { kind: "StatefulSet", spec: { replicas: 2 } }));
    await apply(manifest("agent", { kind: "DaemonSet", spec: { updateStrategy } }));
    await app.untilRunning("all Pods", (pods) => pods.length === 7);
    await app.watch(["chart", "release", "annotated", "outside", "db", "agent"]);
    const old = await app.secret();

    const unwired = await reviewOf(program("rotation: { trigger: 2 }"));
    assert.deepEqual(
      unwired.findings
        .flatMap(({ category, object }) => (category === "workload-disrupted" ? object : []))
        .sort(),
      [`Deployment/chart:${app.namespace}/chart`, "Release/release"],
    );
    const { findings, counts } = await reviewOf(program("rotation: { trigger: 2 }, restartWorkloads: true"));
    assert.deepEqual(
      [findings.map(({ category }) => category), counts["delete"]],
      [["credential-rotated"], undefined],
    );
    const output = await applyPlan();
    await app.assertUndisturbed(output);
    assert.doesNotMatch(output, /OldKeyInUse|NotRestarted/);
    await app.assertMovedFrom(old);
    for (const { metadata } of await app.list("/apis/apps/v1/deployments"))
      assert.equal(fieldAt(metadata, "annotations", "deployment.kubernetes.io/revision"), "2", metadata.name);
    await app.stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
  });

  it("keep their key on a schedule without restartWorkloads, until they have restarted", async () => {
    const names = ["chart", "release", "outside"];
    const notDue = withCharts("rotation: { everyDays: 90 }");
    await app.up(notDue);
    await apply(manifest("outside"));
    await app.watch(names);
    const old = await app.secret();

    const output = await app.up(withCharts("rotation: { everyDays: 0.00001 }"));
    await app.assertUndisturbed(output);
    for (const name of names)
      assert.match(output, new RegExp(`OldKeyValid.*Deployment ${app.namespace}/${name}`));
    await app.assertUndisturbed(await app.up(notDue));
    const { findings } = await reviewOf(notDue);
    assert.match(
      findings.map(({ what }) => what).join(),
      /^the waiting key .* stays valid while Pods use it/,
    );

    for (const name of names) await restart(name);
    await app.assertUndisturbed(await applyPlan());
    await app.assertMovedFrom(old);
  });

  it("lose no request to a new trigger if a fake Reloader restarts them, or if they reread a file", async () => {
    await app.up(appBucket("rotation: { trigger: 1 }"));
    const old = await app.secret();
    const { AWS_ENDPOINT_URL_S3, AWS_REGION, BUCKET_NAME } = old;
    await apply(manifest("reloaded"));
    await apply(
      manifest("rereading", {
        env: { AWS_ENDPOINT_URL_S3, AWS_REGION, BUCKET_NAME, KEY_FOLDER: "/key" },
        container: { envFrom: [], volumeMounts: [{ name: "key", mountPath: "/key" }] },
        pod: { volumes: [{ name: "key", secret: { secretName: "photos" } }] },
      }),
    );
    await app.watch(["reloaded", "rereading"]);
    const pod = app.running("rereading")[0]?.pod;
    const fakeReloader = async () => {
      await until(
        "the new key",
        async () => (await app.secret())["AWS_ACCESS_KEY_ID"] !== old["AWS_ACCESS_KEY_ID"],
      );
      // The revoke first finds no rollout.
      await sleep(10_000);
      await restart("reloaded");
    };
    await Promise.all([app.rollOut(appBucket("rotation: { trigger: 2 }")), fakeReloader()]);
    assert.equal(app.running("rereading")[0]?.pod, pod);
  });

  it("keep their key while the rollout is stuck, and the next update finishes the rotation", async () => {
    const program = (rotation: string) => appBucket(`restartWorkloads: true, rotation: { ${rotation} }`);
    await app.up(program("trigger: 1"));
    const metadata = { namespace: app.namespace, name: "settings" };
    await client.create(configMapKind, { metadata });
    const envFrom = [{ secretRef: { name: "photos" } }, { configMapRef: { name: metadata.name } }];
    await apply(manifest("outside", { container: { envFrom } }));
    await app.watch(["outside"]);
    const old = await app.secret();

    // New Pods cannot start without it.
    await client.delete(configMapKind, metadata);
    const output = await app.failingUp(program("trigger: 2, waitSeconds: 5"));
    assert.match(output, new RegExp(`OldKeyHeld.*Deployment ${app.namespace}/outside`));
    assert.match(await app.stack.fail(["up", "--yes", "--skip-preview", "--refresh"]), /OldKeyHeld/);
    await app.assertUndisturbed(output);

    await client.create(configMapKind, { metadata });
    await app.assertUndisturbed(await app.up(program("trigger: 2")));
    await app.assertMovedFrom(old);
  });
});
