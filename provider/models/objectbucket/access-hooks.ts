import { requireNotTerminating } from "../../kubernetes/metadata";
import { type KubernetesObject, hasAnnotation } from "../../kubernetes/object";
import { requireSecretName, requireValidCredentials } from "../../lifecycle/account-secret";
import type {
  AccessEvent,
  AccessHooks,
  AccessTracking,
  Plan,
  RevokedAccount,
  SecretHooks,
} from "../../lifecycle/hooks";
import type { AccessObjects, DriftReport, SecretObjects } from "../../lifecycle/model";
import { revokeSentAnnotation } from "../../lifecycle/pending-operation";
import { blockedDeletion } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { requireRemovable } from "./claim-removal";
import {
  accountAnnotation,
  accountRevokedAnnotation,
  finalizer,
  lastErrorAnnotation,
  objectBucketClaimKind,
  objectBucketKind,
} from "./kinds";
import { accountStateKey, belongsToClaim, readClaim, readObjectBucket } from "./records";
import { requireNoPendingDelete, writeFailure, writeLastError, writeReleased } from "./status";

/** Records the account of an ObjectBucketClaim in its annotations. */
export class ClaimAccessHooks implements AccessHooks {
  readonly tracking: AccessTracking;
  readonly #claim: TrackedObject;

  constructor(
    private readonly ctx: RunContext,
    private readonly objects: AccessObjects,
  ) {
    this.#claim = new TrackedObject(ctx, objects.kubernetes, objectBucketClaimKind, objects.access);
    this.tracking = {
      object: this.#claim,
      accountId: (found) => readClaim(found).accountId,
      isRevoked: ({ metadata }, accountId) => metadata.annotations?.[accountRevokedAnnotation] === accountId,
      isPublished: (found) => this.#isInObjectBucket(readClaim(found).accountId),
    };
  }

  async prepare(): Promise<Plan & { found: KubernetesObject }> {
    const found = await this.#claim.require();
    const { accountId } = readClaim(found);
    const blocked = accountId === "" ? undefined : blockedDeletion(objectBucketClaimKind, found, finalizer);
    if (blocked !== undefined) return { found, blocked };
    requireNotTerminating(objectBucketClaimKind, this.objects.access, found);
    // OBC-044: a foreign Secret fails the update before the grant.
    await requireSecretName(this.ctx, await this.#claim.connect(), objectBucketClaimKind, this.objects);
    if (this.objects.adopted === true) return { found };
    requireNoPendingDelete(found);
    const wasProtected = hasAnnotation(found, accountAnnotation);
    if (!wasProtected) await this.#claim.annotate({ [accountAnnotation]: "" }, found);
    return { found, wasProtected, earlierAttempt: wasProtected && accountId === "" };
  }

  async rollBack(): Promise<boolean> {
    await this.#claim.annotate({ [accountAnnotation]: null, [revokeSentAnnotation]: null });
    return true;
  }

  async writeStatus(event: AccessEvent): Promise<void> {
    const { access } = this.objects;
    const client = await this.#claim.connect();
    if (event.type === "granted") {
      const annotations = {
        [accountAnnotation]: event.accountId,
        [revokeSentAnnotation]: null,
        [accountRevokedAnnotation]: null,
        [lastErrorAnnotation]: null,
      };
      await this.#claim.annotate(annotations, await this.#claim.require());
    } else if (event.type === "grantFailed" && !event.isRotating) {
      await writeFailure(client, access, event);
    } else if (event.type === "grantFailed" || event.type === "revokeFailed") {
      await writeLastError(client, access, event.reason);
    } else if (event.type === "rotationCancelled") {
      await this.#claim.annotate({ [accountAnnotation]: event.accountId });
    } else if (event.type === "rotationFinished") {
      // OBC-099: an earlier revoke may have failed.
      await writeLastError(client, access, null);
    }
  }

  async planDelete(
    found: KubernetesObject | undefined,
    deletesObjects: boolean,
  ): ReturnType<AccessHooks["planDelete"]> {
    const { access, bucket } = this.objects;
    const client = await this.#claim.connect();
    if (deletesObjects) await requireRemovable(client, bucket, access, found);
    await writeReleased(client, access, bucket.name);
    return { found: await this.#claim.cachedOrOwn() };
  }

  async release({ found, accountId }: RevokedAccount): Promise<undefined> {
    if (found === undefined) return;
    const revoked = accountId ?? readClaim(found).accountId;
    await this.#claim.annotate({
      [accountAnnotation]: null,
      [revokeSentAnnotation]: null,
      [lastErrorAnnotation]: null,
      // An older checkpoint may still list the account as valid.
      ...(revoked === "" ? {} : { [accountRevokedAnnotation]: revoked }),
    });
  }

  detectDrift(found: KubernetesObject | undefined, expected: string, isReplaced: boolean): DriftReport {
    // The Claim resource reports a lost claim.
    if (found === undefined || !this.#claim.isOwn(found) || isReplaced) return { drift: [], notes: [] };
    const { accountId } = readClaim(found);
    const difference = `claim's annotation ${accountAnnotation} is ${JSON.stringify(accountId)}`;
    return { drift: accountId === expected ? [] : [difference], notes: [] };
  }

  repair(accountId: string): Promise<void> {
    return this.#claim.annotate({ [accountAnnotation]: accountId, [lastErrorAnnotation]: null });
  }

  async #isInObjectBucket(accountId: string): Promise<boolean> {
    const found = await (await this.#claim.connect()).get(objectBucketKind, this.objects.bucket);
    if (found === undefined) return false;
    const record = readObjectBucket(found);
    return (
      belongsToClaim(record, this.objects.access.uid) && record.additionalState[accountStateKey] === accountId
    );
  }
}

export function claimSecretHooks(ctx: RunContext, { kubernetes, owner }: SecretObjects): SecretHooks {
  return {
    async prepare() {
      const claim = await new TrackedObject(ctx, kubernetes, objectBucketClaimKind, owner).getOwn();
      if (claim === undefined) return;
      requireNoPendingDelete(claim);
      const isRevoked =
        hasAnnotation(claim, accountRevokedAnnotation) && !hasAnnotation(claim, accountAnnotation);
      requireValidCredentials(objectBucketClaimKind, claim, isRevoked);
    },
  };
}
