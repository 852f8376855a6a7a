import type { KubernetesClient } from "./client";
import { RefusedError } from "./kubernetes-error";
import { describe, type KubernetesKind, type KubernetesObject, type ObjectReference } from "./object";
import {
  belongsToOtherStack,
  belongsToStack,
  ownershipAnnotations,
  ownerAnnotation,
  resourceAnnotation,
  stackIdAnnotation,
  stackIdOf,
  stackIdProblem,
  type StackOwner,
} from "./ownership";
import { splitUrn } from "../util/type-token";
import type { StackIdentity } from "./stack-identity";

/**
 * Passes if a name is free, or taken by what this very component wrote in a run that was killed.
 *
 * @param writers The component as it is now, then as the state has it, before an alias or another name of the stack.
 * @param uid Of its object, as the state has it; `null` where others of the state may know it. @default it has none yet
 * @returns What has the name.
 * @throws RefusedError that names the object, whose it is, and the way on.
 */
export async function requireNameAvailable(
  identity: StackIdentity,
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  writers: readonly [Writer & { readonly resource: string }, ...Writer[]],
  uid?: string | null,
): Promise<KubernetesObject | undefined> {
  const found = await client.get(kind, reference);
  if (found === undefined) return undefined;
  requireStackOwns(kind, found, writers, uid === undefined ? null : recordedUidOf(identity, found, uid));
  const [writer] = writers;
  const resource = found.metadata.annotations?.[resourceAnnotation];
  if (resource === undefined || writers.some((known) => known.resource === resource)) return found;
  throw new RefusedError(
    "ForeignObject",
    `${describe(kind, reference)} belongs to the resource ${JSON.stringify(resource)} of this stack; ` +
      `if that is ${JSON.stringify(writer.resource)} now, give it the option ` +
      `aliases: [{ ${aliasOf(resource, writer.resource)} }], otherwise choose another name`,
  );
}

/**
 * @param uid Of the stack's object, as its state has it; `null`: nothing is recorded.
 * @throws RefusedError for an object of somebody else, see {@link belongsToStack}.
 */
export function requireStackOwns(
  kind: KubernetesKind,
  found: KubernetesObject,
  stacks: readonly [StackOwner, ...StackOwner[]],
  uid: string | null,
): void {
  if (stacks.some((stack) => belongsToStack(found, stack, uid))) return;
  const [stack] = stacks;
  throw new RefusedError(
    "ForeignObject",
    `${describe(kind, found.metadata)} exists and ${describeOwner(found, stack)}; it stays as it is: ` +
      wayOn(found, kind, { ...stack, had: stacks.length > 1 && uid === null }),
  );
}

/**
 * The UID by which an object is known as one of the stack.
 *
 * @param uid What the resource itself has recorded: those that belong to its object may know a later one.
 */
export function recordedUidOf(
  identity: StackIdentity,
  { metadata }: KubernetesObject,
  uid: string | null | undefined,
): string | null {
  return (identity.hasUid(metadata.uid) ? metadata.uid : uid) ?? null;
}

/** Fields of the alias by which a component that was `before` is known as `now`. */
function aliasOf(before: string, now: string): string {
  const [type, name] = splitUrn(before);
  const [typeNow, nameNow] = splitUrn(now);
  const parent = type.includes("$") ? "<the parent that it had>" : "pulumi.rootStackResource";
  return [
    ...(name === nameNow ? [] : [`name: ${JSON.stringify(name)}`]),
    ...(type === typeNow ? [] : [`parent: ${parent}`]),
  ].join(", ");
}

/** Of an object that this stack did not make, as far as it knows. */
export function describeOwner(object: KubernetesObject, { owner, kubernetes }: StackOwner): string {
  const other = object.metadata.annotations?.[ownerAnnotation];
  const stackId = kubernetes?.stackId ?? "absent";
  const theirs = stackIdOf(object);
  if (other === undefined) {
    if (theirs === stackId) return `has no ${ownerAnnotation}, but the ${stackIdAnnotation} of this stack`;
    return theirs === undefined
      ? "was not made by pulumi-cosi"
      : `belongs to another stack: its ${stackIdAnnotation} is ${theirs}, the one of this stack is ${stackId}`;
  }
  if (other !== owner) return `belongs to the stack ${other}`;
  return (
    `belongs to a stack ${other} that has another state: its ${stackIdAnnotation} is ` +
    `${theirs ?? "absent"}, the one of this stack is ${stackId}`
  );
}

/**
 * What to do: where a mark alone is missing, the object may be the stack's own, and what was made for it with it.
 *
 * @param stack Which also says whether it had an object of this name before.
 */
function wayOn(
  found: KubernetesObject,
  kind: KubernetesKind,
  stack: StackOwner & { readonly had: boolean },
): string {
  const stackId = stack.kubernetes?.stackId ?? "";
  // To delete what another stack has would delete that one's data.
  const other = belongsToOtherStack(found, stack)
    ? "choose another name, or take it out of that stack first; if it is to go on in this one, move its entry here with pulumi state move"
    : "choose another name, or delete it first";
  const { [ownerAnnotation]: owner } = found.metadata.annotations ?? {};
  const theirs = stackIdOf(found);
  // The object of a stack that had the name, and recorded no UID, may have lost all of its marks.
  const mayBeOurs =
    owner === undefined ? theirs === stackId || (theirs === undefined && stack.had) : owner === stack.owner;
  if (!mayBeOurs || stackId === "" || (stack.owner ?? "") === "") return other;
  if (theirs !== undefined && theirs !== stackId && stackIdProblem(theirs) === undefined) {
    return (
      `${other}; if that state, or the CustomResourceDefinitions resource in it, was lost, and this is its successor, give ` +
      "the module of the component its id, which takes over all that carries it: " +
      `install({ stackId: ${JSON.stringify(theirs)} })`
    );
  }
  const { namespace, name, annotations } = found.metadata;
  const where = namespace === undefined ? "" : ` -n ${namespace}`;
  // With its group: `deployment` alone is one of apps.
  const [group] = kind.apiVersion.split("/", 1);
  const resource = kind.apiVersion.includes("/") ? `${kind.plural}.${group ?? ""}` : kind.plural;
  const marks = Object.entries(ownershipAnnotations(stack)).filter(
    ([key, value]) => annotations?.[key] !== value,
  );
  const given = marks.map(([key, value]) => `${key}=${value}`).join(" ");
  return (
    "if it belongs to somebody else, choose another name; if it is this stack's own: " +
    `kubectl annotate --overwrite${where} ${resource} ${name} ${given}`
  );
}

/** Who wrote an object, as the state has it. */
export interface Writer extends StackOwner {
  /** URN of the component below the stack. @default the state does not tell, and any of the stack's counts */
  readonly resource?: string | null | undefined;
}

/**
 * True for an object that a deletion may take: the one that is recorded, unless another stack has marked it since; and one
 * with the marks of this stack and component, such as one that was restored from a backup, which has another UID.
 *
 * @param uid The recorded UID of our object.
 * @param writer Who wrote ours. In an `up` the program may have another name for the stack by now.
 */
export function isDeletableBy(
  identity: StackIdentity,
  object: KubernetesObject,
  uid: string | null | undefined,
  writer: Writer,
): boolean {
  if (isOfOtherComponent(object, uid, writer)) return false;
  return belongsToStack(object, writer, uid) || identity.owns(object);
}

/** True for what another component of the stack has made under the name, after ours was removed. */
function isOfOtherComponent(
  { metadata }: KubernetesObject,
  uid: string | null | undefined,
  { resource }: Writer,
): boolean {
  const isRecorded = (uid ?? "") === "" || metadata.uid === uid;
  if (isRecorded || (resource ?? "") === "") return false;
  const { [resourceAnnotation]: writer } = metadata.annotations ?? {};
  return writer !== undefined && writer !== resource;
}

/** {@link isDeletableBy} for objects that are read later. */
export function ownedBy(
  identity: StackIdentity,
  uid: string | null | undefined,
  writer: Writer,
): (object: KubernetesObject) => boolean {
  return (object) => isDeletableBy(identity, object, uid, writer);
}

/**
 * Stops a deletion in time, before anything is sent or deleted. @pulumi/kubernetes goes by names, and would delete what stands in
 * the place of ours; and what was ours may be another stack's by now, with all that it stands for: an exported state that was
 * imported there, or one that was cloned.
 *
 * @param found What has the name now; `undefined` if nothing has.
 * @param uid The recorded UID of our object.
 * @param stack Who wrote ours.
 * @returns What has the name, if anything has: it is ours, be it with another UID.
 * @throws RefusedError for a foreign object.
 */
export function requireOwnedForDelete(
  identity: StackIdentity,
  kind: KubernetesKind,
  reference: ObjectReference,
  found: KubernetesObject | undefined,
  uid: string,
  stack: Writer,
): KubernetesObject | undefined {
  if (found === undefined || isDeletableBy(identity, found, uid, stack)) return found;
  if (belongsToOtherStack(found, stack)) {
    throw new RefusedError(
      "ForeignObject",
      `${describe(kind, reference)} ${describeOwner(found, stack)}; nothing was sent for it, and it stays as it is. Next: if that ` +
        "stack has it now, with its data, drop the entry of this stack with pulumi state delete, or the whole of an old stack " +
        "with pulumi stack rm --force, never with pulumi destroy. If that stack is this one, renamed, or where the entry was " +
        "moved to, let pulumi up come to its end, then run the command again",
    );
  }
  const [maker, wayOn] = isOfOtherComponent(found, uid, stack)
    ? [
        `was made by the resource ${JSON.stringify(found.metadata.annotations?.[resourceAnnotation])}`,
        "drop the entry of ours with pulumi state delete, then run the command again",
      ]
    : [
        "was not made by this stack",
        "delete it, or recreate it under another name, then run the command again; to keep it, drop ours from the state with " +
          "pulumi state delete",
      ];
  throw new RefusedError(
    "ForeignObject",
    `${describe(kind, reference)} is not the one of this stack, which is gone: its UID is ` +
      `${found.metadata.uid ?? "absent"}, but ${uid} is recorded, and it ${maker}, so it stays as it is. Next: ${wayOn}`,
  );
}

/**
 * {@link requireOwnedForDelete} for the recorded object alone: what stands in its place is for whoever deletes that.
 *
 * @throws RefusedError for one that another stack has marked.
 */
export function requireNotReassigned(
  identity: StackIdentity,
  kind: KubernetesKind,
  reference: ObjectReference,
  found: KubernetesObject | undefined,
  uid: string,
  stack: Writer,
): void {
  if (found?.metadata.uid === uid) requireOwnedForDelete(identity, kind, reference, found, uid, stack);
}
