import { fieldAt, stringAt, stringsAt } from "../../provider/kubernetes/fields";
import { describe, type KubernetesKind, type KubernetesObject } from "../../provider/kubernetes/object";
import { bucketAccessKind, bucketClaimKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import { nameOf, unavailableReason, type SkippedClaim } from "./claims";
import type { ClusterLists } from "./cluster-lists";

/** Selects the COSI claims to adopt in controller mode, each with its accesses, as component arguments. */
export function selectCosiClaims(
  lists: ClusterLists,
  classes: readonly string[],
): { imported: object[]; skipped: SkippedClaim[] } {
  const skipped: SkippedClaim[] = [];
  const adoptable = (kind: KubernetesKind, readyField: string) => (object: KubernetesObject) => {
    const reason =
      unavailableReason(object) ??
      (fieldAt(object, "status", readyField) === true ? undefined : "is not ready");
    if (reason !== undefined) skipped.push({ claim: describe(kind, object.metadata), reason });
    return reason === undefined;
  };
  const imported = lists.bucketClaims
    .filter(({ spec }) => classes.length === 0 || classes.includes(stringAt(spec, "bucketClassName") ?? ""))
    .filter(adoptable(bucketClaimKind, "bucketReady"))
    .map((claim) => ({
      // The controller ignores the class of a claim for an existing Bucket.
      ...entry(claim, [
        stringAt(claim, "spec", "existingBucketName") === null ? "bucketClassName" : "existingBucketName",
      ]),
      protocols: fieldAt(claim, "spec", "protocols"),
      accesses: lists.bucketAccesses
        .filter(
          ({ metadata, spec }) =>
            metadata.namespace === claim.metadata.namespace &&
            stringAt(spec, "bucketClaimName") === claim.metadata.name,
        )
        .filter(adoptable(bucketAccessKind, "accessGranted"))
        .map((access) =>
          entry(access, ["bucketAccessClassName", "credentialsSecretName", "protocol", "serviceAccountName"]),
        ),
    }));
  return { imported, skipped };
}

function entry(object: KubernetesObject, fields: readonly string[]): object {
  const { namespace, name } = nameOf(object);
  const spec = Object.entries(stringsAt(object, "spec")).filter(
    ([key, value]) => fields.includes(key) && value !== "",
  );
  // A namespace cannot contain a dot, so this name is unique.
  return { resource: `${namespace}.${name}`, namespace, name, ...Object.fromEntries(spec) };
}
