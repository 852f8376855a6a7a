import { knownFaults, knownLimits } from "./known-faults";
import { declaredSettings } from "./program";
import { isResetByRevert } from "./replacements";
import { hazardsOf, parameters, type Setting } from "./settings";
import {
  declarationsFor,
  hasMoved,
  isConclusive,
  isReported,
  partsOf,
  waitingAccounts,
  wasLost,
  type Address,
  type Run,
} from "./world";

const classExpiry: Setting = parameters["expire-prefix"];

/** What must hold when a run follows a failed one. Each yields its violations. */
export const recoveryInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"a failed update and its revert leave every object, working key and Secret that existed before"(run) {
    const { reverts, before, after, result, keyLocations } = run;
    if (reverts === undefined) return;
    // The failed update itself may have deleted what its program asked to delete. Only a Secret or a key can return.
    for (const address of reverts.before.buckets.keys()) {
      const survived = !reverts.failed.some((failed) => wasLost(address, failed));
      if (survived && wasLost(address, run) && !mayBeDeletedByRevert(run, address))
        yield `${address} lost its objects`;
    }
    const isComplete = result.status === "succeeded";
    for (const path of reverts.before.secrets.keys()) {
      if (
        !after.secrets.has(path) &&
        (before.secrets.has(path) || (isComplete && !knownLimits.revertLosesSecretName.explains(run, path)))
      )
        yield `the Secret ${path} is gone`;
    }
    if (!isComplete) return;
    for (const { access, place, key } of reverts.keyLocations) {
      const now = keyLocations.find((each) => each.access === access && each.place === place);
      if (key.isDeleted || key.isForgotten) continue;
      for (const address of Object.keys(reverts.before.rights.get(key) ?? {}) as Address[]) {
        if (key.lostBuckets.has(address) || reverts.failed.some((failed) => wasLost(address, failed)))
          continue;
        if (now !== undefined && after.rights.get(now.key)?.[address] !== undefined) continue;
        if (!knownLimits.revertKeepsExplicitName.explains(run, address))
          yield `the ${place} of ${access} no longer has a key for ${address}`;
      }
    }
  },

  *"a retry does no more than the first attempt would have done"(run) {
    const { retries: first, before, after } = run;
    if (first === undefined) return;
    // The retry reaches the program's deletes if Pods have stopped the first attempt: they can leave in between, and an
    // update fails only once for a key that it has revoked.
    const wasHeldUp = first.status === "failed" && /\[OldKey(Held|InUse)\]/.test(first.output);
    for (const address of wasHeldUp ? [] : first.before.buckets.keys()) {
      if (wasLost(address, run) && !wasLost(address, first)) yield `${address} lost its objects`;
    }
    // Pods can leave between the attempts, so `keyInvariants` checks their keys.
    for (const account of run.keys === undefined ? first.before.accounts : []) {
      // After an import, the first attempt can end with a waiting key, which the next update revokes.
      if (run.stack.hasImported && waitingAccounts(run.stack.state).includes(partsOf(account)[1])) continue;
      const isDeleted = before.accounts.has(account) && !after.accounts.has(account);
      if (isDeleted && first.after.accounts.has(account)) yield `the account ${account} was deleted`;
    }
    for (const path of before.secrets.keys()) {
      if (first.after.secrets.has(path) && !after.secrets.has(path)) yield `the Secret ${path} was deleted`;
    }
    // After a rejection, steps that ran in parallel may get further.
    if (first.status !== "succeeded") return;
    // A first deployment generates other names each time.
    if (after.buckets.size > first.after.buckets.size) yield "it left more buckets";
    for (const [address, bucket] of after.buckets) {
      const expected = first.after.buckets.get(address);
      if (expected === undefined) continue;
      const allowed = [expected, before.buckets.get(address)].flatMap(hazardsOf);
      for (const hazard of hazardsOf(bucket)) if (!allowed.includes(hazard)) yield `${address} got ${hazard}`;
    }
  },

  *"public access or an expiry that the program no longer declares is gone, or the run names it"(run) {
    if (!isConclusive(run)) return;
    for (const [address, hazards] of run.stack.hazards) {
      const bucket = run.after.buckets.get(address);
      if (hasMoved(run, address)) continue;
      if (bucket === undefined || wasLost(address, run) || isReported(run, address)) continue;
      const declared = declaredHazards(run, address);
      for (const hazard of hazardsOf(bucket))
        if (hazards.has(hazard) && !declared.includes(hazard))
          yield `${address} keeps ${hazard} without a warning`;
    }
  },
};

function mayBeDeletedByRevert(run: Run, address: Address): boolean {
  // The user had asked for this deletion before the failed update, and only a lost store has delayed it.
  if (run.stack.overdue.has(address)) return true;
  return isResetByRevert(run, address) || knownFaults.revertOfTakeover.explains(run, address);
}

/** Remembers the hazards that the run put in force, and forgets those that are gone or were named as left over. */
export function recordHazards(run: Run): void {
  const { stack, before, after } = run;
  for (const address of new Set([...stack.hazards.keys(), ...after.buckets.keys()])) {
    const earlier = wasLost(address, run) ? [] : hazardsOf(before.buckets.get(address));
    const isOwn = (hazard: string) =>
      stack.hazards.get(address)?.has(hazard) === true || !earlier.includes(hazard);
    // After a failed replacement, the state still has the name of the released bucket.
    const isReleased = run.result.output.includes(`${partsOf(address)[1]}: is released and keeps`);
    // Without tags, nothing proves that a killed run has created the bucket. So its retry leaves it to the user.
    const isLeftToUser = run.result.output.includes(
      `"${partsOf(address)[1]}" already exists, and no ownership record`,
    );
    const isNamed = (hazard: string) =>
      isLeftToUser ||
      (isReported(run, address) &&
        ((isReleased && run.result.status === "failed") || !declaredHazards(run, address).includes(hazard)));
    const own = hazardsOf(after.buckets.get(address)).filter((hazard) => isOwn(hazard) && !isNamed(hazard));
    stack.hazards.set(address, new Set(own));
  }
}

function declaredHazards({ stack, command, stateAfter }: Run, address: Address): string[] {
  if (command.command === "destroy") return [];
  // The expiry of a class applies to the buckets that were created after it.
  const isNew = stack.program.classExpiry?.spares.includes(address) === false;
  return declarationsFor(address, [stack.program], stateAfter)
    .flatMap((bucket) => [...declaredSettings(bucket), ...(isNew && bucket.isClaim ? [classExpiry] : [])])
    .flatMap(({ exposes, expires = [] }) => [
      ...(exposes ? ["public access"] : []),
      ...expires.map((object) => `the expiry of ${object}`),
    ]);
}
