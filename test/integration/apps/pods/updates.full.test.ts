import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PAUSE_IMAGE } from "../../../../tools/local/node/configuration";
import { bundle } from "../../../../tools/local/node/node";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { RunningApp } from "../../../support/apps/pods/running-app";
import { folderRights } from "../../../support/stores/key-rights";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { audience } from "../../../support/stores/token-issuer";

const root = join(__dirname, "..", "..", "..", "..");

const driver = `const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });`;

/** The program of docs/app-bucket.md. Each argument is source code. */
const appBucket = (args: string, { options = "{}", web = "{}" } = {}) => `${driver}
const photos = new cosi.AppBucket("photos", { namespace, driver, ${args} }, ${options});
deployment("web", photos, ${web});
`;

const rotation = (trigger: number, more = "") => `rotation: { trigger: "${trigger}", ${more} }`;

describe("Pods that use their bucket during an update", function () {
  this.timeout(900_000);
  const cluster = usePodCluster();
  let app: RunningApp;
  const created: RunningApp[] = [];
  let count = 0;

  beforeEach(async () => {
    app = await RunningApp.create(cluster(), `shop-${++count}`);
    created.push(app);
  });
  afterEach(() => created.pop()?.remove());

  const buckets = () => administratorOf(cluster().store).buckets();

  describe("when the rights change", () => {
    async function rights(folder: string): Promise<string[]> {
      const { store } = cluster();
      const { AWS_ACCESS_KEY_ID = "", AWS_SECRET_ACCESS_KEY = "", BUCKET_NAME = "" } = await app.secret();
      const key = { ...store, accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY };
      return (await folderRights(key, store, BUCKET_NAME, folder)).filter((right) =>
        /^(get|put|delete)$/.test(right),
      );
    }

    it("lose no request to narrower rights, in a Deployment or a StatefulSet", async () => {
      const program = (args: string) => `${appBucket(args)}
const selector = { app: "db" };
const service = new k8s.core.v1.Service("db", { metadata: { namespace }, spec: { clusterIP: "None" } });
new k8s.apps.v1.StatefulSet("db", {
  metadata: { namespace, name: "db" },
  spec: { replicas: 2, serviceName: service.metadata.name, selector: { matchLabels: selector }, template: template("db", photos) },
});`;
      await app.deploy(program(""), ["web", "db"]);
      await app.rollOut(program(`prefix: "a/", allowDelete: false`));
      assert.deepEqual([await rights("a/"), await rights("b/")], [["get", "put"], []]);
    });

    it("lose no request to a failed rollout or its revert", async () => {
      await app.deploy(appBucket(""));
      const old = await app.secret();
      const web = `{
        container: { image: "localhost/missing:1", imagePullPolicy: "Never" },
        resource: { customTimeouts: { update: "5s" } },
      }`;
      const output = await app.failingUp(appBucket(`prefix: "a/"`, { web }));
      assert.match(output, /timed out/);
      await app.assertUndisturbed(output);
      const abandoned = await app.secret();
      assert.notEqual(abandoned["AWS_ACCESS_KEY_ID"], old["AWS_ACCESS_KEY_ID"]);

      await app.rollOut(appBucket(""));
      assert.deepEqual(await rights("b/"), ["get", "put", "delete"]);
    });

    it("lose no request to a killed update or its rerun", async () => {
      const web = "{ env: { SHUTDOWN_SECONDS: 3 } }";
      await app.deploy(appBucket("", { web }));
      const old = await app.secret();
      const program = appBucket(`prefix: "a/"`, { web });
      const update = app.killableUp(program);
      try {
        await app.untilRunning("a Pod with the new key", (pods) =>
          pods.some(({ key }) => key !== old["AWS_ACCESS_KEY_ID"]),
        );
      } finally {
        update.killAll();
      }
      const { code, text } = await update.ended;
      assert.equal(code, null, text);
      await app.assertUndisturbed(text);
      assert.ok(await app.isValid(old));

      await app.stack.succeed(["cancel", "--yes"]);
      await app.assertUndisturbed(await app.up(program));
      await app.assertMovedFrom(old);
    });
  });

  describe("when the bucket changes", () => {
    const used = () => new Set(app.running().map(({ bucket }) => bucket));

    it("lose no request to a new bucketName", async () => {
      const disposable = `deletionPolicy: "Delete", protectData: false, settings: { emptyOnDelete: true }`;
      await app.deploy(appBucket(`bucketName: "first", ${disposable}`));
      await app.rollOut(appBucket(`bucketName: "second", ${disposable}`));
      assert.deepEqual(used(), new Set(["second"]));
      assert.ok(!(await buckets()).includes("first"));
    });
  });

  describe("when the key rotates", () => {
    it("lose no request while they take 28 seconds to shut down, also under protect", async () => {
      const options = "{ protect: true }";
      await app.deploy(appBucket(rotation(1), { options, web: "{ env: { SHUTDOWN_SECONDS: 28 } }" }));
      await app.rollOut(appBucket(rotation(2), { options }));
    });

    /** The Job runs until the test ends. It is started as `kubectl create job --from` does, to save a minute. */
    async function deployWithJob(program: (trigger: number) => string): Promise<string> {
      await app.deploy(program(1));
      const [cronJob] = await app.list("/apis/batch/v1/cronjobs");
      assert.ok(cronJob);
      const { name, uid } = cronJob.metadata;
      await cluster().issuer.send("POST", `/apis/batch/v1/namespaces/${app.namespace}/jobs`, {
        metadata: {
          name,
          ownerReferences: [{ apiVersion: "batch/v1", kind: "CronJob", name, uid, controller: true }],
        },
        spec: (cronJob["spec"] as { jobTemplate: { spec: unknown } }).jobTemplate.spec,
      });
      await app.untilRunning("the Job", (pods) => pods.some(({ workload }) => workload === "backup"));
      return `${app.namespace}/${app.running("backup")[0]?.pod ?? ""}`;
    }

    const withCronJob = (more: string) => (trigger: number) =>
      `${appBucket(rotation(trigger, more))}
const job = { spec: { template: template("backup", photos, { pod: { restartPolicy: "Never" } }) } };
new k8s.batch.v1.CronJob("backup", { metadata: { namespace }, spec: { schedule: "@daily", suspend: true, jobTemplate: job } });`;

    it("are named in an error if a CronJob's Job still has the revoked key", async () => {
      const program = withCronJob("waitSeconds: 30");
      const job = await deployWithJob(program);
      const old = await app.secret();
      const output = await app.failingUp(program(2));
      assert.match(output, new RegExp(`error: .OldKeyInUse.*Job ${app.namespace}/backup`));
      assert.doesNotMatch(output, /OldKeyInUse.*\/web/);
      assert.equal(await app.isValid(old), false);
      await app.traffic.settle(app.namespace);
      const failed = app.traffic.requests(app.namespace).filter(({ error }) => error !== undefined);
      assert.deepEqual(new Set(failed.map(({ pod }) => `${app.namespace}/${pod}`)), new Set([job]));
    });

    it("lose no request in a Job with overlapHours, and the update that ends the overlap revokes the key", async () => {
      const program = withCronJob("overlapHours: 24");
      await deployWithJob(program);
      const old = await app.secret();
      const output = await app.up(program(2));
      await app.assertUndisturbed(output);
      assert.deepEqual(
        app.running("backup").map(({ key }) => key),
        [old["AWS_ACCESS_KEY_ID"]],
      );

      await cluster().issuer.send(
        "DELETE",
        `/apis/batch/v1/namespaces/${app.namespace}/jobs?propagationPolicy=Background`,
      );
      await app.assertUndisturbed(await app.up(withCronJob("overlapHours: 0")(2)));
      await app.assertMovedFrom(old);
    });
  });

  describe("when a class changes", () => {
    /** `idle` only names the Secret, so with `restartWorkloads: false` nothing should restart it. */
    const workloads = `
const podAnnotations = { checksum: access.checksum };
deployment("web", { envFrom, podAnnotations });
deployment("idle", { envFrom }, { container: { image: "${PAUSE_IMAGE}", readinessProbe: undefined } });`;

    const program = (chosen: number) =>
      `${driver}
const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const bucketClass = new BucketClass("${app.namespace}", { driver, deletionPolicy: "Retain" });
const classes = [0, 1].map((n) => new BucketAccessClass("${app.namespace}-" + n, { driver, authenticationType: "Key" }));
const access = new BucketAccess("photos", {
  namespace,
  bucketClaim: new BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] }),
  bucketAccessClass: classes[${chosen}],
  credentialsSecretName: "photos",
  extraKeys: ["aws-environment"],
  restartWorkloads: false,
});
const envFrom = [{ secretRef: { name: access.secretName } }];
${workloads}`;

    const idlePods = async () =>
      (await app.list("/api/v1/pods")).flatMap(({ metadata }) =>
        metadata.name.startsWith("idle-") ? [metadata.uid] : [],
      );

    it("survive another class for a claim's access, and the preview announces the gap", async () => {
      await app.deploy(program(0));
      const [old, idle] = [await app.secret(), await idlePods()];
      const oldPods = app.running().map(({ pod }) => pod);
      app.write(program(1));
      assert.match(await app.stack.succeed(["preview"]), /AccessInterrupted/);

      await app.stack.up();
      await app.untilRunning("the old Pods to exit", (pods) =>
        pods.every(({ pod }) => !oldPods.includes(pod)),
      );
      await app.traffic.settle(app.namespace);
      await app.assertSameWorkloads();
      assert.deepEqual(await idlePods(), idle);
      await app.assertMovedFrom(old);
      // The gap affects only the old Pods, and they keep running until others are ready.
      const others = app.traffic.requests(app.namespace).filter(({ pod }) => !oldPods.includes(pod));
      assert.deepEqual(
        others.filter(({ error }) => error !== undefined),
        [],
      );
    });
  });

  describe("without a key", () => {
    const keyless = (args: string) => `
const oidc = { issuer: "${cluster().issuer.url}", audience: "${audience}" };
const s3 = { endpoint: "${cluster().store.endpoint}", clientEndpoint: "${cluster().node.endpoint}", credentialsFromEnv: "AWS", oidc };
const driver = new cosi.Driver("store", { s3 });
const serviceAccountName = new k8s.core.v1.ServiceAccount("web", { metadata: { namespace, name: "web" } }).metadata.name;
const photos = new cosi.AppBucket("photos", { namespace, driver, serviceAccountName, ${args} });`;

    it("use the projected token, and lose no request to a change of rights", async () => {
      const program = (args: string) => `${keyless(args)}
deployment("web", photos, { pod: { serviceAccountName } });`;
      await app.deploy(program(""));
      const old = app.running();
      assert.deepEqual(
        old.map(({ key }) => key),
        [undefined, undefined],
      );
      await app.assertUndisturbed(await app.up(program(`prefix: "a/"`)));
      assert.deepEqual(
        app.running().filter(({ pod }) => old.some((request) => request.pod === pod)),
        [],
      );
    });

    it("use two AppBuckets in one container", async () => {
      await app.deploy(`${keyless("")}
const logs = new cosi.AppBucket("logs", { namespace, driver, serviceAccountName });
const source = cosi.podInputs([photos, { component: logs, prefix: "LOGS_" }]);
deployment("web", source, { env: { SECOND_PREFIX: "LOGS_" }, pod: { serviceAccountName } });`);
      await app.untilRunning("two clients in each Pod", (clients) => clients.length === 4);
      await app.assertUndisturbed();
      for (const name of ["photos", "logs"]) {
        const { Contents = [] } = await s3Client(cluster().store).listObjectsV2({
          Bucket: (await app.secret(name))["BUCKET_NAME"],
        });
        assert.equal(Contents.length, 2, name);
      }
    });
  });

  describe("with the driver in a Pod", () => {
    /** The bundled driver takes the place of Ceph's in the example. */
    async function addImages(context: Mocha.Context): Promise<void> {
      const { node, store } = cluster();
      const socat = await skipIfUnavailable(context, "socat", provideTool("socat"));
      await node.addImage({ name: "localhost/relay:1", command: [socat.path] });
      const script = join(node.folder, "driver.js");
      writeFileSync(script, await bundle(join(root, "dist", "drivers", "s3", "main.js")));
      await node.addImage({
        name: "localhost/driver:1",
        // It ignores the arguments of Ceph's driver.
        command: [process.execPath, "-e", "process.argv = []; require('/driver.js')", "--"],
        files: {
          "/driver.js": script,
          "/proto": join(root, "node_modules", "grpc-health-check", "proto"),
          "/node_modules/pulumi-cosi/package.json": join(root, "package.json"),
        },
        env: {
          ...driverEnvironment({ ...store, endpoint: node.endpoint }),
          COSI_ENDPOINT: "unix:///var/lib/cosi/cosi.sock",
        },
      });
    }

    it("lose no request to a rotation, and destroy deletes the driver after the bucket", async function () {
      await addImages(this);
      writeFileSync(
        join(app.stack.folder, "ceph-driver.ts"),
        readFileSync(join(root, "examples", "driver-in-pod", "ceph-driver.ts")),
      );
      const config = {
        driverImage: "localhost/driver:1",
        relayImage: "localhost/relay:1",
        secretName: "unused",
        secretNamespace: "default",
      };
      await app.stack.succeed([
        "config",
        "set-all",
        ...Object.entries(config).map(([key, value]) => `--plaintext=${key}=${value}`),
      ]);
      const program = (trigger: number) =>
        appBucket(
          `deletionPolicy: "Delete", settings: { emptyOnDelete: true }, ${rotation(trigger)}`,
        ).replace(
          driver,
          `const pod = { namespace: "ceph-cosi", selector: "app=ceph-cosi" };
const driver = new cosi.Driver("store", { pod }, { dependsOn: require("./ceph-driver").deployment });`,
        );
      await app.deploy(program(1));
      await app.rollOut(program(2));

      const { BUCKET_NAME = "" } = await app.secret();
      app.traffic.expectRunning(app.namespace, []);
      await app.stack.destroy();
      assert.deepEqual(app.traffic.failures(app.namespace), {});
      assert.deepEqual(await app.accounts(), []);
      assert.ok(!(await buckets()).includes(BUCKET_NAME));
    });
  });
});
