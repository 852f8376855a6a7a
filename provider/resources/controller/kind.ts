import { classParametersProblem, invalidClassMessage } from "../../contracts/class-parameters";
import { waitForClass } from "../../kubernetes/class-wait";
import type { KubernetesClient } from "../../kubernetes/client";
import { KubernetesError } from "../../kubernetes/kubernetes-error";
import {
  describe,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../kubernetes/object";
import { classFields } from "../../models/objectstorage-v1alpha2/class-fields";
import type { RunContext } from "../../run/context";
import type { ObservedPolicy } from "../../deletion/decision";
import { CosiError } from "../../util/errors";
import type { ControlledInputs, ControlledOutputs, Provisioned } from "./state";
import type { Warnings } from "./warnings";

export interface RelatedObject extends ObjectReference {
  readonly kind: KubernetesKind;
}

/** An object, and what the controller has created for it so far. */
export interface Observation {
  readonly object: KubernetesObject;
  /** In the order of {@link ControlledKind.generated}. */
  readonly generated: readonly (KubernetesObject | undefined)[];
  /** `undefined` if it is missing, `null` if it may not be read. */
  readonly bucket: KubernetesObject | undefined | null;
  /** Like `bucket`. Read only if {@link ControlledBucket.followsClass} is set. */
  readonly source: KubernetesObject | undefined | null;
}

/** One operation on one object. */
export interface Operation {
  readonly ctx: RunContext;
  readonly client: KubernetesClient;
  readonly warnings: Warnings;
  /** When all waits of the operation end, in milliseconds since the epoch. */
  readonly deadline: number;
  /** The input `repairStatus`. */
  readonly repairsStatus: boolean;
}

/** The cluster-scoped object that represents a claim's bucket. */
export interface ControlledBucket {
  readonly kind: KubernetesKind;
  /** The class affects the bucket even after its creation. */
  readonly followsClass?: true;
  name(claim: KubernetesObject): string | null;
  /** True if the controller has applied the claim's spec. */
  isReady(bucket: KubernetesObject, claim: KubernetesObject): boolean;
  /** The policies that decide whether the controller deletes the data. */
  policies(observation: Observation): ObservedPolicy[];
  /** True if the claim with the new inputs gets the bucket that the old claim retains. */
  isReused?(olds: ControlledOutputs, news: ControlledInputs): boolean;
  /** True if a new claim with these inputs gets a bucket that exists already. */
  namesExistingData(inputs: ControlledInputs): boolean;
  /**
   * How a new claim gets the retained bucket of another claim, as an instruction.
   *
   * @param order A replacement deletes the old claim first. After a rename, that claim still holds the bucket.
   */
  adoption(id: string, order: "deleteFirst" | "createFirst"): string;
  /** How the data of a provisioned claim reaches another namespace or name. */
  moveAdvice(olds: ControlledOutputs, news: ControlledInputs): MoveAdvice;
  /** Throws if the program's change cannot succeed. Runs in previews, without a cluster. */
  checkReplacement?(
    ctx: RunContext,
    change: Pick<Replacement, "olds" | "news">,
    changed: readonly string[],
  ): Promise<void>;
}

export interface MoveAdvice {
  /** How the bucket gets the policy Retain. Completes "ask your platform team to …". */
  readonly retain: string;
  /** How to get the retained bucket. Completes "To use the bucket after the move, …". */
  readonly reuse: string;
}

/**
 * Where an operation has found its object: it has `created` it, has `resumed` one that an interrupted run created and
 * nobody has watched since, or has an `existing` one from the state or an adoption.
 */
export type Origin = "created" | "resumed" | "existing";

/** Helps the controller while an operation waits for it. */
export interface Repair {
  /** Receives every observed version of the awaited object. */
  notice(live: KubernetesObject): void;
  /** Completes the repair after a successful wait. */
  finish(): Promise<void>;
  /** Ends all background work. */
  stop(): Promise<void>;
}

/** A change that deletes an object before it creates the successor. */
export interface Replacement {
  readonly olds: ControlledOutputs;
  readonly news: ControlledInputs;
  /** The class of an AppBucket's own access, which is replaced with its claim. */
  readonly accessClassName: string | undefined;
}

/** An Event of Kubernetes. */
export interface ReportedEvent {
  readonly reason: string;
  readonly message: string;
}

/** The parts of controller mode that differ by kind. */
export interface ControlledKind {
  readonly kind: KubernetesKind;
  /** Claims only. */
  readonly bucket?: ControlledBucket;
  /** The controller explains nothing in Events. */
  readonly writesNoEvents?: true;
  /** Translates the stored `spec` for the cluster. @default the same */
  toSpec?(own: Record<string, unknown>): Record<string, unknown>;
  /** The inverse of `toSpec`. Throws for an object that this package cannot describe. */
  ownSpec?(object: KubernetesObject): Record<string, unknown>;
  /** The class or static bucket that the object names. */
  source(object: KubernetesObject): RelatedObject;
  /** The Secret and ConfigMap that the controller creates. */
  generated(object: KubernetesObject): RelatedObject[];
  isReady(object: KubernetesObject, state: ControlledOutputs): boolean;
  /** False for a generated object that is still empty. @default true */
  isWritten?(generated: KubernetesObject): boolean;
  /** The error of an object that waiting cannot make ready. */
  failure?(object: KubernetesObject): CosiError | undefined;
  read(observation: Observation, state: ControlledOutputs): Provisioned;
  /** Explains why the object is not ready or, if it is terminating, not deleted. */
  likelyCause(observation: Observation, operation: Operation): string | Promise<string>;
  /**
   * Explains a deletion that waiting cannot finish. The explanation replaces the whole diagnosis.
   *
   * @param events Those of the object's bucket, oldest first.
   */
  deletionObstacle?(observation: Observation, events: readonly ReportedEvent[]): string | undefined;
  /** Throws if the object is being deleted and the general advice for that does not apply. */
  requireNotTerminating?(object: KubernetesObject): void;
  /** Warns about the inputs of a new object. Runs in previews, without a cluster. */
  checkNew?(inputs: ControlledInputs, warnings: Warnings): void;
  /** Throws if the cluster's API is unsuitable. Runs before a create or an adoption. */
  requireUsable?(operation: Operation): Promise<void>;
  /** @param source `undefined` if it may not be read. */
  beforeCreate(
    operation: Operation,
    object: KubernetesObject,
    source: KubernetesObject | undefined,
    inputs: ControlledInputs,
  ): void | Promise<void>;
  /** Adds the values that depend on other objects to a new one. */
  complete?(...args: Parameters<ControlledKind["beforeCreate"]>): Promise<KubernetesObject>;
  /** The part of `beforeCreate` that is valid while the replaced object still exists. */
  beforeReplace(
    operation: Operation,
    successor: KubernetesObject,
    source: KubernetesObject | undefined,
    replacement: Replacement,
  ): Promise<void>;
  repair?(
    operation: Operation,
    object: KubernetesObject,
    state: ControlledOutputs,
    origin: Origin,
  ): Repair | undefined;
  /** Runs when an object that this stack has created is ready for the first time. */
  afterProvisioning?(operation: Operation, observation: Observation): Promise<void>;
  /** Runs once an updated object is ready. Returns true if it must be observed again. */
  afterUpdate?(operation: Operation, observation: Observation, olds: ControlledOutputs): Promise<boolean>;
  /** Warns about the live objects after a create, update or refresh. Returns their drift. */
  inspect?(observation: Observation, warnings: Warnings): string[];
  /** True if the controller could not clean up after the object yet, so that its deletion must wait until it is ready. */
  isHalfProvisioned?(observation: Observation): boolean;
  /** @returns The only `resourceVersion` that is safe to delete, if it matters. */
  beforeDelete?(
    operation: Operation,
    observation: Observation,
    state: ControlledOutputs,
  ): Promise<string | undefined>;
}

/** The Bucket or ObjectBucket of a claim, once its name is known. */
export function bucketOf({ bucket }: ControlledKind, claim: KubernetesObject): RelatedObject | undefined {
  const name = bucket?.name(claim) ?? null;
  return bucket === undefined || name === null ? undefined : { kind: bucket.kind, name };
}

/** True if the controller has created and filled one of {@link ControlledKind.generated}. */
export function isGenerated(model: ControlledKind, object: KubernetesObject | undefined): boolean {
  return object !== undefined && model.isWritten?.(object) !== false;
}

/** Returns the class or static bucket that an object names, or `undefined` if it may not be read. */
export async function requireSource(
  { ctx, client, deadline }: Operation,
  model: ControlledKind,
  desired: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  const source = model.source(desired);
  const isClass = source.kind !== model.bucket?.kind;
  let found = await ifAllowed(client.get(source.kind, source));
  if (found === undefined) {
    // A StorageClass has another group than its claims.
    await client.requireVersion(model.kind, desired.metadata);
    if (isClass) found = await waitForClass(ctx.log, client, source, deadline);
  }
  if (found === undefined) {
    throw new CosiError(
      isClass ? "ClassNotFound" : "ObjectMissing",
      `${describe(model.kind, desired.metadata)} needs ${describe(source.kind, source)}, which does not exist. Check the name, and that the controller is installed.`,
    );
  }
  if (found === null) return undefined;
  // The controller would copy the class once, and the claim would then fail even after a correction.
  const use = model.bucket === undefined ? "grant" : "create";
  const { driverName, parameters, authenticationType } = isClass ? classFields(found) : found;
  const problem = classParametersProblem({ driverName }, use, { parameters, authenticationType });
  if (problem === undefined) return found;
  throw new CosiError("InvalidArgument", invalidClassMessage(describe(source.kind, source), problem));
}

/** OS1-087, OBC-007: reads outside the namespace are optional. Returns `null` if the user lacks the permission. */
export async function ifAllowed<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof KubernetesError && error.forbidden) return null;
    throw error;
  }
}
