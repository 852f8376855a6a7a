import type { BucketInfo } from "../../contracts/contract";
import { addressOutput } from "../../contracts/credentials/masking";
import type { ObjectIdentity } from "../../kubernetes/object";
import { withSecretCopy } from "../../lifecycle/class-edits";
import { type ComponentInputs, type WithDrift, componentKeys, storedOutputs } from "../cosi-proposals/state";
import type { RequestName } from "./names";
import type { AccessClassCopy, ProtocolFields } from "./specs";

export interface AccessRequestInputs extends ComponentInputs {
  /** The BucketAccessRequest. */
  request: ObjectIdentity;
  /** The BucketRequest through which it is bound. Looked up if absent. */
  bucketRequest?: RequestName | null;
  /** Name of the Bucket object. */
  bucketInstance: string;
  /** Changes when the bucket is replaced, even if the object keeps its name. */
  bucketResource: string;
  /** A class in the program. The stored copy is used until the class name changes. */
  accessClass?: AccessClassCopy | null;
  /** A class in the cluster. */
  accessClassName?: string | null;
  /** Name of the driver. */
  provisioner?: string | null;
  accessSecretName?: string | null;
  serviceAccountName?: string | null;
}

export interface AccessRequestOutputs extends AccessRequestInputs, WithDrift {
  /** The backend's name of the bucket. */
  bucketId: string;
  bucketInfo: BucketInfo | null;
  /** The Bucket's protocol fields at the time of the grant. */
  protocolFields: ProtocolFields;
  /** UID of the BucketAccess. */
  accessUid: string;
}

export const accessRequestInputKeys = [
  ...componentKeys,
  "request",
  "bucketRequest",
  "bucketInstance",
  "bucketResource",
  "accessClass",
  "accessClassName",
  "provisioner",
  "accessSecretName",
  "serviceAccountName",
] as const;

export function accessRequestOutputs(outputs: AccessRequestOutputs): AccessRequestOutputs {
  return storedOutputs(outputs, [...accessRequestInputKeys, "bucketId", "accessUid"], {
    accessClass: withSecretCopy(outputs.accessClass ?? null),
    bucketInfo: addressOutput(outputs.bucketInfo),
    protocolFields: addressOutput(outputs.protocolFields),
  });
}
