// Finds the access or claim that uses an object. An ownerReference is not enough for that: COSI's sidecar sets none on
// its Secrets, and a restore from a backup can drop them.
import { errorText } from "../util/error-text";
import type { KubernetesClient } from "./client";
import { listAt, stringAt } from "./fields";
import { KubernetesError } from "./kubernetes-error";
import { describe, secretKind, type KubernetesKind, type KubernetesObject } from "./object";
import { ownerAnnotation, resourceAnnotation } from "./ownership";

/** The access or claim that needs an object's name. It does not count as a user. */
export interface Claimant {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
}

/** `used` and `unknown` have a clause that names the user, or says why it is unknown. */
export type Usage = { readonly is: "unused" } | { readonly is: "used" | "unknown"; readonly reason: string };

interface UserKind extends KubernetesKind {
  /** The path of the field that names the Secret. */
  readonly secretName: readonly string[];
  /** The prefix of the finalizers of its API model. */
  readonly finalizers: string;
}

const objectBucketClaim: UserKind = {
  apiVersion: "objectbucket.io/v1alpha1",
  kind: "ObjectBucketClaim",
  plural: "objectbucketclaims",
  secretName: ["metadata", "name"],
  finalizers: "objectbucket.io/",
};

/** The kinds of all API models that name a Secret. This layer cannot import the models, so a test compares the two. */
export const userKinds: readonly UserKind[] = [
  {
    apiVersion: "objectstorage.k8s.io/v1alpha1",
    kind: "BucketAccess",
    plural: "bucketaccesses",
    secretName: ["spec", "credentialsSecretName"],
    finalizers: "cosi.objectstorage.k8s.io/",
  },
  objectBucketClaim,
  {
    apiVersion: "platform.plural.sh/v1alpha1",
    kind: "DeploymentAccess",
    plural: "deploymentaccesses",
    secretName: ["spec", "credentialsSecretName"],
    finalizers: "deployment.pulumi-cosi/",
  },
  {
    apiVersion: "cosi.io/v1alpha1",
    kind: "BucketAccessRequest",
    plural: "bucketaccessrequests",
    secretName: ["spec", "accessSecretName"],
    finalizers: "cosi.io/",
  },
  {
    apiVersion: "cosi.io/v1alpha1",
    kind: "Bucket",
    plural: "buckets",
    secretName: ["spec", "secretName"],
    finalizers: "cosi.io/",
  },
];

const unused: Usage = { is: "unused" };

/** Checks whether anything other than the claimant uses a Secret or a ConfigMap. */
export async function usageOfData(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: KubernetesObject,
  claimant: Claimant,
): Promise<Usage> {
  const { ownerReferences = [], finalizers = [], annotations = {} } = object.metadata;
  // The Secret of an app component has no owner in the cluster.
  const { [ownerAnnotation]: stack, [resourceAnnotation]: component } = annotations;
  if (stack !== undefined && component !== undefined)
    return { is: "used", reason: `the component ${component} of the stack ${stack} uses it` };
  // An owner with the claimant's kind and name is its lost predecessor.
  const owner = ownerReferences.find((one) => one.kind !== claimant.kind || one.name !== claimant.name);
  if (owner !== undefined) return { is: "used", reason: `${owner.kind} ${owner.name} owns it` };

  const usages = await Promise.all(
    (kind.kind === secretKind.kind ? userKinds : [objectBucketClaim]).map(async (userKind) => {
      const isClaimants = userKind.kind === claimant.kind;
      // Some models let the program choose their API group.
      const served = isClaimants ? { ...userKind, apiVersion: claimant.apiVersion } : userKind;
      const usage = await unknownOnFailure(() => usageBy(client, served, kind, object, claimant));
      // A team has rights on one model only. Another model would have left its finalizer or its ownerReference.
      const isRelevant = isClaimants || finalizers.some((one) => one.startsWith(userKind.finalizers));
      return usage.is === "unknown" && !isRelevant ? unused : usage;
    }),
  );
  return usages.find(({ is }) => is === "used") ?? usages.find(({ is }) => is === "unknown") ?? unused;
}

/** Checks whether a claim in any namespace is bound to a cluster-scoped object. */
export function usageOfBound(
  client: KubernetesClient,
  claimKind: KubernetesKind,
  isBound: (claim: KubernetesObject) => boolean,
): Promise<Usage> {
  return unknownOnFailure(async () => usedBy(claimKind, (await client.list(claimKind)).find(isBound)));
}

async function usageBy(
  client: KubernetesClient,
  userKind: UserKind,
  kind: KubernetesKind,
  { metadata: { namespace = "", name } }: KubernetesObject,
  claimant: Claimant,
): Promise<Usage> {
  const others = (await client.list(userKind, { namespace })).filter(
    ({ metadata }) => userKind.kind !== claimant.kind || metadata.name !== claimant.name,
  );
  // OS2-018: a BucketAccess of v1alpha2 names one Secret for each claim.
  const user = others.find(
    (other) =>
      stringAt(other, ...userKind.secretName) === name ||
      listAt(other, "spec", "bucketClaims").some((entry) => stringAt(entry, "accessSecretName") === name),
  );
  if (user !== undefined || userKind.kind !== objectBucketClaim.kind) return usedBy(userKind, user);

  // In direct mode, a claim's Secret and ConfigMap can have other names, which the claim does not record. So a bound
  // claim is ruled out only by an object that has its name, or that it owns.
  for (const { metadata } of others.filter((claim) => stringAt(claim, "status", "phase") === "Bound")) {
    if ((await client.get(kind, metadata)) !== undefined) continue;
    const all = await client.list(kind, { namespace, fields: [["metadata", "ownerReferences"]] });
    const owners = all.flatMap((one) => one.metadata.ownerReferences ?? []);
    if (owners.some((owner) => owner.kind === userKind.kind && owner.name === metadata.name)) continue;
    return { is: "used", reason: `${describe(userKind, metadata)} has no other ${kind.kind} and may use it` };
  }
  return unused;
}

function usedBy(kind: KubernetesKind, user: KubernetesObject | undefined): Usage {
  return user === undefined ? unused : { is: "used", reason: `${describe(kind, user.metadata)} uses it` };
}

async function unknownOnFailure(check: () => Promise<Usage>): Promise<Usage> {
  try {
    return await check();
  } catch (error) {
    if (!(error instanceof KubernetesError)) return { is: "unknown", reason: errorText(error) };
    const { verb, kind, detail } = error.failure;
    const reason = error.forbidden
      ? `you may not ${verb} ${kind.plural}`
      : `the request to ${verb} ${kind.plural} failed (${detail})`;
    return { is: "unknown", reason };
  }
}
