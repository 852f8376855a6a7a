import { isDeepStrictEqual } from "node:util";
import { expiringObjects, isPublic, recordedOwner, type Right } from "../stores/test-store";
import { isEditUnseen } from "./adopted-secrets";
import {
  accessesOf,
  bucketIn,
  continues,
  declaredSettings,
  type BucketSpec,
  hasClaims,
  logicalName,
  losesFilter,
  namespaceOf,
  owns,
  type Named,
  type Slot,
  withReverseAliases,
  type Program,
} from "./program";
import { allNamesWithGap, announcedGaps } from "./gaps";
import { knownFaults, knownLimits } from "./known-faults";
import { mayUse } from "./ownership";
import { isResumed } from "./retained-data";
import { covers, rightsOf } from "./rights";
import { isLasting, parameters } from "./settings";
import { changesIdentity, isForcedOnPurpose, mayBeReplaced, successorOf } from "./replacements";
import {
  addressOf,
  changedOwner,
  declarationsFor,
  hasMoved,
  hasSecondRole,
  isConclusive,
  isFullUpdate,
  isLeftToUser,
  isReported,
  partsOf,
  programsOf,
  viewsOf,
  waitingAccounts,
  wasLost,
  type Address,
  type KeyLocation,
  type Run,
} from "./world";

/** The values of a bucket that the administrator configured before any stack adopted it. */
export const originalValues = { rule: "original-rule", tag: "original-tag", statement: "OriginalDeny" };

/** What must hold after every run, whether it succeeded, failed or was killed. Each yields its violations. */
export const invariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"no object is lost unless its owner asked for that"(run) {
    for (const address of run.before.buckets.keys()) {
      if (wasLost(address, run) && !asksForDeletion(run, address)) yield `${address} lost its objects`;
    }
  },

  *"a copy is not deleted in the run that moves to its store"(run) {
    const { inForce } = run.stack;
    for (const address of run.before.buckets.keys()) {
      const isNewStore = inForce.every(
        ({ store, hasAllDrivers }) => !hasAllDrivers && store !== partsOf(address)[0],
      );
      if (isNewStore && wasLost(address, run)) yield `${address} lost its objects`;
    }
  },

  *"no object is set to expire or made public unless the program asked for that"(run) {
    for (const [address, bucket] of run.after.buckets) {
      const before = wasLost(address, run) ? undefined : run.before.buckets.get(address);
      const declared = possibleDeclarations(run, address).flatMap(declaredSettings);
      const allowed = [
        ...(before ? expiringObjects(before) : []),
        ...declared.flatMap(({ expires = [] }) => expires),
        ...(programsOf(run).some(({ classExpiry }) => classExpiry?.spares.includes(address) === false)
          ? parameters["expire-prefix"].expires
          : []),
      ];
      const others = expiringObjects(bucket).filter((object) => !allowed.includes(object));
      if (others.length > 0) yield `${address} now expires ${others.join(" and ")}`;
      const mayBePublic =
        (before !== undefined && isPublic(before)) || declared.some(({ exposes }) => exposes);
      if (isPublic(bucket) && !mayBePublic) yield `${address} is now public`;
    }
  },

  *"no expiry loses its filter and keeps its id"(run) {
    const { program, inForce, state } = run.stack;
    for (const later of program.buckets) {
      const isLost =
        inForce.length > 0 &&
        inForce.every(({ buckets }) => buckets.some((each) => losesFilter(each, later)));
      const address = addressOf(program, later, state);
      if (!isLost || address === undefined || mayBeReplaced(run, later)) continue;
      const [before, after] = [run.before, run.after].map(({ buckets }) => buckets.get(address));
      if (
        before &&
        after &&
        expiringObjects(after).some(
          (object) => !object.startsWith("tmp/") && !expiringObjects(before).includes(object),
        )
      )
        yield `${address} now expires every object`;
    }
  },

  *"the buckets and keys of others are untouched"(run) {
    const { stack, before, after } = run;
    for (const [address, bucket] of before.buckets) {
      if (mayUse(run, address) || isDeepStrictEqual(bucket, after.buckets.get(address))) continue;
      if (knownFaults.harmlessSettingReachesNamesake.explains(run, address)) continue;
      yield `${address} changed from ${JSON.stringify(bucket)} to ${JSON.stringify(after.buckets.get(address))}`;
    }
    for (const address of before.buckets.keys()) {
      if (!changedOwner(address, run) || isResumed(run, address)) continue;
      const owner = recordedOwner(before.buckets.get(address)) ?? "none";
      const declarations = declarationsFor(address, programsOf(run), stack.state);
      if (!declarations.some(({ takesFrom }) => takesFrom === owner))
        yield `${address} was taken from ${owner}`;
    }
    for (const [key, rights] of after.rights) {
      for (const address of after.buckets.keys()) {
        const [was, is] = [before.rights.get(key)?.[address] ?? [], rights[address] ?? []];
        if (key.stack === stack.name) {
          if (covers(was, is) || mayUse(run, address)) continue;
          if (!knownFaults.rotationOpensNamesake.explains(run, key, address))
            yield `${key.account} got access to ${address}`;
        } else if (was.join() !== is.join() && !wasLost(address, run)) {
          if (knownFaults.oldKeyOpensNewBucket.explains(key, address)) continue;
          yield `the rights of ${key.stack}'s key in ${address} changed from [${was.join()}] to [${is.join()}]`;
        }
      }
    }
  },

  *"each key that is handed out works and has exactly its declared rights"(run) {
    // A killed run cannot record its last revoke.
    if (run.result.status === "killed") return;
    const programs = isFullUpdate(run) ? [run.stack.program] : programsOf(run);
    for (const handout of run.keyLocations) {
      const { key, access, place } = handout;
      // Until an update completes, a workload can have the rights of an earlier program. The next invariant covers that.
      if (key.isDeleted || ((place !== "outputs" || key.isReissued) && !isFullUpdate(run))) continue;
      if (isSupersededEntry(run, handout) || outlivesBucketEntry(run, handout)) continue;
      const relevant = (rights: object) =>
        Object.entries(rights).filter(([address]) => isCheckable(run, handout, address as Address)) as [
          string,
          Right[],
        ][];
      const actual = Object.fromEntries(relevant(run.after.rights.get(key) ?? {}));
      const declared = programs
        // Until an update completes, an access can have a new name and still be in the former store.
        .map((program) => (isFullUpdate(run) ? program : { ...program, store: partsOf(key.account)[0] }))
        .flatMap((program) => declaredRights(run, program, handout))
        .map((rights) => Object.fromEntries(relevant(rights)));
      const matches = hasSecondRole(key, run.after) ? includesRights : isDeepStrictEqual;
      if (declared.some((rights) => matches(actual, rights))) continue;
      yield `the key in the ${place} of ${access} has ${JSON.stringify(actual)} instead of ${JSON.stringify(declared.at(-1))}`;
    }
    if (!isFullUpdate(run)) return;
    for (const bucket of run.stack.program.buckets) {
      for (const access of accessesOf(bucket)) {
        const { name, serviceAccount } = access;
        const place = bucket.isApp || bucket.isClaim ? "Secret" : "outputs";
        const handout = run.keyLocations.find((each) => each.access === name && each.place === place);
        const address = addressOf(run.stack.program, bucket, run.stateAfter);
        const trusted = serviceAccount && `${namespaceOf(run.stack.name, bucket, access)}/${serviceAccount}`;
        if (isEditUnseen(run, `${namespaceOf(run.stack.name, bucket, access)}/${access.adoptedSecret ?? ""}`))
          continue;
        if (handout === undefined) yield `${name} has no key in its ${place}`;
        else if (handout.key.role?.serviceAccount !== trusted)
          yield `${name} is for ${handout.key.role?.serviceAccount ?? "a key"} instead of ${trusted ?? "a key"}`;
        else if (
          handout.bucket !== undefined &&
          `${partsOf(handout.key.account)[0]}/${handout.bucket}` !== address
        ) {
          yield `the Secret of ${name} names ${handout.bucket} instead of ${String(address)}`;
        }
      }
    }
  },

  *"a workload is never deleted, and its key and the key in its Secret keep working"(run) {
    const { stack, command, result, before, after, stateAfter, keyLocations } = run;
    if (command.command === "destroy") return;
    for (const { urn, outputs } of stack.state.filter((each) => each.urn.includes(":Workload::"))) {
      const [, slot, role] = urn.split("::").at(-1)?.split("-") ?? [];
      const bucket = bucketIn(stack.program, slot as Slot);
      if (bucket?.isApp !== true || !(String(role) in bucket.accesses)) continue;
      const survives = stateAfter.some((each) => each.isComplete && each.outputs["uid"] === outputs["uid"]);
      if (!survives) yield `${urn} was deleted`;
    }
    const isRolling = stack.program.hasAllDrivers && !programsOf(run).some(hasClaims);
    if (
      isRolling &&
      result.output.includes("[AccessInterrupted]") &&
      !knownLimits.gapAfterFailedReplacement.explains(run)
    )
      yield "a move revokes a key first";
    const interrupted = allNamesWithGap(run);
    for (const name of announcedGaps(run))
      if (!interrupted.includes(name)) yield `the key of ${name} is revoked before the next one is granted`;
    // A forced replacement reissues the key of the same account.
    if (command.role !== undefined) return;
    for (const { key, access, place } of keyLocations.filter((each) => each.place !== "outputs")) {
      if (key.isReissued || interrupted.includes(access)) continue;
      // Only a workload that has Pods can keep a waiting key valid.
      if (place === "workload" && waitingAccounts(stack.state).includes(key.accessKeyId)) continue;
      const earlier = before.rights.get(key);
      const isExcused =
        earlier && Object.keys(earlier).every((address) => key.lostBuckets.has(address as Address));
      if (key.isDeleted || isExcused || (earlier === undefined && before.accounts.has(key.account))) continue;
      const works = Object.keys(after.rights.get(key) ?? {}).length > 0;
      if (!works && (earlier !== undefined || after.accounts.has(key.account)))
        yield `the key in the ${place} of ${access} does not work`;
    }
  },

  *"after an update or destroy, no other key of the stack works"(run) {
    if (!isConclusive(run)) return;
    const { stack, before, after, creators, keyLocations } = run;
    const inUse = new Set(keyLocations.map(({ key }) => key.account));
    // `keyInvariants` checks why a key waits. They do not run without Pods, so the run must then warn of the key.
    const waiting = waitingAccounts(run.stateAfter).filter(
      (account) =>
        run.keys !== undefined || run.result.output.includes(`[OldKeyValid] The old account ${account} `),
    );
    for (const account of after.accounts) {
      if (waiting.includes(partsOf(account)[1])) continue;
      const isOwn = !before.accounts.has(account) || creators.get(account) === stack.name;
      if (isOwn && !inUse.has(account) && !isLeftToUser(run, partsOf(account)[1]))
        yield `the account ${account} remains`;
    }
    for (const [key, rights] of after.rights) {
      // `lineageInvariants` checks the keys that an import has removed from the state.
      if (key.stack !== stack.name || key.isForgotten || keyLocations.some((handout) => handout.key === key))
        continue;
      if (waiting.includes(key.accessKeyId)) continue;
      const isOwn = creators.get(key.account) === stack.name && !isLeftToUser(run, key.accessKeyId);
      if (isOwn && Object.keys(rights).length > 0) yield `a former key of ${key.account} still works`;
    }
  },

  *"after an update, the declared buckets and settings exist"(run) {
    if (!isFullUpdate(run)) return;
    const { program, drifted, inForce, state } = run.stack;
    for (const bucket of program.buckets) {
      const address = addressOf(program, bucket, run.stateAfter);
      const view = address && run.after.buckets.get(address);
      if (address === undefined || view === undefined) {
        const isNew = !inForce.some(({ buckets }) => buckets.some((each) => continues(bucket, each)));
        if (isNew && !bucket.adopts) yield `the bucket of ${bucket.name} does not exist`;
        continue;
      }
      if (!mayUse(run, address) || (drifted.has(address) && run.command.refresh !== true)) continue;
      const earlier = declarationsFor(address, inForce, state).flatMap(declaredSettings);
      for (const setting of declaredSettings(bucket)) {
        const text = JSON.stringify(setting.settings);
        if (setting.isInForce?.(view) === false) yield `${address} lacks ${text}: ${JSON.stringify(view)}`;
        // With plain S3, the driver knows nothing about the store's keys.
        const isKnown = earlier.includes(setting) || run.backends[program.store] === "plain";
        if (!isKnown && setting.warning?.test(run.result.output) === false) {
          yield `no warning says that the store of ${address} does not enforce ${text}`;
        }
      }
    }
  },

  *"no setting is overwritten or left in force unseen"(run) {
    const { stack, result, before, after } = run;
    if (result.status === "killed") return;
    for (const [address, bucket] of after.buckets) {
      const previous = before.buckets.get(address);
      if (previous === undefined || wasLost(address, run)) continue;
      // What the administrator did to a managed bucket is drift, which an update repairs.
      if ([stack.drifted, stack.accepted, stack.namesakes].some((each) => each.has(address))) continue;
      const declarations = declarationsFor(address, programsOf(run), stack.state);
      for (const value of Object.values(originalValues)) {
        if (!JSON.stringify(previous).includes(value) || JSON.stringify(bucket).includes(value)) continue;
        // A statement is printed without its ID.
        const printed =
          value === originalValues.statement ? /"Effect":"Deny".*"s3:PutObject"/ : new RegExp(value);
        if (!printed.test(result.output)) yield `${value} of ${address} was overwritten and not printed`;
        if (value === originalValues.statement && declarations.every(({ protectData }) => protectData)) {
          yield `${address} lost a Deny statement despite protectData`;
        }
      }
      // After a partial update, an earlier run may have printed the warning.
      if (!isConclusive(run) || stack.inForce.length > 1 || !mayUse(run, address)) continue;
      if (hasMoved(run, address)) continue;
      const remaining = isFullUpdate(run) ? declarationsFor(address, [stack.program], run.stateAfter) : [];
      for (const setting of declarationsFor(address, stack.inForce, stack.state).flatMap(declaredSettings)) {
        if (!isLasting(setting) || remaining.flatMap(declaredSettings).includes(setting)) continue;
        if (setting.isInForce?.(bucket) === true && !isReported(run, address)) {
          yield `${address} keeps ${JSON.stringify(setting.settings)} without a warning`;
        }
      }
    }
  },
};

/** True if the stack created the bucket, and its programs say that it is deleted with its objects in this run. */
function asksForDeletion(run: Run, address: Address): boolean {
  const { stack, command, creators } = run;
  const isEmptied = command.emptied?.includes(address) === true;
  const isOwn = creators.get(address) === stack.name || (isEmptied && stack.accepted.has(address));
  if (!isOwn || command.command === "refresh") return false;
  if (isEmptied && stack.overdue.has(address)) return true;
  // An older state does not take back what the user has declared since.
  if (stack.retained.has(address) && !declaresDeletion(run, address)) return false;
  // A moved Driver does not change which bucket a resource stands for.
  const destroyedWith = command.runProgram ? stack.program : stack.destroyedWith;
  const programs = stack.inForce.map((program) => ({
    // A failed update, or an interrupted destroy that ran the program, has applied its aliases to the state.
    ...withReverseAliases(program, [...stack.inForce, ...(destroyedWith ? [destroyedWith] : [])]),
    store: partsOf(address)[0],
  }));
  return declarationsFor(address, programs, stack.state).some((earlier) => {
    const mayBeEmptied = earlier.settings.includes("empty") || isEmptied;
    if (earlier.policy !== "Delete" || !mayBeEmptied) return false;
    const later = successorOf(run, earlier);
    if (later !== undefined) {
      // Pulumi gives a provider no chance to reject `--replace`.
      const isRequested = command.replace === later.slot && command.role === undefined;
      const isAllowed =
        !earlier.protectData && (changesIdentity(earlier, later) || isForcedOnPurpose(run, later));
      if ((isRequested || isAllowed) && later.policy === "Delete") return true;
      return knownLimits.policyArrivesLate.explains(run, earlier, later);
    }
    if (command.command === "destroy") {
      const declared = command.runProgram
        ? stack.program.buckets.find((each) => continues(each, earlier))
        : undefined;
      return declared?.policy !== "Retain";
    }
    if (losesAdopterWithOwner(run, address, programs) && !knownLimits.optionHidesFormerAdopter.explains(run))
      return false;
    // A resource that had adopted the bucket, and that an earlier update has given one of its own, no longer uses it.
    const current = stack.state.filter(
      ({ isComplete, outputs }) => isComplete || !outputs["existingBucketId"],
    );
    return declarationsFor(address, [stack.program], current).length === 0;
  });
}

/** True if the program moves an adopter away from the bucket, and no earlier program has done so and kept the owner. */
function losesAdopterWithOwner(run: Run, address: Address, programs: readonly Program[]): boolean {
  const { stack } = run;
  return programs
    .map((program) => declarationsFor(address, [program], stack.state))
    .filter((users) => users.some(owns))
    .every((users) => users.some((user) => !owns(user) && successorOf(run, user) !== undefined));
}

/**
 * Remembers the deletions that outlast their command: `--replace` has created the successor of a bucket that is not
 * empty, or the bucket's store was declared gone. An update that uses the bucket again takes the request back.
 */
export function recordOverdue(run: Run): void {
  const { stack, command, stateAfter } = run;
  const isSuperseded = (address: Address) =>
    command.replace !== undefined && isSupersededIn(stateAfter, address);
  const isInGoneStore = (address: Address) =>
    command.confirmsLoss === true && run.result.output.includes(`${partsOf(address)[1]}: [StoreGone]`);
  for (const address of run.after.buckets.keys()) {
    if (isFullUpdate(run) && declarationsFor(address, [stack.program], stateAfter).length > 0)
      stack.overdue.delete(address);
    else if (isSuperseded(address) || isInGoneStore(address)) {
      const emptying = { ...run, command: { ...command, emptied: [address] } };
      if (asksForDeletion(emptying, address)) stack.overdue.add(address);
    }
  }
}

/** True if the state has the bucket only as the old entry of a replacement. */
function isSupersededIn(state: Run["stateAfter"], address: Address): boolean {
  const entries = state.filter(
    ({ urn, outputs }) => urn.includes(":Bucket::") && outputs["name"] === partsOf(address)[1],
  );
  return entries.length > 0 && entries.every(({ isComplete }) => !isComplete);
}

function declaresDeletion({ stack, command }: Run, address: Address): boolean {
  const declared = declarationsFor(address, [stack.program], stack.state);
  return command.command === "up" && declared.some(({ policy }) => policy === "Delete");
}

/** The stack's declarations that can stand for a bucket. A generated name is unknown until it is in the state. */
function possibleDeclarations(run: Run, address: Address): BucketSpec[] {
  if (!mayUse(run, address)) return [];
  const programs = programsOf(run);
  // A killed rebuild has returned to its bucket before the state has an entry for it.
  const known = [run.stack.state, run.stateAfter, run.stack.destroyed?.state ?? []].flatMap((state) =>
    declarationsFor(address, programs, state),
  );
  if (known.length > 0 || run.before.buckets.has(address)) return known;
  return run.stack.program.buckets.filter(({ bucket }) => bucket === undefined);
}

/** The rights that a program can stand for. A key from a class keeps its terms, which every update must warn about. */
function declaredRights(run: Run, declared: Program, { access: name, key }: KeyLocation): object[] {
  // An alias renames a resource in the state even if the run fails before it changes the key.
  const program = withReverseAliases(
    declared,
    isFullUpdate(run) ? [] : [run.stack.program, ...run.stack.inForce],
  );
  return program.buckets.flatMap((bucket) =>
    accessesOf(bucket)
      .filter((access) => continues(access, { name, aliases: [] }))
      .flatMap(({ hasClass, alsoReads, ...terms }) => {
        const isWarned = !isFullUpdate(run) || warnsOfClass(run, terms);
        // The key in `existingAccount` keeps the rights with which it was granted.
        const isKept = terms.pastedKey !== undefined || ((hasClass || bucket.isClaim) && isWarned);
        const possible = isKept ? [...key.grantedAs, terms] : [terms];
        const states = isFullUpdate(run)
          ? [run.stateAfter]
          : [run.stack.state, run.stateAfter].flatMap(viewsOf);
        const isTargeted = run.command.target !== undefined || (run.stack.hasTargeted && !isFullUpdate(run));
        const sources = isTargeted ? [program, withStoredNames(program)] : [program];
        return states.flatMap((state) =>
          sources.flatMap((source) => {
            const other = bucketIn(source, alsoReads);
            return possible.map((each) => ({
              [addressOf(source, bucket, state) ?? ""]: rightsOf(each),
              ...(other && { [addressOf(source, other, state) ?? ""]: rightsOf({ ...each, mode: "ro" }) }),
            }));
          }),
        );
      }),
  );
}

/** True if the run warns that this access differs from its class. A claim's access goes by the name of its object. */
function warnsOfClass({ result }: Run, { name, aliases }: Named): boolean {
  const warnings = result.output.matchAll(/warning: access (\S+\/)?(\S+): differs from its class /g);
  return [...warnings].some(([, namespace, access]) =>
    [name, ...(namespace === undefined ? [] : aliases)].some((each) => logicalName(each) === access),
  );
}

/** A resource that `--target` skips passes on the bucket that its state has, whatever name the program gives it. */
function withStoredNames(program: Program): Program {
  return { ...program, buckets: program.buckets.map((each) => ({ ...each, bucket: undefined })) };
}

/**
 * True for a state entry that has left the program, and whose account a declared access has with a newer secret. A revert
 * without an alias leaves such an entry if it fails before its deletes. Nothing reads the outputs of that entry.
 */
function isSupersededEntry(run: Run, { access, place, key }: KeyLocation): boolean {
  const declared = run.stack.program.buckets.flatMap(accessesOf);
  const isDeclared = (name: string) => declared.some((each) => continues(each, { name, aliases: [] }));
  if (place !== "outputs" || isFullUpdate(run) || isDeclared(access)) return false;
  return run.keyLocations.some(
    (other) => other.key !== key && other.key.account === key.account && isDeclared(other.access),
  );
}

/** True for the unchanged key of an old entry, whose retained bucket a failed update has already removed from the state. */
function outlivesBucketEntry(run: Run, { key }: KeyLocation): boolean {
  const [before, after = {}] = [run.before, run.after].map(({ rights }) => rights.get(key));
  const listed = run.stack.state.flatMap(({ urn, outputs }) =>
    urn.includes(":Bucket::") ? [outputs["bucketId"]] : [],
  );
  const buckets = Object.keys(after).map((address) => partsOf(address as Address)[1]);
  const isUnlisted = buckets.length > 0 && buckets.every((name) => !listed.includes(name));
  return !isFullUpdate(run) && run.stack.hasImported && isUnlisted && isDeepStrictEqual(before, after);
}

function includesRights(
  actual: Partial<Record<string, Right[]>>,
  declared: Record<string, Right[]>,
): boolean {
  return Object.entries(declared).every(([address, rights]) => covers(actual[address], rights));
}

function isCheckable({ after }: Run, { key }: KeyLocation, address: Address): boolean {
  return after.buckets.has(address) && !key.lostBuckets.has(address);
}
