import type { ObjectIdentity } from "../../kubernetes/object";
import { withSecretCopy } from "../../lifecycle/class-edits";
import { partialFailure } from "../../lifecycle/object-provider";
import type { FailedResourceError } from "../../pulumi/failed";
import { type ComponentInputs, type WithDrift, componentKeys, storedOutputs } from "../cosi-proposals/state";
import { bucketNameOf } from "./names";
import type { BucketClassCopy } from "./specs";
import type { ApiProtocol } from "../cosi-proposals/protocols";

export interface RequestInputs extends ComponentInputs {
  request: ObjectIdentity;
  protocol: ApiProtocol;
  bucketPrefix?: string | null;
  /** A class in the program. The stored copy is used until the class name changes. */
  bucketClass?: BucketClassCopy | null;
  /** K07-027: the request specifies no class, and keeps the default class that it first resolved. */
  byDefault?: boolean | null;
  /** A class in the cluster. */
  bucketClassName?: string | null;
  bucketInstanceName?: string | null;
  /** Name of the driver, for a class in the cluster. */
  provisioner?: string | null;
  protectData?: boolean | null;
  /** Overrides the policy of the class. */
  releasePolicy?: string;
}

export type RequestOutputs = RequestInputs & WithDrift;

export const requestInputKeys = [
  ...componentKeys,
  "request",
  "protocol",
  "bucketPrefix",
  "bucketClass",
  "byDefault",
  "bucketClassName",
  "bucketInstanceName",
  "provisioner",
  "protectData",
  "releasePolicy",
] as const;

export function isBrownfield<T extends RequestInputs>(
  inputs: T,
): inputs is T & { bucketInstanceName: string } {
  return typeof inputs.bucketInstanceName === "string" && inputs.bucketInstanceName !== "";
}

/** Name of the request's Bucket object. */
export function bucketOf(inputs: RequestInputs): string {
  return isBrownfield(inputs) ? inputs.bucketInstanceName : bucketNameOf(inputs.request);
}

/** K07-023: the bucket name that is sent to the driver. */
export function backendNameOf({ bucketPrefix, request }: RequestInputs): string {
  return `${bucketPrefix ?? ""}${request.uid}`;
}

export function requestOutputs(outputs: RequestOutputs): RequestOutputs {
  return storedOutputs(outputs, requestInputKeys, {
    bucketClass: withSecretCopy(outputs.bucketClass ?? null),
    protectData: outputs.protectData ?? true,
    releasePolicy: outputs.releasePolicy,
  });
}

export function requestFailure(inputs: RequestInputs, cause: unknown): FailedResourceError {
  return partialFailure(bucketOf(inputs), inputs, requestOutputs({ ...inputs, drift: ["not bound"] }), cause);
}
