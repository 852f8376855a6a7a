import type { KubernetesObject, ObjectIdentity } from "../../kubernetes/object";
import { readRecord, readString, readStringMap, tryParseJson } from "../../util/values";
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

/** A parsed ObjectBucket. Absent and mistyped fields read as empty. */
export interface ObjectBucketRecord extends CommonRecord {
  readonly storageClassName: string;
  readonly reclaimPolicy: string;
  readonly claimRef: ObjectIdentity | undefined;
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
  const spec = readRecord(object["spec"]);
  const { annotations = {} } = object.metadata;
  return {
    ...readCommon(object),
    storageClassName: readString(spec["storageClassName"]),
    bucketName: readString(spec["bucketName"]),
    objectBucketName: readString(spec["objectBucketName"]),
    additionalConfig: readStringMap(spec["additionalConfig"]),
    accountId: annotations[accountAnnotation] ?? "",
  };
}

/** Accepts both dialects. */
export function readObjectBucket(object: KubernetesObject): ObjectBucketRecord {
  const spec = readRecord(object["spec"]);
  const connection = readRecord(spec["connection"]);
  const endpoint = { ...readRecord(connection["endpoint"]), ...readRecord(spec["endpoint"]) };
  const port = endpoint["bucketPort"];
  return {
    ...readCommon(object),
    storageClassName: readString(spec["storageClassName"]),
    reclaimPolicy: readString(spec["reclaimPolicy"]),
    claimRef:
      referenceIn(spec["claimRef"]) ??
      referenceIn(tryParseJson(object.metadata.annotations?.[claimRefAnnotation])),
    endpoint: {
      host: readString(endpoint["bucketHost"]),
      port: typeof port === "number" ? port : undefined,
      bucketName: readString(endpoint["bucketName"]),
      region: readString(endpoint["region"]),
      subRegion: readString(endpoint["subRegion"]),
    },
    additionalState: {
      ...readStringMap(connection["additionalState"]),
      ...readStringMap(spec["additionalState"]),
    },
  };
}

export function belongsToClaim({ claimRef }: ObjectBucketRecord, uid: string): boolean {
  return uid !== "" && claimRef?.uid === uid;
}

function readCommon({ metadata, ...object }: KubernetesObject): CommonRecord {
  const phaseText = readString(readRecord(object["status"])["phase"]);
  return {
    uid: metadata.uid ?? "",
    phaseText,
    phase: phases.find((phase) => phase.toLowerCase() === phaseText.toLowerCase()),
    isProtected: metadata.finalizers?.includes(finalizer) === true,
    deletionTimestamp: metadata.deletionTimestamp,
  };
}

/** A CRD that prunes the fields of `claimRef` leaves an empty object. */
function referenceIn(value: unknown): ObjectIdentity | undefined {
  const { namespace = "", name = "", uid = "" } = readStringMap(value);
  return uid === "" ? undefined : { namespace, name, uid };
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
