import type { KubernetesClient } from "../../kubernetes/client";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, namespaceKind, identityString, type ObjectIdentity } from "../../kubernetes/object";
import type { ErrorCode } from "../../util/errors";
import { wrongDriver } from "../cosi-proposals/objects";
import { deletingMessage, isDeleting, requireProvisioned } from "./bindings";
import type { Kinds } from "./kinds";
import type { RequestName } from "./names";
import { readBucket, readBucketClass, type BucketRecord } from "./records";
import type { RequestInputs } from "./request-state";
import type { BucketClassCopy, PermittedNamespace } from "./specs";
import type { RunContext } from "../../run/context";

const codesByPhase = {
  ErrBucketClassDoesNotSupportProtocol: "IncompatibleClass",
  ErrBucketDoesNotSupportProtocol: "IncompatibleClass",
  ErrBucketDeletionInProgress: "ObjectTerminating",
  ErrBucketNotFound: "ObjectMissing",
  ErrBucketClassNotFound: "ClassNotFound",
  ErrNamespaceNotPermitted: "NamespaceNotPermitted",
} as const;

/** A failure that is also written to the BucketRequest's phase. */
export class RequestRejectedError extends RejectedError {
  constructor(
    readonly phase: keyof typeof codesByPhase,
    message: string,
    code: ErrorCode = codesByPhase[phase],
  ) {
    super(code, message);
  }
}

/** Resolves the class of a new bucket: from the program, by name from the cluster, or the protocol's default. */
export async function chooseClass(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: RequestInputs,
): Promise<BucketClassCopy> {
  const found = inputs.bucketClass ?? (await lookUpClass(client, kinds, inputs));
  const { request, protocol } = inputs;
  if (found.protocol !== protocol) {
    throw new RequestRejectedError(
      "ErrBucketClassDoesNotSupportProtocol",
      `${describe(kinds.bucketRequest, request)} requests protocol "${protocol}", but BucketClass ${found.name} ` +
        `is for "${found.protocol}". Change the protocol or the class.`,
    );
  }
  return found;
}

async function lookUpClass(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: RequestInputs,
): Promise<BucketClassCopy> {
  const name = inputs.bucketClassName ?? "";
  const found =
    name === "" ? await defaultClass(client, kinds, inputs) : await namedClass(client, kinds, inputs, name);
  const { provisioner = null } = inputs;
  if (provisioner === found.provisioner) return found;
  throw new RequestRejectedError(
    "ErrBucketClassNotFound",
    wrongDriver(describe(kinds.bucketRequest, inputs.request), found.name, found.provisioner, provisioner),
    "IncompatibleClass",
  );
}

async function namedClass(
  client: KubernetesClient,
  kinds: Kinds,
  { request }: RequestInputs,
  name: string,
): Promise<BucketClassCopy> {
  const object = await client.get(kinds.bucketClass, { name });
  if (object === undefined) {
    throw new RequestRejectedError(
      "ErrBucketClassNotFound",
      `${describe(kinds.bucketRequest, request)}: BucketClass "${name}" does not exist. Create it or correct bucketClassName.`,
    );
  }
  const found = readBucketClass(object);
  if (found !== undefined) return found;
  throw new RequestRejectedError(
    "ErrBucketClassDoesNotSupportProtocol",
    `BucketClass ${name} has the unknown protocol ${JSON.stringify(object["protocol"])}. Correct the class.`,
  );
}

/** K07-026: the protocol must have exactly one default class. */
async function defaultClass(
  client: KubernetesClient,
  kinds: Kinds,
  { request, protocol }: RequestInputs,
): Promise<BucketClassCopy> {
  const defaults = (await client.list(kinds.bucketClass))
    .filter((object) => object["isDefaultBucketClass"] === true)
    .map(readBucketClass)
    .filter((known) => known?.protocol === protocol)
    .filter((known) => known !== undefined);
  const [only, ...others] = defaults;
  if (only !== undefined && others.length === 0) return only;
  const names = defaults.map(({ name }) => name).sort();
  const problem =
    only === undefined
      ? `there is no default BucketClass for protocol ${JSON.stringify(protocol)}`
      : `there are several default BucketClasses for protocol ${JSON.stringify(protocol)}: ${names.join(", ")}`;
  throw new RequestRejectedError(
    "ErrBucketClassNotFound",
    `${describe(kinds.bucketRequest, request)}: ${problem}. Set bucketClass or bucketClassName, or declare exactly one default class before the request.`,
    only === undefined ? "ClassNotFound" : "DefaultClassConflict",
  );
}

/** Reads the Bucket in `bucketInstanceName` and checks that the request may bind to it. */
export async function chooseBucket(
  ctx: RunContext,
  client: KubernetesClient,
  kinds: Kinds,
  { request, protocol, bucketInstanceName }: RequestInputs & { bucketInstanceName: string },
): Promise<BucketRecord> {
  const name = bucketInstanceName;
  const object = await client.get(kinds.bucket, { name });
  const subject = describe(kinds.bucketRequest, request);
  if (object === undefined) {
    throw new RequestRejectedError(
      "ErrBucketNotFound",
      `${subject}: Bucket "${name}" does not exist. Correct bucketInstanceName, or remove it to create a bucket.`,
    );
  }
  const bucket = readBucket(object);
  if (isDeleting(bucket))
    throw new RequestRejectedError("ErrBucketDeletionInProgress", deletingMessage(kinds, bucket));
  if (bucket.protocol !== protocol) {
    throw new RequestRejectedError(
      "ErrBucketDoesNotSupportProtocol",
      `${subject} requests protocol "${protocol}", but Bucket ${name} has "${bucket.protocol ?? "none"}". Change protocol or bucketInstanceName.`,
    );
  }
  await requirePermitted(client, kinds, request, bucket);
  requireProvisioned(kinds, bucket);
  if (bucket.request === undefined && bucket.releasePolicy === "Delete") {
    ctx.log.warn(
      kinds.bucket.kind,
      name,
      'has releasePolicy "Delete" but was not created for a request, so it is treated as "Retain"',
    );
  }
  return bucket;
}

/** K07-045: a grant requires a permitted namespace, unless its BucketRequest created the Bucket. */
export async function requireGrantPermitted(
  client: KubernetesClient,
  kinds: Kinds,
  request: RequestName,
  bucket: BucketRecord,
): Promise<void> {
  const uid = (await client.get(kinds.bucketRequest, request))?.metadata.uid;
  if (uid !== undefined && bucket.request === identityString({ ...request, uid })) return;
  await requirePermitted(client, kinds, request, bucket);
}

async function requirePermitted(
  client: KubernetesClient,
  kinds: Kinds,
  request: RequestName,
  { name, permittedNamespaces }: BucketRecord,
): Promise<void> {
  const uid = await uidOfNamespace(client, request.namespace);
  const permitted = permittedNamespaces.some(
    (entry) => entry.name === request.namespace && (entry.uid ?? null) === uid,
  );
  if (permitted) return;
  const known = permittedNamespaces.map((entry) => `${entry.name} (UID ${entry.uid ?? "absent"})`);
  throw new RequestRejectedError(
    "ErrNamespaceNotPermitted",
    `${describe(kinds.bucketRequest, request)} cannot bind to Bucket ${name}, whose permittedNamespaces has ` +
      `${known.join(", ") || "no entry"}. Ask its owner to add ${request.namespace} (UID ${uid}).`,
  );
}

async function uidOfNamespace(client: KubernetesClient, name: string): Promise<string> {
  const uid = (await client.get(namespaceKind, { name }))?.metadata.uid;
  if (uid !== undefined) return uid;
  throw new RequestRejectedError(
    "ErrNamespaceNotPermitted",
    `${describe(namespaceKind, { name })} does not exist. Create it or remove it from the class's additionalPermittedNamespaces.`,
    "ObjectMissing",
  );
}

/** K07-044: the class's additional namespaces, followed by the request's namespace. */
export async function permittedNamespaces(
  client: KubernetesClient,
  { namespace }: ObjectIdentity,
  { additionalPermittedNamespaces }: BucketClassCopy,
): Promise<PermittedNamespace[]> {
  const own = { name: namespace, uid: await uidOfNamespace(client, namespace) };
  const others = additionalPermittedNamespaces.filter(({ name }) => name !== namespace);
  return [
    ...(await Promise.all(
      others.map(async ({ name, uid }) => ({ name, uid: uid ?? (await uidOfNamespace(client, name)) })),
    )),
    own,
  ];
}
