import * as pulumi from "@pulumi/pulumi";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import type { NameGuard } from "../../provider/resources/kubernetes/name-guard";
import {
  customResource,
  guardName,
  uidOf,
  type MetadataArgs,
  type ObjectScope,
} from "../kubernetes/custom-resource";

export interface ClaimParts {
  readonly kind: KubernetesKind;
  readonly namespace: pulumi.Output<string>;
  readonly name: pulumi.Input<string>;
  readonly args: MetadataArgs;
  /** A change replaces the claim. */
  readonly spec: Record<string, pulumi.Input<unknown>>;
  /** The CRD rejects a class name together with an existing bucket's name. @default false */
  readonly exclusiveFields?: boolean;
  readonly warnings: pulumi.Output<string[]>;
  /** Name of the driver whose COSI sidecar must not run. @default no check */
  readonly conflictingSidecar?: pulumi.Output<string>;
  /** The class, or the static Bucket. */
  readonly source: pulumi.Resource;
  /** The claim's own deletion policy, or the current policy of its class. A static claim has none. */
  readonly programPolicy: pulumi.Input<string> | undefined;
}

export interface ClaimObject {
  readonly guard: NameGuard;
  readonly object: pulumi.CustomResource;
  readonly claim: {
    readonly namespace: pulumi.Output<string>;
    readonly name: pulumi.Output<string>;
    readonly uid: pulumi.Output<string>;
  };
  /** The namespace, as an output of the object. */
  readonly namespace: pulumi.Output<string>;
}

/** Declares the claim object and the guard for its name. */
export function writeClaim(
  scope: ObjectScope,
  {
    kind,
    namespace,
    name,
    args,
    spec,
    exclusiveFields = false,
    warnings,
    source,
    programPolicy,
    conflictingSidecar,
  }: ClaimParts,
): ClaimObject {
  const guard = guardName(scope, kind, { namespace, name }, warnings, {
    programPolicy,
    ...(conflictingSidecar === undefined ? {} : { conflictingSidecar }),
  });
  const reference = { namespace, name: guard.name };
  const object = customResource(scope, {
    kind,
    ...reference,
    labels: args.labels,
    annotations: args.annotations,
    fields: { spec },
    immutable: spec,
    exclusiveFields,
    guard,
    dependsOn: [guard, source],
  });
  return { guard, object, claim: { ...reference, uid: uidOf(object) }, namespace: object.metadata.namespace };
}

/**
 * Outputs that carry dependencies. A resource that uses `bucketName` is created after the bucket and deleted before
 * it. One that uses `boundNamespace` is also replaced when the claim or its bucket is.
 */
export function bindingOutputs(
  claim: ClaimObject,
  binding: pulumi.CustomResource,
  bucket: pulumi.CustomResource,
): { bucketName: pulumi.Output<string>; boundNamespace: pulumi.Output<string> } {
  return {
    bucketName: pulumi.all([binding.id, bucket.id]).apply(([bucketName]) => bucketName),
    boundNamespace: pulumi.all([claim.namespace, bucket.id]).apply(([namespace]) => namespace),
  };
}
