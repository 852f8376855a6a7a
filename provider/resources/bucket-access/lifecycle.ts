// The create, update and read of an access in direct mode.
import type * as pulumi from "@pulumi/pulumi";
import type { GrantedCredentials } from "../../contracts/credentials/reader";
import { isFinalFailure, isAlreadyExists } from "../../driver/call/outcome";
import { storeScope } from "../../driver/call/store-scope";
import type { AccessLifecycle } from "../../lifecycle/access-lifecycle";
import type { KeyEvidence } from "../../keys/decision";
import { isUnchecked } from "../../keys/lineage";
import { reportReplacedAdoptedKey, reportReplacedKey } from "../../keys/revoke";
import { driftOf } from "../../lifecycle/objects";
import { UnwantedGrantError } from "../../lifecycle/model";
import { FailedResourceError, withNothingCreated } from "../../pulumi/failed";
import type { RunContext } from "../../run/context";
import type { ReplacedAccount } from "../../run/access-records";
import { errorText } from "../../util/error-text";
import { select } from "../../util/select";
import { plain, sameValue } from "../../util/values";
import { identifyAccess } from "../../run/resource-id";
import { requireOtherKey } from "../same-key";
import {
  grantAccess,
  grantNewAccount,
  revokeAccount,
  warnOfEarlierGrant,
  requireExtensionSupport,
  setAdditionalBuckets,
} from "./calls";
import { adopted, adoptedAccount, retainedAccount } from "./adopting/existing-account";
import { issuedFields, warnOfSharedAccount, type KnownAccount } from "./account";
import {
  findings,
  warnOfAccess,
  warnOfEndedRestrictions,
  warnOfLostRights,
  withFindings,
} from "./checking/findings";
import { maskGranted } from "./granting/granted-secrets";
import { inputKeys, type AccessInputs, type CheckedInputs } from "./inputs";
import {
  requestedAccount,
  checked,
  failedAccess,
  outputsOf,
  ownedAccount,
  type AccessHistory,
  type AccessOutputs,
} from "./state";
import { noteAddress, requireUsableAddress } from "./credentials/loopback-address";
import { isSameKey, loginOf } from "./credentials/login";
import { accountOf, activateAccount, guardLostKey, guardReissue } from "./granting/replacement";
import { errorDetail } from "../../util/errors";
import { requireRecorded, refreshed } from "../../kubernetes/recorded";
import { KeyVerifier } from "./checking/key-verifier";
import { withNewLineage, withStoredLineage } from "./granting/lineage";
import { inspectAccount, observeAccess, type AccessObservation } from "./checking/observation";
import { followPostgresAddress, isAddressOutdated } from "./credentials/postgres-address";
import { isTrustChanged } from "./planning/service-account";
import { needsRenewal, renew, revokeExpired, revokeWaitingTokens } from "./granting/renewal";
import { repairAccount } from "./checking/repair";
import { followStoreAddress, withServiceEndpoint } from "./credentials/store-address";
import {
  lifecycleOf,
  releaseObjects,
  revokeBeforeRegrant,
  revokeOrphanInStatus,
  revokeOrphans,
} from "./removing/remove";
import { keptGrantContract } from "./removing/other-contract";
import { unrecordedBucketIn } from "./granting/unconfirmed-buckets";
import { keyDate } from "./granting/key-date";
import { tryNewKey } from "./adopting/adopted-key-trial";
import { withStoreAddress } from "./adopting/adopted-address";

export async function create(
  ctx: RunContext,
  news: AccessInputs,
  history: AccessHistory,
): Promise<pulumi.dynamic.CreateResult<AccessOutputs>> {
  const inputs = checked(ctx, await withNewLineage(ctx, news, history));
  const { replaced } = ctx.accesses.at(history);
  const inState = inputs.rotation === undefined ? undefined : history.entry?.name;
  const outs = await activateAccount(ctx, inputs, async () => {
    // A running COSI sidecar would grant a second account for a new BucketAccess object. A rotation creates no such object,
    // and replacing a leaked key must remain possible, so it skips this check.
    if (replaced === undefined) {
      await lifecycleOf(ctx, inputs)?.requireNoController(inputs.driver.driverName);
    }
    await requireUsableAddress(ctx, inputs);
    await guardReissue(ctx, inputs);
    await tryNewKey(ctx, inputs, history.plan?.olds ?? history.stored);
    const account = await grant(ctx, inputs, { waitingKeys: replaced?.account.waitingKeys, inState });
    return { ...account, ...(await keyDate(ctx, inputs, account)) };
  });
  return { id: inputs.name, outs };
}

/** Applies changed inputs and repairs the Kubernetes objects. Grants again only if there are no usable credentials. */
export async function update(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
): Promise<pulumi.dynamic.UpdateResult<AccessOutputs>> {
  const inputs = checked(ctx, withStoredLineage(olds, news));
  noteAddress(ctx, olds);
  const outs = await activateAccount(ctx, inputs, async () => {
    await tryNewKey(ctx, inputs, olds);
    return reconcile(ctx, olds, inputs);
  });
  // A repair ends the old key at once. A renewed token is different, because the old token works until it expires.
  const { granted } = plain(outs) as AccessOutputs;
  if (isSameKey(olds.granted, granted) || needsRenewal(olds, inputs)) return { outs };
  if (adopted(inputs) === undefined) await reportReplacedKey(ctx, accountOf(ctx, olds));
  else await reportReplacedAdoptedKey(ctx, accountOf(ctx, olds));
  return { outs };
}

async function reconcile(ctx: RunContext, olds: AccessOutputs, inputs: CheckedInputs): Promise<KnownAccount> {
  const { accountId, granted } = olds;
  maskGranted(ctx, olds);
  if (accountId === null) {
    const isRetry = olds.nothingMade !== true;
    if (isRetry) warnOfEarlierGrant(ctx, inputs);
    return grant(ctx, inputs, { isRetry, waitingKeys: olds.retiredAccounts, olds });
  }
  const account: KnownAccount = {
    accountId,
    granted,
    grantedAt: olds.grantedAt ?? null,
    ...issuedFields(olds),
    ...select(olds, ["renewal", "__repairFailed"]),
    ...keptGrantContract(ctx, olds, inputs),
  };
  if (granted === null) {
    // The state has the account but not its credentials, so the account is revoked and granted again. The calls use the
    // program's inputs, because the Driver's address may have changed.
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    if (retainedAccount({ ...inputs, accountId }) === undefined) {
      await guardLostKey(ctx, inputs, olds);
      await revokeBeforeRegrant(ctx, inputs, account, { hasCredentials: false });
    }
    return regrant(ctx, inputs, olds);
  }
  if (
    adopted(inputs) === undefined &&
    (await lifecycleOf(ctx, inputs)?.mayBeRevoked({ name: inputs.name, accountId })) === true
  ) {
    // The BucketAccess object records a revoke of this account: a `destroy` was interrupted, or the state is from before
    // a rotation. The key cannot be trusted, so the revoke is completed and the account is granted again.
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    await guardReissue(ctx, inputs, olds);
    await revokeBeforeRegrant(ctx, inputs, account, { revokeSent: true });
    return regrant(ctx, inputs, olds);
  }
  const repaired = await repairAccount(ctx, olds, inputs);
  if (repaired !== undefined) delete account.__repairFailed;
  const store = repaired === undefined ? await whyKeyIsDead(ctx, olds, inputs) : undefined;
  if (store !== undefined || isTrustChanged(olds, inputs)) return reissue(ctx, inputs, account, store);
  const current = (await withStoreAddress(ctx, inputs, adoptedAccount(inputs), granted)) ?? {
    ...account,
    ...repaired,
    granted: await withCurrentAddress(ctx, olds, inputs, repaired?.granted ?? granted),
  };
  await requireUsableAddress(ctx, inputs, current.granted);
  return keepAccount(ctx, olds, inputs, { ...current, ...select(olds, ["__adoptedAt"]) });
}

/** Gives the credentials the address that the Driver has now. */
async function withCurrentAddress(
  ctx: RunContext,
  olds: AccessOutputs,
  inputs: CheckedInputs,
  granted: GrantedCredentials,
): Promise<GrantedCredentials> {
  const settings = await withServiceEndpoint(ctx, inputs.driver);
  return "entries" in granted
    ? followPostgresAddress(ctx, inputs, granted, olds.driver, settings)
    : followStoreAddress(granted, olds.driver, settings);
}

/** Updates an account whose key works: its token, its additional buckets and its Kubernetes objects. */
async function keepAccount(
  ctx: RunContext,
  olds: AccessOutputs,
  inputs: CheckedInputs,
  account: KnownAccount,
): Promise<KnownAccount> {
  let current = account;
  ctx.objectUsage.use(inputs.objects);
  if (needsRenewal(olds, inputs)) {
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    current = await renew(ctx, inputs, current);
  }
  ctx.accounts.keep(ownedAccount(inputs, current.accountId));
  await revokeOrphans(ctx, { ...inputs, accountId: current.accountId }, { deletesObjects: false });
  await updateAdditionalBuckets(ctx, olds, inputs, current);
  await restoreObjects(ctx, inputs, current);
  return revokeExpired(ctx, inputs, current);
}

/**
 * A key is dead if the user has accepted another store that lacks the account. It is also dead if a refresh found it
 * rejected or missing, and a second check now confirms that.
 */
async function whyKeyIsDead(
  ctx: RunContext,
  olds: AccessOutputs,
  inputs: CheckedInputs,
): Promise<KeyEvidence["store"]> {
  if (retainedAccount({ ...inputs, accountId: olds.accountId }) !== undefined) return undefined;
  const { formerStore, presence } = storeScope.getStore() ?? {};
  if (formerStore !== undefined) return "replaced";
  if (olds.keyRejected !== true && presence !== "missing") return undefined;
  const isRejected = await KeyVerifier.for(ctx, inputs, olds.granted)?.isRejected(olds.grantedAt);
  if (isRejected === true) return "rejectsKey";
  return isRejected === undefined && presence === "missing" ? "lacksAccount" : undefined;
}

/**
 * Replaces a dead key while the Kubernetes objects stay bound. After an interruption the state still reports the dead
 * key, so the next update repeats this.
 *
 * @param store Why the key is dead. Absent if only the issuer of a role has changed. The role is then not revoked first, so
 * that it keeps working if the store rejects the new issuer.
 */
async function reissue(
  ctx: RunContext,
  inputs: CheckedInputs,
  old: KnownAccount,
  store: KeyEvidence["store"],
): Promise<KnownAccount> {
  await lifecycleOf(ctx, inputs)?.requireGrantable();
  ctx.objectUsage.use(inputs.objects);
  await revokeOrphans(ctx, { ...inputs, accountId: old.accountId }, { deletesObjects: false });
  await revokeWaitingTokens(ctx, inputs, old);
  let granted: KnownAccount;
  if (store === undefined) granted = await grantAccess(ctx, inputs, { earlierAttempt: false });
  else {
    // Some drivers would return the dead key again, so the account is revoked first. It may already be deleted.
    await revokeAccount(ctx, inputs, old, { store });
    granted = await grantNewAccount(ctx, inputs, { earlierAttempt: false });
  }
  const account = { ...granted, grantedAt: new Date().toISOString() };
  ctx.accounts.keep(ownedAccount(inputs, account.accountId));
  await restoreObjects(ctx, inputs, account);
  return account;
}

/**
 * Sends the list of additional buckets even if it is unchanged, because an interrupted update may have applied another
 * list. The call rewrites the account's whole policy, which would restore rights that an administrator removed to stop a
 * leak. So an unchanged list is sent only if the account is known to have all its rights.
 */
async function updateAdditionalBuckets(
  ctx: RunContext,
  olds: AccessOutputs,
  inputs: CheckedInputs,
  account: KnownAccount,
): Promise<void> {
  const additionalBuckets = inputs.additionalBuckets ?? olds.additionalBuckets;
  if (additionalBuckets === undefined) return;
  await requireExtensionSupport(ctx, inputs);
  const stored = { ...olds, ...account, driver: inputs.driver };
  const { rights } = await inspectAccount(ctx, stored);
  if ((isUnchecked(rights) || rights.lost.length > 0) && !ctx.accesses.of(inputs).hasStaleBucketList) {
    if (sameValue(inputs.additionalBuckets, olds.additionalBuckets) && olds.__unconfirmedBuckets !== true) {
      if (!isUnchecked(rights)) warnOfLostRights(ctx, olds, rights.lost);
      return;
    }
    warnOfEndedRestrictions(ctx, olds, rights);
  }
  try {
    await setAdditionalBuckets(ctx, inputs, stored);
  } catch (error) {
    // The driver has changed nothing. If the state had the new list, the next update would take it for the account's.
    if (unrecordedBucketIn(error) !== undefined) {
      const unchanged = { ...inputs, additionalBuckets: olds.additionalBuckets ?? [] };
      throw failedAccess(
        unchanged,
        { ...account, ...select(olds, ["__unconfirmedBuckets"]) },
        errorText(error),
        error,
      );
    }
    // The call may have taken effect. Storing the list makes the next update send the program's list again, even if the
    // program has removed all additional buckets by then.
    const unconfirmed = { ...account, __unconfirmedBuckets: true } as const;
    throw failedAccess({ ...inputs, additionalBuckets }, unconfirmed, errorText(error), error);
  }
}

/** Detects drift. COSI cannot read an account, so only the bundled drivers report whether it exists. */
export async function read(
  ctx: RunContext,
  id: string,
  stored?: AccessOutputs,
): Promise<pulumi.dynamic.ReadResult<AccessOutputs>> {
  const props = requireRecorded("Access", id, stored?.schemaVersion === undefined ? undefined : stored);
  const { accountId } = props;
  const seen =
    accountId === null ? undefined : await lifecycleOf(ctx, props)?.read({ name: props.name, accountId });
  const kept = props.nothingMade === true ? { nothingMade: true } : {};
  const outputs: AccessOutputs = { ...outputsOf(props, props), drift: driftOf(ctx, seen), ...kept };
  if (props.secretData === undefined) delete outputs.secretData;
  delete outputs.keyRejected;
  delete outputs.__hasNewerTerms;
  const observed = await observeInRefresh(ctx, props);
  if (await isKeyRejected(ctx, props)) {
    outputs.keyRejected = true;
    outputs.drift = [...(outputs.drift ?? []), findings.deadKey];
  }
  if (await isAddressOutdated(ctx, props))
    outputs.drift = [...(outputs.drift ?? []), "the server's address, TLS mode or CA has changed"];
  return refreshed(id, withFindings(ctx, props, outputs, observed), [
    ...inputKeys,
    "typedParameters",
    "__replaces",
  ]);
}

/** Compares the account with the store. Returns `undefined` if the store could not be asked, or is not the recorded one. */
async function observeInRefresh(
  ctx: RunContext,
  access: AccessOutputs,
): Promise<AccessObservation | undefined> {
  const scope = storeScope.getStore();
  if (scope?.presence === undefined || scope.presence === "unknown" || scope.formerStore !== undefined)
    return undefined;
  const observed = await observeAccess(ctx, access);
  if (scope.presence !== "unproven") return observed;
  if (observed.key !== "missing") return undefined;
  scope.presence = "missing";
  return observed;
}

/** True if the key has to be reissued. An inconclusive probe keeps the previous finding. */
async function isKeyRejected(ctx: RunContext, outputs: AccessOutputs): Promise<boolean> {
  const verifier = KeyVerifier.for(ctx, outputs, outputs.granted);
  const { formerStore, presence } = storeScope.getStore() ?? {};
  maskGranted(ctx, outputs);
  const isMissing = presence === "missing" || formerStore !== undefined;
  const isUndecided = verifier !== undefined || presence === "unknown";
  const probed = await verifier?.isRejected();
  const inferred = isMissing || (isUndecided && outputs.keyRejected === true);
  if (!(probed ?? inferred)) {
    if (presence === "unproven") {
      const text =
        "The store does not have the account, and may be another store at the same address. If it is the right " +
        "one, change rotation.trigger to get a new key.";
      warnOfAccess(ctx, outputs, "KeyRejected", text);
    }
    return false;
  }
  const isManaged = retainedAccount(outputs) === undefined;
  const advice = isManaged
    ? "The next pulumi up issues a new one."
    : "It is adopted, so it will not be reissued.";
  warnOfAccess(ctx, outputs, "KeyRejected", `The store rejects the key. ${advice}`);
  return isManaged;
}

/** Grants after a completed revoke. */
async function regrant(ctx: RunContext, inputs: CheckedInputs, olds: AccessOutputs): Promise<KnownAccount> {
  const { accountId, retiredAccounts } = olds;
  try {
    await releaseObjects(ctx, inputs, { name: inputs.name, accountId });
    return await grant(ctx, inputs, { waitingKeys: retiredAccounts, olds });
  } catch (error) {
    throw failureAfterRevoke(inputs, error);
  }
}

/** Pulumi keeps the old entry after a plain error, and the next update would then take its revoked key for a valid one. */
function failureAfterRevoke(inputs: CheckedInputs, error: unknown): unknown {
  if (error instanceof FailedResourceError) return error;
  const text = "The access now has no account. Run pulumi up to grant one.";
  return failedAccess(inputs, null, `${errorText(error)} ${text}`, error);
}

interface GrantOptions {
  /** The state contains an earlier attempt, which may have created the account. */
  readonly isRetry?: boolean;
  /** The state lists these accounts, so the grant does not take them for lost ones. */
  readonly waitingKeys?: readonly { readonly accountId: string }[] | undefined;
  /** The name of the stored account that the new account replaces. */
  readonly inState?: string | undefined;
  /** The state entry, if an update grants. */
  readonly olds?: AccessOutputs;
}

/** Grants access, or adopts the existing account, and records the account in the Kubernetes objects. */
async function grant(ctx: RunContext, inputs: CheckedInputs, options: GrantOptions): Promise<KnownAccount> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const resource = identifyAccess(inputs).id;
  const existing = await withStoreAddress(ctx, inputs, adoptedAccount(inputs));
  if (existing !== undefined) await requireUsableAddress(ctx, inputs, existing.granted);
  const { earlierAttempt, hasRevoked } = await prepareObjects(ctx, inputs, existing, options, lifecycle);
  // Even a failed call may create the account.
  if (existing === undefined) ctx.accounts.recordRequest(requestedAccount(inputs), resource);
  ctx.objectUsage.use(inputs.objects);
  const isRetry = options.isRetry === true || earlierAttempt;
  const account =
    existing ??
    (await grantNewAccount(ctx, inputs, { earlierAttempt: isRetry }, lifecycle)
      .then((granted) => withOtherKey(ctx, inputs, granted, options.olds))
      .catch((error: unknown) => recordFailedGrant(ctx, inputs, lifecycle, error))
      .catch((error: unknown) => {
        throw hasRevoked ? failureAfterRevoke(inputs, error) : error;
      }));
  if (existing === undefined) {
    account.grantedAt = new Date().toISOString();
    ctx.accesses.of(inputs).expect({ hasNewKey: true });
    warnOfSameAccount(ctx, inputs, account, ctx.accesses.of(inputs).replaced);
  }
  warnOfSharedAccount(ctx, inputs, account.accountId);
  ctx.accounts.recordCreated(ownedAccount(inputs, account.accountId), resource);
  await recordGrant(ctx, inputs, account, lifecycle);
  return account;
}

/**
 * Records the coming grant in the Kubernetes objects.
 *
 * @returns `earlierAttempt` is true if the objects show that a killed run has already sent this grant.
 * `hasRevoked` is true if the account in their status was revoked first. Under `--replace`, the state still has that one.
 */
async function prepareObjects(
  ctx: RunContext,
  inputs: CheckedInputs,
  existing: KnownAccount | undefined,
  { waitingKeys = [], inState }: GrantOptions,
  lifecycle: AccessLifecycle | undefined,
): Promise<{ earlierAttempt: boolean; hasRevoked: boolean }> {
  if (lifecycle === undefined) return { earlierAttempt: false, hasRevoked: false };
  const { name } = inputs;
  const isAdopted = existing !== undefined;
  const rotates = inputs.rotation !== undefined || isAdopted;
  const requested = {
    name,
    rotates,
    adopted: isAdopted,
    inState,
    replaced: ctx.accesses.of(inputs).replaced,
  };
  let before = await lifecycle.beforeGrant(requested);
  // GRPC-055: if only the object's status records an account, the state has lost its credentials, so it is revoked.
  const recorded = before.recordedAccountId;
  const isKnown = [existing, ...waitingKeys].some((account) => account?.accountId === recorded);
  const hasRevoked = recorded !== undefined && !isKnown && before.blocked === undefined;
  if (hasRevoked) {
    // If Pods stop the revoke, the state must keep the account. Otherwise nothing would remove the object's finalizer.
    await guardLostKey(ctx, inputs).catch((error: unknown) => {
      throw failedAccess(inputs, { accountId: recorded, granted: null }, errorText(error), error);
    });
    await revokeOrphanInStatus(ctx, inputs, recorded);
    try {
      // Clear the status, so that a later run does not repeat the revoke.
      await lifecycle.revoked({ name, accountId: recorded });
      before = await lifecycle.beforeGrant(requested);
    } catch (error) {
      throw failureAfterRevoke(inputs, error);
    }
  }
  if (before.blocked !== undefined) {
    const accountId = before.recordedAccountId;
    throw failedAccess(inputs, accountId === undefined ? null : { accountId, granted: null }, before.blocked);
  }
  return { earlierAttempt: before.earlierAttempt === true, hasRevoked };
}

/** Records a failed grant in the run and in the Kubernetes objects, and throws its error. */
async function recordFailedGrant(
  ctx: RunContext,
  inputs: CheckedInputs,
  lifecycle: AccessLifecycle | undefined,
  error: unknown,
): Promise<never> {
  const mayExist = error instanceof FailedResourceError;
  const resource = identifyAccess(inputs).id;
  if (!mayExist) ctx.accounts.recordRejection(requestedAccount(inputs), resource, isAlreadyExists(error));
  const reason = ctx.log.secrets.apply(errorText(error));
  const failure = { name: inputs.name, mayExist, isFinal: isFinalFailure(error), reason };
  const isReleased = await lifecycle?.failed(failure);
  if (mayExist || isReleased !== false) throw error;
  const text =
    "Its finalizer could not be removed, so the resource stays in the state as failed. Run pulumi destroy to remove it.";
  throw withNothingCreated(failedAccess(inputs, null, `${errorText(error)} ${text}`, error));
}

function withOtherKey(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: KnownAccount,
  olds: AccessOutputs | undefined,
): KnownAccount {
  const { rotation, authenticationType } = inputs;
  // The credentials of a role hold no key, and may be the same for all accounts.
  const login = authenticationType === "IAM" ? [] : loginOf(account.granted);
  const earlier = olds ? accountOf(ctx, olds) : ctx.accesses.of(inputs).replaced?.account;
  try {
    requireOtherKey(earlier, { rotation, accountId: account.accountId, login });
  } catch (error) {
    // An update cannot take the entry out of the state, so its grant remains unconfirmed.
    throw olds ? failedAccess(inputs, null, errorText(error), error) : error;
  }
  return account;
}

function warnOfSameAccount(
  ctx: RunContext,
  { name, driver }: CheckedInputs,
  { accountId }: KnownAccount,
  replaced: ReplacedAccount | undefined,
): void {
  if (replaced?.accountId !== accountId) return;
  ctx.log.warn(
    "access",
    name,
    `driver ${driver.driverName} returned account ${accountId} again, so nothing was rotated`,
  );
}

/** Writes the status of a new account. Rolls back if the bucket was deleted in the meantime. */
async function recordGrant(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: KnownAccount,
  lifecycle: AccessLifecycle | undefined,
): Promise<void> {
  try {
    await lifecycle?.granted({ name: inputs.name, accountId: account.accountId, bucketId: inputs.bucketId });
  } catch (error) {
    if (!(error instanceof UnwantedGrantError) || adopted(inputs) !== undefined) {
      throw statusWriteFailure(inputs, account, error);
    }
    await rollBackUnwanted(ctx, inputs, account, error);
  }
}

async function rollBackUnwanted(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: KnownAccount,
  cause: Error,
): Promise<never> {
  try {
    await revokeBeforeRegrant(ctx, inputs, account, { handedOut: false });
    await releaseObjects(ctx, inputs, { name: inputs.name, accountId: account.accountId });
  } catch (error) {
    if (error instanceof FailedResourceError) throw error;
    const text = `${cause.message} The new account could not be revoked: ${errorDetail(error)}`;
    throw failedAccess(inputs, account, text, error);
  }
  throw new Error(`${cause.message} The new account was revoked.`, { cause });
}

function statusWriteFailure(
  inputs: CheckedInputs,
  account: KnownAccount,
  error: unknown,
): FailedResourceError {
  const text = `${errorText(error)} (Access ${inputs.name} is granted, but its objects could not be written.)`;
  return failedAccess(inputs, account, text, error);
}

async function restoreObjects(ctx: RunContext, inputs: CheckedInputs, account: KnownAccount): Promise<void> {
  try {
    await lifecycleOf(ctx, inputs)?.restore({ name: inputs.name, accountId: account.accountId });
  } catch (error) {
    throw statusWriteFailure(inputs, account, error);
  }
}
