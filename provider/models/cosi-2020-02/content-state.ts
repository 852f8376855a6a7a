import type { ObjectIdentity } from "../../kubernetes/object";
import { partialFailure } from "../../lifecycle/object-provider";
import type { FailedResourceError } from "../../pulumi/failed";
import { secretValues } from "../../util/values";
import type { ApiProtocol } from "../cosi-proposals/protocols";
import { type ComponentInputs, type WithDrift, componentKeys, storedOutputs } from "../cosi-proposals/state";
import type { BucketClassCopy } from "./specs";

export interface ContentInputs extends ComponentInputs {
  bucket: ObjectIdentity;
  requestProtocol: ApiProtocol;
  bucketPrefix?: string | null;
  /** A class in the program. The stored copy is used until the class name changes. */
  bucketClass?: BucketClassCopy | null;
  /** A class in the cluster. */
  bucketClassName?: string | null;
  /** The Bucket has a driver; otherwise it is static. */
  isManaged: boolean;
  /** Name of that driver. */
  provisioner?: string | null;
  secretName: string;
  secretTimeoutSeconds?: number | null;
  sourceNamespace: string;
  protectData?: boolean | null;
  /** Name of the BucketContent, recorded once the Bucket was recreated: the name contains the first UID. */
  contentName?: string | undefined;
  /** Overrides the policy of the class. */
  releasePolicy?: string;
}

export type ContentOutputs = ContentInputs & WithDrift;

export const contentInputKeys = [
  ...componentKeys,
  "bucket",
  "requestProtocol",
  "bucketPrefix",
  "bucketClass",
  "bucketClassName",
  "isManaged",
  "provisioner",
  "secretName",
  "secretTimeoutSeconds",
  "sourceNamespace",
  "protectData",
  "releasePolicy",
] as const;

export function classNameOf({ bucketClass, bucketClassName }: ContentInputs): string {
  return bucketClass?.name ?? bucketClassName ?? "";
}

/** K02-031: the name ends with the Bucket's UID, so that an interrupted update finds the object again. */
export function contentNameOf(className: string, { uid }: { readonly uid: string }): string {
  return `${className}-${uid}`;
}

export function contentOf(inputs: ContentInputs): string {
  return inputs.contentName ?? contentNameOf(classNameOf(inputs), inputs.bucket);
}

/** Pulumi infers secrecy from the current inputs, so the stored copy must be marked secret explicitly. */
export function withSecretCopy(copy: BucketClassCopy | null): BucketClassCopy | null {
  if (copy?.secretParameters !== true) return copy;
  const { parameters, bucketIdentifier } = copy;
  return {
    ...copy,
    parameters: secretValues(parameters),
    bucketIdentifier: bucketIdentifier === null ? null : secretValues(bucketIdentifier),
  };
}

export function contentOutputs(outputs: ContentOutputs): ContentOutputs {
  return storedOutputs(outputs, contentInputKeys, {
    bucketClass: withSecretCopy(outputs.bucketClass ?? null),
    protectData: outputs.protectData ?? true,
    releasePolicy: outputs.releasePolicy,
    contentName: outputs.contentName,
  });
}

export function contentFailure(inputs: ContentInputs, cause: unknown): FailedResourceError {
  return partialFailure(
    contentOf(inputs),
    inputs,
    contentOutputs({ ...inputs, drift: ["not bound"] }),
    cause,
  );
}
