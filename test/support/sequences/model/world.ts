import { listAt, stringAt } from "../../../../provider/kubernetes/fields";
import type { AccessKey } from "../../../../tools/local/stores/administrator";
import type { Invocation, Result, StateResource } from "../executors/executor";
import type { KeyEvents } from "../holders/key-history";
import type { Secrets } from "../stores/test-cluster";
import { recordedOwner, type Backend, type BucketView, type Right } from "../stores/test-store";
import {
  bucketIn,
  type BucketSpec,
  type Terms,
  type Program,
  type Role,
  type Slot,
  type StoreName,
} from "./program";

export type StackName = "staging" | "production";

/** `<store>/<bucket>`, or `<store>/<access key ID or role>` for an account. */
export type Address = `${StoreName}/${string}`;

export function partsOf(address: Address): [store: StoreName, name: string] {
  return address.split("/") as [StoreName, string];
}

/** A key that a stack has handed out. A role has its name as `accessKeyId`, and no secret. */
export interface Key extends AccessKey {
  readonly stack: StackName;
  readonly account: Address;
  /** As the state that had it says. It only tells whether an imported state has an earlier key of the same access. */
  lineage: string | undefined;
  /** The ServiceAccount is the one that the program declared when the role was first seen, as `<namespace>/<name>`. */
  readonly role: { readonly arn: string; readonly serviceAccount: string } | undefined;
  /** The terms that the program declared when the key, or an earlier secret of its account, was first seen. */
  readonly grantedAs: readonly Terms[];
  /** Buckets that were deleted behind the key's back. MinIO keeps its rights to a later bucket of the name. */
  readonly lostBuckets: Set<Address>;
  /** The administrator deleted its account, or the user knows that it may have been revoked. */
  isDeleted?: boolean;
  /** Its account got another secret, which the manual allows while no Pod holds the key. An update must still replace it. */
  isReissued?: boolean;
  /** It was issued after the state that the stack has imported. */
  isForgotten?: boolean;
  /** It is forgotten, and so is its whole access or its move to this store, so no resource can look for it. */
  isOrphaned?: boolean;
  /** A run has asked the user to delete its account. */
  isLeftToUser?: boolean;
  /** The administrator has disabled its account. */
  isDisabled?: boolean;
  /** It was revoked, and a restore of the store has brought it back. */
  isRevived?: boolean;
}

/** Where a workload finds a key. */
export interface KeyLocation {
  /** The logical name of the access. */
  readonly access: string;
  readonly place: "outputs" | "Secret" | "workload";
  readonly key: Key;
  /** The bucket that a Secret names. */
  readonly bucket?: string;
}

/** Everything that the stores report at one moment. */
export interface Observation {
  readonly buckets: ReadonlyMap<Address, BucketView>;
  readonly accounts: ReadonlySet<Address>;
  /** The ServiceAccount of each account that is a role. */
  readonly roles: ReadonlyMap<Address, string>;
  /** The buckets in which each key has any right. */
  readonly rights: ReadonlyMap<Key, Readonly<Record<Address, readonly Right[]>>>;
  readonly secrets: Secrets;
}

export interface Change {
  readonly before: Observation;
  readonly after: Observation;
}

export interface StackModel {
  readonly name: StackName;
  program: Program;
  /** The last program that was applied completely, then those applied in part since. Empty without a state. */
  inForce: Program[];
  /** The program of the last `destroy --run-program`, whose aliases stay in the state if the destroy fails. */
  destroyedWith?: Program;
  /** During a rebuild: the deployment that was just destroyed. */
  destroyed?: { readonly program: Program; readonly state: readonly StateResource[] };
  state: readonly StateResource[];
  /** The state is an imported one, and no update of the whole program has succeeded since. */
  hasImported: boolean;
  /** An update with `--target` has run since the last update of the whole program. */
  hasTargeted: boolean;
  /** The Secrets that an import has removed from the state, as `<kind of component> <namespace>/<name>`. */
  readonly forgottenSecrets: Set<string>;
  /** The Secrets that the last imported state has under another resource than the state before it. */
  handedOverSecrets: ReadonlySet<string>;
  /** The user has disabled the keys that existing Secrets have. */
  hasDisabledOldKeys: boolean;
  /** The Secrets whose backup has the secret of such a key, which worked at the time of the adoption. */
  disabledBackups: readonly { readonly path: string; readonly secret: string }[];
  /** Buckets whose settings somebody else has changed since the last refresh. */
  readonly drifted: Set<Address>;
  /** The buckets without a record that the user has confirmed, and the copies in a store that the user has accepted. */
  readonly accepted: Set<Address>;
  /** Where the state may have such a confirmation, even if the bucket was deleted since or the update has failed. */
  readonly confirmedNames: Set<Address>;
  /** The buckets that the administrator has created for someone else, under the name of a bucket that the stack had. */
  readonly namesakes: Set<Address>;
  /** The buckets that each slot has had in the state, as `<slot> <name>`. */
  readonly formerBuckets: Set<string>;
  /** Buckets whose last applied declaration had the policy `Retain`, whatever the state says. */
  readonly retained: Set<Address>;
  /** Buckets that the user has asked to delete, and that a run has given up for good without deleting them. */
  readonly overdue: Set<Address>;
  /** The public access and expiries that this stack put in force, until a run names them as left over. */
  readonly hazards: Map<Address, Set<string>>;
  /** The buckets to which an adopter has just added such a hazard, with their configuration after that update. */
  readonly addedHazards: Map<Address, BucketView["documents"]>;
}

/** The options of a command. */
export interface Command extends Pick<Invocation, "stepFault" | "outage" | "leaveData" | "resumeData"> {
  readonly command: "up" | "refresh" | "destroy";
  readonly skipPreview?: boolean | undefined;
  readonly refresh?: boolean | undefined;
  readonly runProgram?: boolean | undefined;
  readonly target?: Slot | undefined;
  readonly replace?: Slot | undefined;
  /** `replace` applies to this access of the bucket. */
  readonly role?: Role | undefined;
  /** The shell has the variables of the other store. */
  readonly wrongShell?: boolean | undefined;
  readonly killAfter?: number | undefined;
  /** Kills the run once it has written to the Secret of this name. Only the fake API server can. */
  readonly killsAtSecret?: string | undefined;
  /** The configuration has `cosi:startEmpty`. */
  readonly startsEmpty?: boolean | undefined;
  /** Every workload that changes fails to roll out. */
  readonly failsRollout?: boolean | undefined;
  /** The API server answers 503 to every request for Pods. */
  readonly failsPodLists?: boolean | undefined;
  /** It does not respond during the run. */
  readonly unreachable?: StoreName | "cluster" | undefined;
  /** It responds again when the user confirms that it is gone. */
  readonly returns?: boolean | undefined;
  /** The run has the variable with which the user confirms that. */
  readonly confirmsLoss?: boolean | undefined;
  /** Follows the advice of a `WrongStore` error. */
  readonly acceptStore?: boolean | undefined;
  /** The run has `PULUMI_COSI_ACCEPT_BUCKET` with this bucket. */
  readonly confirms?: Address | undefined;
  /** The user has just emptied or deleted these buckets, as an error advised. That is a loss unless the program deletes them. */
  readonly emptied?: readonly Address[] | undefined;
  /** The user has not thought of the data that the update leaves, although no preview will show it. */
  readonly isCareless?: boolean | undefined;
  /** The user runs it because an error has advised that. */
  readonly isAdvised?: boolean | undefined;
  /** The run has `PULUMI_COSI_POD_WAIT_SECONDS=0`. */
  readonly ignoresPods?: boolean | undefined;
}

/**
 * One run and what the test knows about it. The knowledge comes from the programs and from watching the stores, never
 * from the package's decisions. The state only tells which name was generated for a bucket.
 */
export interface Run {
  /** As it was before the run. */
  readonly stack: StackModel;
  /** The programs in force of the other stack. */
  readonly otherPrograms: readonly Program[];
  readonly command: Command;
  readonly result: Result;
  readonly backends: Readonly<Record<StoreName, Backend>>;
  /** The stack during whose run each bucket or account appeared or was taken over, before this run. */
  readonly creators: ReadonlyMap<Address, StackName>;
  readonly before: Observation;
  readonly after: Observation;
  readonly stateAfter: readonly StateResource[];
  readonly keyLocations: readonly KeyLocation[];
  /** Only in a sequence with fake Pods. */
  readonly keys: KeyEvents | undefined;
  /** For a retry: the first attempt, as it would have ended without an injected fault. */
  readonly retries?: (Change & Pick<Result, "status" | "output">) | undefined;
  /** For the revert to a program that was applied completely: the situation then, and the runs that failed since. */
  readonly reverts?:
    | (Pick<Run, "before" | "keyLocations"> & Pick<StackModel, "state"> & { readonly failed: readonly Run[] })
    | undefined;
}

/** The IDs of the replaced accounts that a state lists as still valid. */
export function waitingAccounts(state: readonly StateResource[]): string[] {
  return state
    .flatMap(({ outputs }) => listAt(outputs, "retiredAccounts"))
    .flatMap((account) => stringAt(account, "accountId") ?? []);
}

export function listedAccounts(state: readonly StateResource[]): string[] {
  return [...state.flatMap(({ outputs }) => stringAt(outputs, "accountId") ?? []), ...waitingAccounts(state)];
}

/** An account's name includes the start of the name of its access. */
export function isAccountOf(account: string, access: string): boolean {
  return account.includes(access.slice(0, 33));
}

/** True if a warning names the bucket. */
export function isReported({ result }: Pick<Run, "result">, address: Address): boolean {
  const [, name] = partsOf(address);
  return result.output.split("\n").some((line) => line.includes("warning: ") && line.includes(name));
}

/** True if a warning about a key that stays behind asks the user to delete this account. */
export function isLeftToUser({ result }: Pick<Run, "result">, account: string): boolean {
  const asks =
    /warning: .*\[(UntrackedKey|StoreGone|WrongStore)\] .*[dD]elete (it|the accounts?) (in the store|there)/;
  return result.output.split("\n").some((line) => line.includes(account) && asks.test(line));
}

/** True if the run says that it has not revoked the account, because its store is gone. */
export function isLeftInGoneStore({ result }: Pick<Run, "result">, account: string): boolean {
  return result.output.split("\n").some((line) => line.includes("[StoreGone]") && line.includes(account));
}

/** True if the store has another role for the key's ServiceAccount. On MinIO, a session has the rights of both. */
export function hasSecondRole({ account, role }: Key, { roles }: Pick<Observation, "roles">): boolean {
  return [...roles].some(
    ([other, serviceAccount]) =>
      other !== account &&
      partsOf(other)[0] === partsOf(account)[0] &&
      serviceAccount === role?.serviceAccount,
  );
}

/** A successful `up` of the whole program. */
export function isFullUpdate({ command, result }: Pick<Run, "command" | "result">): boolean {
  return command.command === "up" && command.target === undefined && result.status === "succeeded";
}

/** A successful run after which the stores must match the program, or hold no keys. */
export function isConclusive(run: Pick<Run, "command" | "result">): boolean {
  return isFullUpdate(run) || (run.command.command === "destroy" && run.result.status === "succeeded");
}

/** The programs that can have had an effect by the end of the run. */
export function programsOf({ stack, command }: Run): Program[] {
  return command.command === "up" ? [...stack.inForce, stack.program] : stack.inForce;
}

/** True if the Driver has left the bucket's store. The administrator who copied the bucket looks after the original. */
export function hasMoved(run: Run, address: Address): boolean {
  return programsOf(run).some(({ store, hasAllDrivers }) => !hasAllDrivers && store !== partsOf(address)[0]);
}

/** The bucket that a declaration stands for; `undefined` if its name is generated and not in the state. */
export function addressOf(
  program: Program,
  bucket: BucketSpec,
  state: readonly StateResource[],
): Address | undefined {
  const shared = bucketIn(program, bucket.shares);
  if (shared !== undefined) return addressOf(program, shared, state);
  const id = bucket.bucket ?? storedId(bucket, state);
  return id === undefined ? undefined : `${bucket.usesNextDriver ? "second" : program.store}/${id}`;
}

function storedId({ name, aliases }: BucketSpec, state: readonly StateResource[]): string | undefined {
  const entry = state.find(({ urn }) => [name, ...aliases].some((each) => urn.endsWith(`:Bucket::${each}`)));
  const id = entry?.outputs["name"];
  return typeof id === "string" ? id : undefined;
}

/** After a failed update, a resource has entries for both its old and its new bucket. Each view prefers one entry. */
export function viewsOf(state: readonly StateResource[]): (readonly StateResource[])[] {
  return [state, ...state.filter(({ urn }) => urn.includes(":Bucket::")).map((entry) => [entry, ...state])];
}

/** The declarations of a bucket in the given programs. */
export function declarationsFor(
  address: Address,
  programs: readonly Program[],
  state: readonly StateResource[],
): BucketSpec[] {
  const views = viewsOf(state);
  return programs.flatMap((program) =>
    program.buckets.filter((bucket) => views.some((view) => addressOf(program, bucket, view) === address)),
  );
}

/** True if the bucket existed before the run, and its objects are gone. */
export function wasLost(address: Address, { before, after }: Pick<Run, "before" | "after">): boolean {
  const remaining = after.buckets.get(address)?.objects ?? [];
  return before.buckets.get(address)?.objects.some((object) => !remaining.includes(object)) ?? false;
}

export function changedOwner(address: Address, change: Pick<Run, "before" | "after">): boolean {
  const [before, after] = [change.before.buckets.get(address), change.after.buckets.get(address)];
  return before !== undefined && !wasLost(address, change) && recordedOwner(before) !== recordedOwner(after);
}
