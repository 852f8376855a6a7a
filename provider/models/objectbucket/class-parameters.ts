import { RejectedError } from "../../kubernetes/kubernetes-error";
import { objectNameProblem } from "../../kubernetes/names";
import { describe, type KubernetesObject } from "../../kubernetes/object";
import { readStringMap, nonEmpty } from "../../util/values";
import { provisionerPrefix, storageClassKind } from "./kinds";

/** Whether a bucket is deleted or retained when its claim is deleted. */
export type ReclaimPolicy = "Delete" | "Retain";

export const reclaimPolicies: readonly ReclaimPolicy[] = ["Retain", "Delete"];

/** A snapshot of the StorageClass, taken when the claim is created. Stored in the state. */
export interface StorageClassCopy {
  readonly name: string;
  readonly provisioner: string;
  readonly reclaimPolicy: ReclaimPolicy;
  readonly parameters: Record<string, string>;
  /** The program marked a parameter as secret. */
  readonly secretParameters?: boolean | null;
}

/** A claim stores its provisioner separately, because it must match the driver. */
export type ClaimClass = Omit<StorageClassCopy, "provisioner">;

/** OBC-030. A missing policy means `Delete`, which is the API server's default. */
export function readStorageClass(object: KubernetesObject): StorageClassCopy {
  const { provisioner, reclaimPolicy = "Delete", parameters } = object;
  const { name } = object.metadata;
  const policy = reclaimPolicies.find((known) => known === reclaimPolicy);
  if (policy === undefined) {
    throw new RejectedError(
      "InvalidArgument",
      `${describe(storageClassKind, { name })} has the unsupported reclaimPolicy ` +
        `${JSON.stringify(reclaimPolicy)}. Use a class with Retain or Delete.`,
    );
  }
  return {
    name,
    provisioner: typeof provisioner === "string" ? provisioner : "",
    reclaimPolicy: policy,
    parameters: readStringMap(parameters),
  };
}

type Parameters = Readonly<Record<string, string>>;

/** OBC-034. Empty values count as unset. */
export function objectStoreOf(parameters: Parameters): { name?: string; namespace?: string } {
  const name = nonEmpty(parameters["objectStoreName"]) ?? nonEmpty(parameters["objectStore"]);
  const namespace = nonEmpty(parameters["objectStoreNamespace"]);
  return { ...(name === undefined ? {} : { name }), ...(namespace === undefined ? {} : { namespace }) };
}

/** OBC-034. The message omits the values, which may be secret. */
export function objectStoreProblem(parameters: Parameters): string | undefined {
  const alias = nonEmpty(parameters["objectStore"]);
  const name = nonEmpty(parameters["objectStoreName"]);
  if (alias === undefined || name === undefined || alias === name) return undefined;
  return "parameters objectStore and objectStoreName have different values. Remove objectStore";
}

/** An existing bucket that a class names. */
export interface BrownfieldBucket {
  /** The name that clients use. */
  readonly bucketName: string;
  /** The id that the driver uses. */
  readonly bucketId: string;
}

/** OBC-069, OBC-070: returns `undefined` for a class that creates buckets. */
export function brownfieldBucketOf(parameters: Parameters): BrownfieldBucket | undefined {
  const bucketName = nonEmpty(parameters["bucketName"]);
  if (bucketName === undefined) return undefined;
  return { bucketName, bucketId: nonEmpty(parameters["bucketID"]) ?? bucketName };
}

/** OBC-036: the default provisioner. Some driver names contain a slash, which is not allowed here. */
export function provisionerOfDriver(driverName: string): string {
  return `${provisionerPrefix}${driverName.replaceAll("/", "-")}`;
}

/** The name segment of a Kubernetes qualified name. */
const namePattern = /^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/;

/** A provisioner must be a qualified name. */
export function provisionerProblem(provisioner: string): string | undefined {
  const [name = "", domain, ...more] = provisioner.split("/").reverse();
  const isDomain = domain === undefined || objectNameProblem(domain.toLowerCase()) === undefined;
  if (more.length === 0 && namePattern.test(name) && isDomain) return undefined;
  return (
    `is ${JSON.stringify(provisioner)}. Use <domain>/<name>, where the name has 1 to 63 letters, digits, ` +
    '"-", "_" or "." and starts and ends with a letter or digit'
  );
}

/** An operator that serves claims. Its provisioner may have a prefix, usually the operator's namespace. */
interface Operator {
  readonly operator: string;
  readonly deployment: string;
  readonly baseProvisioner: string;
  readonly pattern: RegExp;
}

const operators: readonly Operator[] = [
  {
    operator: "Rook",
    deployment: "rook-ceph-operator",
    baseProvisioner: "ceph.rook.io/bucket",
    pattern: /ceph\.rook\.io\/bucket$/,
  },
  {
    operator: "NooBaa",
    deployment: "noobaa-operator",
    baseProvisioner: "noobaa.io/obc",
    pattern: /(^|\.)noobaa\.io\/obc$/,
  },
];

/** The operator that uses this provisioner, if any. */
export function operatorOf(provisioner: string): Operator | undefined {
  return operators.find(({ pattern }) => pattern.test(provisioner));
}

export function operatorProvisionerProblem(provisioner: string): string | undefined {
  const found = operatorOf(provisioner);
  if (found === undefined) return undefined;
  return (
    `is ${JSON.stringify(provisioner)}, which the ${found.operator} operator also serves. Use another ` +
    "provisioner, or set allowOperatorProvisioner: true if that operator is not running"
  );
}

/** The provisioners in Rook's 2019 design document. */
const designProvisioners: readonly string[] = ["ceph.rook.io/object", "ceph.rook.io/object-provisioner"];

/** OBC-035: the names from Rook's design document are accepted, but no operator serves them. */
export function provisionerWarning(provisioner: string): string | undefined {
  if (!designProvisioners.includes(provisioner)) return undefined;
  return (
    `provisioner ${JSON.stringify(provisioner)} appears in Rook's design document, but no released operator ` +
    'serves it. Rook uses "<operator namespace>.ceph.rook.io/bucket".'
  );
}
