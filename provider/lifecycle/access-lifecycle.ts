import { requireNoController } from "../kubernetes/controller-conflict";
import { requireOwnedForDelete } from "../kubernetes/foreign-object";
import { attemptAll } from "../kubernetes/kubernetes-error";
import { type KubernetesObject, hasAnnotation } from "../kubernetes/object";
import type { RunContext } from "../run/context";
import { errorText } from "../util/error-text";
import { AccessFinalizers } from "./access-finalizers";
import {
  accountsOf,
  hasPendingReplacement,
  isKnownAccount,
  isRevokeSent,
  recordOf,
  replacedRecordOf,
  type AccountKey,
  type AccountRecord,
  type AccountState,
} from "./account-record";
import { requireSecretRotated } from "./account-secret";
import type { AccessHooks, Preparation, RevokedAccount } from "./hooks";
import type {
  AbandonedBucket,
  AccessObjects,
  CredentialDetector,
  DriftReport,
  FailedCall,
  FailedDelete,
  RequestedAccount,
} from "./model";
import { recordPending, revokeSentAnnotation, rollbackFailure } from "./pending-operation";
import { RotationLog } from "./rotation-log";
import { annotationList, type TrackedObject } from "./tracked-object";

/**
 * Updates the Kubernetes objects of an access around its RPCs, for every API model.
 *
 * Grant: `beforeGrant`, the RPC, then `granted` or `failed`. Revoke: `beforeRevoke`, the RPC, then `revoked` or
 * `revokeFailed`. Methods that report a failure never throw, because that would hide the driver's error.
 */
export class AccessLifecycle {
  readonly #object: TrackedObject;
  readonly #finalizers: AccessFinalizers;
  readonly #rotations: RotationLog;
  /** Background status writes, which must finish before the final status is written. */
  #progress = Promise.resolve();
  #issuedAccount: string | undefined;

  constructor(
    private readonly ctx: RunContext,
    private readonly hooks: AccessHooks,
    private readonly objects: AccessObjects,
  ) {
    this.#object = hooks.tracking.object;
    this.#finalizers = new AccessFinalizers(ctx, hooks.tracking);
    this.#rotations = new RotationLog(this.#object);
  }

  /** The NameGuard checks a new component. This check covers a replaced access, whose NameGuard is unchanged. */
  async requireNoController(driverName: string): Promise<void> {
    const { conflictingDeployment } = this.objects;
    if (typeof conflictingDeployment !== "string") return;
    await requireNoController(this.ctx.log, await this.#object.connect(), conflictingDeployment, driverName);
  }

  /** Throws if a foreign object has the name of the access, because @pulumi/kubernetes would delete it. */
  async requireOwn(): Promise<KubernetesObject | undefined> {
    const { request = this.#object } = this.hooks.tracking;
    const { access } = this.objects;
    return requireOwnedForDelete(
      this.ctx.identity,
      request.kind,
      access,
      await request.get(),
      access.uid,
      this.objects,
    );
  }

  /** Throws if the account could not be granted again after a revoke. */
  requireGrantable(): Promise<void> {
    return this.hooks.writeStatus({ type: "reissuing" });
  }

  /** @returns `recordedAccountId` is an account that the object names and whose credentials the state lacks. */
  async beforeGrant(account: RequestedAccount): Promise<Preparation & { recordedAccountId?: string }> {
    const { found, blocked, wasProtected = false, earlierAttempt = false } = await this.hooks.prepare();
    const current = this.#accountId(found);
    const isKnown =
      current === "" ||
      current === account.replaced?.accountId ||
      isKnownAccount(accountsOf(found), current, account.inState);
    const recorded = isKnown ? {} : { recordedAccountId: current };
    if (blocked !== undefined) return { ...recorded, blocked };
    if (this.objects.adopted === true) return {};
    try {
      if (found !== undefined) await this.#finalizers.add(found);
      const isRetry = account.rotates ? await this.#rotations.begin(account) : earlierAttempt;
      return isRetry ? { ...recorded, earlierAttempt: true } : recorded;
    } catch (error) {
      const reason = this.ctx.log.secrets.apply(errorText(error));
      if (
        wasProtected ||
        (await this.failed({ name: account.name, mayExist: false, isFinal: false, reason }))
      )
        throw error;
      return { ...recorded, blocked: rollbackFailure(this.#object, error) };
    }
  }

  /** Call once the driver has returned an account. If the caller then rejects it, `failed` keeps a record of it. */
  issued(accountId: string): void {
    this.#issuedAccount = accountId;
  }

  /** @throws UnwantedGrantError if the account must be revoked at once. */
  async granted({
    name,
    accountId,
    bucketId,
  }: {
    name: string;
    accountId: string;
    bucketId: string;
  }): Promise<void> {
    if (this.objects.adopted === true) return;
    await this.#progress;
    await this.hooks.writeStatus({ type: "granted", accountId, bucketId });
    // A pending revoke refers to the previous account.
    await this.#clearPendingRevoke();
    await this.#rotations.activate(name, accountId, await this.#object.cached());
  }

  /** @returns True if the preparation was rolled back. Otherwise the resource must remain in the state. */
  async failed({ name, ...call }: FailedCall & { name: string }): Promise<boolean> {
    await this.#progress;
    let found: KubernetesObject | undefined;
    try {
      found = await this.#object.getOwn();
    } catch {
      return false;
    }
    const isRotating = accountsOf(found).some(({ state }) => state === "retiring");
    let rolledBack = false;
    const cancelRotation = async (): Promise<void> => {
      const accountId = await this.#rotations.cancel(name, this.#accountId(found));
      if (this.#issuedAccount !== undefined) await this.#rotations.keepUnused(name, this.#issuedAccount);
      if (accountId !== undefined) await this.hooks.writeStatus({ type: "rotationCancelled", accountId });
    };
    const rollBack = async (): Promise<void> => {
      rolledBack = isRotating || (await this.#rollBack());
    };
    await attemptAll([
      ...(call.mayExist ? [] : [cancelRotation, rollBack]),
      () => this.hooks.writeStatus({ ...call, type: "grantFailed", isRotating }),
    ]);
    return rolledBack;
  }

  readonly retrying = (reason: string): void => {
    this.#progress = this.#progress.then(() =>
      attemptAll([() => this.hooks.writeStatus({ type: "retrying", reason })]),
    );
  };

  secretUnchanged(): Promise<void> {
    return this.hooks.writeStatus({ type: "secretUnchanged" });
  }

  async mayBeRevoked(key: AccountKey): Promise<boolean> {
    return this.#mayBeRevoked(await this.#object.getOwn(), key);
  }

  /**
   * Records the pending revoke. During a rotation, throws while the Secret still contains the old credentials.
   *
   * @param key `deletesObjects` is true if the objects of the access are deleted too.
   * @returns `done` is true if an earlier revoke succeeded, so that none must be sent.
   */
  async beforeRevoke(
    key: AccountKey & { containsCredentials: CredentialDetector; deletesObjects?: boolean },
  ): Promise<{ earlierAttempt: boolean; done?: boolean }> {
    const request = await this.requireOwn();
    // An object restored from a backup has another UID, and its records may be outdated.
    const own = request?.metadata.uid === this.objects.access.uid ? request : undefined;
    const replaced = this.#replaced(own, key);
    if (replaced !== undefined || hasPendingReplacement(accountsOf(own), key)) {
      await requireSecretRotated(await this.#object.connect(), this.objects, key);
    }
    if (replaced !== undefined) return { earlierAttempt: await this.#rotations.beginRevoke(replaced) };
    const { found, done = false } = await this.hooks.planDelete(request, key.deletesObjects === true);
    if (done) return { earlierAttempt: true, done };
    if (found === undefined) return { earlierAttempt: false };
    const wasPending = await recordPending(this.#object, revokeSentAnnotation, found);
    return { earlierAttempt: wasPending || this.#mayBeRevoked(found, key) };
  }

  async revokeFailed(key: AccountKey, { outcomeUnknown, reason }: FailedDelete): Promise<void> {
    const clear = async (): Promise<void> => {
      const found = await this.#object.getOwn();
      const replaced = this.#replaced(found, key);
      if (replaced === undefined) await this.#object.annotate({ [revokeSentAnnotation]: null }, found);
      else await this.#rotations.setRevokeSent(replaced.name, false);
    };
    await attemptAll([
      ...(outcomeUnknown ? [] : [clear]),
      () => this.hooks.writeStatus({ type: "revokeFailed", reason }),
    ]);
  }

  /** Releases the objects unless another account uses them. @returns A bucket that the caller must now delete. */
  async revoked(key: AccountKey): Promise<AbandonedBucket | undefined> {
    const found = await this.#object.cachedOrOwn();
    const record = recordOf(accountsOf(found), key);
    // Two accounts can be revoked concurrently, so count the remaining ones after the write.
    const updated = record === undefined ? found : await this.#rotations.finishRevoke(record.name);
    const isLast = accountsOf(updated).every(({ state }) => state === "revoked");
    if (isLast || this.#replaced(found, key) === undefined) {
      return this.#release({ found, accountId: key.accountId, isLast });
    }
    await this.hooks.writeStatus({ type: "rotationFinished" });
    return undefined;
  }

  /**
   * The orphans: accounts that the object records, but that an interrupted rotation may have kept out of the state.
   *
   * @param key `deletesObjects` is true if the access is being deleted with all its accounts.
   */
  async orphans(
    key: AccountKey & { deletesObjects: boolean },
  ): Promise<{ name: string; accountId: string | undefined; handedOut: boolean }[]> {
    const found = await this.#object.cachedOrOwn();
    const records = accountsOf(found);
    if (found === undefined || records.length === 0) return [];
    const unpublished: AccountState[] = ["granting"];
    // Credentials are published only after the state has their account.
    if ((await this.hooks.tracking.isPublished?.(found)) === false) unpublished.push("active");
    const isLast = key.deletesObjects && this.#replaced(found, key) === undefined;
    const own = recordOf(records, key);
    return records
      .filter((record) => record !== own && record.name !== key.name)
      .filter(
        ({ state, adopted }) =>
          (isLast ? state !== "revoked" : unpublished.includes(state)) && adopted !== true,
      )
      .map(({ name, account, state }) => ({
        name,
        accountId: account,
        handedOut: !unpublished.includes(state),
      }));
  }

  markRevokeSent({ name }: { name: string }): Promise<void> {
    return this.#rotations.setRevokeSent(name, true);
  }

  /** Records that an account was revoked or never created. */
  async markRevoked({ name }: { name: string }): Promise<void> {
    await this.#rotations.finishRevoke(name);
  }

  /** Positions of the account's credentials that are already revoked. */
  async revokedCredentials(): Promise<readonly number[]> {
    const { revokedCredentialsAnnotation: key } = this.hooks.tracking;
    if (key === undefined) return [];
    return annotationList(await this.#object.getOwn(), key)
      .filter(Number.isInteger)
      .map(Number);
  }

  async recordRevoked(positions: readonly number[]): Promise<void> {
    const { revokedCredentialsAnnotation: key } = this.hooks.tracking;
    if (key !== undefined) await this.#object.annotate({ [key]: JSON.stringify(positions) });
  }

  async read(key: AccountKey & { accountId: string }): Promise<DriftReport> {
    if (this.objects.adopted === true) return { drift: [], notes: [] };
    const found = await this.#object.get();
    const report = await this.hooks.detectDrift(
      found,
      key.accountId,
      this.#replaced(found, key) !== undefined,
    );
    report.drift.push(...(await this.#finalizers.drift(found)));
    if (this.#mayBeRevoked(found, key)) report.drift.push("the account may have been revoked");
    return report;
  }

  async restore({ name, accountId }: { name: string; accountId: string }): Promise<void> {
    if (this.objects.adopted === true) return;
    await this.#rotations.activate(name, accountId);
    await this.#finalizers.restore();
    await this.hooks.repair?.(accountId);
  }

  async driverSecrets(
    parameters: Readonly<Record<string, string>>,
  ): Promise<Record<string, string> | undefined> {
    return this.hooks.driverSecrets?.(parameters);
  }

  async #rollBack(): Promise<boolean> {
    if ((await this.hooks.rollBack?.()) === false) return false;
    await this.#finishRevoke();
    await this.#finalizers.remove();
    return true;
  }

  async #release(account: RevokedAccount): Promise<AbandonedBucket | undefined> {
    const abandoned = await this.hooks.release(account);
    if (abandoned !== undefined) {
      // The access stays protected until its bucket is deleted, so that a failed delete is retried.
      return {
        ...abandoned,
        release: (data) => abandoned.release(data).then(() => this.#finalizers.remove()),
      };
    }
    if (account.isLast) await this.#finalizers.remove();
    // Last, so that a run that resumes before this point knows about the revoke.
    if (hasAnnotation(account.found, revokeSentAnnotation)) await this.#finishRevoke();
    return undefined;
  }

  /** If the object has no account id, only the annotation shows that the account in an older state is revoked. */
  async #finishRevoke(): Promise<void> {
    if (this.hooks.tracking.accountId !== undefined) await this.#clearPendingRevoke();
  }

  async #clearPendingRevoke(): Promise<void> {
    await this.#object.annotate({ [revokeSentAnnotation]: null }, await this.#object.cached());
  }

  #accountId(found: KubernetesObject | undefined): string {
    return found === undefined ? "" : (this.hooks.tracking.accountId?.(found) ?? "");
  }

  #replaced(found: KubernetesObject | undefined, key: AccountKey): AccountRecord | undefined {
    return replacedRecordOf(accountsOf(found), this.#accountId(found), key);
  }

  #mayBeRevoked(found: KubernetesObject | undefined, key: AccountKey): boolean {
    if (found === undefined) return false;
    return (
      hasAnnotation(found, revokeSentAnnotation) ||
      isRevokeSent(recordOf(accountsOf(found), key)) ||
      this.hooks.tracking.isRevoked?.(found, key.accountId) === true
    );
  }
}
