import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { readPreview } from "../../../../cli/review/preview";
import { review } from "../../../../cli/review/review";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { fieldAt, listAt, stringsAt } from "../../../../provider/kubernetes/fields";
import { configMapKind, deploymentKind, podKind } from "../../../../provider/kubernetes/object";
import { IMAGE } from "../../../../tools/load/load-node";
import { until } from "../../../../tools/load/traffic";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { RunningApp } from "../../../support/apps/pods/running-app";
import { startReloader } from "../../../support/apps/pods/reloader";
import { runProgram } from "../../../support/packaging/installed-package";
import { ctx } from "../../../support/run";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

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

  const apply = (object: { kind: string; metadata: object }) =>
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

  const live = (name: string) => client.get(deploymentKind, { namespace: app.namespace, name });
  const untilAvailable = (name: string) =>
    until(
      `${name} to be available`,
      async () => fieldAt(await live(name), "status", "availableReplicas") === 1,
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

    const unwired = await reviewOf(program("rotation: { trigger: 2 }, restartWorkloads: false"));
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

  it("keep their key on a schedule with restartWorkloads: false, until they have restarted", async () => {
    const names = ["chart", "release", "outside"];
    const notDue = withCharts("restartWorkloads: false, rotation: { everyDays: 90 }");
    await app.up(notDue);
    await apply(manifest("outside"));
    await app.watch(names);
    const old = await app.secret();

    const output = await app.up(withCharts("restartWorkloads: false, rotation: { everyDays: 0.00001 }"));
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

  it("fail status once a trigger has revoked their key, until they have restarted", async () => {
    const { environment, folder: cwd, variables } = app.stack;
    const cli = join(__dirname, "../../../../dist/cli/main.js");
    const status = () =>
      runProgram(process.execPath, [cli, "status"], { cwd, env: { ...environment.env, ...variables } });
    await app.up(appBucket("rotation: { trigger: 1 }"));
    await apply(manifest("outside"));
    await app.watch(["outside"]);
    const old = await app.secret();

    await app.up(appBucket("restartWorkloads: false, rotation: { trigger: 2, waitSeconds: 1 }"));
    assert.deepEqual([app.running()[0]?.key, await app.isValid(old)], [old["AWS_ACCESS_KEY_ID"], false]);
    const { code, text } = await status();
    assert.equal(code, 1, text);
    assert.match(text, /outside still has a key that was revoked or replaced\. Restart it/);

    await restart("outside");
    await until("status to pass", async () => (await status()).code === 0);
    await app.untilRunning("the old Pod's exit", (pods) => pods.length === 1);
    await app.assertMovedFrom(old);
  });

  it("lose no request to a new trigger if Reloader restarts them, or if they reread a file", async function () {
    await skipIfUnavailable(this, "reloader", provideTool("reloader"));
    await app.up(appBucket("rotation: { trigger: 1 }"));
    const old = await app.secret();
    const { AWS_ENDPOINT_URL_S3, AWS_REGION, BUCKET_NAME } = old;
    await startReloader(cluster(), client, app.namespace);
    const metadata = { name: "reloaded", annotations: { "reloader.stakater.com/auto": "true" } };
    await apply({ ...manifest("reloaded"), metadata });
    await apply(
      manifest("rereading", {
        env: { AWS_ENDPOINT_URL_S3, AWS_REGION, BUCKET_NAME, KEY_FOLDER: "/key" },
        container: { envFrom: [], volumeMounts: [{ name: "key", mountPath: "/key" }] },
        pod: { volumes: [{ name: "key", secret: { secretName: "photos" } }] },
      }),
    );
    await app.watch(["reloaded", "rereading"]);
    const pod = app.running("rereading")[0]?.pod;
    const output = await app.rollOut(appBucket("restartWorkloads: false, rotation: { trigger: 2 }"));
    assert.doesNotMatch(output, /OldKeyInUse.*reloaded/);
    assert.equal(app.running("rereading")[0]?.pod, pod);
  });

  it("keep a key that an init container has copied, also after their container restarts", async () => {
    const notDue = appBucket("restartWorkloads: false, rotation: { everyDays: 90 }");
    await app.up(notDue);
    const old = await app.secret();
    const { AWS_ENDPOINT_URL_S3, AWS_REGION, BUCKET_NAME } = old;
    const volumeMounts = [{ name: "key", mountPath: "/key" }];
    const script = `fs.mkdirSync("/key/..data");
for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]) fs.writeFileSync("/key/..data/" + name, process.env[name]);`;
    const envFrom = [{ secretRef: { name: "photos" } }];
    const render = { name: "render", image: IMAGE, command: ["node", "-e", script], envFrom, volumeMounts };
    await apply(
      manifest("forge", {
        env: { AWS_ENDPOINT_URL_S3, AWS_REGION, BUCKET_NAME, KEY_FOLDER: "/key" },
        container: { envFrom: [], volumeMounts },
        pod: { initContainers: [render], volumes: [{ name: "key", emptyDir: {} }] },
      }),
    );
    await app.watch(["forge"]);
    await app.assertUndisturbed(
      await app.up(appBucket("restartWorkloads: false, rotation: { everyDays: 0.00001 }")),
    );

    app.traffic.expectRunning(app.namespace, []);
    const pod = { namespace: app.namespace, name: app.running("forge")[0]?.pod ?? "" };
    (await client.exec(pod, "application", ["node", "-e", "process.kill(1)"])).resume();
    await until("the container's restart", async () => {
      const [status] = listAt(await client.get(podKind, pod), "status", "containerStatuses");
      return fieldAt(status, "restartCount") === 1 && fieldAt(status, "ready") === true;
    });
    const output = await app.up(notDue);
    assert.match(output, new RegExp(`OldKeyValid.*Deployment ${app.namespace}/forge`));
    await app.assertUndisturbed(output);
    assert.deepEqual(
      [app.running("forge")[0]?.key, await app.isValid(old)],
      [old["AWS_ACCESS_KEY_ID"], true],
    );
  });

  it("fail the update, and keep the old key, if their restart leaves them at 0/1", async () => {
    const program = (rotation: string) => appBucket(`restartWorkloads: true, rotation: { ${rotation} }`);
    await app.up(program("everyDays: 90"));
    const metadata = { namespace: app.namespace, name: "settings" };
    await client.create(configMapKind, { metadata });
    const envFrom = [{ secretRef: { name: "photos" } }, { configMapRef: { name: metadata.name } }];
    await apply(manifest("single", { container: { envFrom }, spec: { strategy: { type: "Recreate" } } }));
    await untilAvailable("single");
    const old = await app.secret();

    // The new Pod cannot start without it.
    await client.delete(configMapKind, metadata);
    const output = await app.failingUp(program("everyDays: 0.00001, waitSeconds: 20"));
    assert.match(output, new RegExp(`WorkloadUnavailable.*Deployment ${app.namespace}/single \\(0/1\\)`));
    assert.deepEqual([app.running(), await app.isValid(old)], [[], true]);

    await client.create(configMapKind, { metadata });
    await app.up(program("everyDays: 90"));
    assert.equal(fieldAt(await live("single"), "status", "availableReplicas"), 1);
    await app.assertMovedFrom(old);
  });

  it("move to the new key if kubectl apply reverts their restart, as Argo CD does", async function () {
    const kubectl = await skipIfUnavailable(this, "kubectl", provideTool("kubectl"));
    const program = (trigger: number) =>
      appBucket(`restartWorkloads: true, rotation: { trigger: ${trigger} }`);
    await app.up(program(1));
    // A chart's bare `annotations:` is null. The old Pod outlasts the revert, because the new one is not available yet.
    const inGit = manifest("synced", { metadata: { annotations: null }, spec: { minReadySeconds: 10 } });
    const { folder } = app.stack;
    writeFileSync(join(folder, "synced.json"), JSON.stringify(inGit));
    const flags = [`--kubeconfig=${cluster().issuer.plane.kubeconfig}`, `--namespace=${app.namespace}`];
    const sync = () =>
      promisify(execFile)(kubectl.path, ["apply", "--filename=synced.json", "--cache-dir=.kube", ...flags], {
        cwd: folder,
      });
    const keysOf = async (field: string) =>
      Object.keys(stringsAt(await live("synced"), "spec", "template", "metadata", field));
    await sync();
    await untilAvailable("synced");
    await app.watch(["synced"]);

    const selfHeal = until("the restart", async () => (await keysOf("annotations")).length > 0).then(sync);
    const [output] = await Promise.all([app.rollOut(program(2)), selfHeal]);
    assert.match(output, /Restarting Deployment \S+ with a label/);
    assert.doesNotMatch(output, /NotRestarted|OldKeyInUse/);
    await sync();
    assert.deepEqual(
      [await keysOf("labels"), await keysOf("annotations")],
      [["app", "pulumi-cosi/restarted-at"], []],
    );
  });
});
