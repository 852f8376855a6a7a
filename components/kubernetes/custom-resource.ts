import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { fromProgram } from "../../provider/pulumi/sdk-workarounds";
import { isRecord } from "../../provider/util/values";
import type { DeepInput } from "../../provider/pulumi/resource";
import { DeletionGuard } from "../../provider/resources/kubernetes/deletion-guard";
import { NameGuard, type NameGuardArgs } from "../../provider/resources/kubernetes/name-guard";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import { ownerAnnotation, resourceAnnotation, stackIdAnnotation } from "../../provider/kubernetes/ownership";
import { sameNames, ignoreChangesFor, type ArgumentPaths, type IgnoredArgument } from "./ignored-changes";
import type { Installation } from "./installation";

/** Name, labels and annotations of an object. */
export interface MetadataArgs {
  /**
   * Name of the object.
   *
   * @default the component's name in the program; renaming the component with an alias does not change it
   */
  name?: pulumi.Input<string>;
  /**
   * Labels of the object.
   *
   * @default none
   */
  labels?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Annotations of the object, in addition to those that the package sets.
   *
   * @default none
   */
  annotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/** A component and its Pulumi name. */
export interface NamedComponent {
  readonly component: pulumi.ComponentResource;
  readonly logicalName: string;
}

/** Settings shared by the objects of one component. */
export interface ObjectScope extends NamedComponent {
  /** The component's URN relative to the stack. Distinguishes equal names under different parents. */
  readonly resource: Promise<string>;
  /** The `name` argument is not set. */
  readonly hasDefaultName: boolean;
  /** From the component's `ignoreChanges` option. */
  readonly ignored: readonly IgnoredArgument[];
  readonly installation: Installation;
  /** Writes the custom resources; `undefined` for Pulumi's default provider. A parent's provider is not used. */
  readonly provider: pulumi.ProviderResource | undefined;
}

export interface CustomResourceArgs {
  readonly kind: KubernetesKind;
  readonly name: pulumi.Input<string>;
  readonly namespace?: pulumi.Input<string> | undefined;
  readonly labels: MetadataArgs["labels"] | undefined;
  readonly annotations: MetadataArgs["annotations"] | undefined;
  /** Top-level fields other than `metadata`. Omitted fields are `undefined`. */
  readonly fields: Record<string, pulumi.Input<unknown>>;
  /**
   * Changing these in the program replaces the object; manual edits are reverted in place. They are stored in the
   * state, so adding or removing a field in a later release would replace every object.
   */
  readonly immutable?: Record<string, pulumi.Input<unknown>>;
  /**
   * Set if the CRD has mutually exclusive fields. Pulumi previews a replacement as a dry-run apply over the old
   * object. With its default random field manager, the server would merge old and new fields and reject the result.
   * A fixed manager removes the old fields.
   */
  readonly exclusiveFields?: boolean;
  /** The component's guard, which keeps the stack's id known in previews. */
  readonly guard: NameGuard;
  readonly dependsOn: pulumi.Resource[];
}

/**
 * A Kubernetes custom resource. Naming the class of `@pulumi/kubernetes` would double the declarations that a
 * user's type check reads.
 */
export interface WrittenObject extends pulumi.CustomResource {
  readonly metadata: pulumi.Output<{ readonly uid: string; readonly namespace: string }>;
}

/** Field manager for declared fields. Dynamic resources use another one, so neither removes the other's fields. */
const programManager = "pulumi-cosi-program";

/** A longer delete is blocked by a foreign finalizer, which the timeout error names. */
const deleteTimeout = "90s";

/**
 * Checks that a name is free or owned by this stack before anything is written. Use the guard's `name` output: it
 * preserves a default name when an alias renames the component.
 *
 * @param warnings Shown to the user. If this output fails, nothing is read or written.
 */
export function guardName(
  { component, logicalName, resource, hasDefaultName, installation }: ObjectScope,
  kind: KubernetesKind,
  reference: { name: pulumi.Input<string>; namespace?: pulumi.Input<string> | undefined },
  warnings: pulumi.Input<string[]>,
  extras: Pick<NameGuardArgs, "copied" | "conflictingSidecar" | "programPolicy"> & {
    told?: Record<string, pulumi.Input<string>>;
  } = {},
): NameGuard {
  return new NameGuard(
    logicalName,
    {
      kubernetes: installation.target,
      kind,
      ...reference,
      ...(hasDefaultName ? { isDefaultName: true } : {}),
      owner: installation.owner,
      resource,
      conflictingDeployment: installation.conflictingDeployment,
      warnings,
      ...extras,
      told: { ...extras.told, stackId: installation.crds.stackId },
    },
    { parent: component, dependsOn: installation.crds, ...controllerAlias(kind) },
  );
}

/** Lets the guard of a COSI claim or access detect a change of mode. See `rejectModeChange`. */
function controllerAlias({ apiVersion, kind }: KubernetesKind): pulumi.ResourceOptions {
  const hasModes =
    apiVersion.startsWith("objectstorage.k8s.io/") && (kind === "BucketClaim" || kind === "BucketAccess");
  return hasModes ? { aliases: [{ type: `pulumi-nodejs:dynamic/cosi/controller:${kind}` }] } : {};
}

/**
 * The name of an object, such as a class, whose replacement must not replace the resources that refer to it. Only a
 * default name depends on a resource: the guard that preserves it.
 */
export function stableName(
  guard: NameGuard,
  { name }: { readonly name?: pulumi.Input<string> },
): pulumi.Output<string> {
  return name === undefined ? guard.name : pulumi.output(name);
}

/** Creates an object with this stack's ownership annotations. */
export function customResource(scope: ObjectScope, args: CustomResourceArgs): WrittenObject {
  const { component, logicalName, installation, provider } = scope;
  const { kind, name, namespace, labels, annotations, fields, immutable, exclusiveFields, guard, dependsOn } =
    args;
  const managed = {
    [ownerAnnotation]: installation.owner,
    // Foreground deletion, the default, waits for a garbage collector.
    "pulumi.com/deletionPropagationPolicy": "background",
    // A manual edit takes ownership of the field. Forcing lets the next `up` revert it.
    "pulumi.com/patchForce": "true",
    ...(exclusiveFields === true ? { "pulumi.com/patchFieldManager": programManager } : {}),
  };
  const metadata = metadataOutput({
    name,
    ...(namespace === undefined ? { crdsId: installation.crds.id } : { namespace }),
    ...(labels === undefined ? {} : { labels }),
    ...(annotations === undefined ? {} : { annotations }),
    managed: ownershipAnnotations(guard, managed),
  });
  const object = {
    apiVersion: kind.apiVersion,
    kind: kind.kind,
    metadata,
    ...fields,
  };
  const opts = {
    parent: component,
    dependsOn,
    ...ignoreChangesFor(scope, argumentPaths(fields)),
    ...(immutable === undefined ? {} : { replacementTrigger: immutable }),
    deleteBeforeReplace: true,
    customTimeouts: { delete: deleteTimeout },
    ...(provider === undefined ? {} : { provider }),
  };
  const undo = fromProgram();
  try {
    return new k8s.apiextensions.CustomResource(logicalName, object, opts);
  } finally {
    undo();
  }
}

/**
 * Creates an object that has no driver resource, such as a class or a role. No bucket or access verifies its
 * ownership before it is deleted, so a DeletionGuard does.
 */
export function guardedResource(scope: ObjectScope, args: CustomResourceArgs): WrittenObject {
  const { logicalName, installation } = scope;
  const { kind, name, namespace } = args;
  const object = customResource(scope, args);
  const { target: kubernetes, owner } = installation;
  // A child of the object, so that dependents of the component do not wait for the guard.
  new DeletionGuard(
    logicalName,
    {
      kubernetes,
      kind,
      object: { ...(namespace === undefined ? {} : { namespace }), name, uid: uidOf(object) },
      owner,
    },
    { parent: object },
  );
  return object;
}

/** Maps each argument to the object field of the same name. */
function argumentPaths(fields: CustomResourceArgs["fields"]): ArgumentPaths {
  const { spec } = fields;
  const named = isRecord(spec) ? Object.keys(spec).map((key) => [key, [`spec.${key}`]] as const) : [];
  return {
    ...sameNames(...Object.keys(fields)),
    ...Object.fromEntries(named),
    labels: ["metadata.labels"],
    annotations: ["metadata.annotations"],
  };
}

interface MetadataParts {
  readonly name: pulumi.Input<string>;
  readonly namespace?: pulumi.Input<string>;
  readonly labels?: NonNullable<MetadataArgs["labels"]>;
  readonly annotations?: NonNullable<MetadataArgs["annotations"]>;
  readonly managed: pulumi.Output<Readonly<Record<string, string>>>;
  /** Unknown until the CRDs are installed. */
  readonly crdsId?: pulumi.Output<string>;
}

/**
 * Combines the metadata into one output, which for a cluster-scoped object is unknown until its CRD exists. If only
 * the namespace is unknown, or the kind is not found, @pulumi/kubernetes fills in `default`. The preview would be
 * wrong and `up --plan` would fail.
 */
function metadataOutput(parts: MetadataParts): pulumi.Output<object> {
  return pulumi.output(parts).apply(({ name, namespace, labels, annotations, managed }) => ({
    name,
    ...(namespace === undefined ? {} : { namespace }),
    ...(labels === undefined ? {} : { labels }),
    annotations: { ...annotations, ...managed },
  }));
}

/** Nesting `apply` loses no dependency here, because both outputs belong to the guard. */
function ownershipAnnotations(
  { resource, told }: NameGuard,
  managed: Readonly<Record<string, string>>,
): pulumi.Output<Readonly<Record<string, string>>> {
  return resource.apply((writer) =>
    told.apply(({ stackId }): Readonly<Record<string, string>> => ({
      ...managed,
      [resourceAnnotation]: writer,
      ...(stackId === undefined ? {} : { [stackIdAnnotation]: stackId }),
    })),
  );
}

/**
 * The object's UID, unknown until the object exists. It is read through `id` because a preview's metadata contains
 * a UID generated by the dry run. It is absent in a preview that cannot reach the cluster.
 */
export function uidOf(object: WrittenObject): pulumi.Output<string> {
  // Both outputs belong to the object, so a plan and its update record the same dependencies.
  return object.id.apply(() => object.metadata.apply(({ uid }) => uid));
}

/** `<prefix><uid>`. Absent if the UID is absent, in which case the recorded name is used. */
export function nameFromUid(prefix: string, uid: pulumi.Output<string | undefined>): pulumi.Output<string> {
  return optional(uid.apply((known) => (known === undefined ? undefined : `${prefix}${known}`)));
}

/** Casts an output for an optional input. Pulumi treats an output of `undefined` as a missing input. */
export function optional<T>(output: pulumi.Output<T | undefined>): pulumi.Output<T> {
  return output as pulumi.Output<T>;
}

/** Casts nested inputs without combining them, so that one unknown field does not hide the others. */
export function asInput<T>(parts: DeepInput<T>): pulumi.Input<T> {
  return parts as pulumi.Input<T>;
}

/** The inputs that identify the cluster, the stack and the API model. */
export function modelInputs({
  installation: { target, owner, model },
}: ObjectScope): Pick<Installation, "owner" | "model"> & { kubernetes: Installation["target"] } {
  return { kubernetes: target, owner, model };
}
