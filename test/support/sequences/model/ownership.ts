// Which buckets a stack may use, and what it must stop for on a bucket without an ownership record.
import { recordedOwner } from "../stores/test-store";
import { knownFaults } from "./known-faults";
import { accessesOf, bucketIn, continues, owns, type Terms } from "./program";
import { isResumed } from "./retained-data";
import { covers, rightsOf } from "./rights";
import {
  addressOf,
  declarationsFor,
  partsOf,
  programsOf,
  type Address,
  type Key,
  type Observation,
  type Run,
} from "./world";

/** Each yields its violations. */
export const ownershipInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"a grant that stops for a missing record leaves the access its working key"(run) {
    const { stack, command, result, before, after, keyLocations } = run;
    // `--replace` of a claim's bucket asks Pulumi to revoke the keys first. The error has to say that.
    const replacesClaim =
      command.role === undefined && bucketIn(stack.program, command.replace)?.isClaim === true;
    if (
      replacesClaim &&
      /\[RecordMissing\] .*The old key of access \S+ is already revoked/.test(result.output)
    )
      return;
    const [, name] =
      /error: .*\[RecordMissing\] Bucket (\S+) .*(?:was granted|would gain)/.exec(result.output) ?? [];
    const opens = ({ rights }: Observation, key: Key) =>
      Object.keys(rights.get(key) ?? {}).some((address) => partsOf(address as Address)[1] === name);
    for (const access of stack.program.buckets.flatMap(accessesOf)) {
      const keys = keyLocations.flatMap((each) =>
        continues(access, { name: each.access, aliases: [] }) ? each.key : [],
      );
      if (keys.some((key) => opens(before, key)) && !keys.some((key) => opens(after, key)))
        yield `${access.name} has no working key`;
    }
  },
};

/** True if the stack created the bucket, the user has accepted it, or the program adopts it by name. */
export function mayUse(run: Run, address: Address): boolean {
  const { stack, creators, before } = run;
  if (!before.buckets.has(address) || creators.get(address) === stack.name) return true;
  if (isResumed(run, address)) return true;
  if (stack.accepted.has(address) || knownFaults.confirmationOutlastsBucket.explains(run, address))
    return true;
  return declarationsFor(address, programsOf(run), stack.state).some(({ adopts }) => adopts);
}

/** True if the stack owns a bucket of this name, and the store has one without an ownership record. */
export function hasLostRecord({ stack, before, backends }: Run, address: Address): boolean {
  const bucket = before.buckets.get(address);
  if (bucket === undefined || !declarationsFor(address, stack.inForce, stack.state).some(owns)) return false;
  // The sequences do not read Garage's records.
  return backends[partsOf(address)[0]] === "minio"
    ? recordedOwner(bucket) === undefined
    : stack.namesakes.has(address);
}

/** True unless each access that the program declares for the bucket has a working key with its declared rights there. */
export function mayGainRights(run: Run, address: Address): boolean {
  const { stack, command, before, keyLocations } = run;
  const { program, state } = stack;
  return program.buckets.some((bucket) =>
    accessesOf(bucket).some((access) => {
      const other = bucketIn(program, access.alsoReads);
      const isAdditional = other !== undefined && addressOf(program, other, state) === address;
      if (!isAdditional && addressOf(program, bucket, state) !== address) return false;
      const terms: Terms = isAdditional ? { ...access, mode: "ro" } : access;
      const hasRights = keyLocations.some(
        ({ key, place, access: name }) =>
          place === "outputs" &&
          continues(access, { name, aliases: [] }) &&
          covers(before.rights.get(key)?.[address], rightsOf(terms)) &&
          // No probe sees the right to set a retention.
          (terms.limit !== "backup" || key.grantedAs.at(-1)?.limit === "backup"),
      );
      // `--replace` hides the old key from the provider.
      return !hasRights || command.replace !== undefined;
    }),
  );
}
