import { isDeepStrictEqual } from "node:util";
import { ownerOf } from "../../../../provider/contracts/metadata";
import { recordedOwner } from "../stores/test-store";
import { releasesHeldSecret, pathOf } from "./adopted-secrets";
import { copiedKeys, hasCutOffHolders, mayFailForHolders } from "./held-keys";
import {
  accessesOf,
  continues,
  declaredSettings,
  driverOf,
  hasRoles,
  logicalName,
  losesFilter,
  owns,
  type BucketSpec,
  type Program,
} from "./program";
import { namesRetainedBucket } from "./retained-data";
import { mayKeepName, mayLeaveData } from "./left-data";
import { copyEntry, writerOf } from "./secret-entries";
import { hasLostRecord, mayGainRights } from "./ownership";
import { changesIdentity, isForced, successorOf } from "./replacements";
import { fieldOf, isSupported } from "./settings";
import {
  addressOf,
  declarationsFor,
  partsOf,
  programsOf,
  type Address,
  type Run,
  listedAccounts,
} from "./world";

interface Declared {
  readonly bucket: BucketSpec;
  readonly address: Address | undefined;
}

interface Reason {
  readonly error: RegExp;
  readonly applies: (run: Run) => boolean;
}

/** The faults that a sequence injects, and the errors that they cause. The sequence itself then retries or reverts. */
const faults: Readonly<Record<string, Reason>> = {
  "a rollout fails": { error: /the rollout failed/, applies: ({ command }) => command.failsRollout === true },

  "a step or a call fails": {
    error: /the injected fault/,
    applies: ({ command }) => (command.stepFault ?? command.outage) !== undefined,
  },

  "a store is down, and an update needs it or its loss is not confirmed": {
    error: /\[DriverCallFailed\] .*UNAVAILABLE/s,
    applies: ({ command: { command, unreachable, confirmsLoss } }) =>
      unreachable !== undefined && (command === "up" || !confirmsLoss),
  },

  "the cluster is down, and its loss is not confirmed": {
    error: /PULUMI_K8S_DELETE_UNREACHABLE=true/,
    applies: ({ command }) => command.unreachable === "cluster" && !command.confirmsLoss,
  },

  "Pods cannot be listed": {
    error: /\[(OldKeyHeld|RevertedKeyInUse|KubernetesUnavailable)\]/,
    applies: ({ command }) => command.failsPodLists === true,
  },
};

/**
 * The situations that call for an error. Advice such as "remove the input" works even if the package should have
 * accepted the input, so only this table shows that an ordinary edit is not rejected. It has no entry for the stops after
 * a failed update or an import, which only need advice that works.
 */
const reasons: Readonly<Record<string, Reason>> = {
  "the shell has another store's variables": {
    error: /\[WrongStore\]/,
    applies: ({ command }) => command.wrongShell === true,
  },

  "two resources declare the same setting of one bucket": {
    error: /\[InvalidArgument\] .* is also set by the resource/,
    applies(run) {
      const fields = wanted(run).flatMap(({ bucket, address = bucket.slot }) =>
        bucket.settings.map((name) => `${address} ${fieldOf(name)}`),
      );
      return new Set(fields).size < fields.length;
    },
  },

  "a Driver requests the name of a bucket that another Driver created": {
    error: /\[BucketAlreadyExists\] .*(another owner|an earlier deployment of this stack)/,
    applies: (run) =>
      wanted(run).some(({ bucket, address }) => {
        const owner = address && recordedOwner(run.before.buckets.get(address));
        return run.stateAfter.some(
          ({ urn, outputs: { seed } }) =>
            typeof seed === "string" && ownerOf({ seed }) === owner && !urn.endsWith(`::${driverOf(bucket)}`),
        );
      }),
  },

  "existingAccount has a mistyped key": {
    error: /\[KeyRejected\] .*The key was not handed out/,
    applies: ({ stack }) =>
      stack.program.buckets
        .flatMap(accessesOf)
        .some(({ pastedKey }) => !isDeepStrictEqual(pastedKey?.given, pastedKey?.meant)),
  },

  "Pods hold an old key": {
    error: /\[(OldKeyHeld|RevertedKeyInUse)\]/,
    applies: mayFailForHolders,
  },

  "a key was revoked under Pods": { error: /\[OldKeyInUse\]/, applies: hasCutOffHolders },

  "a restarted workload is not available": {
    error: /\[WorkloadUnavailable\]/,
    applies: ({ keys }) => keys?.hasUnfinishedRollout === true,
  },

  "Pods hold the key that a released Secret would lose": {
    error: /\[RevertedKeyInUse\] .* keeps the component's key/,
    applies: releasesHeldSecret,
  },

  "another entry of the Secret has a copy of the old key": {
    error: new RegExp(`\\[SecretNotRotated\\] .*${copyEntry}`),
    applies: (run) => copiedKeys(run).length > 0,
  },

  "a Secret would get back a key that the user has disabled": {
    error: /\[OldKeyRejected\] .*now rejects/,
    applies: ({ stack }) => stack.disabledBackups.length > 0,
  },

  "a Secret would get back a rejected key that it had while the store was down": {
    error: /\[OldKeyRejected\] .*never seen to accept/,
    applies: ({ stack }) => JSON.stringify(stack.state).includes("isUnverified"),
  },

  "a Secret would get back a key whose overwrite an older state lacks": {
    error: /\[OldKeyRejected\] .*cannot try that key/,
    applies: ({ stack, before }) =>
      JSON.stringify(stack.state).includes("isUnverified") ||
      stack.state.some((entry) =>
        Object.entries(before.secrets.get(pathOf(entry)) ?? {}).some(
          (live) =>
            writerOf(live) === "bucket" && !JSON.stringify(entry.outputs["data"] ?? {}).includes(live[0]),
        ),
      ),
  },

  "the store has moved": {
    error:
      /\[(WrongStore|OtherOwner|BucketMissing|BucketNotFound|BucketAlreadyExists|UnsupportedFeature|SettingRejected|DriverCallFailed)\]/,
    applies: (run) => new Set(programsOf(run).map(({ store }) => store)).size > 1,
  },

  "a destroy or a refresh runs a program that names another store": {
    error: /\[WrongStore\]/,
    applies: ({ command, stack }) =>
      command.runProgram === true && stack.inForce.some(({ store }) => store !== stack.program.store),
  },

  "the administrator has deleted a role that gets another bucket": {
    error: /\[DriverCallFailed\] .*\n *UpdateBucketAccess: NOT_FOUND/,
    applies: ({ stack, before }) => {
      const existing = [...before.accounts].map((address) => partsOf(address)[1]);
      return listedAccounts(stack.state).some((account) => !existing.includes(account));
    },
  },

  "a bucket is missing": {
    error: /\[(BucketMissing|BucketNotFound)\]|\[DriverCallFailed\] .*\n *\w+: NOT_FOUND/,
    applies: (run) =>
      wanted(run).some(({ bucket, address }) => {
        if (address === undefined || run.after.buckets.has(address)) return false;
        return (
          (bucket.adopts && bucket.shares === undefined) ||
          earlier(run).some((each) => each.address === address)
        );
      }),
  },

  "--target or --run-program skips an AppBucket that changes between a key and a role": {
    error: /\[InvalidSecretContent\] .*--target/,
    applies: (run) => {
      const roles = (bucket: BucketSpec) =>
        accessesOf(bucket).map((each) => each.serviceAccount !== undefined);
      return run.stack.program.buckets.some(
        (bucket) =>
          (run.command.runProgram === true || ![undefined, bucket.slot].includes(run.command.target)) &&
          earlier(run).some(
            (each) => continues(bucket, each.bucket) && !isDeepStrictEqual(roles(bucket), roles(each.bucket)),
          ),
      );
    },
  },

  "--target deletes a bucket that the state gives to another resource too": {
    error: /\[OwnershipUnclear\] .*--target/,
    applies: ({ command, stack }) => {
      const ids = stack.state
        .filter(({ urn }) => urn.includes("cosi:Bucket::"))
        .map(({ outputs }) => outputs["bucketId"]);
      return command.target !== undefined && new Set(ids).size < ids.length;
    },
  },

  "somebody else has a bucket's name": {
    error: /\[(BucketAlreadyExists|OtherOwner)\]|not created by this driver/,
    applies: (run) =>
      [
        ...earlier(run).filter(({ bucket }) => owns(bucket)),
        ...wanted(run).filter(({ bucket }) => !bucket.adopts),
      ].some(
        ({ address }) =>
          address && run.before.buckets.has(address) && run.creators.get(address) !== run.stack.name,
      ),
  },

  "a claim and a core resource, or claims with different stack ids, request the same name": {
    error: /\[BucketAlreadyExists\] .*(another owner|an earlier deployment of this stack)/,
    applies: (run) =>
      [...wanted(run), ...keptNames(run)].some(
        ({ bucket, address }) =>
          !bucket.adopts && hasOtherOwner(run, address, [bucket.isClaim ? "stackId" : "seed"]),
      ),
  },

  "another claim has the name of a claim's object or of its Bucket object": {
    error: /\[ForeignObject\] Bucket(Claim)? \S+ (exists and )?belongs to the (stack|resource) /,
    applies: (run) =>
      wanted(run).some(({ bucket }) => {
        const others = earlier(run).flatMap((each) => (continues(bucket, each.bucket) ? [] : each.bucket));
        const objectName = ({ name, aliases }: BucketSpec) => logicalName(aliases[0] ?? name);
        const hasBucket = (other: BucketSpec) =>
          other.isClaim && bucket.bucket && other.bucket === bucket.bucket;
        // A claim keeps an explicit name that a revert has removed from the program.
        const hasKeptName = earlier(run).some(
          (each) =>
            others.includes(each.bucket) &&
            each.bucket.isClaim &&
            each.address &&
            partsOf(each.address)[1] === bucket.bucket,
        );
        return (
          bucket.isClaim &&
          (hasKeptName ||
            [...others, ...run.otherPrograms.flatMap(({ buckets }) => buckets)].some(hasBucket) ||
            others.some((other) => objectName(other) === objectName(bucket)))
        );
      }),
  },

  "a claim returns to its name from before a rename, without an alias": {
    error: /\[ForeignObject\] BucketClaim .* An earlier update renamed /,
    applies: (run) =>
      run.stack.inForce.length === 1 &&
      wanted(run).some(({ bucket }) =>
        earlier(run).some(
          ({ bucket: renamed }) =>
            renamed.isClaim &&
            renamed.aliases.includes(bucket.name) &&
            !bucket.aliases.includes(renamed.name),
        ),
      ),
  },

  "a revert keeps an explicit name that another resource requests again": {
    error: /\[DuplicateName\] (bucketName|name|existingBucketId) /,
    applies: (run) =>
      [
        ...keptNames(run).map(({ bucket }) => bucket.bucket),
        ...wanted(run).flatMap(({ bucket, address }) =>
          !bucket.bucket && address ? partsOf(address)[1] : [],
        ),
      ].some((name) => run.stack.program.buckets.some((other) => other.bucket === name)),
  },

  "an access has the first name of a renamed one, and rotates to the same generation": {
    // The error belongs to whichever of the two accesses Pulumi checks second.
    error:
      /\[DuplicateName\] name "\S+-r\d+-\w+" .*by the access \S+-renamed|-renamed\d* has a problem: \[DuplicateName\] name "\S+-r\d+-\w+"/,
    applies: ({ stack }) =>
      stack.program.buckets.some(({ slot, accesses: { second } }) => second?.name === `${slot}-main`),
  },

  "an access reads a second bucket, and keeps the write-only mode that it has copied from its class": {
    error: /\[InvalidArgument\] additionalBuckets.* allows only "wo"/,
    applies: ({ stack, keyLocations }) =>
      stack.program.buckets
        .flatMap(accessesOf)
        .some(
          (access) =>
            access.alsoReads !== undefined &&
            keyLocations.some(
              ({ key, access: name }) =>
                key.grantedAs.some(({ mode }) => mode === "wo") && continues(access, { name, aliases: [] }),
            ),
        ),
  },

  "a bucket has another owner than takeOwnershipFrom names": {
    error: /\[OwnershipNotTaken\]/,
    applies: (run) =>
      wanted(run).some(({ bucket: { takesFrom }, address }) => {
        if (takesFrom === undefined || address === undefined) return false;
        const owner = recordedOwner(run.before.buckets.get(address)) ?? "none";
        const isOwn = run.creators.get(address) === run.stack.name && !hasOtherOwner(run, address, ["seed"]);
        return takesFrom !== owner && !isOwn;
      }),
  },

  "the store lacks a setting": {
    error: /\[(UnsupportedFeature|SettingRejected)\]|INVALID_ARGUMENT/,
    applies: (run) =>
      wanted(run)
        .flatMap(({ bucket }) => declaredSettings(bucket))
        .some((setting) => !isSupported(setting, run.backends[run.stack.program.store])),
  },

  "an access would gain rights on a bucket without its record": {
    error: /\[RecordMissing\] .*(No access to it was granted|would gain rights on that bucket)/,
    applies: (run) => unconfirmed(run).some((address) => mayGainRights(run, address)),
  },

  "a bucket without its record would get a risky setting": {
    error: /\[RecordMissing\] .*The setting \w+ was not applied/,
    applies: (run) =>
      unconfirmed(run)
        .flatMap((address) => declarationsFor(address, programsOf(run), run.stack.state))
        .some(({ settings }) => settings.some((name) => !["tags", "empty"].includes(name))),
  },

  "a replacement would first delete a bucket without its record": {
    error: /\[RecordMissing\] .*It was not deleted for its replacement/,
    applies: (run) =>
      earlier(run).some(
        ({ bucket, address }) =>
          bucket.policy === "Delete" &&
          address &&
          hasLostRecord(run, address) &&
          successorOf(run, bucket) !== undefined &&
          !isKept(run, bucket),
      ),
  },

  "a replacement requests the name of a bucket without its record": {
    error: /\[BucketAlreadyExists\] .*was not created by this driver/,
    applies: (run) =>
      wanted(run).some(
        ({ address }) => address && hasLostRecord(run, address) && !isAlwaysKept(run, address),
      ),
  },

  "a store without tags cannot prove who created a bucket": {
    error: /no ownership record shows/,
    applies: (run) => run.backends[run.stack.program.store] === "plain",
  },

  "object lock would be removed, weakened, or added to a bucket without versioning": {
    error: /\[IrreversibleSetting\]|\[(DataProtected|SettingRejected)\] .*(objectLock|versioning)/,
    applies: (run) => [...earlier(run), ...wanted(run)].some((each) => isLocked(run, each)),
  },

  "a bucket with objects under retention would be deleted": {
    error: /cannot be emptied.*WORM/,
    applies: (run) =>
      earlier(run).some(
        (each) => each.bucket.policy === "Delete" && isLocked(run, each) && !isKept(run, each.bucket),
      ),
  },

  "the Driver loses its OIDC settings in the update that replaces the last role of a claim": {
    error: /\[UnsupportedFeature\] .*does not support roles/,
    applies: (run) =>
      !hasRoles(run.stack.program) &&
      earlier(run).some(
        ({ bucket }) => bucket.isClaim && accessesOf(bucket).some(({ serviceAccount }) => serviceAccount),
      ),
  },

  "the store cannot limit a key": {
    error: /\[UnsupportedFeature\] .*(prefix|allowDelete)/,
    applies: (run) =>
      run.backends[run.stack.program.store] === "garage" &&
      wanted(run).some(({ bucket }) => accessesOf(bucket).some(({ limit }) => limit !== undefined)),
  },

  "a bucket with objects would be deleted without emptyOnDelete": {
    error: /\[DriverCallFailed\] .*not empty/,
    applies: (run) =>
      earlier(run).some(
        ({ bucket }) =>
          bucket.policy === "Delete" && !bucket.settings.includes("empty") && !isKept(run, bucket),
      ),
  },

  "a resource would leave its retained data": {
    error: /\[DataLeftBehind\] .* its retained bucket/,
    applies: namesRetainedBucket,
  },

  "an entry of cosi:resumeData no longer fits the program or the store": {
    error: /\[DataNotResumable\]/,
    applies: ({ command }) => Object.keys(command.resumeData ?? {}).length > 0,
  },

  "an application would move to another bucket": {
    error: /\[DataLeftBehind\]|\[DataProtected\] .* (takes its place|is new\.)/,
    applies: mayLeaveData,
  },

  "the revert of a new name would stay on the new bucket": {
    error: /\[DataLeftBehind\] .* keeps the name/,
    applies: mayKeepName,
  },

  "a replacement would delete protected data": {
    error: /\[DataProtected\]/,
    applies: (run) =>
      replaced(run).some(
        ([bucket, later]) => bucket.policy === "Delete" && (bucket.protectData || later.policy === "Retain"),
      ),
  },

  "a replacement would delete data in another store than the state records": {
    error: /\[DataProtected\] .*(changes the store's address|at another address than the state records)/,
    applies: (run) =>
      programsOf(run).some(({ store }) => store !== run.stack.program.store) &&
      replaced(run).some(([bucket]) => bucket.policy === "Delete"),
  },

  "a replacement needs the name of a retained bucket": {
    error: /\[BucketNameInUse\]/,
    applies: (run) =>
      replaced(run).some(([bucket, later]) => {
        const isSameName =
          later.bucket === bucket.bucket &&
          (bucket.bucket !== undefined || bucket.parameter === later.parameter);
        return isSameName && !later.adopts && [bucket.policy, later.policy].includes("Retain");
      }),
  },

  "a resource stops adopting the bucket whose name it requests": {
    error: /\[BucketNameInUse\] .*because of existingBucketId\./,
    applies: (run) =>
      earlier(run).some(({ bucket }) => bucket.adopts && successorOf(run, bucket)?.adopts === false),
  },

  "a retained bucket was created with other parameters": {
    error: /\[BucketAlreadyExists\] .*parameters/,
    applies: (run) =>
      wanted(run).some(
        ({ bucket, address }) =>
          address && run.before.buckets.has(address) && !bucket.adopts && !isAlwaysKept(run, address),
      ),
  },

  "a setting puts the objects of another stack's bucket at risk": {
    error: /\[DataProtected\] .*its owner is/,
    applies: (run) =>
      wanted(run).some(
        ({ bucket, address }) =>
          bucket.protectData &&
          declaredSettings(bucket).some(
            ({ exposes, discloses, expires }) => exposes ?? discloses ?? expires,
          ) &&
          address &&
          hasOtherOwner(run, address, ["seed", "stackId"]),
      ),
  },

  "an expiry loses its filter": {
    error: /\[DataProtected\] .*has lost its filter/,
    applies: (run) =>
      earlier(run).some(({ bucket }) => wanted(run).some((later) => losesFilter(bucket, later.bucket))),
  },

  "a Deny statement of an existing bucket would be lost": {
    error: /\[DataProtected\] .*Deny/,
    applies: (run) =>
      wanted(run).some(
        ({ bucket, address }) =>
          bucket.protectData &&
          bucket.settings.some((name) => fieldOf(name) === "policy") &&
          address &&
          run.before.buckets.get(address)?.documents.policy?.includes('"Deny"'),
      ),
  },
};

export function isCausedByFault(run: Run): boolean {
  return explains(faults, run);
}

export function isForeseen(run: Run): boolean {
  return explains(reasons, run);
}

function explains(table: Readonly<Record<string, Reason>>, run: Run): boolean {
  return Object.values(table).some(({ error, applies }) => error.test(run.result.output) && applies(run));
}

/** The buckets that the error asks the user to confirm, and that need a confirmation. */
function unconfirmed(run: Run): Address[] {
  const [, name] = /error: .*PULUMI_COSI_ACCEPT_BUCKET=([\w-]+)/s.exec(run.result.output) ?? [];
  return [...run.before.buckets.keys()].filter(
    (address) =>
      partsOf(address)[1] === name && hasLostRecord(run, address) && !run.stack.accepted.has(address),
  );
}

/** True if the bucket's record names none of the stack's Drivers (`seed`) or CRD resources (`stackId`). */
function hasOtherOwner(
  run: Run,
  address: Address | undefined,
  ids: readonly ("seed" | "stackId")[],
): boolean {
  const owner = address && recordedOwner(run.before.buckets.get(address));
  const seeds = run.stateAfter.flatMap(({ outputs }) => ids.map((id) => outputs[id]));
  return (
    owner !== undefined && !seeds.some((seed) => typeof seed === "string" && ownerOf({ seed }) === owner)
  );
}

/** The old and the new declaration of each owned bucket that the run can replace. */
function replaced(run: Run): [earlier: BucketSpec, later: BucketSpec][] {
  return earlier(run).flatMap(({ bucket }) => {
    const later = successorOf(run, bucket);
    return later === undefined || !owns(bucket) || isKept(run, bucket) ? [] : [[bucket, later]];
  });
}

/** True if every program in force declares the bucket, and the run keeps that resource. */
function isAlwaysKept(run: Run, address: Address): boolean {
  const { inForce, state } = run.stack;
  const keeps = (program: Program) =>
    declarationsFor(address, [program], state).some((each) => !each.adopts && isKept(run, each));
  return inForce.length > 0 && inForce.every(keeps);
}

function isLocked({ before }: Run, { bucket, address }: Declared): boolean {
  const stored = address && before.buckets.get(address)?.documents["object-lock"];
  return stored !== undefined || bucket.settings.some((name) => fieldOf(name) === "objectLock");
}

function isKept(run: Run, bucket: BucketSpec): boolean {
  const later = successorOf(run, bucket);
  return later !== undefined && !changesIdentity(bucket, later) && !isForced(run, later);
}

/** The earlier declarations whose explicit name the program has removed. Their resources keep that name. */
function keptNames(run: Run): Declared[] {
  return earlier(run).filter(
    ({ bucket }) =>
      bucket.bucket !== undefined &&
      wanted(run).some(({ bucket: later }) => later.bucket === undefined && later.slot === bucket.slot),
  );
}

function earlier({ stack }: Run): Declared[] {
  return stack.inForce.flatMap((program) =>
    program.buckets.map((bucket) => ({ bucket, address: addressOf(program, bucket, stack.state) })),
  );
}

function wanted({ stack: { program, state }, command }: Run): Declared[] {
  if (command.command !== "up") return [];
  return program.buckets.map((bucket) => ({ bucket, address: addressOf(program, bucket, state) }));
}
