import assert from "node:assert/strict";
import { leaseKind } from "../../../provider/kubernetes/controller-conflict";
import { secretKind } from "../../../provider/kubernetes/object";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { iamClient } from "../../../tools/local/stores/clients";
import { Cluster } from "../../support/kubernetes/cluster";
import { assertCode } from "../../support/errors";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { assertDenied, assertWorks, inventory } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const source = `
import * as cosi from "pulumi-cosi";
const { ENDPOINT, DAY_TWO, SECRET_NAME = "app" } = process.env;
const namespace = "shop";
const driver = new cosi.Driver("store", {
  s3: { endpoint: ENDPOINT, credentialsFromEnv: "STORE" }, verifyCredentials: true, retryBudgetSeconds: 5,
});
const options = {
  secretKeys: { keyId: "accessKeyId", secretKey: "secretAccessKey", endpoint: "endpointUrl", bucketName: "bucketName" },
  ...(DAY_TWO ? { secretAnnotations: { team: "logs" } } : {}),
};
const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
const bucketAccessClass = new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
const [chunks, ruler] = ["chunks", "ruler"].map(
  (name) => new cosi.objectstorage.BucketClaim(name, { namespace, bucketClass, protocols: ["S3"] }));
new cosi.objectstorage.BucketAccess("app", {
  namespace, bucketClaim: chunks, bucketAccessClass, credentialsSecretName: SECRET_NAME, ...options,
  additionalBucketClaims: DAY_TWO ? [{ bucketClaim: ruler }] : [],
});
const storageClass = new cosi.objectbucket.StorageClass("buckets", { driver, reclaimPolicy: "Delete" });
const index = new cosi.objectbucket.ObjectBucketClaim("index", { namespace, storageClass, bucketName: "index" });
new cosi.objectbucket.ObjectBucketClaim("claim", {
  namespace, storageClass, bucketName: "claim", ...options,
  additionalBucketClaims: DAY_TWO ? [{ bucketClaim: index }] : [],
});
export const additional = { app: ruler.bucketId, claim: index.bucketName };
`;

describe("changes to an access and an ObjectBucketClaim on SeaweedFS", function () {
  this.timeout(300_000);
  const names = ["app", "claim"] as const;
  const cleanup: (() => Promise<void>)[] = [];
  let store: LocalStore;
  let cluster: Cluster;
  let initial: Awaited<ReturnType<typeof inventory>>;
  let stack: Stack;
  let dayTwo: Record<string, string>;

  before(async function () {
    store = await startStoreOrSkip(this, "seaweedfs");
    cleanup.unshift(store.stop);
    initial = await inventory(administratorOf(store));
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    await cluster.createNamespace("shop");
    stack = await Stack.create(
      { source },
      {
        ...cluster.variables,
        ENDPOINT: store.endpoint,
        STORE_ACCESS_KEY_ID: store.accessKeyId,
        STORE_SECRET_ACCESS_KEY: store.secretAccessKey,
        AWS_EC2_METADATA_DISABLED: "true",
        ...quickProgram,
      },
    );
    cleanup.unshift(() => stack.remove());
    dayTwo = { DAY_TWO: "yes", ENDPOINT: store.endpoint.replace("127.0.0.1", "localhost") };
    await stack.up();
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  async function secret(name: string) {
    const { metadata, data } = await cluster.get(secretKind, name, "shop");
    const value = (key: string) =>
      Buffer.from((data as Record<string, string>)[key] ?? "", "base64").toString();
    return {
      uid: metadata.uid,
      team: metadata.annotations?.["team"],
      endpoint: value("endpoint"),
      region: store.region,
      bucket: value("bucketName"),
      accessKeyId: value("keyId"),
      secretAccessKey: value("secretKey"),
    };
  }

  it("applies a new address, an annotation and another bucket with the same key and Secret", async () => {
    const additional = (await stack.outputs())["additional"] as Record<"app" | "claim", string>;
    const before = { app: await secret("app"), claim: await secret("claim") };
    for (const name of names) await assertDenied({ ...before[name], bucket: additional[name] });
    await stack.succeed(["preview", "--save-plan=plan.json"], dayTwo);
    await stack.succeed(["up", "--yes", "--skip-preview", "--plan=plan.json"], dayTwo);
    for (const name of names) {
      const after = await secret(name);
      assert.deepEqual(after, { ...before[name], team: "logs", endpoint: dayTwo["ENDPOINT"] });
      await assertWorks({ ...after, bucket: additional[name] });
    }
  });

  it("reissues deleted keys with up --refresh", async () => {
    const iam = iamClient(store);
    for (const UserName of await administratorOf(store).users()) {
      if (initial.users.includes(UserName)) continue;
      const { AccessKeyMetadata = [] } = await iam.listAccessKeys({ UserName });
      for (const { AccessKeyId } of AccessKeyMetadata) await iam.deleteAccessKey({ UserName, AccessKeyId });
    }
    for (const name of names) await assertDenied(await secret(name));
    assertCode(await stack.succeed(["up", "--yes", "--skip-preview", "--refresh"], dayTwo), "KeyRejected");
    for (const name of names) await assertWorks(await secret(name));
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"], dayTwo);
  });

  it("stops a replacement beside a sidecar before it deletes Secret or key, but allows destroy [OS1-006]", async () => {
    const renewTime = new Date().toISOString().replace("Z", "000Z");
    await cluster.client.create(leaseKind, {
      metadata: { namespace: "shop", name: "s3-pulumi-cosi-dev-cosi" },
      spec: { holderIdentity: "pod", leaseDurationSeconds: 3600, renewTime },
    });
    const output = await stack.fail(["up", "--yes", "--skip-preview"], { ...dayTwo, SECRET_NAME: "renamed" });
    assertCode(output, "ControllerConflict");
    await assertWorks(await secret("app"));
    await stack.destroy();
    assert.deepEqual(await inventory(administratorOf(store)), initial);
  });
});
