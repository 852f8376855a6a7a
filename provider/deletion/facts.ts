// The only place that gathers the facts for `decideDeletion` from the state, the program, the cluster and the store.
import { storedFacts, type DeletionFacts, type StoredProperties } from "./decision";
import type { RunContext } from "../run/context";
import type { BucketIdentity, ClaimIdentity } from "../run/resource-records";

/** A resource in the state whose deletion can delete data. */
export interface DeletionSubject {
  readonly stored: StoredProperties & {
    /** @default true */
    readonly protectData?: boolean | null | undefined;
    /** Its create failed without effect, so there is no data to retain or protect. */
    readonly nothingMade?: boolean | undefined;
  };
  /** The bucket or the claim under which the program declares its policy. */
  readonly bucket?: BucketIdentity;
  readonly claim?: ClaimIdentity;
  /** A controller deletes the data. */
  readonly byController?: boolean;
}

/** What only the caller can find out, because it needs a request or the engine's call. */
export interface Observations extends Pick<DeletionFacts, "live" | "inUse" | "store" | "deletesFirst"> {
  /** The resource is replaced, and the program has not waived `protectData` in a way that counts for it. */
  readonly isReplaced?: boolean;
}

/** Gathers the facts about one deletion. The policy in the store's own record is checked later, by the driver's guard. */
export function gatherFacts(
  { records }: Pick<RunContext, "records">,
  { stored, bucket, claim, byController = false }: DeletionSubject,
  { isReplaced = false, ...observed }: Observations = {},
): DeletionFacts {
  const mayExist = stored.nothingMade !== true;
  const declared =
    bucket === undefined ? claim && records.ofClaim(claim)?.policy : records.programPolicy(bucket);
  return {
    ...storedFacts(stored),
    program: mayExist ? declared : undefined,
    ...observed,
    protectedReplacement: isReplaced && mayExist && stored.protectData !== false,
    byController,
  };
}
