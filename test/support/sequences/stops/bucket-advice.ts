// Advice about buckets and their settings.
import { stringAt } from "../../../../provider/kubernetes/fields";
import { decodeState } from "../../../../provider/pulumi/state-properties";
import {
  accessesOf,
  bucketIn,
  continues,
  removeBucket,
  withReverseAliases,
  type BucketSpec,
  type Program,
} from "../model/program";
import { changesIdentity } from "../model/replacements";
import { fieldOf, isSupported, settingNamed, type SettingName } from "../model/settings";
import { actionsIn } from "../model/shown-advice";
import { declarationsFor, partsOf, addressOf } from "../model/world";
import { type TestStore, recordedOwner } from "../stores/test-store";
import { type Advice, type Follower, on } from "./follower";
import { accessIn, bucketNameIn, earlierDeclarations, nameInUrn, ownBucketsIn, subjectsOf } from "./subjects";

/** Changes the first declaration that the error can be about, and that the change affects. */
function changeSubject(user: Follower, change: (bucket: BucketSpec, program: Program) => void): boolean {
  return subjectsOf(user).some(({ slot }) =>
    user.changePlan((program) => {
      for (const bucket of program.buckets.filter((each) => each.slot === slot)) change(bucket, program);
    }),
  );
}

function newName(program: Program): `advised-${number}` {
  program.renames += 1;
  return `advised-${program.renames}`;
}

/** Object lock includes versioning. */
function isOfField(name: SettingName, field: string): boolean {
  return [fieldOf(name), fieldOf(name).replace("objectLock", "versioning")].includes(field);
}

function removeSetting(bucket: BucketSpec, field: string): void {
  bucket.settings = bucket.settings.filter((name) => !(field in (settingNamed(name).settings ?? {})));
}

function adopt(bucket: BucketSpec, id: string): void {
  Object.assign(bucket, { bucket: id, adopts: true, policy: "Retain", parameter: undefined });
  removeSetting(bucket, "emptyOnDelete");
}

/** Applies a change to the program that declared the bucket, in an update of its own. Then returns to the present one. */
async function updateFirst(
  user: Follower,
  change: (bucket: BucketSpec, program: Program) => void,
): Promise<boolean> {
  const { model } = user.session;
  const wanted = structuredClone(model.program);
  const declarations = earlierDeclarations(user, bucketNameIn(user.stop.error));
  const isBeforeChange = ({ bucket }: (typeof declarations)[number]) =>
    wanted.buckets.some((later) => continues(later, bucket) && changesIdentity(bucket, later));
  // A rejected move of a claim is among the programs in force, but the claim is still in its first namespace.
  const entry = model.state.find(({ outputs }) => outputs["name"] === bucketNameIn(user.stop.error));
  const namespace = stringAt(decodeState(entry?.outputs ?? {}), "objects", "claim", "namespace");
  const applied = declarations.filter(
    ({ bucket }) => namespace === null || namespace.endsWith("-other") === Boolean(bucket.usesOtherNamespace),
  );
  const earlier = applied.find(isBeforeChange) ?? declarations.at(-1);
  if (earlier === undefined) return false;
  const first = withReverseAliases(earlier.program, [...model.inForce, wanted]);
  for (const bucket of first.buckets) if (bucket.slot === earlier.bucket.slot) change(bucket, first);
  await user.update({ ...first, renames: wanted.renames });
  const later = withReverseAliases(wanted, [first]);
  for (const bucket of later.buckets) if (continues(bucket, earlier.bucket)) change(bucket, later);
  model.program = later;
  return true;
}

/** Deletes objects in the store. The checks of the next run see the loss, and decide whether the program asked for it. */
async function giveUpData(
  user: Follower,
  remove: (store: TestStore, bucket: string) => Promise<void>,
): Promise<boolean> {
  const emptied = ownBucketsIn(user);
  for (const [store, bucket] of emptied.map(partsOf))
    await remove(user.session.checker.stores[store], bucket);
  // To delete again, the user repeats the same command. It has `--replace` if the failed delete was part of that
  // replacement, and the successor has not been created yet.
  const { command, stateAfter } = user.stop.run;
  const isReplaced = stateAfter.some(({ urn, isComplete }) => urn.includes(":Bucket::") && !isComplete);
  const replacesAgain = !isReplaced && actionsIn(user.stop.steps, "avoidReplacement").length > 0;
  user.options = { emptied, ...(replacesAgain && { replace: command.replace, role: command.role }) };
  return emptied.length > 0;
}

/** The bucket of this name that the program uses. The user checks its objects, and so knows whether it is the stack's. */
function inspectBucket({ session: { checker, model } }: Follower, name: string) {
  const address = [...checker.observation.buckets.keys()].find(
    (each) => partsOf(each)[1] === name && declarationsFor(each, [model.program], model.state).length > 0,
  );
  return (
    address && { address, isOwn: checker.creators.get(address) === model.name || model.accepted.has(address) }
  );
}

/** The slots that the bucket of the error has named in `replaceWith`. */
function leadersOf(user: Follower): string[] {
  return earlierDeclarations(user, bucketNameIn(user.stop.error)).flatMap(
    ({ bucket }) => bucket.replaceWith ?? [],
  );
}

/** Removes `replaceWith`, and restores the inputs that identify the bucket from the last complete update. */
function undoReplacement({ session: { model } }: Follower, bucket: BucketSpec): void {
  const applied =
    model.inForce.flatMap(({ buckets }) => buckets).find((each) => continues(bucket, each)) ?? bucket;
  const { parameter, usesOtherNamespace, usesNextDriver, adopts, trigger } = applied;
  const identity = { bucket: applied.bucket, parameter, usesOtherNamespace, usesNextDriver, adopts, trigger };
  Object.assign(bucket, identity, { replaceWith: undefined });
}

/** Removes buckets and their accesses in one update. Then declares them again, under other names. */
async function startAnew(user: Follower, declarations: readonly BucketSpec[]): Promise<boolean> {
  const without = structuredClone(user.session.program);
  const removed = without.buckets.filter(({ slot }) => declarations.some((each) => each.slot === slot));
  for (const each of removed) removeBucket(without, each);
  await user.update(without);
  user.changePlan((program) => {
    for (const each of removed.filter(({ adopts }) => !adopts)) {
      const accesses = Object.entries(each.accesses).map(([role, access]) => [
        role,
        { ...access, alsoReads: undefined },
      ]);
      program.buckets.push({
        ...each,
        bucket: newName(program),
        replaceWith: undefined,
        accesses: Object.fromEntries(accesses) as BucketSpec["accesses"],
      });
    }
  });
  return true;
}

/** It comes before all other advice, because that advice can replace the resource that the option names. */
export const replaceWithAdvice: readonly Advice[] = [
  on("removeReplaceWith", async (user, { targets = [] }) => {
    const named = targets.map(nameInUrn);
    // The user does not want the data of a bucket that has left the program.
    const slots = user.session.program.buckets
      .filter((bucket) => named.some((name) => continues(bucket, { name, aliases: [] })))
      .map(({ slot }) => slot);
    for (const slot of slots) {
      user.changePlan((program) => Object.assign(bucketIn(program, slot) ?? {}, { replaceWith: undefined }));
      const only = structuredClone(user.session.program);
      for (const bucket of only.buckets) if (bucket.slot === slot) undoReplacement(user, bucket);
      await user.updateOnly(slot, only);
    }
    return slots.length > 0;
  }),
  on(
    "removeReplaceWith",
    (user, { targets }) =>
      targets === undefined &&
      user.changePlan(({ buckets }) => {
        for (const bucket of buckets) bucket.replaceWith &&= undefined;
      }),
  ),
  on(
    "remove",
    (user, { input, first }) =>
      input === "replaceWith" &&
      first !== true &&
      changeSubject(user, (bucket) => {
        bucket.replaceWith &&= undefined;
      }),
  ),
  on(
    "remove",
    (user, { input, first }) =>
      input === "replaceWith" &&
      first === true &&
      updateFirst(user, (bucket) => {
        bucket.replaceWith = undefined;
      }),
  ),
];

export const bucketAdvice: readonly Advice[] = [
  on("repeatWith", (user, { variable, value: name }) => {
    if (variable !== "PULUMI_COSI_ACCEPT_BUCKET") return false;
    const bucket = inspectBucket(user, name);
    if (bucket?.isOwn === true) user.options = { confirms: bucket.address };
    return bucket?.isOwn === true;
  }),
  on("startAnew", async (user, { bucketId: name }) => {
    // The warning about another bucket has a step with the same text.
    if (name === undefined || !user.stop.error.includes(name)) return false;
    const bucket = inspectBucket(user, name);
    return (
      bucket?.isOwn === false &&
      (await startAnew(
        user,
        declarationsFor(bucket.address, [user.session.program], user.session.model.state),
      ))
    );
  }),
  // It repeats after the user has removed the option or the bucket, because Pulumi takes `replaceWith` from the state.
  on(
    "revertOtherResource",
    (user) =>
      subjectsOf(user).every(({ replaceWith }) => replaceWith === undefined) &&
      user.changePlan(({ buckets }) => {
        for (const leader of buckets.filter(({ slot }) => leadersOf(user).includes(slot)))
          undoReplacement(user, leader);
      }),
  ),
  on("avoidReplacement", (user) => {
    if (user.stop.code !== "RecordMissing") return false;
    if (ownBucketsIn(user).length === 0) return false;
    // The command is repeated without `--replace`.
    changeSubject(user, (bucket) => {
      undoReplacement(user, bucket);
    });
    return true;
  }),
  // With `replaceWith`, the first of the two updates may repeat the error, which `startAnew` would take for a dead end.
  on(
    "startAnew",
    (user, { bucketId }) =>
      bucketId === undefined &&
      (leadersOf(user).length === 0
        ? startAnew(user, subjectsOf(user))
        : changeSubject(user, (bucket, program) => {
            removeBucket(program, bucket);
          })),
  ),
  on(
    "retain",
    (user, { first }) =>
      first === true &&
      updateFirst(user, (bucket) => {
        bucket.policy = "Retain";
      }),
  ),
  on("moveStoreFirst", (user, { acceptsStore }) => {
    const { store } = user.session.program;
    if (acceptsStore !== undefined) user.variables["PULUMI_COSI_ACCEPT_STORE"] = acceptsStore;
    return updateFirst(user, (_, program) => {
      program.store = store;
    });
  }),
  on("replace", (user, { urn, acceptsStore }) => {
    const bucket = user.session.program.buckets.find(({ name }) => name === nameInUrn(urn ?? ""));
    if (bucket === undefined) return false;
    if (acceptsStore) user.variables["PULUMI_COSI_ACCEPT_STORE"] = acceptsStore;
    user.options = { command: "up", replace: bucket.slot };
    user.giveUpRevert();
    return true;
  }),
  on("createBucket", async (user) => {
    const name = bucketNameIn(user.stop.error);
    // After a failed move and its revert, the latest program names the store that has the bucket.
    for (const { bucket, program } of earlierDeclarations(user, name)) {
      const store = bucket.usesNextDriver ? "second" : program.store;
      if (bucket.adopts && (await user.session.createBucket(`${store}/${name}`, {}))) return true;
    }
    return false;
  }),
  on("replace", (user, { urn }) => {
    if (urn !== undefined) return false;
    const { program } = user.session;
    const [subject] = subjectsOf(user);
    const owner = bucketIn(program, subject?.shares) ?? subject;
    if (owner === undefined || owner.adopts) return false;
    user.options = { command: "up", replace: owner.slot };
    user.giveUpRevert();
    return true;
  }),
  on("correct", async (user, { input }) => {
    if (input !== "existingBucketId") return false;
    const { session } = user;
    const slots = subjectsOf(user).flatMap(({ adopts, slot }) => (adopts ? slot : []));
    const id = `advised-${session.program.renames + 1}`;
    const isChanged =
      slots.length > 0 &&
      user.changePlan((program) => {
        program.renames += 1;
        for (const bucket of program.buckets.filter(({ slot, shares }) => slots.includes(slot) && !shares))
          Object.assign(bucket, { bucket: id }, bucket.takesFrom && { takesFrom: "none" });
      });
    if (!isChanged) return false;
    for (const { usesNextDriver } of session.program.buckets.filter(({ bucket }) => bucket === id))
      await session.createBucket(`${usesNextDriver ? "second" : session.program.store}/${id}`, {});
    return true;
  }),
  // A resource that takes its id from another one has no id to correct.
  on(
    "removeResource",
    (user) =>
      user.stop.code === "BucketMissing" &&
      changeSubject(user, (bucket, program) => {
        if ((bucket.shares ?? bucket.takesFrom) !== undefined) removeBucket(program, bucket);
      }),
  ),
  on(
    "removeResource",
    (user) =>
      user.stop.code !== "BucketMissing" &&
      changeSubject(user, (bucket, program) => {
        removeBucket(program, bucket);
      }),
  ),
  on(
    "set",
    (user, { input }) =>
      input === "takeOwnershipFrom" &&
      changeSubject(user, (bucket, program) => {
        const { checker, model } = user.session;
        const address = addressOf(program, bucket, model.state);
        const owner = (address && recordedOwner(checker.observation.buckets.get(address))) ?? "none";
        // The user copies the owner from the message.
        if (user.stop.error.includes(JSON.stringify(owner))) bucket.takesFrom &&= owner;
      }),
  ),
  on("adopt", (user, { bucketId: id }) =>
    changeSubject(user, (bucket) => {
      adopt(bucket, id);
    }),
  ),
  on("renameRule", (user) =>
    changeSubject(user, (bucket, program) => {
      if (bucket.settings.includes("expire-all")) bucket.ruleSuffix = newName(program);
    }),
  ),
  on("adoptInSteps", (user, { bucketId: id, field, retains }) =>
    changeSubject(user, (bucket) => {
      const valueOf = ({ settings }: BucketSpec) => settings.filter((name) => isOfField(name, field)).join();
      const isUnchanged = user.session.model.inForce.every(({ buckets }) =>
        buckets.some((each) => continues(bucket, each) && valueOf(each) === valueOf(bucket)),
      );
      if (!isUnchanged || valueOf(bucket) === "") return;
      if (retains) bucket.policy = "Retain";
      else adopt(bucket, id);
    }),
  ),
  on("adoptInSteps", async (user, { bucketId: id, field, retains }) => {
    const { session } = user;
    const [subject] = subjectsOf(user);
    if (subject === undefined) return false;
    const isAffected = (name: SettingName) => isOfField(name, field);
    const valueOf = ({ settings }: BucketSpec) => settings.filter(isAffected).join();
    const applied = session.model.inForce
      .flatMap(({ buckets }) => buckets)
      .findLast((each) => continues(subject, each) && valueOf(each) !== valueOf(subject));
    const step = (settings: BucketSpec["settings"], change: (bucket: BucketSpec) => void) => {
      const program = structuredClone(session.program);
      for (const bucket of program.buckets.filter(({ slot }) => slot === subject.slot)) {
        bucket.settings = [
          ...bucket.settings.filter((name) => !isAffected(name)),
          ...settings.filter(isAffected),
        ];
        change(bucket);
      }
      return program;
    };
    const undone = field === "versioning" ? [] : (applied?.settings ?? []);
    const keepVersioning = ({ settings }: BucketSpec) => {
      const isAsked = field === "versioning" || field === "objectLock";
      if (isAsked && !settings.some((name) => isOfField(name, "versioning"))) settings.push("versioning");
    };
    await user.update(
      step(undone, (bucket) => {
        keepVersioning(bucket);
        if (retains) bucket.policy = "Retain";
      }),
    );
    await user.update(
      step(undone, (bucket) => {
        keepVersioning(bucket);
        adopt(bucket, id);
      }),
    );
    session.model.program = step(subject.settings, () => undefined);
    return true;
  }),
  on("moveSetting", (user, { bucketId: id, field }) =>
    changeSubject(user, (claim, program) => {
      // If the rejected change removes the setting, the user moves its earlier value.
      const earlier = earlierDeclarations(user, id).map(({ bucket }) => bucket);
      const moved =
        [claim, ...earlier]
          .map(({ settings }) => settings.filter((name) => isOfField(name, field)))
          .find((names) => names.length > 0) ?? [];
      if (!claim.isClaim || moved.length === 0) return;
      claim.settings = claim.settings.filter((name) => !moved.includes(name));
      const name = newName(program);
      program.buckets.push({
        ...{ slot: name, name, aliases: [], isApp: false, accesses: {}, settings: moved },
        ...{ bucket: id, adopts: true, policy: "Retain", protectData: true },
      });
    }),
  ),
  on(
    "remove",
    (user, { input }) =>
      input === "takeOwnershipFrom" &&
      changeSubject(user, (bucket) => {
        Object.assign(bucket, { takesFrom: undefined, policy: "Retain" });
      }),
  ),
  on(
    "chooseName",
    (user, { of }) =>
      of !== "Secret" &&
      changeSubject(user, (bucket, program) => {
        if (!bucket.adopts) bucket.bucket = newName(program);
      }),
  ),
  // Only a user who reverts wants to keep the data. The revert goes on, so its invariants still apply.
  on("avoidReplacement", (user) => {
    if (!(user.stop.code !== "RecordMissing")) return false;
    const [subject] = subjectsOf(user);
    return (
      user.stop.run.reverts !== undefined &&
      user.session.edit(({ buckets }) => {
        for (const bucket of buckets) if (bucket.slot === subject?.slot) bucket.replaceWith = undefined;
      })
    );
  }),
  // After a destroy, a replacement or a rename, the user gives up the data instead.
  on(
    "declareAgain",
    (user) =>
      subjectsOf(user).length === 0 &&
      updateFirst(user, (bucket) => {
        bucket.policy = "Retain";
      }),
  ),
  on("emptyBucket", (user) => giveUpData(user, (store, bucket) => store.emptyBucket(bucket))),
  on("forget", async (user, { of, name: given }) => {
    if (!(of === "bucket" && given === undefined)) return false;
    const name = bucketNameIn(user.stop.error);
    const { program, state } = user.session.model;
    const isNeeded = ownBucketsIn(user).every(
      (address) =>
        user.stop.run.command.command === "up" && declarationsFor(address, [program], state).length > 0,
    );
    const isDeclared = (urn: string) =>
      user.stop.run.command.command === "up" &&
      program.buckets.some((bucket) => bucket.name === nameInUrn(urn));
    const entry = state.find(
      ({ urn, outputs, isComplete }) =>
        urn.includes(":Bucket::") && outputs["name"] === name && !(isComplete && isDeclared(urn)),
    );
    return isNeeded && entry !== undefined && user.session.deleteFromState(entry.urn, name);
  }),
  on("forget", ({ session }, { of, name }) => {
    const entry = session.model.state.find(
      ({ urn, outputs }) => urn.includes(":Bucket::") && outputs["name"] === name,
    );
    return (
      of === "bucket" && name !== undefined && entry !== undefined && session.deleteFromState(entry.urn, name)
    );
  }),
  on("deleteBucket", (user) => giveUpData(user, (store, bucket) => store.deleteBucket(bucket))),
  // The error is about a resource that has adopted the bucket, even if its owner is in the same program.
  on(
    "set",
    (user, { input }) =>
      input === "protectData" &&
      changeSubject(user, (bucket) => {
        if (bucket.settings.length > 0 && (bucket.adopts || bucket.shares !== undefined))
          bucket.protectData = false;
      }),
  ),
  on("removeSetting", (user, { field }) =>
    changeSubject(user, (bucket) => {
      removeSetting(bucket, field);
      bucket.settings = bucket.settings.filter((name) => fieldOf(name) !== field);
    }),
  ),
  on(
    "remove",
    (user, { input }) =>
      input === "parameters" &&
      changeSubject(user, (bucket) => {
        bucket.parameter = undefined;
      }),
  ),
  on("removeUnsupported", (user) =>
    changeSubject(user, (bucket, { store }) => {
      const { backend } = user.session.checker.stores[store];
      bucket.settings = bucket.settings.filter((name) => isSupported(settingNamed(name), backend));
    }),
  ),
  on("removeUnsupported", (user, { features }) =>
    user.changePlan((program) => {
      const change = features.includes("roles") ? { serviceAccount: undefined } : { limit: undefined };
      Object.assign(accessIn(user.stop, program) ?? {}, change);
    }),
  ),
  on(
    "set",
    (user, { input }) =>
      input === "objectLock" &&
      changeSubject(user, (bucket) => {
        removeSetting(bucket, "objectLock");
        bucket.settings.push("lock");
      }),
  ),
  on(
    "remove",
    (user, { input }) =>
      input === "additionalBuckets" &&
      user.changePlan((program) => {
        for (const access of program.buckets.flatMap(accessesOf))
          if (access.name === accessIn(user.stop, program)?.name) access.alsoReads = undefined;
      }),
  ),
];
