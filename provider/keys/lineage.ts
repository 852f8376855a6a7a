// Classifies the accounts that the store has and the state lacks. A lineage is the series of accounts that one access has
// had. The store records it with each account as `<random ID>.<position>`. decision.ts decides whether any is revoked.
import { lineageIdFormat } from "../contracts/metadata";
import { isRecord } from "../util/values";

/** Why a check has no result. `isPermanent` if the check can never run with this driver, store or network. */
export interface Unknown {
  readonly reason: string;
  readonly isPermanent: boolean;
}

export function isUnchecked(value: unknown): value is Unknown {
  return isRecord(value) && "isPermanent" in value;
}

/** An account and its record in the store. If the record lacks an owner or a lineage, the field is the empty string. */
export interface ListedAccount {
  readonly accountId: string;
  readonly name: string;
  readonly bucketId: string;
  readonly owner: string;
  readonly lineage: string;
}

/** What a state entry knows about the accounts of its access. */
export interface KnownLineage {
  readonly lineageId: string;
  readonly bucketId: string;
  readonly owners: readonly string[];
  /** The names and the IDs of the entry's own account and of its waiting keys. */
  readonly tracked: readonly string[];
  /** True for an account name that the access may have used. Another access can get the same name, so this is no proof. */
  readonly mayHaveHad: (name: string) => boolean;
}

/** What the rest of the stack's state says. */
export interface StackFacts {
  /** The names and the IDs of the accounts that any state entry has, adopts or has requested. */
  readonly tracked: ReadonlySet<string>;
  /** The entry has the option `retainOnDelete`. */
  readonly retains: boolean;
  /** The access has a Secret, whose Pods can be listed. */
  readonly hasSecret: boolean;
}

export interface UntrackedAccount extends ListedAccount {
  /**
   * How the account relates to the access. A refresh lists an `older` or a `newer` account as a waiting key, and a removal
   * also revokes an `unseen` one. All others are only reported.
   */
  readonly standing: keyof typeof standings;
}

const deleteIt = "If nothing uses it, delete it in the store.";

const standings = {
  older: "is an earlier key of this access, and is valid again. `pulumi up --refresh` revokes it.",
  newer:
    "is a later key than the one in the state. `pulumi up --refresh` keeps it only while Pods may use it.",
  unseen: `is a later key than the one in the state. Its users cannot be seen, so it stays valid. ${deleteIt}`,
  noLineage: `may belong to this access, but was granted before lineages were recorded. ${deleteIt}`,
  otherLineage: `has a name of this access, but the lineage of another one. ${deleteIt}`,
  otherOwner: `has the lineage of this access, but not its owner. ${deleteIt}`,
  retained: `was left by retainOnDelete. ${deleteIt}`,
  stateUnknown:
    "may belong to this access. It stays valid, because `pulumi stack export` did not return this stack.",
} as const;

/** True if the account certainly belongs to this access, and was not kept on purpose with `retainOnDelete`. */
export function isOfLineage({ standing }: UntrackedAccount): boolean {
  return standing === "older" || standing === "newer" || standing === "unseen";
}

export function describeUntracked({
  accountId,
  standing,
}: Pick<UntrackedAccount, "accountId" | "standing">): string {
  return `Account ${accountId} is not in the state. It ${standings[standing]}`;
}

/**
 * The accounts that belong or may belong to an access, and that no entry of the state has.
 *
 * @param stack Absent if the state could not be read.
 */
export function compareLineage(
  known: KnownLineage,
  listed: readonly ListedAccount[],
  stack: StackFacts | undefined,
): UntrackedAccount[] {
  const isTracked = (value: string) => known.tracked.includes(value) || stack?.tracked.has(value) === true;
  return listed.flatMap((account) => {
    const standing = standingOf(known, account, stack);
    const isLeftOut = standing === undefined || isTracked(account.accountId) || isTracked(account.name);
    return isLeftOut ? [] : { ...account, standing };
  });
}

/** The first rule that applies wins. Returns `undefined` for an unrelated account. */
function standingOf(
  known: KnownLineage,
  { name, bucketId, owner, lineage }: ListedAccount,
  stack: StackFacts | undefined,
): UntrackedAccount["standing"] | undefined {
  const [own, other] = [parseLineageId(known.lineageId), parseLineageId(lineage)];
  const hasLineage = other !== undefined && other.id === own?.id;
  const hasOwner = known.owners.includes(owner);
  if (!hasLineage && !(hasOwner && bucketId === known.bucketId && known.mayHaveHad(name))) return undefined;
  if (stack === undefined) return "stateUnknown";
  if (stack.retains) return "retained";
  if (other === undefined) return "noLineage";
  if (!hasLineage) return "otherLineage";
  if (!hasOwner) return "otherOwner";
  // An account at the same position was granted from another copy of the state. Pods may use it, so it counts as newer.
  if (other.position < own.position) return "older";
  return stack.hasSecret ? "newer" : "unseen";
}

/** The lineage ID of the account that replaces the account with this ID. */
export function nextLineageId(lineageId: string): string | undefined {
  const parsed = parseLineageId(lineageId);
  return parsed && `${parsed.id}.${parsed.position + 1}`;
}

function parseLineageId(text: string): { id: string; position: number } | undefined {
  const [, id, position] = lineageIdFormat.exec(text) ?? [];
  return id === undefined ? undefined : { id, position: Number(position) };
}
