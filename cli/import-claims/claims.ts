import { RejectedError } from "../../provider/kubernetes/kubernetes-error";
import type { Mode } from "../../provider/kubernetes/mode";
import { pathOf, type KubernetesObject } from "../../provider/kubernetes/object";
import { ownerAnnotation } from "../../provider/kubernetes/ownership";
import {
  objectStoreOf,
  readStorageClass,
  type StorageClassCopy,
} from "../../provider/models/objectbucket/class-parameters";
import {
  objectBucketNameOf,
  provisionerLabel,
  type ClaimName,
} from "../../provider/models/objectbucket/names";
import {
  adoptionProblem,
  belongsToClaim,
  readClaim,
  readObjectBucket,
} from "../../provider/models/objectbucket/records";
import { isRecord, sha256 } from "../../provider/util/values";
import type { ClusterLists } from "./cluster-lists";

/** An entry of claims.json: a resource name and the component's arguments. */
export interface ImportedClaim {
  /** Pulumi resource name. */
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  readonly storageClassName: string;
  readonly bucketName: string;
  readonly objectBucketNaming?: "hashed";
  readonly additionalConfig?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** The keys that operators write. Direct mode only. */
  readonly keySets?: readonly ["rook"];
}

export interface SkippedClaim {
  /** `<kind> <namespace>/<name>`. */
  readonly claim: string;
  readonly reason: string;
}

export interface Selection {
  readonly imported: readonly ImportedClaim[];
  readonly skipped: readonly SkippedClaim[];
  readonly warnings: readonly string[];
}

/** @param classes Only import claims of these classes. Empty for all. */
export function selectClaims(lists: ClusterLists, classes: readonly string[], mode: Mode): Selection {
  const wanted = lists.claims.filter(
    (claim) => classes.length === 0 || classes.includes(readClaim(claim).storageClassName),
  );
  const checked = wanted.map((claim) => ({ claim, reason: skipReason(claim, lists.objectBuckets) }));
  const adoptable = checked.filter(({ reason }) => reason === undefined).map(({ claim }) => claim);
  const names = resourceNames(adoptable.map(nameOf));
  const imported = adoptable.map((claim, index) => importedClaim(claim, names[index] ?? "", mode));
  return {
    imported,
    skipped: checked.flatMap(({ claim, reason }) =>
      reason === undefined ? [] : [{ claim: `ObjectBucketClaim ${pathOf(claim.metadata)}`, reason }],
    ),
    warnings: [
      ...adoptable.flatMap(nonStringWarnings),
      ...(mode === "direct" ? classWarnings(imported, lists.storageClasses) : []),
    ],
  };
}

/** Reports values such as an unquoted number in YAML. */
function nonStringWarnings({ metadata, spec }: KubernetesObject): string[] {
  const { labels, annotations } = metadata;
  const additionalConfig = isRecord(spec) ? spec["additionalConfig"] : undefined;
  return Object.entries({ labels, annotations, additionalConfig }).flatMap(([field, map]) =>
    Object.entries(isRecord(map) ? map : {})
      .filter(([, value]) => typeof value !== "string")
      .map(
        ([key]) =>
          `ObjectBucketClaim ${pathOf(metadata)}: ${field}.${key} is not a string and cannot be imported as it is. Quote the value.`,
      ),
  );
}

/** Returns the reason why a claim cannot be adopted, if any. */
function skipReason(
  object: KubernetesObject,
  objectBuckets: readonly KubernetesObject[] | undefined,
): string | undefined {
  const claim = readClaim(object);
  const unavailable = unavailableReason(object);
  if (unavailable !== undefined) return unavailable;
  if (claim.phase !== "Bound") {
    const found = claim.phaseText === "" ? "no phase" : `the phase ${JSON.stringify(claim.phaseText)}`;
    return `has ${found}. Wait until its operator has bound it.`;
  }
  if (claim.storageClassName === "") return "names no StorageClass (spec.storageClassName)";
  if (claim.bucketName === "") return "names no bucket (spec.bucketName)";
  if (claim.objectBucketName === "") return "names no ObjectBucket (spec.objectBucketName)";
  const name = nameOf(object);
  const known = [objectBucketNameOf(name), objectBucketNameOf(name, "hashed")];
  if (!known.includes(claim.objectBucketName)) {
    return `has the ObjectBucket ${claim.objectBucketName}, expected ${known.join(" or ")}`;
  }
  if (objectBuckets === undefined) return undefined;
  const objectBucket = objectBuckets.find(({ metadata }) => metadata.name === claim.objectBucketName);
  if (objectBucket === undefined) return `has no ObjectBucket: ${claim.objectBucketName} is not in the list`;
  const record = readObjectBucket(objectBucket);
  if (!belongsToClaim(record, claim.uid)) {
    return `has the ObjectBucket ${claim.objectBucketName}, whose spec.claimRef does not have the UID of this claim`;
  }
  const fault = adoptionProblem(record, claim.bucketName);
  return fault === undefined ? undefined : `has the ObjectBucket ${claim.objectBucketName}, which ${fault}`;
}

export function unavailableReason({
  metadata: { annotations, deletionTimestamp },
}: KubernetesObject): string | undefined {
  const owner = annotations?.[ownerAnnotation];
  if (owner !== undefined) return `already belongs to the stack ${owner}`;
  return deletionTimestamp === undefined ? undefined : `is being deleted since ${deletionTimestamp}`;
}

function importedClaim(object: KubernetesObject, resource: string, mode: Mode): ImportedClaim {
  const { storageClassName, bucketName, objectBucketName, additionalConfig } = readClaim(object);
  const { namespace, name } = nameOf(object);
  const isHashed = mode === "direct" && objectBucketName !== objectBucketNameOf({ namespace, name });
  const labels = without(object.metadata.labels, (key) => operatorLabels.includes(key));
  const annotations = without(object.metadata.annotations, isToolAnnotation);
  return {
    resource,
    namespace,
    name,
    storageClassName,
    bucketName,
    ...(isHashed ? { objectBucketNaming: "hashed" } : {}),
    ...(isEmpty(additionalConfig) ? {} : { additionalConfig }),
    ...(isEmpty(labels) ? {} : { labels }),
    ...(isEmpty(annotations) ? {} : { annotations }),
    ...(mode === "direct" ? { keySets: ["rook"] } : {}),
  };
}

export function nameOf({ metadata }: KubernetesObject): { namespace: string; name: string } {
  return { namespace: metadata.namespace ?? "default", name: metadata.name };
}

/** Labels that operators put on claims. */
const operatorLabels: readonly string[] = [provisionerLabel, "noobaa-domain"];

/** Annotations that kubectl, Pulumi and this package put on objects. */
function isToolAnnotation(key: string): boolean {
  const [prefix = ""] = key.split("/");
  return ["kubectl.kubernetes.io", "pulumi.com", "pulumi-cosi"].includes(prefix);
}

type StringMap = Readonly<Record<string, string>>;

function without(map: StringMap | undefined, isExcluded: (key: string) => boolean): StringMap {
  return Object.fromEntries(Object.entries(map ?? {}).filter(([key]) => !isExcluded(key)));
}

function isEmpty(map: StringMap): boolean {
  return Object.keys(map).length === 0;
}

/** True for the default classes of NooBaa and OpenShift Data Foundation, which their operators recreate. */
function isRecreatedByOperator(name: string, provisioner: string): boolean {
  const isOfNooBaa = provisioner.endsWith(".noobaa.io/obc") && provisioner === `${name}/obc`;
  return isOfNooBaa || (name.endsWith("-ceph-rgw") && provisioner.endsWith(".ceph.rook.io/bucket"));
}

function tryReadClass(object: KubernetesObject): StorageClassCopy | RejectedError {
  try {
    return readStorageClass(object);
  } catch (error) {
    if (error instanceof RejectedError) return error;
    throw error;
  }
}

/** Warns about classes that a program with one driver cannot serve. */
function classWarnings(
  claims: readonly ImportedClaim[],
  storageClasses: readonly KubernetesObject[] | undefined,
): string[] {
  if (storageClasses === undefined) return [];
  const names = [...new Set(claims.map(({ storageClassName }) => storageClassName))].sort();
  const stores = new Map<string, string[]>();
  const warnings: string[] = [];
  for (const name of names) {
    const found = storageClasses.find(({ metadata }) => metadata.name === name);
    if (found === undefined) {
      warnings.push(`StorageClass ${name} is not in the list. Its claims are still imported.`);
      continue;
    }
    const storageClass = tryReadClass(found);
    if (storageClass instanceof RejectedError) {
      warnings.push(storageClass.detail);
      continue;
    }
    const { provisioner, parameters } = storageClass;
    if (isRecreatedByOperator(name, provisioner)) {
      warnings.push(
        `StorageClass ${name} is recreated by its operator. If the operator restarts, deleting a claim deletes its bucket. ` +
          "Keep it stopped, or move the claims to a class of your own first (docs/object-bucket-claims.md).",
      );
    }
    const store = objectStoreOf(parameters);
    const key = JSON.stringify([provisioner, store.namespace, store.name]);
    stores.getOrInsert(key, []).push(name);
  }
  if (stores.size > 1) {
    const groups = [...stores.values()].map((classNames) => classNames.join(" and "));
    warnings.push(
      `the StorageClasses ${groups.join(", and ")} use ${stores.size} object stores or provisioners, but the program has ` +
        "one driver. Import each with --class into a separate folder.",
    );
  }
  return warnings;
}

/** Resource names, `<namespace>-<name>`. All colliding names get a hash, so that none depends on the list order. */
function resourceNames(claims: readonly ClaimName[]): string[] {
  const plain = claims.map(({ namespace, name }) => `${namespace}-${name}`);
  return claims.map((claim, index) => {
    const name = plain[index] ?? "";
    const isShared = plain.filter((other) => other === name).length > 1;
    return isShared ? `${name}-${hashOf(claim)}` : name;
  });
}

function hashOf({ namespace, name }: ClaimName): string {
  return sha256(`${namespace}/${name}`, 8);
}
