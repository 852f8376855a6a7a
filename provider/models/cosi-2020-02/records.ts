import type { AccessMode } from "../../contracts/contract";
import { createSentAnnotation, deleteSentAnnotation } from "../../lifecycle/pending-operation";
import { isRecord, readRecord, readString, readStringMap } from "../../util/values";
import type { KubernetesObject } from "../../kubernetes/object";
import { isProtected } from "../cosi-proposals/objects";
import { readProtocol, type ApiProtocol, type ReleasePolicy } from "../cosi-proposals/protocols";
import { bucketAnnotation } from "./kinds";
import { protocolBlocks, type BucketClassCopy, type SecretReference } from "./specs";

export interface StatusRecord {
  readonly phase: string;
  readonly message: string;
  readonly isProtected: boolean;
  /** The condition `Deleting` has the status `True`. */
  readonly isDeleting: boolean;
  readonly deletionTimestamp: string | undefined;
}

export interface BucketRecord extends StatusRecord {
  readonly requestProtocol: string;
  readonly bucketContentName: string;
}

export interface ContentRecord extends StatusRecord {
  readonly name: string;
  readonly uid: string;
  readonly provisioner: string;
  readonly releasePolicy: ReleasePolicy;
  /** The identity of its Bucket, from the annotation. */
  readonly bucket: string | undefined;
  readonly bucketRef: Readonly<Record<string, string>>;
  readonly secretRef: SecretReference | undefined;
  readonly protocol: ApiProtocol | undefined;
  readonly protocolFields: Readonly<Record<string, string>>;
  readonly createSent: boolean;
  readonly deleteSent: boolean;
}

export function readBucket(object: KubernetesObject): BucketRecord {
  const spec = readRecord(object["spec"]);
  const status = readRecord(object["status"]);
  return {
    ...readStatus(object),
    requestProtocol: readString(spec["requestProtocol"]),
    bucketContentName: readString(status["bucketContentName"]),
  };
}

export function readContent(object: KubernetesObject): ContentRecord {
  const { name, uid = "", annotations = {} } = object.metadata;
  const spec = readRecord(object["spec"]);
  const protocol = readProtocol(spec["protocol"]);
  return {
    ...readStatus(object),
    name,
    uid,
    provisioner: readString(spec["provisioner"]),
    releasePolicy: spec["releasePolicy"] === "Delete" ? "Delete" : "Retain",
    bucket: annotations[bucketAnnotation],
    bucketRef: readStringMap(spec["bucketRef"]),
    secretRef: reference(spec["secretRef"]),
    protocol,
    protocolFields: protocol === undefined ? {} : readStringMap(spec[protocolBlocks[protocol]]),
    createSent: annotations[createSentAnnotation] !== undefined,
    deleteSent: annotations[deleteSentAnnotation] !== undefined,
  };
}

export function readClass(object: KubernetesObject): BucketClassCopy {
  const provisioner = readString(object["provisioner"]);
  const identifier = readStringMap(object["bucketIdentifier"]);
  const supported = object["supportedProtocols"];
  return {
    name: object.metadata.name,
    provisioner: provisioner === "" ? null : provisioner,
    supportedProtocols: Array.isArray(supported) ? supported.map(readString) : [],
    accessMode: accessModeOf(object["accessMode"]),
    releasePolicy: object["releasePolicy"] === "Delete" ? "Delete" : "Retain",
    bucketIdentifier: Object.keys(identifier).length === 0 ? null : identifier,
    secretRef: reference(object["secretRef"]) ?? null,
    parameters: readStringMap(object["parameters"]),
  };
}

export function conditionsOf(object: KubernetesObject): readonly Record<string, unknown>[] {
  const { conditions } = readRecord(object["status"]);
  return Array.isArray(conditions) ? conditions.filter(isRecord) : [];
}

function readStatus(object: KubernetesObject): StatusRecord {
  const status = readRecord(object["status"]);
  return {
    phase: readString(status["phase"]),
    message: readString(status["message"]),
    isProtected: isProtected(object),
    isDeleting: conditionsOf(object).some(
      ({ type, status: value }) => type === "Deleting" && value === "True",
    ),
    deletionTimestamp: object.metadata.deletionTimestamp,
  };
}

function accessModeOf(value: unknown): AccessMode {
  return value === "ro" || value === "wo" ? value : "rw";
}

function reference(value: unknown): SecretReference | undefined {
  const { namespace, name } = readStringMap(value);
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}
