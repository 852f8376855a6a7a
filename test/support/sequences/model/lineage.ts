// What a refresh and a destroy must do about the keys that the state and the store disagree on.
import { knownFaults } from "./known-faults";
import {
  isConclusive,
  isFullUpdate,
  isLeftToUser,
  partsOf,
  waitingAccounts,
  type Key,
  type Run,
} from "./world";

/** Each yields its violations. */
export const lineageInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"after `up --refresh` or destroy, exactly the current, waiting and deliberately kept keys are valid"(run) {
    const { stack, command, after, keyLocations, stateAfter } = run;
    if (!isConclusive(run) || (isFullUpdate(run) && command.refresh !== true) || command.unreachable) return;
    const isCurrent = (key: Key) => keyLocations.some((handout) => handout.key === key);
    for (const [key, rights] of after.rights) {
      if (key.stack !== stack.name || Object.keys(rights).length === 0) continue;
      if (knownFaults.importOrphansKey.explains(key)) continue;
      const isListed = isCurrent(key) || waitingAccounts(stateAfter).includes(key.accessKeyId);
      // The tokens of a ServiceAccount also work with its current role.
      if (isListed || (key.role !== undefined && !after.roles.has(key.account))) continue;
      if (key.isRevived || !(key.isLeftToUser || isLeftToUser(run, key.accessKeyId)))
        yield `a key of ${key.account} still works`;
    }
    for (const { key, access, place } of keyLocations) {
      const hasBucket = Object.keys(after.rights.get(key) ?? {}).length > 0 || key.lostBuckets.size > 0;
      if (key.isDeleted && !key.isDisabled && !hasBucket) yield `the ${place} of ${access} keeps a dead key`;
    }
  },

  *"`status` agrees with the keys that work"({ result, after, stack, keyLocations, backends }) {
    const { reported } = result;
    for (const [key, rights] of reported === undefined ? [] : after.rights) {
      // Only on MinIO is the access key ID the account's.
      if (key.stack !== stack.name || key.role || backends[partsOf(key.account)[0]] !== "minio") continue;
      const works = Object.keys(rights).length > 0;
      const listed = reported?.find(({ account }) => account === key.accessKeyId);
      if (
        works &&
        listed === undefined &&
        !knownFaults.importOrphansKey.explains(key) &&
        !key.isLeftToUser &&
        !isLeftToUser({ result }, key.accessKeyId)
      )
        yield `it omits ${key.account}`;
      if (!keyLocations.some((handout) => handout.key === key) || key.lostBuckets.size > 0) continue;
      if (listed?.atStore !== "unknown" && works !== (listed?.atStore === "works"))
        yield `it says that ${key.account} is ${String(listed?.atStore)}`;
    }
  },

  *"a disabled account is reported, and stays disabled"({ command, result, after, stack }) {
    for (const [key, rights] of after.rights) {
      if (!key.isDisabled || key.stack !== stack.name) continue;
      if (Object.keys(rights).length > 0) yield `${key.account} works again`;
      if (command.refresh && !result.output.includes(`has disabled account ${key.accessKeyId}`))
        yield `${key.account} is not reported`;
    }
  },
};
