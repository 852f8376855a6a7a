import { containsUnknown, isRecord, isUnknown, sameValue } from "../util/values";

/**
 * Returns the properties that force a replacement: those that changed and those that are unknown.
 *
 * Before the engine replaces an object, it diffs the dependents with the whole reference unknown. They must report a
 * replacement, or the object is deleted first and hangs on its finalizer. A reference in which only the UID differs
 * therefore means that the object was lost and recreated. That is an update: see {@link isRecreated}.
 */
export function identityChanges<T extends object>(
  olds: T,
  news: T,
  keys: readonly (keyof T & string)[],
): string[] {
  return keys.filter((key) => isOther(olds[key], news[key]));
}

function isOther(old: unknown, now: unknown): boolean {
  if (!isRecord(now)) return containsUnknown(now) || !sameValue(old, now);
  const before = isRecord(old) ? old : {};
  return Object.keys({ ...before, ...now }).some(
    (field) => field !== "uid" && isOther(before[field], now[field]),
  );
}

/** True if a reference names the recorded object with a different UID, or one that the preview does not know yet. */
export function isRecreated(old: unknown, now: unknown): boolean {
  if (!isRecord(old) || !isRecord(now) || old["name"] !== now["name"]) return false;
  return typeof now["uid"] === "string" && now["uid"] !== old["uid"];
}

/**
 * Resolves the UID of an object reference in `check`. An absent UID is the recorded one.
 *
 * A UID that comes from a resource id cannot follow a recreated object. Such a reference also has `currentUid`, an
 * output that takes precedence. If a preview does not know that output, the recorded UID applies.
 */
export function keepUid<T>(old: unknown, now: T): T {
  if (!isRecord(now)) return now;
  const { uid: given, currentUid } = now;
  const recorded = isRecord(old) && old["name"] === now["name"] ? old["uid"] : undefined;
  const current = isUnknown(currentUid) ? recorded : currentUid;
  const uid = isUnknown(given) ? given : (current ?? given ?? recorded);
  const reference = { ...now, ...(typeof uid === "string" ? { uid } : {}) };
  Reflect.deleteProperty(reference, "currentUid");
  return reference;
}

/** A backend name, and the object whose UID it may end with. */
interface DerivedName {
  readonly name: string | undefined;
  readonly object: unknown;
}

/** Keeps a backend name of the form `<prefix><UID>` after the object was recreated with another UID. */
export function keepNameFromUid(old: DerivedName, { name, object }: DerivedName): string | undefined {
  if (old.name === undefined || name === undefined) return name;
  if (!isRecord(object) || isOther(old.object, object)) return name;
  const { uid } = object;
  if (typeof uid !== "string" || uid === "") return name;
  if (isUnknown(name)) return isUnknown(uid) ? old.name : name;
  return name === `${old.name.slice(0, -uid.length)}${uid}` ? old.name : name;
}

/** An object's name and the component that writes it. */
interface Named {
  readonly name: string;
  /** URN of the component below the stack. */
  readonly resource: string;
  /** The name was derived from the component's name. */
  readonly isDefaultName?: boolean | null | undefined;
}

/**
 * Preserves the recorded component URN and default name, so that a rename with an alias does not change the
 * object.
 *
 * @param olds Empty on create and during a replacement.
 */
export function keepNamed<Inputs extends Named>(olds: Partial<Named>, news: Inputs): Inputs {
  const { name, resource } = olds;
  return {
    ...news,
    ...(resource === undefined ? {} : { resource }),
    ...(name === undefined || news.isDefaultName !== true ? {} : { name }),
  };
}

/** Like {@link keepNamed}, for a resource without a name. */
export function keepResource<Inputs extends Pick<Named, "resource">>(
  olds: Partial<Pick<Named, "resource">>,
  news: Inputs,
): Inputs {
  return olds.resource === undefined ? news : { ...news, resource: olds.resource };
}
