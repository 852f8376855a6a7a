// A missing configuration value is `undefined`, which is also how a program asks for the default rights. Those are the
// widest ones of a key, so every right that a key or login gains is announced.
import {
  parseRights,
  rightDefinitions,
  rightsOfModes,
  rightsParameters,
  type KeyRights,
  type RightsParameter,
} from "../contracts/extension/key-rights";
import { existingRoleParameter } from "../contracts/postgres-parameters";
import { contractTerms } from "../contracts/registry";
import type { GrantedRights } from "../run/access-records";
import type { RunContext } from "../run/context";
import { isNew, type History } from "../run/steps";
import { select } from "../util/select";
import { containsUnknown, isUnknown, plain } from "../util/values";
import type { AccessInputs } from "./bucket-access/inputs";

type RightsInput =
  | "parameters"
  | "secretParameters"
  | "policyActions"
  | "additionalBuckets"
  | "existingAccount"
  | "bucketName";

type Rights = Partial<Pick<AccessInputs, RightsInput>> & { readonly accessMode?: string };

/** An access, or a cosi-2020-02 bucket, whose account has the bucket's `accessMode`. */
type Terms = Pick<AccessInputs, "driver" | "logicalName"> & Rights;

/** Replace the descriptions that quote a path, if the parameters are secret. */
const withoutPaths: Partial<Record<RightsParameter, string>> = {
  prefix: "access objects outside the prefix",
  deletePrefixes: "delete more objects",
};

/** The state of the resource that this run replaces. `--replace` passes it only to the delete. */
export function replacedTerms(history: History<Terms>): Terms | undefined {
  return isNew(history) ? (history.plan?.olds ?? history.stored) : undefined;
}

/** For that delete: the program's inputs. With other rights, the new account has a history of its own. */
export function forcedSuccessor<Inputs = Terms>(
  ctx: RunContext,
  { type, id }: History<Inputs, unknown>,
): Inputs | undefined {
  return ctx.steps
    .all<Inputs>(type)
    .find((other) => other.id === id && isNew(other) && other.entry === undefined)?.inputs;
}

/** Warns of the rights that an account has beyond those of `before`. Unknown values are compared in the update. */
export function warnOfGainedRights(
  ctx: RunContext,
  before: Terms | undefined,
  inputs: Terms | undefined,
): void {
  if (before === undefined || inputs === undefined) return;
  const after = plain(inputs) as Terms;
  // Nothing enforces the parameters for an adopted key.
  if ((before.existingAccount ?? after.existingAccount) !== undefined) return;
  if (containsUnknown([after.parameters, after.accessMode, after.policyActions])) return;
  const isKey = contractTerms(before.driver).object === "bucket";
  const gained = gainedRights(before, after, { isKey });
  if (gained.length === 0) return;
  ctx.log.warn(
    "access",
    after.logicalName,
    `its ${isKey ? "key" : "login"} gains the rights to: ${gained.join("; ")}. ` +
      "If that is not intended, check whether an output or a configuration value is missing.",
  );
}

/** What a key or a database login can do with `after`, but not with `before`. */
export function gainedRights(
  before: Rights,
  after: Rights,
  { isKey }: { readonly isKey: boolean },
): string[] {
  return isKey
    ? [...gainedOnBuckets(before, after), ...gainedByLimits(before, after)]
    : gainedByLogin(before, after);
}

/** The rights of an existing role are unknown, so those of any other login may be wider or narrower. */
function gainedByLogin(before: Rights, after: Rights): string[] {
  const [old, next] = [before, after].map(({ parameters }) => parameters?.[existingRoleParameter]);
  if (next === undefined)
    return old === undefined ? gainedByMode(before.parameters?.["mode"], after.parameters?.["mode"]) : [];
  return next === old
    ? []
    : [`act as ${after.secretParameters === true ? "another role" : `the role ${next}`}`];
}

/** True if a key with `after` can do anything on one bucket that a key with `before` cannot, or if that is unknown. */
export function gainsRightsOn(bucketId: string, before: GrantedRights, after: GrantedRights): boolean {
  const [old, next] = [before, after].map((key): Rights | undefined => {
    const others = isUnknown(key.additionalBuckets) ? [] : key.additionalBuckets;
    const entry = others?.find((other) => other.bucketId === bucketId);
    if (entry === undefined && key.bucketId !== bucketId) return undefined;
    return { ...select(key, ["parameters", "policyActions"]), ...(entry && select(entry, ["accessMode"])) };
  });
  if (old === undefined || next === undefined || containsUnknown(next)) return true;
  // Each driver has its own policy actions, so only a shorter list is known to be narrower.
  const [allowed, wanted = []] = [old.policyActions?.allow, next.policyActions?.allow];
  const isWithin = (action: string) => (allowed?.length ? allowed.includes(action) : modeOf(old) === "rw");
  return !wanted.every(isWithin) || gainedRights(old, next, { isKey: true }).length > 0;
}

/** A mode that only another driver knows cannot be compared. */
function gainedByMode(before = "rw", after = "rw"): string[] {
  return (
    rightsOfModes.get(after)?.filter((right) => rightsOfModes.get(before)?.includes(right) === false) ?? []
  );
}

function gainedOnBuckets(before: Rights, after: Rights): string[] {
  const had = [before.bucketName, ...additionalBuckets(before).map(({ bucketName }) => bucketName)];
  const on = (name: string | undefined) => gainedByMode(modeOf(before, name), modeOf(after, name));
  // The policy actions of cosi-2020-07 take the place of the mode, and each driver has its own.
  const [old, next] = [before.policyActions, after.policyActions];
  const losesActions =
    old?.deny?.some((action) => !next?.deny?.includes(action)) === true ||
    (Boolean(old?.allow?.length) && !next?.allow?.length);
  return [
    ...(next?.allow?.length ? [] : on(after.bucketName)),
    ...(losesActions && modeOf(after) === "rw" ? ["use actions that policyActions excluded"] : []),
    ...additionalBuckets(after)
      .filter(({ bucketName }) => had.includes(bucketName))
      .flatMap(({ bucketName }) => on(bucketName).map((right) => `${right} in bucket ${bucketName}`)),
  ];
}

function gainedByLimits(before: Rights, after: Rights): string[] {
  const isSecret = before.secretParameters === true || after.secretParameters === true;
  const [old, next] = [limitsOf(before), limitsOf(after)];
  // A key that could read the whole bucket could also list it.
  const allowBucketListing = old.allowBucketListing || (old.prefix === "" && modeOf(before) !== "wo");
  return rightsParameters.flatMap((name) => {
    const gain = rightDefinitions[name].gain({ ...old, allowBucketListing }, next);
    return gain === undefined ? [] : ((isSecret ? withoutPaths[name] : undefined) ?? gain);
  });
}

/** A read-only key neither deletes nor locks, whatever its parameters allow. */
function limitsOf(terms: Rights): KeyRights {
  const rights = parseRights((name) => terms.parameters?.[name]);
  return modeOf(terms) === "ro"
    ? { ...rights, allowDelete: false, deletePrefixes: [], allowRetention: false }
    : rights;
}

function modeOf(terms: Rights, bucket?: string): string {
  const entry = additionalBuckets(terms).find(({ bucketName }) => bucketName === bucket);
  return entry?.accessMode ?? terms.accessMode ?? terms.parameters?.["accessMode"] ?? "rw";
}

function additionalBuckets({ additionalBuckets: buckets = [] }: Rights) {
  return isUnknown(buckets) ? [] : buckets;
}
