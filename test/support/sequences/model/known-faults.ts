// Every exemption that lets a run lose an object, widen access, or forget or end a key. Each names the place where the
// manual describes it, and has a sequence that fails without it. known-faults.test.ts checks both.
import { isDeepStrictEqual } from "node:util";
import { decodeState } from "../../../../provider/pulumi/state-properties";
import type { BucketView } from "../stores/test-store";
import { elements } from "../stores/xml";
import type { BucketSpec } from "./program";
import { isDisposable, wasDeclaredBeforeFailure, isForcedOnPurpose } from "./replacements";
import { covers } from "./rights";
import { keyIn, type Writer } from "./secret-entries";
import { declarationsFor, partsOf, type Address, type Key, type Run, isAccountOf } from "./world";

interface Exemption {
  /** A sequence that shows the fault on fake stores. */
  readonly sequence: string;
  /** True if this fault explains what an invariant has found. */
  readonly explains: (...facts: never[]) => boolean;
}

interface KnownFault extends Exemption {
  /** The bold sentence that starts the entry in docs/known-faults.md. */
  readonly entry: string;
}

interface KnownLimit extends Exemption {
  /** The page and the section. */
  readonly page: string;
}

export const knownFaults = {
  rotationOpensNamesake: {
    entry: "A rotation gives a new key for a bucket that may be someone else's.",
    sequence: `minio minio
      staging add slot=a access=rw; staging up; staging admin-recreate slot=a; staging rotate slot=a; staging up`,
    explains({ stack, command, before, after, result }: Run, key: Key, address: Address) {
      const hadRights = [...before.rights].some(
        ([old, rights]) =>
          old.stack === key.stack &&
          // `--replace` of an access starts a new lineage.
          (old.lineage === key.lineage || command.role !== undefined) &&
          covers(rights[address], after.rights.get(key)?.[address] ?? []),
      );
      const warning = new RegExp(
        `warning: .*\\[RecordMissing\\] Bucket ${partsOf(address)[1]} .*The stack's keys can open it`,
      );
      return stack.namesakes.has(address) && hadRights && warning.test(result.output);
    },
  },

  harmlessSettingReachesNamesake: {
    entry: "A setting that puts no object at risk is written to a bucket that may be someone else's.",
    sequence: `minio minio
      staging add slot=a; staging up; staging admin-recreate slot=a configured
      staging set slot=a setting=tags; staging up`,
    explains({ stack, before, after }: Run, address: Address) {
      const [was, is] = [before.buckets.get(address), after.buckets.get(address)];
      return stack.namesakes.has(address) && was !== undefined && is !== undefined && isHarmless(was, is);
    },
  },

  confirmationOutlastsBucket: {
    entry: "A confirmation also covers a later bucket of the same name.",
    sequence: `minio minio
      staging add slot=a; staging up; staging admin-overwrite-tags slot=a; staging up-confirming slot=a
      staging admin-recreate slot=a; staging set slot=a setting=expire-all; staging up`,
    explains: ({ stack }: Run, address: Address) =>
      stack.namesakes.has(address) && stack.confirmedNames.has(address),
  },

  oldKeyOpensNewBucket: {
    entry: "An old key opens a new bucket of the same name.",
    sequence: `minio minio
      staging add slot=a bucket=photos access=rw; staging up; staging admin-delete slot=a
      production add slot=a bucket=photos; production up`,
    explains: (key: Key, address: Address) => key.lostBuckets.has(address),
  },

  importOrphansKey: {
    entry: "The import of an older state can leave a key valid without a warning.",
    sequence: `minio minio
      staging add slot=a; staging up; staging toggle-access slot=a mode=rw; staging up
      staging import-and-destroy age=1`,
    explains: (key: Key) => key.isOrphaned === true,
  },

  importOrphansSecret: {
    entry: "The import of an older state can leave a key valid without a warning.",
    sequence: `minio minio
      staging add slot=b; staging up; staging add slot=a app; staging toggle-adopted-secret slot=a; staging up
      staging import-and-destroy age=1`,
    /** @param path An adopted Secret that still has the key of that kind of component. */
    explains: ({ stack }: Run, path: string, kind: Writer) => stack.forgottenSecrets.has(`${kind} ${path}`),
  },

  importHidesNewWriter: {
    entry: "The import of a state from before a rename can leave a component's entries in an adopted Secret.",
    sequence: `minio minio
      staging add slot=a app; staging toggle-adopted-secret slot=a; staging up; staging rename slot=a; staging up
      staging import-and-destroy age=1`,
    /** @param path An adopted Secret that still has a component's key. */
    explains: ({ stack, before }: Run, path: string) =>
      stack.handedOverSecrets.has(path) &&
      // With an alias, the imported state would have the access of that key.
      [...before.rights.keys()].some(
        ({ accessKeyId, isOrphaned }) =>
          isOrphaned === true && accessKeyId === keyIn(before.secrets.get(path)).id,
      ),
  },

  failedMoveNamesKeyOnce: {
    entry: "A key that an access leaves in another store may be named only by a failed update.",
    sequence: `minio minio
      staging add slot=a app; staging add slot=b app; staging up; staging move-store copy=tags; staging up-accepting-store
      staging rotate slot=b; staging up; staging move-store; staging up-accepting-store`,
    explains({ command, result, keyLocations }: Run, account: Address) {
      const warning = `[WrongStore] This access has moved, and the keys of account ${partsOf(account)[1]} `;
      // At a `WrongStore` stop, the Secret of the moved access can still have the old key. So can a workload whose
      // rollout has failed.
      const isReplaced =
        command.failsRollout === true ||
        result.output.includes("error: [WrongStore] ") ||
        !keyLocations.some(({ key }) => key.account === account);
      return result.status !== "succeeded" && result.output.includes(warning) && isReplaced;
    },
  },

  revertOfTakeover: {
    entry: "The revert of a takeover can delete the bucket.",
    sequence: `minio minio
      staging add slot=b access=wo; staging up; production add slot=a bucket=photos; production up
      staging admin-delete slot=b; staging take-ownership slot=c unprotected bucket=photos from=owner delete=emptying
      staging rotate slot=b; staging up-accepting-store`,
    // Only the failed update has declared the bucket, although it existed before.
    explains: (run: Run, address: Address) =>
      !wasDeclaredBeforeFailure(run, address) &&
      declarationsFor(address, run.stack.inForce.slice(1), run.stack.state).some(isDisposable),
  },
} satisfies Record<string, KnownFault>;

/** The limits that the manual describes with their feature. */
export const knownLimits = {
  /** Without a preview, Pulumi deletes a bucket along with its `replaceWith` before it sends a new policy. */
  policyArrivesLate: {
    page: "docs/deletion-reference.md#limits-of-protectdata",
    sequence: `minio minio
      staging add slot=a bucket=photos delete=emptying unprotected; staging add slot=b delete=emptying unprotected
      staging replace-with slot=b of=a; staging up
      staging change-parameter slot=a parameter=unversioned; staging toggle-policy slot=b; staging up skip-preview`,
    explains(run: Run, earlier: BucketSpec, later: BucketSpec) {
      const isLinked = isDisposable(earlier) && earlier.replaceWith !== undefined;
      return isLinked && run.command.skipPreview === true && isForcedOnPurpose(run, later);
    },
  },

  /** Removing an explicit name keeps it. If the old bucket is disposable, the revert only prints the name to set. */
  revertKeepsExplicitName: {
    page: "docs/recovery-reference.md#revert-a-replacement-or-a-removal",
    sequence: `minio minio
      staging add slot=a app unprotected delete=emptying; staging up
      staging change-bucket slot=a bucket=photos; staging up-failing-rollout`,
    explains(run: Run, address: Address) {
      const { inForce } = run.stack;
      if (!inForce.some(({ buckets }) => buckets.some(({ policy }) => policy === "Delete"))) return false;
      const [, bucket] = partsOf(address);
      const attempts = run.reverts?.failed.filter(({ reverts }) => reverts !== undefined) ?? [];
      return [run, ...attempts].some(({ result }) =>
        ["name", "Name"].some((input) => result.output.includes(`${input}: "${bucket}".`)),
      );
    },
  },

  /** Nothing is left of a renamed component that shows the first name of its Secret. The run must print that name. */
  revertLosesSecretName: {
    page: "docs/recovery-reference.md#revert-a-replacement-or-a-removal",
    sequence: `minio minio
      staging add slot=b; staging add slot=a app delete=emptying; staging up; staging rename slot=a alias; staging up
      staging remove slot=a; staging remove slot=b; staging up-failing-step at=2 of=bucket on=delete then=revert`,
    explains({ result, stack }: Run, path: string) {
      const [, name = ""] = path.split("/");
      const isGone = !stack.state.some(({ outputs }) => decodeState(outputs)["logicalName"] === name);
      const warning = new RegExp(`warning: .*\\[NameRequired\\].* secretName: "${name}"`);
      return isGone && warning.test(result.output);
    },
  },

  /** The reply to a revoke was lost, so the state keeps a key that may be dead. The run must warn of that. */
  revokeMayHaveSucceeded: {
    page: "docs/recovery-reference.md#revert-a-replacement-or-a-removal",
    sequence: `minio minio
      staging add slot=a access=rw; staging up; staging remove slot=a; staging up-in-outage at=1 lost-reply then=revert`,
    explains({ outage }: Run["command"], { output }: Run["result"], key: Key) {
      const warnings = [...output.matchAll(/access (\S+): The key may already be revoked/g)];
      return (
        outage?.losesReply === true && warnings.some(([, name = ""]) => isAccountOf(key.accessKeyId, name))
      );
    },
  },

  /** The access was deleted first, so no later call is left in which to wait for the restart. The run must warn of that. */
  restartIsUnchecked: {
    page: "docs/rotation-reference.md#how-workloads-restart",
    sequence: `minio minio
      staging add-claim slot=a access=rw; staging up-once; staging start-pods of=a kind=recreate; staging up-replace slot=a`,
    explains: ({ result: { output } }: Run, workload: string) =>
      output.includes("[AccessInterrupted]") &&
      new RegExp(`\\[RestartUnchecked\\] .*/${workload}\\b.* does not wait for this restart`).test(output),
  },

  /** After a failed replacement, the next one can delete the access first. The run warns of that. */
  gapAfterFailedReplacement: {
    page: "docs/rotation-reference.md#other-edits-that-replace-a-key",
    sequence: `minio minio
      staging declare-drivers; staging add slot=a unprotected app bucket=photos delete=emptying; staging up-once
      staging change-driver slot=a to=next; staging up-in-outage at=1 lost-reply then=edit
      staging change-driver slot=a to=first; staging up-without-store store=first`,
    explains: ({ stack }: Run) => stack.inForce.length > 1,
  },

  /** `--replace` hides from the provider that a resource has adopted the bucket until this update. */
  optionHidesFormerAdopter: {
    page: "docs/deletion-reference.md#when-data-in-use-can-be-deleted",
    sequence: `minio minio
      staging add slot=a delete=emptying; staging share slot=c of=a; staging up
      staging remove slot=a; staging add slot=c bucket=photos; staging up-replace slot=c`,
    explains: ({ command }: Run) => command.replace !== undefined,
  },
} satisfies Record<string, KnownLimit>;

/** True if the change adds no rule, lock, notification, policy or ownership record, and ends no object, versioning or Deny. */
function isHarmless(before: BucketView, after: BucketView): boolean {
  const { lifecycle = "", notification = "", policy, tagging = "", versioning = "" } = after.documents;
  const earlier = before.documents;
  const isKept = (items: readonly string[], document = "") => items.every((item) => document.includes(item));
  return (
    isDeepStrictEqual(before.objects, after.objects) &&
    isKept(elements(lifecycle, "Rule"), earlier.lifecycle) &&
    isKept(elements(notification, "QueueConfiguration"), earlier.notification) &&
    (versioning.includes("Enabled") || earlier.versioning?.includes("Enabled") !== true) &&
    after.documents["object-lock"] === earlier["object-lock"] &&
    (policy === earlier.policy || (policy === undefined && earlier.policy?.includes('"Deny"') === false)) &&
    !tagging.includes("<Key>cosi-driver<")
  );
}
