import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { stringsAt } from "../../../provider/kubernetes/fields";
import { secretKind } from "../../../provider/kubernetes/object";
import { storageClassKind } from "../../../provider/models/objectbucket/kinds";
import { bucketAccessClassKind, modelName } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { createProvider } from "../../../provider/resources/kubernetes/custom-resource-definitions";
import { RunContext } from "../../../provider/run/context";
import { s3Client } from "../../../tools/local/stores/clients";
import { Lifecycle } from "../../support/lifecycle";
import { Stack } from "../../support/stack";
import { objectPermissions } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver } from "../../support/stores/store-driver";
import { cluster, newNamespace } from "../../support/kubernetes/shared-cluster";

const program = (endpoint: string, namespace: string) => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const { BucketClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const namespace = "${namespace}";
const step = Number(process.env.STEP);
const driver = new cosi.Driver("store", { endpoint: "${endpoint}" });
const bucketClass = new BucketClass("gold", { driver, name: namespace });
const claims = ["photos", "films"].map((name) => new BucketClaim(name, { namespace, bucketClass, protocols: ["S3"] }));
const moved = new BucketAccess("moved", {
  namespace, bucketClaim: claims[step], bucketAccessClassName: namespace, credentialsSecretName: "moved",
});
const rotated = new cosi.objectbucket.ObjectBucketClaim("logs", {
  namespace, driver, storageClassName: namespace, generateBucketName: "logs", rotation: { trigger: step },
});
export const buckets = { moved: claims[step].bucketId, logs: rotated.bucketName };
`;

describe("a class given by name that is narrowed to read-only", function () {
  this.timeout(300_000);
  const cleanUps: (() => Promise<unknown>)[] = [];
  after(async () => {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  });

  it("limits the key of an access that moves and of a claim that rotates, without a refresh [DATA-014]", async function () {
    const store = await startStoreOrSkip(this, "seaweedfs");
    cleanUps.push(() => store.stop());
    const driver = await startStoreDriver(store);
    cleanUps.push(() => driver.stop());
    const { name: driverName } = await driver.client.getInfo();
    const kube = await cluster();
    await new Lifecycle(createProvider(new RunContext())).create({
      kubernetes: { kubeconfig: kube.target.kubeconfig },
      model: modelName,
      owner: "admin",
    });
    const namespace = await newNamespace(kube);
    async function setMode(accessMode: string): Promise<void> {
      const common = { metadata: { name: namespace }, parameters: { accessMode } };
      for (const [kind, fields] of [
        [bucketAccessClassKind, { driverName, authenticationType: "Key" }],
        [storageClassKind, { provisioner: `cosi.objectbucket.io/${driverName}`, reclaimPolicy: "Retain" }],
      ] as const) {
        await kube.client.delete(kind, common.metadata);
        await kube.client.create(kind, { ...common, ...fields });
      }
    }
    const stack = await Stack.create(
      { source: program(driver.endpoint, namespace) },
      { KUBECONFIG: kube.target.kubeconfig ?? "", PULUMI_NODEJS_TRANSPILE_ONLY: "true" },
    );
    cleanUps.push(() => stack.remove());
    const up = ["up", "--yes", "--skip-preview"];
    /** What the keys in the two Secrets may do at the store. */
    async function permissions(): Promise<string[][]> {
      const buckets = (await stack.outputs())["buckets"] as Record<"moved" | "logs", string>;
      const data = async (name: string) =>
        decoded(secretFormat, (await kube.client.get(secretKind, { namespace, name })) ?? assert.fail(name));
      const info: unknown = JSON.parse((await data("moved"))["BucketInfo"] ?? "");
      const { accessKeyID = "", accessSecretKey = "" } = stringsAt(info, "spec", "secretS3");
      const { AWS_ACCESS_KEY_ID = "", AWS_SECRET_ACCESS_KEY = "" } = await data("logs");
      const keys = [
        { bucket: buckets.moved, accessKeyId: accessKeyID, secretAccessKey: accessSecretKey },
        { bucket: buckets.logs, accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY },
      ];
      return Promise.all(
        keys.map(async (key) => {
          await s3Client(store).putObject({ Bucket: key.bucket, Key: "seed", Body: "seed" });
          return objectPermissions({ ...store, ...key });
        }),
      );
    }

    await setMode("rw");
    await stack.succeed(up, { STEP: "0" });
    assert.deepEqual(await permissions(), Array(2).fill(["list", "get", "put", "delete"]));
    await setMode("ro");
    await stack.succeed(up, { STEP: "1" });
    assert.deepEqual(await permissions(), Array(2).fill(["list", "get"]));
    await stack.succeed(["preview", "--expect-no-changes"], { STEP: "1" });
  });
});
