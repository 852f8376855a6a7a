import { modelName as objectBucketModel } from "../models/objectbucket/kinds";
import type { KubernetesClient } from "../kubernetes/client";
import { KubernetesError } from "../kubernetes/kubernetes-error";
import { type KubernetesObject, hasAnnotation } from "../kubernetes/object";
import { isOwnedByStack, ownershipAnnotations, type StackOwner } from "../kubernetes/ownership";
import type { AccessObjects, BucketObjects } from "../lifecycle/model";
import { crds } from "../models/objectstorage-v1alpha1/crds";
import { bucketKind } from "../models/objectstorage-v1alpha1/kinds";
import type { RunContext } from "../run/context";
import { CosiError, errorDetail } from "../util/errors";
import { createCrd, waitUntilEstablished } from "./kubernetes/custom-resource-definitions";

/** The names of Ceph's and Scality's drivers, which have a configurable prefix. */
const knownReaders = /(^|\.)(ceph\.objectstorage\.k8s\.io|scality\.com)$/;

/** An AppBucket with a driver writes no Bucket object, and has no rights to create a temporary one. */
export function warnOfMissingBucketObject(ctx: RunContext, logicalName: string, driverName: string): void {
  if (!knownReaders.test(driverName)) return;
  ctx.log.warn(
    "AppBucket",
    logicalName,
    `driver ${driverName} reads a COSI Bucket object to revoke and delete, but an AppBucket with a driver creates ` +
      "none. A rotation or destroy will fail and leave keys valid. Use an objectstorage.BucketClaim instead.",
  );
}

/** Distinguishes a mirror from a Bucket object that must not be deleted. */
const mirrorAnnotation = "pulumi-cosi/temporary-mirror";

interface MirroredCall {
  readonly driver: { readonly driverName: string };
  readonly bucketId: string;
  readonly parameters?: Readonly<Record<string, string>> | undefined;
  readonly objects?: AccessObjects | BucketObjects | undefined;
}

/**
 * Runs a revoke or delete for an ObjectBucketClaim with the COSI Bucket object that some drivers read their parameters
 * from.
 *
 * The object exists only during the call. It is not a Pulumi resource, because claims in several stacks can share one
 * bucket, and the id of a bucket whose create failed is not known until it is deleted.
 */
export async function withBucketMirror(
  ctx: RunContext,
  call: MirroredCall,
  send: () => Promise<unknown>,
): Promise<void> {
  const { objects, driver, bucketId } = call;
  const isEnabled =
    process.env["PULUMI_COSI_BUCKET_MIRROR"] === "1" ||
    (objects?.bucketMirror ?? knownReaders.test(driver.driverName));
  if (objects?.model !== objectBucketModel || !isEnabled) {
    await send();
    return;
  }
  const client = await ctx.clusters.connect(objects.kubernetes);
  await ctx.objectLocks.run(`mirror/${bucketId}`, async () => {
    const found =
      (await client.get(bucketKind, { name: bucketId })) ?? (await createMirror(client, call, objects));
    try {
      await send();
    } finally {
      // This also deletes the mirror that an interrupted run left.
      if (hasAnnotation(found, mirrorAnnotation) && isOwnedByStack(found, objects))
        await deleteMirror(ctx, client, found);
    }
  });
}

async function createMirror(
  client: KubernetesClient,
  { driver, bucketId, parameters = {} }: MirroredCall,
  stack: StackOwner,
): Promise<KubernetesObject> {
  const mirror = {
    metadata: { name: bucketId, annotations: { ...ownershipAnnotations(stack), [mirrorAnnotation]: "true" } },
    spec: {
      driverName: driver.driverName,
      bucketClassName: "",
      bucketClaim: {},
      protocols: ["S3"],
      parameters,
      // With these two fields, a COSI sidecar neither creates nor deletes the bucket.
      existingBucketID: bucketId,
      deletionPolicy: "Retain",
    },
  };
  try {
    return await client.create(bucketKind, mirror).catch(async (error: unknown) => {
      if (!(error instanceof KubernetesError && error.notFound)) throw error;
      for (const crd of crds.filter(({ spec }) => spec.names.kind === bucketKind.kind)) {
        await createCrd(client, crd, stack.owner ?? "");
        await waitUntilEstablished(client, crd);
      }
      return client.create(bucketKind, mirror);
    });
  } catch (error) {
    if (!(error instanceof KubernetesError)) throw error;
    const found = error.conflict ? await client.get(bucketKind, mirror.metadata) : undefined;
    if (found !== undefined) return found;
    const detail = `Cannot create the Bucket object that driver ${driver.driverName} reads. ${error.detail}`;
    throw new CosiError(error.errorCode, detail, { cause: error });
  }
}

/** Only warns on failure, because an error would hide the result of the driver call. */
async function deleteMirror(
  ctx: RunContext,
  client: KubernetesClient,
  { metadata }: KubernetesObject,
): Promise<void> {
  try {
    await client.delete(bucketKind, metadata, { uid: metadata.uid ?? "" });
  } catch (error) {
    ctx.log.warn(
      bucketKind.kind,
      metadata.name,
      `this temporary object was not deleted. Delete it with kubectl. ${errorDetail(error)}`,
    );
  }
}
