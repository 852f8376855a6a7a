import { createSentAnnotation } from "../../lifecycle/pending-operation";
import { isRecord, readList, readRecord, readString, readStringMap } from "../../util/values";
import type { AnonymousAccess } from "../../contracts/contract";
import type { KubernetesObject } from "../../kubernetes/object";
import { isProtected } from "../cosi-proposals/objects";
import { contextAnnotation, grantingAnnotation, requestAnnotation } from "./kinds";
import {
  readAccessMode,
  type AccessClassCopy,
  type BucketClassCopy,
  type PermittedNamespace,
  type ProtocolFields,
} from "./specs";
import {
  bucketNameField,
  readProtocol,
  type ApiProtocol,
  type ReleasePolicy,
} from "../cosi-proposals/protocols";

/** The bindings and pending grants of a Bucket. */
export function usersOf({ bindings, granting }: BucketRecord): readonly string[] {
  return [...new Set([...bindings, ...granting])];
}

export interface BucketRecord {
  readonly name: string;
  readonly uid: string;
  readonly provisioner: string;
  readonly releasePolicy: ReleasePolicy;
  readonly anonymousAccessMode: AnonymousAccess;
  readonly bucketClassName: string;
  readonly bindings: readonly string[];
  /** The future bindings of pending grants. */
  readonly granting: readonly string[];
  readonly permittedNamespaces: readonly PermittedNamespace[];
  /** `undefined` if the object violates the schema. */
  readonly protocol: ApiProtocol | undefined;
  readonly protocolFields: ProtocolFields;
  /** The backend's name of the bucket. */
  readonly bucketName: string;
  readonly parameters: Record<string, string>;
  readonly phase: string;
  readonly message: string;
  /** Identity of the request that created it; `undefined` for an administrator's Bucket. */
  readonly request: string | undefined;
  /** JSON; `undefined` if the driver returned no context. */
  readonly providerContext: string | undefined;
  readonly createSent: boolean;
  readonly isProtected: boolean;
  readonly deletionTimestamp: string | undefined;
}

export function readBucket(object: KubernetesObject): BucketRecord {
  const { metadata } = object;
  const spec = readRecord(object["spec"]);
  const status = readRecord(object["status"]);
  const protocol = readRecord(spec["protocol"]);
  const signature = readProtocol(protocol["protocolSignature"]);
  const fields = signature === undefined ? {} : readStringMap(protocol[signature]);
  return {
    name: metadata.name,
    uid: metadata.uid ?? "",
    provisioner: readString(spec["provisioner"]),
    releasePolicy: spec["releasePolicy"] === "Delete" ? "Delete" : "Retain",
    anonymousAccessMode: readAccessMode(spec["anonymousAccessMode"]) ?? "private",
    bucketClassName: readString(spec["bucketClassName"]),
    bindings: readList(spec["bindings"]).filter((entry) => typeof entry === "string"),
    granting: Object.entries(metadata.annotations ?? {}).flatMap(([key, value]) =>
      key.startsWith(grantingAnnotation) ? [value] : [],
    ),
    permittedNamespaces: namespaces(spec["permittedNamespaces"]),
    protocol: signature,
    protocolFields: fields,
    bucketName: signature === undefined ? "" : (fields[bucketNameField(signature)] ?? ""),
    parameters: readStringMap(spec["parameters"]),
    phase: readString(status["phase"]),
    message: readString(status["message"]),
    request: metadata.annotations?.[requestAnnotation],
    providerContext: metadata.annotations?.[contextAnnotation],
    createSent: metadata.annotations?.[createSentAnnotation] !== undefined,
    isProtected: isProtected(object),
    deletionTimestamp: metadata.deletionTimestamp,
  };
}

export function readStatus(object: KubernetesObject): { readonly phase: string; readonly message: string } {
  const status = readRecord(object["status"]);
  return { phase: readString(status["phase"]), message: readString(status["message"]) };
}

/** `undefined` if the protocol is unknown. */
export function readBucketClass(object: KubernetesObject): BucketClassCopy | undefined {
  const protocol = readProtocol(object["protocol"]);
  if (protocol === undefined) return undefined;
  return {
    name: object.metadata.name,
    provisioner: readString(object["provisioner"]),
    protocol,
    releasePolicy: object["releasePolicy"] === "Delete" ? "Delete" : "Retain",
    anonymousAccessMode: readAccessMode(object["anonymousAccessMode"]) ?? "private",
    additionalPermittedNamespaces: namespaces(object["additionalPermittedNamespaces"]),
    parameters: readStringMap(object["parameters"]),
  };
}

/** `undefined` if the protocol is unknown. */
export function readAccessClass(object: KubernetesObject): AccessClassCopy | undefined {
  const protocol = readProtocol(object["protocol"]);
  if (protocol === undefined) return undefined;
  const actions = readRecord(object["policyActions"]);
  const named = (key: "allow" | "deny"): object => {
    const known = readList(actions[key]).filter((entry) => typeof entry === "string");
    return known.length === 0 ? {} : { [key]: known };
  };
  const policyActions = { ...named("allow"), ...named("deny") };
  return {
    name: object.metadata.name,
    provisioner: readString(object["provisioner"]),
    protocol,
    policyActions: Object.keys(policyActions).length === 0 ? null : policyActions,
    parameters: readStringMap(object["parameters"]),
  };
}

function namespaces(value: unknown): PermittedNamespace[] {
  return readList(value)
    .filter(isRecord)
    .map(({ name, uid }) => ({
      name: readString(name),
      uid: typeof uid === "string" && uid !== "" ? uid : null,
    }));
}
