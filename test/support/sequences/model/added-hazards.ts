// The expiries and the public access that an adopter has added to a bucket without any. The model follows them only
// while nothing else happens to the stack or the bucket, because each such event can be a reason for them to stay.
import { isDeepStrictEqual } from "node:util";
import { declaredSettings, type BucketSpec } from "./program";
import { hazardsOf } from "./settings";
import { declarationsFor, hasMoved, isConclusive, isFullUpdate, type Address, type Run } from "./world";

const hasHazard = (bucket: BucketSpec) =>
  declaredSettings(bucket).some(({ exposes, expires }) => exposes === true || expires !== undefined);

export const addedHazardInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"the expiry or public access that an adopter added ends when an update removes it, and not in a destroy"(
    run,
  ) {
    if (!isConclusive(run) || !isPlain(run)) return;
    const { stack, before, after, stateAfter } = run;
    for (const [address, documents] of stack.addedHazards) {
      if (!isDeepStrictEqual(before.buckets.get(address)?.documents, documents)) continue;
      if (!isFullUpdate(run)) {
        // The bucket's owner may be in the stack too, and delete it or record its release in the tags.
        const left = after.buckets.get(address)?.documents ?? documents;
        if (left.lifecycle !== documents.lifecycle || left.policy !== documents.policy)
          yield `the destroy has changed the settings of ${address}`;
        continue;
      }
      if (declarationsFor(address, [stack.program], stateAfter).length > 0 || hasMoved(run, address))
        continue;
      for (const hazard of hazardsOf(after.buckets.get(address))) yield `${address} keeps ${hazard}`;
    }
  },
};

export function recordAddedHazards(run: Run): void {
  const { stack, before, after } = run;
  const isClean = isFullUpdate(run) && isPlain(run);
  const isRepeated = isClean && isDeepStrictEqual(stack.inForce, [stack.program]);
  if (!isRepeated) stack.addedHazards.clear();
  if (!isClean) return;
  for (const [address, bucket] of after.buckets) {
    const earlier = before.buckets.get(address)?.documents;
    if (earlier === undefined || (earlier.lifecycle ?? earlier.policy) !== undefined) continue;
    if (hazardsOf(bucket).length > 0 && isOnlyAdopted(run, address))
      stack.addedHazards.set(address, bucket.documents);
  }
}

function isOnlyAdopted({ stack, stateAfter }: Run, address: Address): boolean {
  const declared = declarationsFor(address, [stack.program], stateAfter).filter(hasHazard);
  return declared.length > 0 && declared.every(({ adopts, takesFrom }) => adopts && takesFrom === undefined);
}

/** True if the run starts from a complete update, and has no fault and no override. */
function isPlain({ stack, command }: Run): boolean {
  const { target, replace, wrongShell, unreachable, acceptStore, confirmsLoss, outage } = command;
  const isUsual = [target, replace, wrongShell, unreachable, acceptStore, confirmsLoss, outage].every(
    (one) => !one,
  );
  return isUsual && stack.inForce.length <= 1 && !stack.hasImported && !stack.hasTargeted;
}
