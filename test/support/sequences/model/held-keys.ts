// The rules of docs/rotate-keys.md, restated from what a user can observe. They share no code with the decision.
import type { Holder } from "../holders/fake-application";
import type { KeyEvents, OldKey } from "../holders/key-history";
import { accountOf, type Ending } from "../holders/timeline";
import { secretsOf } from "./adopted-secrets";
import { namesWithGap } from "./gaps";
import { knownFaults } from "./known-faults";
import { mayUse } from "./ownership";
import { accessAt, bucketIn, continues, placesOf, type RotationSpec } from "./program";
import { isNarrower } from "./rights";
import { copyEntry, isForeign, keyIn, loginsIn } from "./secret-entries";
import {
  isConclusive,
  isFullUpdate,
  isLeftInGoneStore,
  listedAccounts,
  partsOf,
  programsOf,
  waitingAccounts,
  type Address,
  type Run,
} from "./world";

const hourMs = 3_600_000;
const defaultWaitSeconds = 300;
const catchUpSeconds = 120;

/** What must hold in the sequences that have Pods. Each yields its violations. */
export const keyInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"no held key ends unless the table says so"(run) {
    for (const { text, objection } of objectionsToEndings(run))
      if (typeof objection === "string") yield `${text} ${objection}`;
  },

  *"no valid key is missing from the state"(run) {
    const [before, after] = [listedAccounts(run.stack.state), listedAccounts(run.stateAfter)];
    for (const account of run.keys?.validAccounts ?? []) {
      // A grant whose reply was lost has no account ID until it is repeated.
      if (!after.includes(account) && (before.includes(account) || isConclusive(run)))
        yield `${account} is valid`;
    }
  },

  *"an update keeps an old key only if the table says so"(run) {
    for (const { text, objection } of objectionsToKeptKeys(run))
      if (typeof objection === "string") yield `${text} ${objection}`;
  },

  *"a copy of a key in another entry never stops the trigger that ends it"(run) {
    if (!/error: .*\[SecretNotRotated\]/.test(run.result.output)) return;
    for (const { login } of copiedKeys(run).filter((key) => isTriggered(run, key)))
      if (run.result.output.includes(`[SecretNotRotated] Account ${accountOf(login)} `))
        yield `${accountOf(login)} is still valid`;
  },

  *"nothing is left behind in a store that responds"({ command, result, after }) {
    for (const address of after.accounts) {
      const [store, account] = partsOf(address);
      if (isLeftInGoneStore({ result }, account) && (store !== command.unreachable || !command.confirmsLoss))
        yield `${address} was not revoked`;
    }
  },

  *"a waiting key has no access to the bucket of a stranger"(run) {
    const waiting = waitingAccounts(run.stack.state);
    for (const [key, rights] of run.before.rights) {
      if (!waiting.includes(key.accessKeyId)) continue;
      for (const address of Object.keys(rights) as Address[])
        if (!mayUse(run, address) && !knownFaults.oldKeyOpensNewBucket.explains(key, address))
          yield `${key.accessKeyId} can use ${address}`;
    }
  },
};

/** What the output must say. A violation is a fault of wording, because {@link keyInvariants} have accepted the result. */
export const keyMessages: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"a key that a run calls valid is valid, and has one warning"({ keys, command, result, stack }) {
    if (keys === undefined) return;
    const warnings = [...result.output.matchAll(/\[OldKeyValid\] The old account (\S+) stays valid(.*)/g)];
    for (const [, account = "", detail = ""] of warnings) {
      if (warnings.filter(([, other]) => other === account).length > (command.skipPreview ? 1 : 2))
        yield `${account} has several warnings`;
      // An older state lists keys that were revoked since.
      if (keys.validBefore.includes(account) || stack.hasImported) continue;
      if (!detail.includes("unless an earlier update has revoked it")) yield `${account} is revoked`;
    }
  },

  *"a run names the workloads that it cuts off, and those for which it keeps a key"(run) {
    for (const { text, objection } of [...objectionsToEndings(run), ...objectionsToKeptKeys(run)])
      if (objection instanceof Silence) yield `${text} without naming ${names(objection.holders)}`;
  },
};

/** The key was treated as the table says, but no warning names these holders. */
class Silence {
  constructor(readonly holders: readonly Holder[]) {}
}

type Objection = string | Silence | undefined;

function objectionsToEndings(run: Run): { text: string; objection: Objection }[] {
  const { keys } = run;
  if (keys === undefined) return [];
  return keys.ended.map((key) => ({
    text: `the key of ${accountOf(key.login)} was ${key.isReissued ? "reissued" : "revoked"}`,
    objection: objectionToEnding(run, keys, key),
  }));
}

function objectionsToKeptKeys(run: Run): { text: string; objection: Objection }[] {
  const { keys } = run;
  if (keys === undefined || !isFullUpdate(run)) return [];
  return keys.kept.map((key) => ({
    text: `the key of ${accountOf(key.login)} was kept`,
    objection: objectionToKeeping(run, keys, key),
  }));
}

function objectionToEnding(
  run: Run,
  { startedAt, holdersBefore }: KeyEvents,
  key: OldKey & Ending,
): Objection {
  const { at } = key;
  const users = run.command.ignoresPods ? [] : key.holders;
  const holders = users.filter(({ kind }) => kind !== "keyless");
  const { overlapHours, whenInUse, waitSeconds = defaultWaitSeconds } = rotationOf(run, key);
  if (overlapHours === 0 && waitingAccounts(run.stack.state).includes(accountOf(key.login))) return undefined;
  const { replace, role } = run.command;
  const isForced = typeof key.place !== "string" && key.place.slot === replace && key.place.role === role;
  // After an import or `--replace`, a claim revokes the account whose key it cannot see, and then grants it again.
  const isGrantedAgain =
    (run.stack.hasImported || isForced) &&
    run.after.accounts.has(`${run.stack.program.store}/${accountOf(key.login)}`);
  const isDeletedFirst = namesWithGap(run, key.place).length > 0;
  if ((key.isReissued || isGrantedAgain) && !isDeletedFirst) {
    if (holders.length > 0 && whenInUse !== "revoke") return `under ${names(holders)}`;
    return objectionToSilence(run, holders);
  }
  // A bucket may be deleted right after its access, so that wait includes the Pods without a key.
  const mayLoseBucket = key.accessRemoved === true || isDeletedFirst;
  // The revert of a failed removal keeps the bucket.
  const access = run.command.command === "destroy" ? undefined : accessAt(run.stack.program, key.place);
  const isBack = access !== undefined && continues(access, key.grantedTo) && !isDeletedFirst;
  const leaving = (mayLoseBucket && !isBack ? users : holders).filter(({ isLeaving }) => isLeaving);
  if (mayLoseBucket) {
    if (run.command.unreachable === "cluster") return undefined;
    const misled = holders.filter((holder) => isRestoredFor(run, holder));
    if (misled.length > 0) return `under ${names(misled)}, by a revert that gave the Secret its earlier key`;
    const stored = [
      key.grantedTo,
      ...programsOf(run).flatMap((program) => accessAt(program, key.place) ?? []),
    ];
    const limit = Math.min(...stored.map(({ rotation }) => rotation?.waitSeconds ?? defaultWaitSeconds));
    return leaving.length > 0 && at < startedAt + limit * 1000
      ? `without waiting for ${names(leaving)}`
      : undefined;
  }
  // `--replace` of an access hides its state entry, so no new entry can list the old key for an overlap.
  if (
    !key.bucketChanged &&
    !isForced &&
    at < (key.replacedAfter ?? at) + (key.shortestOverlapHours ?? 0) * hourMs
  )
    return "during its overlap";
  if (holders.length === 0) return undefined;
  if (run.command.failsPodLists) return "although its Pods could not be listed";
  const restarts = restartsOf(run, key);
  // The limit counts from the last exit of a holder, unless a trigger may have changed.
  const hasTrigger =
    key.triggerChanged === true || placesOf(run.stack.program).some(([, { rotations }]) => rotations > 0);
  const limitStart = hasTrigger ? startedAt : Math.max(startedAt, key.lastExitAt);
  const isOverdue = restarts === "byDefault" && at >= limitStart + waitSeconds * 1000;
  const awaited = leaving.filter(({ kind }) => kind === "annotated" || !isOverdue);
  if (awaited.length > 0) return `while ${names(awaited)} could still move`;
  // A key keeps the cause that an earlier program gave it.
  const mayBeNarrowed = key.rightsLost === true && hasSecret(run, key);
  const isUrgent = key.triggerChanged === true || mayBeNarrowed;
  const mayRevoke =
    key.bucketChanged === true || (whenInUse === undefined ? isUrgent : whenInUse === "revoke");
  if (!mayRevoke) return `under ${names(holders)}, although nothing asked for that`;
  if (key.isInSecret) return "before its Secret had the new key";
  const rolled = holders.filter(
    (holder) => isRolledByUpdate(run, key, holder) && !(isOverdue && holder.kind !== "annotated"),
  );
  if (rolled.length > 0) return `before the update had rolled out ${names(rolled)}`;
  // The API server rounds the time of the Secret's write down.
  if (at + 1000 < key.lastPublished + Math.min(catchUpSeconds, waitSeconds) * 1000)
    return `before ${names(holders)} had time to catch up`;
  const isJustReplaced = key.lastPublished >= startedAt && run.stack.inForce.length === 1;
  // Without a rollout, the waits of all keys pass together.
  const hasOnlyJobs = holdersBefore.every(({ kind, isLeaving }) => kind === "job" && !isLeaving);
  const isUndisturbed = isJustReplaced && (run.command.outage ?? run.command.unreachable) === undefined;
  if (hasOnlyJobs && isUndisturbed && at >= startedAt + 2 * catchUpSeconds * 1000)
    return "only after the waits for other keys";
  if (
    isFullUpdate(run) &&
    isJustReplaced &&
    restarts !== "never" &&
    mustEnd(run, key) &&
    !run.stack.hasImported
  )
    return `under ${names(holders)}, and the update passed`;
  return run.result.status === "killed" ? undefined : objectionToSilence(run, holders);
}

function objectionToKeeping(run: Run, events: KeyEvents, key: OldKey): Objection {
  const { overlapHours, whenInUse } = rotationOf(run, key);
  const holding = (holders: readonly Holder[]) =>
    holders.filter(({ login, kind }) => login === key.login && kind !== "keyless");
  const staying = holding(events.holdersAfter).filter(({ isLeaving }) => !isLeaving);
  const restarts = restartsOf(run, key);
  const isJustReplaced = key.lastPublished >= events.startedAt && run.stack.inForce.length === 1;
  // An imported state can have an earlier secret of its current account, which is no waiting key.
  if (run.stack.hasImported && !waitingAccounts(run.stateAfter).includes(accountOf(key.login)))
    return undefined;
  if (key.bucketRecreated === true && isJustReplaced) return "although its bucket was lost";
  // The Secret has a key that the imported state does not know, so nothing proves yet that it lacks this one.
  const isAnnounced = new RegExp(`${accountOf(key.login)} stays valid.*does not have the new key yet`);
  if (hasUnlistedKeyInSecret(run) && isAnnounced.test(run.result.output)) return undefined;
  // A state from before a rotation repeats it, and so starts its overlap again. Later runs continue that overlap.
  const since = Math.max(key.lastPublished, (run.stack.hasImported ? key.listedAt : key.relistedAt) ?? 0);
  if (events.startedAt < since + (overlapHours ?? key.longestOverlapHours) * hourMs)
    return isJustReplaced ? objectionToSilence(run, staying) : undefined;
  // After a failed grant, the state lists the key that the Secret still has. The retry treats it as the first run would.
  const wasInSecret = key.lastPublished >= events.startedAt;
  if (overlapHours === 0 && !wasInSecret && waitingAccounts(run.stack.state).includes(accountOf(key.login)))
    return "despite overlapHours: 0";
  const isLeaked = isTriggered(run, key) || (isJustReplaced && mustEnd(run, key));
  if (whenInUse === undefined ? isLeaked : whenInUse === "revoke") return "although it had to be revoked";
  if (run.command.failsPodLists) return undefined;
  const namesCopy = new RegExp(`${accountOf(key.login)} stays valid.*${copyEntry}`).test(run.result.output);
  if (namesCopy && copiedKeys(run).includes(key)) return undefined;
  const holders = holding([...events.holdersBefore, ...events.holdersAfter]);
  if (holders.length === 0) {
    // No Pod shows which key it has read, so one with the team's key from an adopted Secret, or with a revoked one, can count as a holder.
    const lookAlike = events.holdersBefore.filter(
      ({ login, kind }) =>
        (isForeign(accountOf(login)) || !events.validBefore.includes(accountOf(login))) && kind !== "keyless",
    );
    const isNamed = lookAlike.some((holder) => objectionToSilence(run, [holder]) === undefined);
    return isNamed ? undefined : "although no Pod held it";
  }
  // A restart that the program has not asked for may be unfinished, and leaves out a workload that it would interrupt.
  const mayStay = ({ kind, application }: Holder) =>
    restarts === "byDefault" &&
    kind !== "annotated" &&
    ((kind === "recreate" && !isLeaked) ||
      holding(events.holdersAfter).some((one) => one.application === application && one.isLeaving) ||
      rotationOf(run, key).waitSeconds === 0);
  if (isJustReplaced && holders.every((holder) => isRolledByUpdate(run, key, holder) && !mayStay(holder)))
    return `although the update rolls out ${names(holders)}`;
  return objectionToSilence(run, staying);
}

function hasUnlistedKeyInSecret({ stack, before }: Run): boolean {
  const listed = listedAccounts(stack.state);
  const published = [...before.secrets].flatMap(([path, data]) =>
    path.startsWith(`${stack.name}/`) ? (keyIn(data).id ?? []) : [],
  );
  return stack.hasImported && published.some((account) => !listed.includes(account));
}

/** The replaced keys that are still valid, and that a user has copied to another entry. */
export function copiedKeys({ keys, after }: Run): OldKey[] {
  const copies = [...after.secrets.values()].flatMap((data) => data[copyEntry] ?? []);
  return (keys?.kept ?? []).filter(({ login }) => copies.some((secret) => login.endsWith(` ${secret}`)));
}

/** True if the table lets the run fail for Pods. Those that nothing moves get a waiting key. */
export function mayFailForHolders({ keys, command, stateAfter, result: { output } }: Run): boolean {
  if (keys === undefined || command.command !== "up") return false;
  const named = keys.holdersAfter.filter(({ application }) =>
    new RegExp(`error: .*${application}`).test(output),
  );
  if (output.includes("granting the same account again"))
    return named.length > 0 && command.replace !== undefined;
  // The grant cannot know that the update will leave a workload on the former Secret, so it expects a rollout.
  if (output.includes("use a former Secret") && named.some((holder) => usesFormerSecret(holder, stateAfter)))
    return true;
  // A stuck rollout also counts if its Pods have the team's key, because no Pod shows which key it has read.
  return named.some(
    ({ login, isLeaving }) => isLeaving && (keys.replaced.includes(login) || isForeign(login)),
  );
}

/** True if the run may fail once, because its error names Pods that have no valid key of the stack. */
export function hasCutOffHolders({ keys, result: { output } }: Run): boolean {
  if (keys === undefined) return false;
  const holders = [...keys.ended.flatMap((key) => key.holders), ...keys.holdersAfter].filter(
    ({ login }) => isForeign(accountOf(login)) || !keys.validAccounts.includes(accountOf(login)),
  );
  return holders.some(({ application }) => new RegExp(`error: .*${application}`).test(output));
}

/** True if the run reverts a failed update, and the holder's Secret again has the key from before that update. */
function isRestoredFor({ reverts, after }: Run, { secret, login, of }: Holder): boolean {
  const [earlier, now] = [reverts?.before, after].map((each) => loginsIn(each?.secrets.get(secret)).bucket);
  // An account that is granted again keeps its ID. Its new secret makes the revert a rotation, which restores nothing.
  const isSame = of === "bucket" && earlier !== undefined && earlier === now;
  return isSame && accountOf(earlier) !== accountOf(login);
}

function rotationOf({ stack }: Run, { place }: OldKey): RotationSpec {
  return accessAt(stack.program, place)?.rotation ?? {};
}

function hasSecret({ stack }: Run, { place }: OldKey): boolean {
  if (typeof place === "string") return true;
  const bucket = bucketIn(stack.program, place.slot);
  return bucket?.isApp === true || bucket?.isClaim === true;
}

function restartsOf(run: Run, key: OldKey): "always" | "byDefault" | "never" {
  const { restartWorkloads } = accessAt(run.stack.program, key.place) ?? {};
  if (!hasSecret(run, key) || restartWorkloads === false) return "never";
  return restartWorkloads === true ? "always" : "byDefault";
}

function isTriggered({ stack }: Run, { place, grantedTo }: OldKey): boolean {
  return (accessAt(stack.program, place)?.rotations ?? 0) > grantedTo.rotations;
}

/** True if the program gives a reason to end the key whatever its Pods do. */
function mustEnd(run: Run, key: OldKey): boolean {
  const access = accessAt(run.stack.program, key.place) ?? key.grantedTo;
  const isKnown = (access.pastedKey ?? key.grantedTo.pastedKey) === undefined && !access.hasClass;
  const isNarrowed = isKnown && restartsOf(run, key) !== "never" && isNarrower(access, key.grantedTo);
  return isTriggered(run, key) || isNarrowed;
}

function isRolledByUpdate(run: Run, key: OldKey, holder: Holder): boolean {
  const {
    stack: { program, inForce },
    stateAfter,
  } = run;
  const { place, grantedTo } = key;
  const { kind } = holder;
  // Changing the input restarts nothing, so it must have allowed the restart when the Secret changed.
  const restarts = [grantedTo, ...[program, ...inForce].map((each) => accessAt(each, place))].every(
    (access) => access !== undefined && access.restartWorkloads !== false,
  );
  // Without the input, only the update that replaces a key restarts its Pods.
  const isRestarted =
    restarts && (restartsOf(run, key) === "always" || key.lastPublished >= (run.keys?.startedAt ?? 0));
  // A restart cannot give the new key to a workload that names a former Secret.
  return (
    kind === "annotated" ||
    (hasSecret(run, key) && isRestarted && kind !== "job" && !usesFormerSecret(holder, stateAfter))
  );
}

function usesFormerSecret({ secret, of }: Holder, state: Run["stateAfter"]): boolean {
  return !secretsOf(of, state).includes(secret);
}

function objectionToSilence({ result }: Run, holders: readonly Holder[]): Silence | undefined {
  const unnamed = holders.filter(
    ({ application }) => !new RegExp(`warning: .*${application}`).test(result.output),
  );
  return unnamed.length === 0 ? undefined : new Silence(unnamed);
}

function names(holders: readonly Holder[]): string {
  return holders.map(({ application }) => application).join(" and ");
}
