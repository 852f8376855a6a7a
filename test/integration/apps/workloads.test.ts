import assert from "node:assert/strict";
import * as path from "node:path";
import type { Review } from "../../../cli/review/review";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { stringAt } from "../../../provider/kubernetes/fields";
import { secretKind } from "../../../provider/kubernetes/object";
import { startLocalStore } from "../../../tools/local/store";
import { driverEnvironment } from "../../../tools/local/store-access";
import { reviewOf } from "../../support/cli/review";
import { Cluster } from "../../support/kubernetes/cluster";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { assertDenied, assertWorks } from "../../support/stores/probes";

/** The components that change under workloads in the second version, each named after its Secret. */
const changed = ["access", "claim", "replaced", "moved"];
const protectedOnes = ["protected", "protected-access"];
const retained = ["retained", "retained-by-parent", "retained-access"];
const all = [...changed, ...protectedOnes, ...retained, "wrapped"];

const program = (version: 1 | 2, withOptions = true) => `
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const { BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
const namespace = "shop";
const version = <T>(first: T, second: T) => ${version === 1 ? "first" : "second"};
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const other = new cosi.Driver("other", { command: ["cosi-driver-s3"] });

function workloads(name: string, secretName: pulumi.Input<string>, values: pulumi.Input<string | null>[]) {
  const annotations = { "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" };
  const metadata = { namespace, name, annotations };
  const spec = (env?: object[]) => ({
    selector: { matchLabels: { name } },
    template: {
      metadata: { labels: { name } },
      spec: { containers: [{ name, image: "app", envFrom: [{ secretRef: { name: secretName } }], env }] },
    },
  });
  new k8s.apps.v1.Deployment(name, { metadata, spec: spec(values.map((value, index) => ({ name: "V" + index, value }))) });
  new k8s.apps.v1.StatefulSet(name, { metadata, spec: { ...spec(), serviceName: name } });
}

const bucketClass = new BucketClass("gold", { driver });
const [keys, newKeys] = ["keys", "new-keys"].map((name) => new BucketAccessClass(name, { driver, authenticationType: "Key" }));
const bucketClaim = new BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] });
const accessOf = (name: string, more: object, opts = {}) => new BucketAccess(name, {
  namespace, bucketClaim, bucketAccessClass: keys, credentialsSecretName: name, extraKeys: ["aws-environment"], ...more,
}, opts);
const access = accessOf("access", { bucketAccessClass: version(keys, newKeys) });
workloads("access", access.secretName, [access.checksum, access.endpoint, bucketClaim.bucketId]);

const [gold, silver] = ["gold", "silver"].map((name) => new cosi.objectbucket.StorageClass(name, { driver, reclaimPolicy: "Delete" }));
const claim = new cosi.objectbucket.ObjectBucketClaim("claim", { namespace, storageClass: version(gold, silver), generateBucketName: "claim", protectData: false });
workloads("claim", claim.secretName, [claim.checksum, claim.bucketName]);

for (const [name, own] of [["replaced", driver], ["moved", version(driver, other)]] as const) {
  const app = new cosi.AppBucket(name, { namespace, driver: own });
  workloads(name, app.secretName, [app.checksum, app.bucketName, app.endpoint]);
}

if (${withOptions}) {
  const rotation = { trigger: version(1, 2) };
  const parent = (name: string, opts = {}) => ({ parent: new pulumi.ComponentResource("test:index:Team", name, {}, opts) });
  const app = (name: string, more: object, opts: object) => new cosi.AppBucket(name, { namespace, driver, ...more }, opts);
  app("protected", { rotation }, { protect: true });
  app("retained", { deletionPolicy: "Delete", rotation }, { retainOnDelete: true });
  app("retained-by-parent", { deletionPolicy: "Delete", rotation }, parent("retaining", { retainOnDelete: true }));
  app("wrapped", { rotation }, parent("plain"));
  accessOf("protected-access", { rotation }, { protect: true });
  accessOf("retained-access", { bucketAccessClass: version(keys, newKeys) }, parent("retaining-access", { retainOnDelete: true }));
}
`;

describe("changes under running workloads, with the Pulumi CLI", function () {
  this.timeout(600_000);
  let cluster: Cluster;
  let store: Awaited<ReturnType<typeof startLocalStore>>;
  let stack: Stack;
  let uids: string[];
  let firstKeys: Awaited<ReturnType<typeof currentKeys>>;
  let secondKeys: typeof firstKeys;
  let findings: Awaited<ReturnType<typeof findingsIn>>;

  async function keyIn(name: string) {
    const data = decoded(secretFormat, await cluster.get(secretKind, name, "shop"));
    const configMap = { apiVersion: "v1", kind: "ConfigMap", plural: "configmaps" };
    const ofClaim = name === "claim" ? await cluster.get(configMap, name, "shop") : undefined;
    return {
      endpoint: store.endpoint,
      region: store.region,
      bucket: data["BUCKET_NAME"] ?? stringAt(ofClaim, "data", "BUCKET_NAME") ?? "",
      accessKeyId: data["AWS_ACCESS_KEY_ID"] ?? assert.fail(`${name} has no key`),
      secretAccessKey: data["AWS_SECRET_ACCESS_KEY"] ?? assert.fail(`${name} has no key`),
    };
  }

  async function currentKeys() {
    const keys = new Map(await Promise.all(all.map(async (name) => [name, await keyIn(name)] as const)));
    return (name: string) => keys.get(name) ?? assert.fail(name);
  }

  async function workloadUids() {
    const found: string[] = [];
    for (const kind of ["Deployment", "StatefulSet"]) {
      const type = { apiVersion: "apps/v1", kind, plural: `${kind.toLowerCase()}s` };
      for (const name of changed)
        found.push(`${kind} ${name} ${(await cluster.get(type, name, "shop")).metadata.uid}`);
    }
    return found;
  }

  async function findingsIn(preview: string) {
    const review = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return (name: string) =>
      review.findings.filter(
        ({ urn, category }) => urn.endsWith(`:BucketAccess::${name}`) && category.startsWith("credential-"),
      );
  }

  before(async () => {
    [cluster, store] = await Promise.all([
      Cluster.start({ controllerManager: false }),
      startLocalStore("seaweedfs"),
    ]);
    await cluster.createNamespace("shop");
    const variables = {
      ...cluster.variables,
      ...driverEnvironment(store),
      ...quickProgram,
      PULUMI_EXPERIMENTAL: "true",
    };
    stack = await Stack.create({ source: program(1) }, variables);
    await stack.up();
    [uids, firstKeys] = [await workloadUids(), await currentKeys()];

    stack.write(program(2));
    const plan = path.join(stack.environment.folder, "plan.json");
    const replace = ["--replace", "**dynamic/cosi:BucketAccess::replaced"];
    findings = await findingsIn(
      await stack.succeed([
        "preview",
        "--json",
        "--show-replacement-steps",
        "--show-sames",
        "--save-plan",
        plan,
        ...replace,
      ]),
    );
    await stack.succeed(["up", "--yes", "--skip-preview", "--plan", plan, ...replace]);
    secondKeys = await currentKeys();
  });

  after(async () => {
    await stack.remove();
    await Promise.all([cluster.stop(), store.stop()]);
  });

  it("keeps Deployments and StatefulSets through a new class, a new Driver and --replace", async () => {
    assert.deepEqual(await workloadUids(), uids);
    for (const name of changed) {
      await assertWorks(secondKeys(name));
      // Another Driver for the same store keeps the key.
      if (name === "moved") assert.deepEqual(secondKeys(name), firstKeys(name));
      else await assertDenied(firstKeys(name));
    }
  });

  it("revokes the old key under protect and retainOnDelete, also if inherited", async () => {
    for (const name of [...protectedOnes, ...retained, "wrapped"]) {
      await assertWorks(secondKeys(name));
      await assertDenied(firstKeys(name));
      const expected =
        name === "retained-access" ? ["credential-minted", "credential-revoked"] : ["credential-rotated"];
      assert.deepEqual(
        findings(name)
          .map(({ category }) => category)
          .toSorted(),
        expected,
        name,
      );
    }
  });

  it("removes nothing of a protected or retained component", async () => {
    stack.write(program(2, false));
    const text = await stack.fail(["up", "--yes", "--skip-preview"]);
    for (const name of protectedOnes) assert.match(text, new RegExp(`::${name}" cannot be deleted`));
    for (const name of [...protectedOnes, ...retained]) {
      assert.deepEqual(await keyIn(name), secondKeys(name));
      await assertWorks(secondKeys(name));
    }
    await assertDenied(secondKeys("wrapped"));
    const { resources } = await stack.state();
    assert.deepEqual(
      resources.filter(({ urn }) => urn.includes("::retained")),
      [],
    );
  });
});
