import type { KubernetesObject } from "../../kubernetes/object";
import { isRecord } from "../../util/values";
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

export function isOfClaim({ claimRef }: ObjectBucketRecord, uid: string): boolean {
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
