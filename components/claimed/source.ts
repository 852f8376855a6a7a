import type * as pulumi from "@pulumi/pulumi";
import type { AuthenticationType } from "../../provider/contracts/contract";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import type { ClaimedApi } from "../../provider/models/claimed/claimed-api";
import type { DeepInput } from "../../provider/pulumi/resource";
import type { Driver } from "../../provider/resources/driver/driver";
import { Lookup } from "../../provider/resources/kubernetes/lookup";
import type { LiveClass } from "../../provider/run/current-classes";
import { pick } from "../../provider/util/select";
import { namedClassPolicy, retainedByClass } from "../kubernetes/class-policy";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { direct } from "../kubernetes/public-outputs";
import {
  objectNameInput,
  ProblemError,
  requireValue,
  validateInput,
  validateNow,
} from "../kubernetes/validation";
import type { BucketObjectReference } from "./bucket-object";
import { resolveDriverName } from "./class-driver";
import {
  authenticationType,
  type AccessClassValues,
  type BucketClassValues,
  type ClassValues,
} from "./class-object";

interface SourceBase {
  /** The claim depends on this resource. */
  readonly resource: pulumi.Resource;
  readonly driver: Driver;
}

/** A static Bucket object, and the resource that has adopted its bucket. */
export interface StaticSource<Bucket> extends SourceBase {
  readonly existing: Bucket;
  /** The ID that it adopts. Unlike its output, a preview knows it before the create. */
  readonly existingId: pulumi.Output<string>;
  readonly object: BucketObjectReference;
  readonly driverName: pulumi.Output<string>;
}

/** Where a direct-mode claim gets its bucket. */
export type Source<Bucket> =
  | (SourceBase & { readonly bucketClass: BucketClassValues })
  | StaticSource<Bucket>;

/** A claim's arguments under model-independent names. */
interface SourceArgs<Bucket> {
  readonly api: ClaimedApi;
  readonly classKind: KubernetesKind;
  readonly driver: Driver | undefined;
  readonly bucketClass:
    | (pulumi.Resource & BucketClassValues & { readonly driver: Driver | undefined })
    | undefined;
  readonly className: pulumi.Input<string> | undefined;
  readonly existing: StaticSource<Bucket> | undefined;
  readonly existingName: pulumi.Input<string> | undefined;
  /** The other arguments that replace the claim. */
  readonly triggers: pulumi.Inputs;
  /** Declares the resource for a bucket that was looked up by name. */
  readonly adopt: (
    id: pulumi.Output<string>,
    args: { driver: Driver; parameters: pulumi.Output<Record<string, string>> },
  ) => Bucket;
}

/** Rejects the arguments that do not apply to the claim's source, which the argument `source` names. */
export function rejectWithSource<Args extends { driver?: unknown }>(
  args: Args,
  source: string,
  newBucketOnly: readonly (keyof Args & string)[],
): void {
  const rejected = [
    // OS1-068, DEP-095: an existing bucket is never created or deleted.
    ...(source.startsWith("existing") ? newBucketOnly : []),
    ...(source.endsWith("Name") ? [] : (["driver"] as const)),
  ].find((name) => args[name] !== undefined);
  if (rejected !== undefined)
    throw new ProblemError(`${rejected} cannot be combined with ${source}. Remove ${rejected}.`);
}

/** Uses the program's class or static bucket, or looks one up in the cluster. */
export function resolveSource<Bucket>(scope: ObjectScope, args: SourceArgs<Bucket>): Source<Bucket> {
  const { api, bucketClass, existing, existingName, triggers } = args;
  if (existing) return existing;
  const argument = existingName === undefined ? api.fields.className : api.fields.existing;
  const driver = requireDriver(scope, bucketClass?.driver ?? args.driver, argument);
  if (bucketClass) return { resource: bucketClass, driver, bucketClass };

  const name = objectNameInput(scope, argument, direct(existingName) ?? args.className);
  const target =
    existingName === undefined
      ? { kind: args.classKind }
      : { kind: api.kinds.bucket, idField: api.fields.bucketId };
  const driverName = resolveDriverName(scope, { driver }, `cosi.${api.kinds.bucket.kind}`);
  const lookup = lookUp(scope, { ...target, name, driverName, triggers });
  if (existingName === undefined) {
    const declared = namedClassPolicy(scope, args.classKind, args.className);
    const deletionPolicy = retainedByClass(declared, lookup.deletionPolicy);
    return { resource: lookup, driver, bucketClass: { ...classValues(lookup, name), deletionPolicy } };
  }
  const bucketId = lookup.id.apply((id) => id.slice(id.indexOf("/") + 1));
  return {
    resource: lookup,
    driver,
    driverName: lookup.driverName,
    object: { name, uid: lookup.id.apply((id) => id.slice(0, id.indexOf("/"))) },
    existingId: bucketId,
    existing: args.adopt(bucketId, { driver, parameters: lookup.parameters.apply((known) => known ?? {}) }),
  };
}

/** @param argument The name of a class or bucket that needs the driver. */
export function requireDriver(scope: ObjectScope, driver: Driver | undefined, argument: string): Driver {
  return validateNow(scope, () => {
    if (!driver) throw new ProblemError(`driver is missing. It is required with ${argument} in direct mode.`);
    return driver;
  });
}

/** The class of a static bucket, and the resource that the bucket's object depends on. */
export type StaticClass = ClassValues & { readonly resource: pulumi.Resource };

/** Uses the program's class for a static bucket, or looks one up in the cluster. Controller mode has no `driver`. */
export function resolveStaticClass(
  scope: ObjectScope,
  {
    api,
    classKind: kind,
    driver,
    bucketClass,
    className,
  }: Pick<SourceArgs<unknown>, "api" | "classKind" | "driver" | "bucketClass" | "className">,
): StaticClass {
  if (bucketClass)
    return { ...pick(bucketClass, ["className", "driverName", "parameters"]), resource: bucketClass };
  const name = objectNameInput(scope, api.fields.className, className);
  const driverName = driver ? resolveDriverName(scope, { driver }, `cosi.${api.kinds.bucket.kind}`) : "";
  const lookup = lookUp(scope, { kind, name, driverName, triggers: {} });
  return { ...classValues(lookup, name), ...(!driver && { driverName: lookup.servedBy }), resource: lookup };
}

/** Uses the program's access class, or looks one up in the cluster. */
export function resolveAccessClass(
  scope: ObjectScope,
  declared: (pulumi.Resource & AccessClassValues) | undefined,
  { argument, ...named }: Omit<LookupTarget, "name"> & { readonly argument: string; readonly name: unknown },
): {
  readonly resource: pulumi.Resource;
  readonly values: AccessClassValues;
  /** For the account. The stored values of a named class may be stale by the next grant. */
  readonly accountArgs: { readonly __liveClass?: DeepInput<LiveClass> };
} {
  if (declared) return { resource: declared, values: declared, accountArgs: {} };
  const name = objectNameInput(scope, argument, named.name);
  const lookup = lookUp(scope, { ...named, name });
  const type = validateInput<string | null, AuthenticationType>(
    scope,
    lookup.authenticationType,
    (text) => authenticationType(requireValue("authenticationType of the class", text)).value,
  );
  return {
    resource: lookup,
    values: { ...classValues(lookup, name), authenticationType: type },
    accountArgs: { __liveClass: { kind: named.kind, driverName: lookup.driverName } },
  };
}

interface LookupTarget {
  readonly kind: KubernetesKind;
  readonly name: pulumi.Output<string>;
  readonly driverName: pulumi.Input<string>;
  readonly triggers: pulumi.Inputs;
}

function lookUp({ component, logicalName, installation }: ObjectScope, target: LookupTarget): Lookup {
  return new Lookup(logicalName, { ...target, kubernetes: installation.target }, { parent: component });
}

function classValues(lookup: Lookup, className: pulumi.Output<string>): ClassValues {
  return {
    className,
    driverName: lookup.driverName,
    parameters: lookup.parameters.apply((known) => known ?? undefined),
  };
}
