import { traitsOf } from "../contracts/traits";
import type { KubernetesTarget } from "../kubernetes/target";
import { describeResource } from "../util/type-token";
import type { DriverReference } from "../driver/reference";
import { digest, isUnknown } from "../util/values";

interface BucketIdentity {
  readonly driver: DriverReference;
  readonly logicalName: string;
  readonly parent?: string;
  readonly name?: string;
  readonly existingBucketId?: string;
  readonly objects?: { readonly kubernetes: KubernetesTarget; readonly claim: ClaimIdentity | null };
}

/** A claim of any API model, as the state records it. Empty for a new claim. */
interface ClaimIdentity {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  readonly namespace?: string;
  readonly name?: string;
  /** URN of the component below the stack. */
  readonly resource?: string;
}

/**
 * The deletion policies in the program of this run. Pulumi passes only the old state to `delete`, so an update that sets
 * `Retain` and also replaces a bucket would otherwise delete it under the old policy.
 *
 * When a claim is replaced, the engine deletes its bucket before it checks the bucket's new inputs. The first resource of
 * each claim component therefore records the policy too.
 */
export class DeletionPolicies {
  readonly #policies = new Map<string, string | undefined>();
  readonly #plannedDeletes = new Map<string, string | undefined>();
  /** Buckets outside claims that were checked as new with `Retain`, until their create starts. */
  readonly #awaitingCreate = new Set<string>();
  /** Claim components that were checked as new with `Retain`, until their bucket is checked. */
  readonly #awaitingBucket = new Set<string>();

  /** @param recorded The bucket in the state. The engine omits it for a create and for `--replace`. */
  setForBucket(bucket: BucketIdentity, recorded: BucketIdentity | undefined, policy: string): void {
    const { objects, parent = "" } = bucket;
    this.#awaitingBucket.delete(belowStack(parent));
    // `--target-replace` skips the other resources of the claim.
    if (recorded === undefined && objects?.claim && policy === "Retain")
      this.#setDefault({ ...objects.claim, kubernetes: objects.kubernetes }, policy);
    // After a rename with an alias, the state may use this logical name for a different bucket.
    this.#policies.set(resourceKey(bucket), recorded === undefined ? policy : undefined);
    if (recorded !== undefined) this.#policies.set(recordedKey(recorded), policy);
    else if (policy === "Retain" && objects === undefined && bucket.existingBucketId === undefined)
      this.#awaitingCreate.add(resourceKey(bucket));
  }

  /** Records that the create of a bucket has started. */
  beginCreate(bucket: BucketIdentity): void {
    this.#awaitingCreate.delete(resourceKey(bucket));
  }

  /** Applies the policy of a stored bucket's current name. Only the plugin learns that name, from the URN. */
  followAlias(bucket: BucketIdentity, current: Pick<BucketIdentity, "logicalName" | "parent">): void {
    const policy = this.#policies.get(resourceKey({ driver: bucket.driver, ...current }));
    if (policy !== undefined) this.#policies.set(recordedKey(bucket), policy);
  }

  /** @param recorded Empty for a create and for `--replace`. */
  setForClaim(
    claim: ClaimIdentity & { readonly resource: string },
    recorded: ClaimIdentity,
    policy: string | undefined,
  ): void {
    if (policy === undefined) return;
    this.#policies.set(claim.resource, policy);
    // An alias changes the component's URN, but not the name of the object.
    if (recorded.name !== undefined) this.#policies.set(claimKey(recorded), policy);
    else {
      this.#setDefault(claim, policy);
      if (policy === "Retain") this.#awaitingBucket.add(claim.resource);
    }
  }

  /** The state can record the same name for another claim, whose policy takes precedence. */
  #setDefault(claim: ClaimIdentity, policy: string): void {
    if (!this.#policies.has(claimKey(claim))) this.#policies.set(claimKey(claim), policy);
  }

  /** The policy of the claim component with this URN: its own, or the current policy of its class. */
  ofComponent(urn: string | undefined): string | undefined {
    if (urn === undefined) return undefined;
    return this.#policies.get(belowStack(urn));
  }

  /** True if the program specifies `Retain` for a claim in the state. */
  retainsClaim(claim: ClaimIdentity): boolean {
    return this.#ofClaim(claim) === "Retain";
  }

  #ofClaim(claim: ClaimIdentity): string | undefined {
    return this.#policies.get(claimKey(claim)) ?? this.ofComponent(claim.resource);
  }

  /** True if the program specifies `Retain` for a bucket in the state. */
  retains(bucket: BucketIdentity): boolean {
    const own = this.#policies.get(recordedKey(bucket)) ?? this.#policies.get(resourceKey(bucket));
    if (own === "Retain") return true;
    const { objects, parent: resource = "" } = bucket;
    // After an alias, `--replace` checks the new name without the state and then deletes the old name. Removed
    // resources are deleted after all creates, so an unrecognized delete before a create may be such a replacement.
    if (objects === undefined) return own === undefined && this.#awaitingCreate.size > 0;
    const policy = this.#ofClaim({ ...objects.claim, kubernetes: objects.kubernetes, resource }) ?? own;
    return policy === undefined ? this.#awaitingBucket.size > 0 : policy === "Retain";
  }

  /** Records that the engine will delete a bucket along with a dependency, before it checks the bucket's new inputs. */
  planDelete(bucket: BucketIdentity & { readonly name: string }, deletesData = true): void {
    this.#plannedDeletes.set(resourceKey(bucket), deletesData ? bucket.name : undefined);
  }

  /** Removes the record of {@link planDelete}. @returns The name of the bucket, if its delete was planned. */
  takePlannedDelete(bucket: BucketIdentity, hasReplaceWith = false): string | undefined {
    const name = this.#plannedDeletes.get(resourceKey(bucket));
    if (this.#plannedDeletes.delete(resourceKey(bucket)) || !hasReplaceWith) return name;
    // After an alias, the record has the former name. It may be that of a bucket that is already retained.
    const names = [...this.#plannedDeletes.values()];
    return names.includes(undefined) ? undefined : names[0];
  }
}

function belowStack(urn: string): string {
  return urn.replace(/^urn:pulumi:[^:]*::[^:]*::(pulumi:pulumi:Stack\$)?/, "");
}

function resourceKey({ driver, logicalName, parent }: BucketIdentity): string {
  return `${traitsOf(driver.contract)?.terms.object ?? "bucket"} ${describeResource(logicalName, parent)}`;
}

function recordedKey(bucket: BucketIdentity): string {
  return digest([resourceKey(bucket), bucket.name]);
}

function claimKey({ kubernetes, namespace, name }: ClaimIdentity): string {
  return digest([kubernetes?.clusterUid ?? null, kubernetes?.stackId ?? null, namespace, name]);
}

/** A claim in the state. Absent on create and during a replacement. */
type RecordedClaim = { readonly uid: string } | null | undefined;

/**
 * The claims for which the program sets `protectData: false`.
 *
 * Before the engine replaces a claim, it diffs the bucket with its old inputs. The claim's binding is checked earlier
 * and records the new setting here. The key is the claim's UID, because aliases, stack renames and state moves change URNs.
 */
export class DataProtection {
  readonly #disabled = new Set<string>();

  set(claim: RecordedClaim, protectData: boolean | null | undefined): void {
    const uid = claim?.uid ?? "";
    if (uid === "" || isUnknown(uid)) return;
    if (protectData === false) this.#disabled.add(uid);
    else this.#disabled.delete(uid);
  }

  isDisabled(claim: RecordedClaim): boolean {
    return this.#disabled.has(claim?.uid ?? "");
  }
}
