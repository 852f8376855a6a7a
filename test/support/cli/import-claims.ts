import { spawn } from "node:child_process";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { configMapKind, secretKind } from "../../../provider/kubernetes/object";
import {
  modelName,
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../provider/models/objectbucket/kinds";
import type { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { StoreUser } from "../../drivers/s3/support/store-user";
import type { Cluster } from "../kubernetes/cluster";
import {
  configMapOf,
  listOf,
  obcOf,
  obOf,
  rookClaim,
  secretOf,
  type RookClaim,
} from "../models/objectbucket/rook-claim";
import { customResourceDefinitionsProvider as definitions } from "../providers";

const tool = path.join(__dirname, "..", "..", "..", "dist", "cli", "main.js");

/** A claim as Rook's operator provisions it: a bucket and user in the store, and five objects. */
export async function provisionRookClaim(
  admin: StoreAdmin,
  cluster: Cluster,
): Promise<{ claim: RookClaim; user: StoreUser }> {
  const { namespace } = rookClaim;
  const kubernetes = { kubeconfig: cluster.plane.kubeconfig };
  await definitions.create({ kubernetes, model: modelName, owner: "organization/base/test" });
  await cluster.createNamespace(namespace);
  const bucketName = admin.name();
  await admin.createBucket(bucketName);
  const user = await StoreUser.create(admin, `obc-${namespace}-${bucketName}`);
  await user.grantAccessTo(bucketName);
  const { accessKeyId, secretAccessKey } = await user.s3.config.credentials();
  // The claim keeps its address inside the cluster, which is not the one at which Pulumi reaches the store.
  const known = {
    ...rookClaim,
    bucketName,
    user: user.name,
    accessKeyId,
    secretAccessKey,
  };
  await cluster.client.create(storageClassKind, {
    metadata: { name: known.storageClassName },
    provisioner: "rook-ceph.ceph.rook.io/bucket",
    reclaimPolicy: "Delete",
    parameters: { objectStoreName: "my-store", objectStoreNamespace: "rook-ceph" },
  });
  const { metadata } = await cluster.client.create(objectBucketClaimKind, obcOf({ ...known, uid: "" }));
  const created = { ...known, uid: metadata.uid ?? "" };
  await cluster.client.create(secretKind, secretOf(created));
  await cluster.client.create(configMapKind, configMapOf(created));
  const objectBucket = await cluster.client.create(objectBucketKind, obOf(created));
  await cluster.client.patchStatus(objectBucketKind, objectBucket.metadata, { phase: "Bound" });
  await cluster.client.patchStatus(objectBucketClaimKind, metadata, { phase: "Bound" });
  return { claim: created, user };
}

/** The output of `kubectl get obc,ob,sc -A -o json`. */
export async function listClaims(cluster: Cluster): Promise<string> {
  const kinds = [objectBucketClaimKind, objectBucketKind, storageClassKind];
  const lists = kinds.map(async ({ apiVersion, kind, ...names }) =>
    (await cluster.client.list({ apiVersion, kind, ...names })).map((object) => ({
      ...object,
      apiVersion,
      kind,
    })),
  );
  return listOf((await Promise.all(lists)).flat());
}

/** Runs the tool as a user would, with kubectl's output piped in. */
export async function runTool(args: readonly string[], input: string) {
  const child = spawn(process.execPath, [tool, ...args], { stdio: "pipe" });
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  child.stdin.end(input);
  const [out, err, code] = await Promise.all([text(child.stdout), text(child.stderr), ended]);
  return { out, err, code };
}
