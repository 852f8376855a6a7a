import type { KubernetesClient } from "../../kubernetes/client";
import { deleteAdvice } from "../../kubernetes/delete-advice";
import { createOrGet } from "../../kubernetes/finalizers";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import {
  describe,
  type KubernetesObject,
  identityString,
  pathOf,
  type ObjectIdentity,
} from "../../kubernetes/object";
import { usageOfBound } from "../../kubernetes/object-users";
import { componentAnnotations } from "../../kubernetes/ownership";
import { deleteSentAnnotation } from "../../lifecycle/pending-operation";
import type { Message } from "../../util/errors";
import { provisionerLabels, finalizer } from "../cosi-proposals/objects";
import type { ChosenClass } from "./class-choice";
import { contentOf, type ContentInputs } from "./content-state";
import { bucketAnnotation, type Kinds } from "./kinds";
import { readBucket, readContent, type ContentRecord } from "./records";
import { protocolBlocks, protocolFields } from "./specs";
import type { IssuedCredential } from "../../contracts/contract";
import type { ApiProtocol } from "../cosi-proposals/protocols";

/** Creates the BucketContent, or reuses the one that an interrupted run created for this Bucket. */
export async function writeContent(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: ContentInputs,
  { bucketClass, bucketCase }: ChosenClass,
): Promise<void> {
  const { bucket, requestProtocol } = inputs;
  const name = contentOf(inputs);
  const existing = await client.get(kinds.bucketContent, { name });
  if (existing !== undefined) return requireReusable(client, kinds, bucket, existing);
  const isStatic = bucketCase === "static";
  const { provisioner, secretRef, bucketIdentifier } = bucketClass;
  const object = {
    metadata: {
      name,
      labels: provisionerLabels(provisioner),
      finalizers: [finalizer],
      annotations: { ...componentAnnotations(inputs), [bucketAnnotation]: identityString(bucket) },
    },
    spec: {
      ...(provisioner === null ? {} : { provisioner }),
      releasePolicy:
        bucketCase === "greenfield"
          ? (inputs.releasePolicy ?? bucketClass.releasePolicy)
          : bucketClass.releasePolicy,
      accessMode: bucketClass.accessMode,
      bucketClassName: bucketClass.name,
      protocol: requestProtocol,
      parameters: bucketClass.parameters,
      ...(isStatic && secretRef !== null ? { secretRef } : {}),
      ...(isStatic
        ? { [protocolBlocks[requestProtocol]]: identityFields(requestProtocol, bucketIdentifier ?? {}) }
        : {}),
    },
  };
  const { found, existed } = await createOrGet(client, kinds.bucketContent, object);
  if (existed) await requireReusable(client, kinds, bucket, found);
}

/** Like {@link requireOwn}, with the commands that free the name if no other Bucket uses the BucketContent. */
async function requireReusable(
  client: KubernetesClient,
  kinds: Kinds,
  bucket: ObjectIdentity,
  found: KubernetesObject,
): Promise<void> {
  const content = readContent(found);
  if (isOwn(bucket, content)) return;
  const isBound = (other: KubernetesObject) =>
    other.metadata.uid !== bucket.uid &&
    (readBucket(other).bucketContentName === content.name ||
      content.bucket?.startsWith(`${pathOf(other.metadata)}/`) === true);
  const usage = await usageOfBound(client, kinds.bucket, isBound);
  requireOwn(kinds, bucket, found, deleteAdvice(kinds.bucketContent, found, usage, "Rename the Bucket"));
}

/** K02-038: a BucketContent belongs to a Bucket only if it has that Bucket's UID. */
export function requireOwn(
  kinds: Kinds,
  bucket: ObjectIdentity,
  found: KubernetesObject,
  advice: Message = "If no Bucket uses it, remove its finalizer and delete it.",
): ContentRecord {
  const content = readContent(found);
  if (isOwn(bucket, content)) return content;
  throw new RejectedError("ForeignObject", [
    `${describe(kinds.bucketContent, content)} exists and does not belong to ${describe(kinds.bucket, bucket)} ` +
      `(UID ${bucket.uid}).`,
    advice,
  ]);
}

/** Like {@link requireOwn}, but also fails if an earlier run may have revoked the account. */
export function requireNotRevoked(
  kinds: Kinds,
  bucket: ObjectIdentity,
  found: KubernetesObject,
): ContentRecord {
  const content = requireOwn(kinds, bucket, found);
  if (!content.deleteSent) return content;
  throw new RejectedError(
    "DeletionIncomplete",
    `${describe(kinds.bucketContent, content)}: an interrupted destroy may have revoked the credentials or deleted the bucket. ` +
      "Finish it with `pulumi destroy --target <URN> --target-dependents`. If the credentials still work, run: kubectl annotate " +
      `bucketcontents.${kinds.group} ${content.name} ${deleteSentAnnotation}-`,
  );
}

/** False for the BucketContent of an earlier Bucket with the same name. */
export function isOwn(bucket: ObjectIdentity, content: ContentRecord): boolean {
  const { uuid = bucket.uid } = content.bucketRef;
  return content.bucket === identityString(bucket) && uuid === bucket.uid;
}

/** Fields that have another name in the gRPC contract. */
const wireNames: Readonly<Record<string, string>> = { serviceAccount: "serviceAccountName" };

/** K02-040: secret fields are never written to a BucketContent. */
const secretFields: readonly string[] = ["accountKey"];

/** K02-043: the protocol block of a BucketContent, which identifies the bucket and account. Omits empty fields. */
export function identityFields(
  protocol: ApiProtocol,
  values: Readonly<Record<string, string>>,
): Record<string, string> {
  const entries = protocolFields[protocol]
    .filter((field) => !secretFields.includes(field))
    .map((field) => [field, values[field] ?? values[wireNames[field] ?? field] ?? ""] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== ""));
}

export function issuedFields(protocol: ApiProtocol, issued: IssuedCredential | null): Record<string, string> {
  return identityFields(protocol, issued?.values ?? {});
}
