import { sha256 } from "../util/values";
import type { KubernetesKind, KubernetesObject } from "./object";
import type { KubernetesTarget } from "./target";

/** The owning stack, as `<organization>/<project>/<stack>`. */
export const ownerAnnotation = "pulumi-cosi/owner";

/** The random id in the owning stack's state. Distinguishes stacks of the same name in different backends. */
export const stackIdAnnotation = "pulumi-cosi/stack-id";

/** The owning component's URN below the stack: `my:App$cosi:objectstorage:BucketClaim::photos`. */
export const resourceAnnotation = "pulumi-cosi/resource";

/** The inputs that identify a stack. */
export interface StackOwner {
  /** `<organization>/<project>/<stack>`. */
  readonly owner?: string | null | undefined;
  /** Provides `stackId`. */
  readonly kubernetes?: KubernetesTarget | null | undefined;
}

/** True if the object is annotated with both the stack's name and its id. */
export function isOwnedByStack(object: KubernetesObject, { owner, kubernetes }: StackOwner): boolean {
  const stackId = kubernetes?.stackId ?? "";
  return hasOwnerAnnotation(object, owner ?? "") && stackId !== "" && stackIdOf(object) === stackId;
}

/**
 * Like {@link isOwnedByStack}, but also accepts the recorded UID if annotations were removed and none names
 * another stack.
 */
export function belongsToStack(
  object: KubernetesObject,
  stack: StackOwner,
  uid: string | null | undefined,
): boolean {
  if (isOwnedByStack(object, stack)) return true;
  const isRecorded = typeof uid === "string" && uid !== "" && object.metadata.uid === uid;
  return isRecorded && !belongsToOtherStack(object, stack);
}

/** True if an annotation names another stack. A value that the state lacks is not compared. */
export function belongsToOtherStack(
  { metadata }: KubernetesObject,
  { owner, kubernetes }: StackOwner,
): boolean {
  const { [ownerAnnotation]: name, [stackIdAnnotation]: id } = metadata.annotations ?? {};
  const differs = (annotation = "", expected?: string | null): boolean => {
    const known = expected ?? "";
    return annotation !== "" && known !== "" && annotation !== known;
  };
  return differs(name, owner) || differs(id, kubernetes?.stackId);
}

/** Describes missing or changed annotations. Ignores those that others have added. */
export function annotationDrift(
  kind: KubernetesKind,
  { metadata }: KubernetesObject,
  wanted: KubernetesObject,
): string[] {
  return Object.entries(wanted.metadata.annotations ?? {})
    .filter(([key, value]) => metadata.annotations?.[key] !== value)
    .map(([key]) => `${kind.kind}'s annotation ${key} is ${metadata.annotations?.[key] ?? "missing"}`);
}

/** The annotations that assign an object to a stack. */
export function ownershipAnnotations({ owner, kubernetes }: StackOwner): Record<string, string> {
  return { [ownerAnnotation]: owner ?? "", [stackIdAnnotation]: kubernetes?.stackId ?? "" };
}

/** Compares only the stack's name, which a stack in another backend may share. */
export function hasOwnerAnnotation(object: KubernetesObject, owner: string): boolean {
  return owner !== "" && object.metadata.annotations?.[ownerAnnotation] === owner;
}

export function stackIdOf({ metadata }: KubernetesObject): string | undefined {
  return metadata.annotations?.[stackIdAnnotation];
}

/** Matches stack ids and Kubernetes UIDs. */
export const uuidPattern = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export function stackIdProblem(id: string): string | undefined {
  if (uuidPattern.test(id)) return undefined;
  return (
    `is ${JSON.stringify(id)}, which is not a lower-case UUID. Use the ${stackIdAnnotation} annotation of ` +
    `the stack's objects.`
  );
}

export function isOwnedByUid(object: KubernetesObject, uid: string): boolean {
  return object.metadata.ownerReferences?.some((reference) => reference.uid === uid) ?? false;
}

/** True if the ownership annotations name this stack and component. */
export function isWrittenBy(
  object: KubernetesObject,
  component: StackOwner & { readonly resource: string },
): boolean {
  const writer = object.metadata.annotations?.[resourceAnnotation];
  return isOwnedByStack(object, component) && writer === component.resource;
}

/** The annotations that assign an object to a component of a stack. */
export function componentAnnotations(
  component: StackOwner & { readonly resource: string },
): Record<string, string> {
  return { ...ownershipAnnotations(component), [resourceAnnotation]: component.resource };
}

/** The stack id of an app component's Secret, which has no installation to record one. */
export function stackIdOfSeed(driverSeed: string): string {
  return sha256(`stack-id ${driverSeed}`, 32);
}
