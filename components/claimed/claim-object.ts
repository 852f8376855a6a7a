import type * as pulumi from "@pulumi/pulumi";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import type { BucketClassCopy } from "../../provider/models/claimed/binding-state";
import { resolveInput } from "../../provider/pulumi/derive";
import type { ProgramClaim } from "../../provider/resources/kubernetes/name-guard";
import {
  customResource,
  guardName,
  namespaceOf,
  uidOf,
  type ObjectScope,
} from "../kubernetes/custom-resource";
import { snapshotClass, type DeletionArgs } from "./bucket-object";
import type { BucketClassValues } from "./class-object";
import type { Source, StaticSource } from "./source";

export interface ClaimParts {
  readonly kind: KubernetesKind;
  readonly namespace: pulumi.Output<string>;
  readonly args: DeletionArgs;
  /** A change replaces the claim. */
  readonly spec: Record<string, pulumi.Input<unknown>>;
  /** The CRD rejects a class name together with an existing bucket's name. @default false */
  readonly exclusiveFields?: boolean;
  readonly warnings: pulumi.Output<string[]>;
  /** Name of the driver whose COSI sidecar must not run. @default no check */
  readonly conflictingSidecar?: pulumi.Output<string>;
  readonly source: Source<unknown>;
  /** Checks the name that the program chose for the bucket. */
  readonly bucketGuard?: pulumi.Resource | undefined;
  readonly bucketName?: pulumi.Input<string> | undefined;
}

export interface ClaimObject {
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
export function writeClaim(scope: ObjectScope, parts: ClaimParts): ClaimObject {
  const { kind, namespace, args, spec, warnings, source, conflictingSidecar } = parts;
  // A static claim has no deletion policy.
  const programPolicy =
    "existing" in source ? undefined : (args.deletionPolicy ?? source.bucketClass.deletionPolicy);
  const programClaim =
    "existing" in source ? staticClaim(scope, source) : declaredClaim(scope, parts, source.bucketClass);
  const guard = guardName(scope, kind, {
    namespace,
    warnings,
    programPolicy,
    programClaim,
    conflictingSidecar,
  });
  const object = customResource(scope, guard, {
    fields: { spec },
    immutable: spec,
    exclusiveFields: parts.exclusiveFields ?? false,
    dependsOn: [source.resource, parts.bucketGuard],
  });
  const claim = { namespace, name: guard.name, uid: uidOf(object) };
  return { object, claim, namespace: namespaceOf(object, namespace) };
}

/** An output that fails reports its error elsewhere. */
function valueOf<Input>(input: Input): Promise<pulumi.Unwrap<Input> | undefined> {
  return resolveInput(input).then(
    ({ value }) => value,
    () => undefined,
  );
}

async function staticClaim(
  { installation }: ObjectScope,
  source: StaticSource<unknown>,
): Promise<ProgramClaim> {
  const [name, id] = await Promise.all([valueOf(source.object.name), valueOf(source.existingId)]);
  return { model: installation.model, existing: { name, id } };
}

/** A promise, so that the guard gets no dependencies. */
async function declaredClaim(
  { installation }: ObjectScope,
  { spec, bucketName }: ClaimParts,
  bucketClass: BucketClassValues,
): Promise<ProgramClaim> {
  const [className, protocols, name, copy] = await Promise.all([
    valueOf(bucketClass.className),
    valueOf(spec["protocols"] as pulumi.Input<string[]> | undefined),
    valueOf(bucketName),
    valueOf(snapshotClass(bucketClass) as pulumi.Input<BucketClassCopy>),
  ]);
  return {
    model: installation.model,
    className,
    protocols,
    bucketName: name,
    bucketClass: copy?.secretParameters === true ? { ...copy, parameters: null } : copy,
  };
}
