import { isDeepStrictEqual } from "node:util";
import type { StateResource } from "../executors/executor";
import type { Secrets } from "../stores/test-cluster";
import { knownFaults } from "./known-faults";
import { accessesOf, namespaceOf } from "./program";
import {
  keyEntries,
  isForeign,
  keyIn,
  loginsIn,
  ownEntries,
  writerOf,
  writers,
  type Data,
  type Writer,
} from "./secret-entries";
import { isConclusive, isFullUpdate, partsOf, type Run } from "./world";

/** What others write into a Secret that a component has. */
export const outsideEdits = {
  value: { SESSION_KEY: "foreign-session" },
  key: { AWS_ACCESS_KEY_ID: "foreign-later-id", AWS_SECRET_ACCESS_KEY: "foreign-later-key" },
};

/** Starts the name of each Secret with `adoptSecret`. */
export const existingPrefix = "existing-";

export const backupSuffix = "-before-adoption";

/** What must hold for the Secrets that components share with others. */
export const adoptionInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"a shared Secret keeps the latest values of others, and has only those once it is released"(run) {
    const { before, after, stateAfter } = run;
    for (const [path, earlier] of sharedIn(before.secrets)) {
      const [data = {}, backup] = [after.secrets.get(path), after.secrets.get(path + backupSuffix)];
      const foreign = foreignValues(before.secrets, path);
      for (const [key, value] of Object.entries(foreign)) {
        const mayBeOverwritten = isKeyEntry(key) && !isForeign(data[key]);
        if ((mayBeOverwritten ? backup : data)?.[key] !== value) yield `${path} lost its ${key}`;
      }
      if (!Object.values(backup ?? {}).every(isForeign))
        yield `the backup of ${path} has a component's value`;
      if (!isConclusive(run) || stateAfter.some((entry) => pathOf(entry) === path)) continue;
      const orphans = Object.entries(earlier).filter((entry) => {
        const kind = writerOf(entry);
        return kind !== undefined && data[entry[0]] === entry[1] && isOutOfReach(run, path, kind);
      });
      const expected = { ...foreign, ...Object.fromEntries(orphans) };
      if (!isDeepStrictEqual(data, expected)) yield `${path} was released with ${JSON.stringify(data)}`;
      if (isOutOfReach(run, path, "bucket") && isDeepStrictEqual(data, earlier)) continue;
      if (after.secrets.has(path) && Object.keys(expected).length === 0)
        yield `${path} remains, and is empty`;
      if (backup !== undefined && !orphans.some((entry) => writerOf(entry) === "bucket"))
        yield `the backup of ${path} remains`;
    }
  },

  *"a Secret that stays in the state keeps its component's key"({ before, after, stateAfter, result }) {
    if (result.status === "killed") return;
    for (const path of secretsOf("bucket", stateAfter)) {
      const [was, is] = [before, after].map(({ secrets }) => isForeign(keyIn(secrets.get(path)).id));
      const hasRole = after.secrets.get(path)?.["AWS_ROLE_ARN"] !== undefined;
      if (is && !was && !hasRole) yield `${path} has the key from before its adoption`;
    }
  },

  *"each component of a shared Secret writes and removes only its own entries"(run) {
    const { stack, before, after, stateAfter, result } = run;
    for (const [path, data] of sharedIn(after.secrets)) {
      for (const kind of writers) {
        const [was, is] = [before, after].map(({ secrets }) => loginsIn(secrets.get(path))[kind]);
        const stays = secretsOf(kind, stateAfter).includes(path);
        if (stays && was !== undefined && is === undefined && result.status !== "killed")
          yield `${path} lost the login of its ${kind}`;
        const left = Object.entries(data).filter((entry) => writerOf(entry) === kind);
        if (!stays && left.length > 0 && isConclusive(run) && !isOutOfReach(run, path, kind))
          yield `${path} keeps ${left.map(([name]) => name).join(", ")} of a ${kind} that has left`;
      }
    }
    const joined = stack.program.database?.adoptedSecret;
    if (joined === undefined || !isFullUpdate(run)) return;
    const [account = ""] = loginsIn(after.secrets.get(`${stack.name}/${joined}`)).database?.split(" ") ?? [];
    if (!stateAfter.some(({ outputs }) => outputs["accountId"] === account))
      yield `${joined} lacks the current login of its database`;
  },

  *"a component with standardEntries: false writes only its secretKeys"(run) {
    const { stack, after } = run;
    for (const bucket of isFullUpdate(run) ? stack.program.buckets : []) {
      for (const access of accessesOf(bucket).filter(({ hasOwnEntries }) => hasOwnEntries)) {
        const path = `${namespaceOf(stack.name, bucket, access)}/${access.adoptedSecret ?? ""}`;
        for (const entry of Object.entries(after.secrets.get(path) ?? {}))
          if (writerOf(entry) === "bucket" && !(entry[0] in ownEntries)) yield `${path} has ${entry[0]}`;
      }
    }
  },

  *"a run that revokes a key leaves it in no shared Secret that the state lacks"(run) {
    const { before, after, stateAfter } = run;
    const revoked = [...before.accounts].filter((account) => !after.accounts.has(account));
    for (const [path, data] of sharedIn(after.secrets)) {
      if (secretsOf("bucket", stateAfter).includes(path) || isOutOfReach(run, path, "bucket")) continue;
      if (revoked.some((account) => partsOf(account)[1] === keyIn(data).id))
        yield `${path} keeps a revoked key`;
    }
  },

  *"the application's old key is never deleted, and is not restored once the user has disabled it"(run) {
    const { stack, before, after, result } = run;
    for (const account of before.accounts)
      if (isForeign(partsOf(account)[1]) && !after.accounts.has(account)) yield `${account} was deleted`;
    // A failed step would keep a leaked key valid, so a new trigger only warns.
    const triggers = ({ buckets }: Run["stack"]["program"]) =>
      buckets.flatMap(accessesOf).reduce((sum, { rotations }) => sum + rotations, 0);
    const mayBeTriggered = stack.inForce.some((each) => triggers(each) !== triggers(stack.program));
    if (mayBeTriggered && /warning: .*\[OldKeyRejected\]/.test(result.output)) return;
    for (const { path, secret } of stack.disabledBackups) {
      const [was, is] = [before, after].map(({ secrets }) =>
        Object.values(secrets.get(path) ?? {}).includes(secret),
      );
      if (is && !was) yield `${path} got its disabled key back`;
    }
  },
};

/** Forgets the disabled keys that are no longer in a backup. A later adoption finds them rejected, like another service's. */
export function recordBackups({ stack, after }: Run): void {
  stack.disabledBackups = stack.disabledBackups.filter(({ path, secret }) =>
    Object.values(after.secrets.get(path + backupSuffix) ?? {}).includes(secret),
  );
}

/** True if others have written their key into a Secret of the state, and the run has no refresh that would notice it. */
export function isEditUnseen({ command, stack, before, after }: Run, path: string): boolean {
  const hasLaterKey = ({ secrets }: Run["before"]) =>
    secrets.get(path)?.["AWS_ACCESS_KEY_ID"] === outsideEdits.key.AWS_ACCESS_KEY_ID;
  return !command.refresh && stack.state.map(pathOf).includes(path) && [before, after].every(hasLaterKey);
}

/** True if the run releases a Secret that would get an earlier key back, while Pods have another one. */
export function releasesHeldSecret({ stack, command, before, keys }: Run): boolean {
  const declared = (command.command === "destroy" ? [] : stack.program.buckets).flatMap((bucket) =>
    accessesOf(bucket).map(
      (access) => `${namespaceOf(stack.name, bucket, access)}/${access.adoptedSecret ?? ""}`,
    ),
  );
  const isHeld = [...(keys?.holdersBefore ?? []), ...(keys?.holdersAfter ?? [])].some(
    ({ login }) => !isForeign(login),
  );
  const isReleased = (path: string) => before.secrets.has(path + backupSuffix) && !declared.includes(path);
  return isHeld && stack.state.map(pathOf).some(isReleased);
}

function sharedIn(secrets: Secrets): [path: string, data: Data][] {
  return [...secrets].filter(([path]) => path.includes(`/${existingPrefix}`) && !path.endsWith(backupSuffix));
}

function isOutOfReach(run: Run, path: string, kind: Writer): boolean {
  return (
    knownFaults.importOrphansSecret.explains(run, path, kind) ||
    knownFaults.importHidesNewWriter.explains(run, path) ||
    !path.startsWith(run.stack.name)
  );
}

function isKeyEntry(name: string): boolean {
  return keyEntries.flat().some((entry) => entry === name);
}

/** The Secrets that the state has for one kind of component. */
export function secretsOf(kind: Writer, state: readonly StateResource[]): string[] {
  return state
    .filter(({ urn }) => urn.includes(":Secret::") && urn.includes(":AppDatabase") === (kind === "database"))
    .map(pathOf);
}

function foreignValues(secrets: Secrets, path: string): Data {
  const entries = [path + backupSuffix, path].flatMap((each) => Object.entries(secrets.get(each) ?? {}));
  return Object.fromEntries(entries.filter((entry) => writerOf(entry) === undefined));
}

export function pathOf({ outputs }: StateResource): string {
  return [outputs["namespace"], outputs["name"]].join("/");
}
