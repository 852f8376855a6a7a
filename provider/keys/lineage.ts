// Pure rules for the accounts that the store has and the state lacks. They only classify: decision.ts decides.
import { lineageIdFormat } from "../contracts/metadata";
import { isRecord } from "../util/values";

/** A check without a result. `isPermanent` if this kind of source, store or network never allows it. */
export interface Unknown {
  readonly reason: string;
  readonly isPermanent: boolean;
}

export function isUnchecked(value: unknown): value is Unknown {
  return isRecord(value) && "isPermanent" in value;
}

/** An account and its record in the store. An absent owner or lineage is empty. */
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
  /** The names and the IDs of its own account and of its waiting keys. */
  readonly tracked: readonly string[];
  /** True for a name that the access may have had. That is no proof, because a later access can get it too. */
  readonly mayHaveHad: (name: string) => boolean;
}

/** What the rest of the stack's state says. */
export interface StackFacts {
  /** The names and the IDs of the accounts that any entry has, adopts or has requested. */
  readonly tracked: ReadonlySet<string>;
  /** The entry has the option `retainOnDelete`. */
  readonly retains: boolean;
  /** The access has a Secret, whose Pods can be listed. */
  readonly hasSecret: boolean;
}

export interface UntrackedAccount extends ListedAccount {
  /** An `older` or a `newer` account becomes a waiting key, and a removal also revokes an `unseen` one. */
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

/** True if the account is certain to be a key of this access, which nothing has left on purpose. */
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
  // An equal position is the work of a state that has been replaced since, so it may be in use.
  if (other.position < own.position) return "older";
  return stack.hasSecret ? "newer" : "unseen";
}

/** The ID for the account that succeeds this one. */
export function nextLineageId(lineageId: string): string | undefined {
  const parsed = parseLineageId(lineageId);
  return parsed && `${parsed.id}.${parsed.position + 1}`;
}

function parseLineageId(text: string): { id: string; position: number } | undefined {
  const [, id, position] = lineageIdFormat.exec(text) ?? [];
  return id === undefined ? undefined : { id, position: Number(position) };
}
