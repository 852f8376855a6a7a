import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../index";
import { resolveInput } from "../../provider/pulumi/derive";
import { run } from "./objectstorage/mocks";

const mark = "a-marked-credential";

/** The paths of the marked text that Pulumi would store unencrypted if the value were a stack output. */
async function plainPaths(value: unknown, path = "", seen = new Set<unknown>()): Promise<string[]> {
  if (typeof value === "string") return value.includes(mark) ? [path] : [];
  if (typeof value !== "object" || value === null || seen.has(value)) return [];
  seen.add(value);
  if (pulumi.Output.isInstance(value) || value instanceof Promise) {
    const resolved = await resolveInput<unknown>(value);
    return resolved.isSecret ? [] : plainPaths(resolved.value, path, seen);
  }
  const entries = Object.entries(value).filter(
    ([key]) => !(pulumi.Resource.isInstance(value) && key.startsWith("__")),
  );
  return (await Promise.all(entries.map(([key, each]) => plainPaths(each, `${path}.${key}`, seen)))).flat();
}

describe("a component that a program exports", () => {
  it("shows no kubeconfig or key that the program has passed as plain text", async () => {
    const [namespace, kubeconfig] = [
      "shop",
      JSON.stringify({ users: [{ name: "admin", user: { token: mark } }] }),
    ];
    const { objectstorage, objectbucket, deployment } = cosi;
    let exported: object = {};
    await run(() => {
      for (const model of [objectstorage, objectbucket, deployment]) model.install({ kubeconfig });
      const s3 = { endpoint: "https://s3.example.com", accessKeyId: "admin", secretAccessKey: mark };
      const driver = new cosi.Driver("store", { s3 });
      const server = new cosi.Driver("server", {
        postgres: { host: "db.example.com", user: "admin", password: mark },
      });
      const existingAccount = { accountId: "app", accessKeyId: "app", secretAccessKey: mark };
      const provider = new k8s.Provider("east", { kubeconfig });
      const bucket = new cosi.AppBucket("photos", { namespace, kubeconfig, driver, existingAccount });
      const database = new cosi.AppDatabase("orders", { namespace, kubeconfig, driver: server });
      const bucketClass = new objectstorage.BucketClass("gold", { driver });
      const storageClass = new objectbucket.StorageClass("gold", { driver });
      const deploymentClass = new deployment.DeploymentClass("gold", { driver: server });
      exported = {
        ...{ driver, server, bucket, database, bucketClass, storageClass, deploymentClass },
        ofProvider: new cosi.AppBucket("scans", { namespace, driver }, { provider }),
        ofClass: new cosi.AppBucket("logs", { namespace, kubeconfig, storageClassName: "gold" }),
        reader: new cosi.AppBucketAccess("reader", { bucket, kubeconfig }),
        login: new cosi.AppDatabaseAccess("login", { database, accessMode: "ro" }),
        claim: new objectstorage.BucketClaim("claim", { namespace, bucketClass, protocols: ["S3"] }),
        ofRook: new objectbucket.ObjectBucketClaim("rook", {
          namespace,
          storageClass,
          generateBucketName: "rook",
        }),
        request: new deployment.DeploymentRequest("request", { namespace, deploymentClass }),
      };
    });
    assert.deepEqual(await plainPaths({ ...exported, control: kubeconfig }), [".control"]);
  });
});
