import { traitsOf } from "../contracts/traits";
import type { DriverReference } from "../driver/reference";
import type { KubernetesTarget } from "../kubernetes/target";
import { observedPolicy, type ObservedPolicy } from "../deletion/decision";
import { belowStack, childUrn, describeResource, dynamicPrefix, isOwnComponentUrn } from "../util/type-token";
import { digest, isUnknown } from "../util/values";

/** A bucket or deployment, as the program declares it or the state stores it. */
export interface BucketIdentity {
  readonly driver: DriverReference;
  readonly logicalName: string;
  readonly parent?: string;
  readonly name?: string;
  readonly existingBucketId?: string;
  readonly objects?: { readonly kubernetes: KubernetesTarget; readonly claim: ClaimIdentity | null };
}

/** A claim of any API model. Empty for a claim that is not in the state. */
export interface ClaimIdentity {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  readonly namespace?: string;
  readonly name?: string;
  /** URN of the component below the stack. */
  readonly resource?: string;
}

/** What this run has learned about one bucket or claim. Only {@link ResourceRecords} changes it. */
export type ResourceRecord = Readonly<Entry>;

interface Entry {
  /** The policy in the program. */
  policy?: ObservedPolicy;
  /** `protectData` in the program. */
  protectData?: boolean | null | undefined;
  /** The inputs in the state, if `check` received them. It does not for a create or for `--replace`. */
  stored?: Omit<BucketIdentity, "objects">;
  /** The name that a replacement would request. `check` keeps the stored name in the inputs. */
  nextName?: string;
  /** `diff` allowed the replacement. */
  isApproved?: boolean;
  /** `diff` planned no replacement. The engine may still resume one whose create failed, which deletes nothing. */
  mayResume?: boolean;
  /** The engine will delete it along with a dependency, before it checks the new inputs. */
  deletedFirst?: { readonly name: string; readonly losesData: boolean } | undefined;
  /** This run has asked the driver to create it. */
  isCreated?: boolean;
  /** The resource that asked. */
  createdBy?: Pick<BucketIdentity, "logicalName" | "parent">;
  /** `diff` planned a replacement. */
  isReplaced?: boolean;
  /** It is replaced but retained, so its keys keep working while the new bucket is created. */
  isReleased?: boolean;
  /** It was checked without a state, and its create has not begun. */
  awaitingCreate?: "bucket" | "claim" | undefined;
}

/**
 * One record for each bucket and claim. Pulumi passes only the state to `delete`, and no program name to `diff`, so a
 * record is indexed by each name that a later call may have. The names differ after a rename with an alias.
 */
export class ResourceRecords {
  readonly #records = new Map<string, Entry>();
  readonly #aliases = new Map<string, readonly string[]>();

  /** Records the aliases of a resource that is about to be checked without its state. URNs are below the stack. */
  declareAliases(urn: string, aliases: readonly string[]): void {
    this.#aliases.set(urn, aliases);
  }

  /** Records a bucket of the program. @param stored Its inputs in the state. */
  declareBucket(
    bucket: BucketIdentity,
    stored: BucketIdentity | undefined,
    policy: string,
    nextName?: string,
  ): void {
    const { objects, parent = "", existingBucketId } = bucket;
    if (stored !== undefined) {
      const known = { stored, isApproved: this.#records.get(stateKey(stored))?.isApproved === true };
      this.#records.set(stateKey(stored), known).set(programKey(bucket), known);
    }
    const record = this.#at(programKey(bucket));
    record.policy = observedPolicy(policy);
    if (nextName !== undefined) record.nextName = nextName;
    const component = this.#records.get(belowStack(parent));
    if (component !== undefined) component.awaitingCreate = undefined;
    if (stored !== undefined) return;
    // `--replace` hides the state, which has the former name.
    if (record.policy === "Retain")
      for (const alias of this.#aliases.get(declaredUrn(bucket)) ?? []) this.#index(`alias ${alias}`, record);
    if (objects === undefined && existingBucketId === undefined) record.awaitingCreate = "bucket";
    // `--target-replace` skips the other resources of the claim.
    if (objects?.claim) this.#index(claimKey({ ...objects.claim, kubernetes: objects.kubernetes }), record);
  }

  /**
   * Records a claim of the program. When a claim is replaced, the engine deletes its bucket before it checks the bucket.
   *
   * @param stored Empty for a create and for `--replace`.
   */
  declareClaim(claim: ClaimIdentity & { resource: string }, stored: ClaimIdentity, policy?: string): void {
    if (policy === undefined) return;
    const record = this.#at(claim.resource);
    record.policy = observedPolicy(policy);
    // An alias changes the component's URN, but not the name of the object.
    if (stored.name !== undefined) this.#records.set(claimKey(stored), record);
    else {
      this.#index(claimKey(claim), record);
      record.awaitingCreate = "claim";
    }
  }

  /** Records the program's `protectData` for a claim's binding. */
  declareProtection(
    claim: Parameters<ResourceRecords["ofBinding"]>[0],
    protectData: Entry["protectData"],
  ): void {
    Object.assign(this.ofBinding(claim), { protectData });
  }

  /** Records the program's `Retain` for the buckets with this name, in a run in which the engine checks none. */
  declareRetained(name: string): void {
    this.#ofBackendName(name).policy = "Retain";
  }

  /** Records what `diff` has planned for a bucket in the state. */
  plan(bucket: BucketIdentity, plan: Pick<Entry, "isApproved" | "mayResume" | "deletedFirst">): void {
    Object.assign(this.ofState(bucket), plan);
  }

  /** Records, for its accesses, that a bucket is replaced by one that is created first. */
  planSuccessor({ driver, name = "" }: BucketIdentity, isReleased: boolean): void {
    Object.assign(this.ofDriver(driver, name), { isReplaced: true, isReleased });
  }

  /** Records that the engine has checked the new inputs of a bucket that it deletes first. */
  checkedReplacement(bucket: BucketIdentity): void {
    this.#at(programKey(bucket)).deletedFirst = undefined;
  }

  /** Records that the create of a bucket has begun. */
  beginCreate(bucket: BucketIdentity): void {
    const { driver, name = "", existingBucketId } = bucket;
    this.#at(programKey(bucket)).awaitingCreate = undefined;
    if (existingBucketId === undefined)
      Object.assign(this.ofDriver(driver, name), { isCreated: true, createdBy: bucket });
  }

  /** The record of a bucket in the program. */
  ofProgram(bucket: BucketIdentity): ResourceRecord {
    return this.#at(programKey(bucket));
  }

  /** The record of a bucket in the state. It may have been checked without that state, or not yet. */
  ofState(bucket: BucketIdentity): ResourceRecord {
    const named = this.ofProgram(bucket);
    this.#index(stateKey(bucket), named.stored === undefined ? named : {});
    return this.#at(stateKey(bucket));
  }

  /** The record of a claim's binding. Aliases, stack renames and state moves change its URN, but not the UID. */
  ofBinding(claim: { readonly uid: string } | null | undefined): ResourceRecord {
    const uid = claim?.uid ?? "";
    return uid === "" || isUnknown(uid) ? {} : this.#at(`uid ${uid}`);
  }

  /** The record of a Driver's bucket, for its accesses. */
  ofDriver({ seed }: DriverReference, name: string): ResourceRecord {
    return this.#at(`driver ${seed} ${name}`);
  }

  /** The record of the claim component with this URN. */
  ofComponent(urn = ""): ResourceRecord | undefined {
    return this.#records.get(belowStack(urn));
  }

  /** The record of a claim in the state. */
  ofClaim(claim: ClaimIdentity): ResourceRecord | undefined {
    return this.#records.get(claimKey(claim)) ?? this.ofComponent(claim.resource);
  }

  /** Matches a stored bucket to its current name. Only the plugin learns that name, from the URN. */
  followAlias(bucket: BucketIdentity, current: Pick<BucketIdentity, "logicalName" | "parent">): void {
    const record = this.ofProgram({ driver: bucket.driver, ...current });
    if (record.policy !== undefined && record.stored === undefined)
      this.#records.set(stateKey(bucket), record);
  }

  /** The program's policy for a bucket in the state, or `undefined` if the program has not declared it. */
  programPolicy(bucket: BucketIdentity): ObservedPolicy | undefined {
    const { objects, parent: resource = "" } = bucket;
    const own = this.ofState(bucket).policy ?? this.#ofSuccessor(bucket)?.policy;
    const claim = objects && this.ofClaim({ ...objects.claim, kubernetes: objects.kubernetes, resource });
    const policy = own === "Retain" ? own : (claim?.policy ?? own ?? this.#ofBackendName(bucket.name).policy);
    if (policy !== undefined) return policy;
    if (this.#records.has(`alias ${declaredUrn(bucket)}`)) return "Retain";
    // After an alias, `--replace` checks the new name without the state and then deletes the old name. Removed
    // resources are deleted after all creates, so an unrecognized delete before a create may be such a replacement.
    const kind = objects === undefined ? "bucket" : "claim";
    const mayBeRenamed = this.all().some((one) => one.awaitingCreate === kind && one.policy === "Retain");
    return mayBeRenamed ? "unknown" : undefined;
  }

  /**
   * The name of the bucket that replaced this one in a failed update, if the program has since returned to this one's
   * inputs. The replacement then stays, because removing a name keeps it.
   */
  revertedSuccessor(bucket: BucketIdentity): string | undefined {
    const { driver, name = "" } = bucket;
    const { stored, nextName } = this.#ofSuccessor(bucket) ?? {};
    if (nextName !== name || stored?.name === name || stored?.existingBucketId !== undefined)
      return undefined;
    return this.ofDriver(driver, name).isCreated === true ? undefined : stored?.name;
  }

  all(): ResourceRecord[] {
    return [...this.#records.values()];
  }

  /** After a failed update, the state has both a replaced bucket and its replacement, and only that one is checked. */
  #ofSuccessor(bucket: BucketIdentity): ResourceRecord | undefined {
    const named = this.ofProgram(bucket);
    return named.stored !== undefined && programKey(named.stored) === programKey(bucket) ? named : undefined;
  }

  #ofBackendName(name = ""): Entry {
    return this.#at(`backend ${name}`);
  }

  #at(key: string): Entry {
    const record = this.#records.get(key) ?? {};
    this.#records.set(key, record);
    return record;
  }

  /** An earlier entry takes precedence. */
  #index(key: string, record: ResourceRecord): void {
    if (!this.#records.has(key)) this.#records.set(key, record);
  }
}

/** A bucket and a deployment can have the same logical name. */
function programKey({ driver, logicalName, parent }: BucketIdentity): string {
  return `${traitsOf(driver.contract)?.terms.object ?? "bucket"} ${describeResource(logicalName, parent)}`;
}

/** The URN, below the stack, of the bucket's component, or else of the bucket. */
export function declaredUrn({ driver, logicalName, parent = "" }: BucketIdentity): string {
  if (isOwnComponentUrn(parent)) return belowStack(parent);
  const kind = traitsOf(driver.contract)?.terms.object === "deployment" ? "Deployment" : "Bucket";
  return childUrn(parent, `${dynamicPrefix}cosi:${kind}`, logicalName);
}

function stateKey(bucket: BucketIdentity): string {
  return digest([programKey(bucket), bucket.name]);
}

function claimKey({ kubernetes, namespace, name }: ClaimIdentity): string {
  return digest([kubernetes?.clusterUid ?? null, kubernetes?.stackId ?? null, namespace, name]);
}
