import type { KubernetesObject } from "../../kubernetes/object";
import { isRecord } from "../../util/values";
import { objectStoreOf } from "./class-parameters";
import { accountAnnotation, claimRefAnnotation, finalizer } from "./kinds";

/** Phases of a claim; an ObjectBucket has all but `Pending`. Source: OBC-095. */
export type Phase = "Pending" | "Bound" | "Released" | "Failed";

const phases: readonly Phase[] = ["Pending", "Bound", "Released", "Failed"];

interface CommonRecord {
  readonly uid: string;
  /** The phase as written. */
  readonly phaseText: string;
  /** `undefined` if it is absent or unrecognized. */
  readonly phase: Phase | undefined;
  readonly isProtected: boolean;
  readonly deletionTimestamp: string | undefined;
}

/** A parsed ObjectBucketClaim. Absent and mistyped fields read as empty. */
export interface ClaimRecord extends CommonRecord {
  readonly storageClassName: string;
  readonly bucketName: string;
  readonly objectBucketName: string;
  readonly additionalConfig: Readonly<Record<string, string>>;
  /** The id of the current account. */
  readonly accountId: string;
}

export interface ClaimReference {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** A parsed ObjectBucket. Absent and mistyped fields read as empty. */
export interface ObjectBucketRecord extends CommonRecord {
  readonly storageClassName: string;
  readonly reclaimPolicy: string;
  readonly claimRef: ClaimReference | undefined;
  readonly endpoint: {
    readonly host: string;
    readonly port: number | undefined;
    readonly bucketName: string;
    readonly region: string;
    readonly subRegion: string;
  };
  readonly additionalState: Readonly<Record<string, string>>;
}

export function readClaim(object: KubernetesObject): ClaimRecord {
  const spec = recordIn(object["spec"]);
  const { annotations = {} } = object.metadata;
  return {
    ...readCommon(object),
    storageClassName: text(spec["storageClassName"]),
    bucketName: text(spec["bucketName"]),
    objectBucketName: text(spec["objectBucketName"]),
    additionalConfig: stringMap(spec["additionalConfig"]),
    accountId: annotations[accountAnnotation] ?? "",
  };
}

/** Accepts both dialects. */
export function readObjectBucket(object: KubernetesObject): ObjectBucketRecord {
  const spec = recordIn(object["spec"]);
  const connection = recordIn(spec["connection"]);
  const endpoint = { ...recordIn(connection["endpoint"]), ...recordIn(spec["endpoint"]) };
  const port = endpoint["bucketPort"];
  return {
    ...readCommon(object),
    storageClassName: text(spec["storageClassName"]),
    reclaimPolicy: text(spec["reclaimPolicy"]),
    claimRef: referenceIn(spec["claimRef"]) ?? referenceIn(annotatedReference(object)),
    endpoint: {
      host: text(endpoint["bucketHost"]),
      port: typeof port === "number" ? port : undefined,
      bucketName: text(endpoint["bucketName"]),
      region: text(endpoint["region"]),
      subRegion: text(endpoint["subRegion"]),
    },
    additionalState: { ...stringMap(connection["additionalState"]), ...stringMap(spec["additionalState"]) },
  };
}

export function belongsToClaim({ claimRef }: ObjectBucketRecord, uid: string): boolean {
  return uid !== "" && claimRef?.uid === uid;
}

function readCommon({ metadata, ...object }: KubernetesObject): CommonRecord {
  const phaseText = text(recordIn(object["status"])["phase"]);
  return {
    uid: metadata.uid ?? "",
    phaseText,
    phase: phases.find((phase) => phase.toLowerCase() === phaseText.toLowerCase()),
    isProtected: metadata.finalizers?.includes(finalizer) === true,
    deletionTimestamp: metadata.deletionTimestamp,
  };
}

function annotatedReference({ metadata }: KubernetesObject): unknown {
  try {
    return JSON.parse(metadata.annotations?.[claimRefAnnotation] ?? "");
  } catch {
    return undefined;
  }
}

/** A CRD that prunes the fields of `claimRef` leaves an empty object. */
function referenceIn(value: unknown): ClaimReference | undefined {
  const { namespace = "", name = "", uid = "" } = stringMap(value);
  return uid === "" ? undefined : { namespace, name, uid };
}

function recordIn(value: unknown): Record<string, unknown> {
  return isRecord(value) ? value : {};
}

function text(value: unknown): string {
  return typeof value === "string" ? value : "";
}

export function stringMap(value: unknown): Record<string, string> {
  return Object.fromEntries(
    Object.entries(recordIn(value)).flatMap(([key, entry]) =>
      typeof entry === "string" ? [[key, entry]] : [],
    ),
  );
}

/**
 * Explains why an ObjectBucket prevents adopting its claim. The result follows the object's name in a sentence.
 *
 * @param bucketName The bucket that the claim names, if any.
 */
export function adoptionProblem(
  { deletionTimestamp, phase, phaseText, endpoint, additionalState }: ObjectBucketRecord,
  bucketName = "",
): string | undefined {
  if (deletionTimestamp !== undefined) return `has been terminating since ${deletionTimestamp}`;
  // Some operators write no phase.
  if (phaseText !== "" && phase !== "Bound") {
    return `has phase ${JSON.stringify(phaseText)} instead of Bound`;
  }
  // For this package's objects, the driver's id may differ from the bucket name.
  if (endpoint.bucketName === "" || bucketName === "" || additionalState[bucketStateKey] !== undefined) {
    return undefined;
  }
  if (endpoint.bucketName === bucketName) return undefined;
  return `names bucket ${JSON.stringify(endpoint.bucketName)}, but the claim names ${JSON.stringify(bucketName)}`;
}

/** OBC-029: the keys that this package adds to an ObjectBucket's `additionalState`. */
export const driverStateKey = "cosi.driver";
export const bucketStateKey = "cosi.bucketID";
export const accountStateKey = "cosi.accountID";
/** Rook's key for the account. */
export const cephUserKey = "cephUser";

/** OBC-029: ids are stored verbatim. */
export function additionalStateOf(
  { driverName, bucketId, accountId }: { driverName: string; bucketId: string; accountId: string },
  parameters: Readonly<Record<string, string>>,
): Record<string, string> {
  const { name, namespace } = objectStoreOf(parameters);
  return {
    [cephUserKey]: accountId,
    ...(name === undefined ? {} : { objectStoreName: name }),
    ...(namespace === undefined ? {} : { objectStoreNamespace: namespace }),
    [driverStateKey]: driverName,
    [bucketStateKey]: bucketId,
    [accountStateKey]: accountId,
  };
}
