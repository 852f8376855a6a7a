import type { AnonymousAccess } from "../../contracts/contract";
import { type ComponentInputs, type WithDrift, componentKeys, storedOutputs } from "../cosi-proposals/state";
import type { PermittedNamespace } from "./specs";
import { bucketNameField, type ApiProtocol } from "../cosi-proposals/protocols";

export interface AdminBucketInputs extends ComponentInputs {
  name: string;
  /** The `name` argument is not set, so the first name survives a rename with an alias. */
  isDefaultName?: boolean | null;
  labels?: Record<string, string> | null;
  annotations?: Record<string, string> | null;
  provisioner: string;
  releasePolicy?: string | null;
  anonymousAccessMode: AnonymousAccess;
  permittedNamespaces: PermittedNamespace[];
  protocol: ApiProtocol;
  /** The protocol's member of `spec.protocol`. */
  protocolFields: Record<string, string>;
  parameters?: Record<string, string> | null;
  /** Describes the effect of a delete. A destroy preview shows inputs and calls no provider. */
  onDelete?: string;
}

export interface AdminBucketOutputs extends AdminBucketInputs, WithDrift {
  /** The permitted namespaces with the UIDs that were looked up. */
  permitted: PermittedNamespace[];
  /** Absent in older state. */
  uid?: string | null;
}

export const adminBucketInputKeys = [
  ...componentKeys,
  "name",
  "isDefaultName",
  "labels",
  "annotations",
  "provisioner",
  "releasePolicy",
  "anonymousAccessMode",
  "permittedNamespaces",
  "protocol",
  "protocolFields",
  "parameters",
  "onDelete",
] as const;

export function backendBucketOf({ protocol, protocolFields }: AdminBucketInputs): string {
  return protocolFields[bucketNameField(protocol)] ?? "";
}

export function adminBucketOutputs(outputs: AdminBucketOutputs): AdminBucketOutputs {
  return storedOutputs(outputs, [...adminBucketInputKeys, "permitted", "uid"], {
    releasePolicy: outputs.releasePolicy ?? "Retain",
    onDelete: outputs.onDelete,
  });
}
