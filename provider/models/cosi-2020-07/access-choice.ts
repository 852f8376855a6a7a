import type { KubernetesClient } from "../../kubernetes/client";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, identityString } from "../../kubernetes/object";
import { isRecord } from "../../util/values";
import { wrongDriver } from "../cosi-proposals/objects";
import type { AccessRequestInputs } from "./access-request-state";
import { deletingMessage, isDeleting, requireProvisioned } from "./bindings";
import { requireGrantPermitted } from "./bucket-choice";
import type { Kinds } from "./kinds";
import { accessNameOf, bindingEntry, type RequestName } from "./names";
import { readAccessClass, readBucket, type BucketRecord } from "./records";
import type { AccessClassCopy } from "./specs";
import { readProtocol } from "../cosi-proposals/protocols";

/** Reads the Bucket to access, which must be provisioned and not terminating. */
export async function chooseAccessedBucket(
  client: KubernetesClient,
  kinds: Kinds,
  { bucketInstance: name, request }: AccessRequestInputs,
): Promise<BucketRecord> {
  const object = await client.get(kinds.bucket, { name });
  if (object === undefined) {
    throw new RejectedError(
      "ObjectMissing",
      `${describe(kinds.bucketAccessRequest, request)}: Bucket "${name}" does not exist. Create it, or correct bucketRequest or bucketInstance.`,
    );
  }
  const bucket = readBucket(object);
  if (isDeleting(bucket)) throw new RejectedError("ObjectTerminating", deletingMessage(kinds, bucket));
  requireProvisioned(kinds, bucket);
  return bucket;
}

/**
 * K07-067: resolves the access class, from the program or from the cluster, and checks that it matches the Bucket.
 */
export async function chooseAccessClass(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: AccessRequestInputs,
  bucket: BucketRecord,
): Promise<AccessClassCopy> {
  const { request, provisioner = null } = inputs;
  const subject = describe(kinds.bucketAccessRequest, request);
  const found = inputs.accessClass ?? (await namedClass(client, kinds, inputs, subject));
  if (found.protocol !== bucket.protocol || found.provisioner !== bucket.provisioner) {
    throw new RejectedError(
      "IncompatibleClass",
      `${subject}: BucketAccessClass ${found.name} has provisioner ${found.provisioner} and protocol ${found.protocol}, but ` +
        `Bucket ${bucket.name} has ${bucket.provisioner} and ${bucket.protocol ?? "none"}. Use a class that matches the Bucket.`,
    );
  }
  if (provisioner === found.provisioner) return found;
  throw new RejectedError(
    "IncompatibleClass",
    wrongDriver(subject, found.name, found.provisioner, provisioner),
  );
}

async function namedClass(
  client: KubernetesClient,
  kinds: Kinds,
  { accessClassName }: AccessRequestInputs,
  subject: string,
): Promise<AccessClassCopy> {
  const name = accessClassName ?? "";
  const object = name === "" ? undefined : await client.get(kinds.bucketAccessClass, { name });
  if (object === undefined) {
    throw new RejectedError(
      "ClassNotFound",
      `${subject}: BucketAccessClass "${name}" does not exist. Create it or correct bucketAccessClassName.`,
    );
  }
  const found = readAccessClass(object);
  if (found !== undefined) return found;
  throw new RejectedError(
    "IncompatibleClass",
    `BucketAccessClass ${name} has the unknown protocol ${JSON.stringify(object["protocol"])}. Correct the class.`,
  );
}

/**
 * K07-065: the BucketRequest through which an access is bound. By default it is the request in the namespace that
 * created or refers to the Bucket. Its permission is checked again, because it may have been withdrawn or never
 * checked.
 */
export async function chooseBucketRequest(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: AccessRequestInputs,
  bucket: BucketRecord,
): Promise<RequestName> {
  const { bucketRequest, request } = inputs;
  const chosen = isRecord(bucketRequest)
    ? bucketRequest
    : await findBucketRequest(client, kinds, inputs, bucket);
  // Withdrawing a permission affects only future grants.
  const isBound = bucket.bindings.includes(bindingEntry(accessNameOf(request), chosen));
  if (!isBound) await requireGrantPermitted(client, kinds, chosen, bucket);
  return chosen;
}

async function findBucketRequest(
  client: KubernetesClient,
  kinds: Kinds,
  { bucketInstance, request }: AccessRequestInputs,
  bucket: BucketRecord,
): Promise<RequestName> {
  const { namespace } = request;
  const found = (await client.list(kinds.bucketRequest, { namespace }))
    .map(({ metadata: { name, uid = "" }, spec }) => ({
      name,
      isCreator: bucket.request === identityString({ namespace, name, uid }),
      names: isRecord(spec) && spec["bucketInstanceName"] === bucketInstance,
      protocol: isRecord(spec) ? readProtocol(spec["protocol"]) : undefined,
    }))
    .filter(({ isCreator, names, protocol }) => isCreator || (names && protocol === bucket.protocol));
  const [only, ...others] = found;
  if (only !== undefined && others.length === 0) return { namespace, name: only.name };
  const names = found.map(({ name }) => name).sort();
  throw new RejectedError(
    "ObjectConflict",
    `${describe(kinds.bucketAccessRequest, request)}: namespace ${namespace} has ` +
      `${only === undefined ? "no BucketRequest" : `several BucketRequests (${names.join(", ")})`} for Bucket "${bucketInstance}". ` +
      "Set bucketRequest instead of bucketInstance.",
  );
}
