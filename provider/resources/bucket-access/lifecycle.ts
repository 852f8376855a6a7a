import type * as pulumi from "@pulumi/pulumi";
import { isFinalFailure, isAlreadyExists } from "../../driver/call/outcome";
import { storeScope } from "../../driver/call/store-scope";
import type { AccessLifecycle } from "../../lifecycle/access-lifecycle";
import type { KeyEvidence } from "../../keys/decision";
import { isUnchecked } from "../../keys/lineage";
import { driftOf } from "../../lifecycle/objects";
import { UnwantedGrantError } from "../../lifecycle/model";
import { FailedResourceError, withNothingCreated } from "../../pulumi/failed";
import type { RunContext } from "../../run/context";
import type { ReplacedAccount } from "../../run/access-records";
import { errorText } from "../../util/error-text";
import { select } from "../../util/select";
import { sameValue } from "../../util/values";
import { identifyAccess } from "../../run/resource-id";
import {
  grantAccess,
  grantNewAccount,
  revokeAccount,
  warnOfEarlierGrant,
  requireExtensionSupport,
  setAdditionalBuckets,
} from "./calls";
import { adopted, adoptedAccount, retainedAccount } from "./existing-account";
import { issuedFields, warnOfSharedAccount, type KnownAccount } from "./account";
import { findings, warnOfAccess, warnOfEndedRestrictions, warnOfLostRights, withFindings } from "./findings";
import { maskGranted } from "./granted-secrets";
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
import { activateAccount, guardReissue } from "./replacement";
import { errorDetail } from "../../util/errors";
import { requireRecorded, refreshed } from "../../kubernetes/recorded";
import { KeyVerifier } from "./key-verifier";
import { withNewLineage, withStoredLineage } from "./lineage";
import { inspectAccount, observeAccess, type AccessObservation } from "./observation";
import { followPostgresAddress, isAddressOutdated } from "./postgres-address";
import { isTrustChanged } from "./service-account";
import { needsRenewal, renew, revokeExpired, revokeWaitingTokens } from "./renewal";
import { repairAccount } from "./repair";
import { followStoreAddress, withServiceEndpoint } from "./store-address";
import {
  lifecycleOf,
  releaseObjects,
  revokeBeforeRegrant,
  revokeOrphanInStatus,
  revokeOrphans,
} from "./remove";
import { withStoreAddress } from "./adopted-address";

export async function create(
  ctx: RunContext,
  news: AccessInputs,
  history: AccessHistory,
): Promise<pulumi.dynamic.CreateResult<AccessOutputs>> {
  const inputs = checked(ctx, await withNewLineage(ctx, news, history));
  const { replaced } = ctx.accesses.at(history);
  const inState = inputs.rotation === undefined ? undefined : history.entry?.name;
  const outs = await activateAccount(ctx, inputs, async () => {
    // A rotation creates no object for a sidecar to act on, and replacing a leaked key must remain possible.
    if (replaced === undefined) {
      await lifecycleOf(ctx, inputs)?.requireNoController(inputs.driver.driverName);
    }
    await guardReissue(ctx, inputs);
    return grant(ctx, inputs, false, replaced?.account.waitingKeys, inState);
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
  return { outs: await activateAccount(ctx, inputs, () => reconcile(ctx, olds, inputs)) };
}

async function reconcile(ctx: RunContext, olds: AccessOutputs, inputs: CheckedInputs): Promise<KnownAccount> {
  const { accountId, granted } = olds;
  maskGranted(ctx, olds);
  if (accountId === null) {
    const requested = olds.nothingMade !== true;
    if (requested) warnOfEarlierGrant(ctx, inputs);
    return grant(ctx, inputs, requested, olds.retiredAccounts);
  }
  const account: KnownAccount = {
    accountId,
    granted,
    grantedAt: olds.grantedAt ?? null,
    ...issuedFields(olds),
    ...select(olds, ["renewal", "__repairFailed"]),
  };
  if (granted === null) {
    // Revoke the unusable account first. Use the new inputs, because the driver may have moved.
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    if (retainedAccount({ ...inputs, accountId }) === undefined)
      await revokeBeforeRegrant(ctx, inputs, account, { hasCredentials: false });
    return regrant(ctx, inputs, olds);
  }
  if (
    adopted(inputs) === undefined &&
    (await lifecycleOf(ctx, inputs)?.mayBeRevoked({ name: inputs.name, accountId })) === true
  ) {
    // An interrupted `destroy` already sent the revoke, or the state is older than a rotation.
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    await guardReissue(ctx, inputs, olds);
    await revokeBeforeRegrant(ctx, inputs, account, { revokeSent: true });
    return regrant(ctx, inputs, olds);
  }
  const repaired = await repairAccount(ctx, olds, inputs);
  if (repaired !== undefined) delete account.__repairFailed;
  const store = repaired === undefined ? await whyKeyIsDead(ctx, olds, inputs) : undefined;
  if (store !== undefined || isTrustChanged(olds, inputs)) return reissue(ctx, inputs, account, store);
  const settings = () => withServiceEndpoint(ctx, inputs.driver);
  const key = repaired?.granted ?? granted;
  let current = (await withStoreAddress(ctx, inputs, adoptedAccount(inputs), granted)) ?? {
    ...account,
    ...repaired,
    granted:
      "entries" in key
        ? followPostgresAddress(ctx, inputs, key, olds.driver, await settings())
        : followStoreAddress(key, olds.driver, await settings()),
  };
  ctx.objectUsage.use(inputs.objects);
  if (needsRenewal(olds, inputs)) {
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    current = await renew(ctx, inputs, current);
  }
  ctx.accounts.keep(ownedAccount(inputs, current.accountId));
  await revokeOrphans(ctx, { ...inputs, accountId: current.accountId }, false);
  await updateAdditionalBuckets(ctx, olds, inputs, current);
  await restoreObjects(ctx, inputs, current);
  return revokeExpired(ctx, inputs, current);
}

/** A key is dead if the store was replaced without the account, or if a refresh's finding is confirmed. */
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
 * @param store Absent if only a role's issuer has changed. The driver keeps the old role unless the store knows the new issuer.
 */
async function reissue(
  ctx: RunContext,
  inputs: CheckedInputs,
  old: KnownAccount,
  store: KeyEvidence["store"],
): Promise<KnownAccount> {
  await lifecycleOf(ctx, inputs)?.requireGrantable();
  ctx.objectUsage.use(inputs.objects);
  await revokeOrphans(ctx, { ...inputs, accountId: old.accountId }, false);
  await revokeWaitingTokens(ctx, inputs, old);
  // Some drivers would return the dead key again. NOT_FOUND is fine: the account may have been deleted with its key.
  if (store) await revokeAccount(ctx, inputs, old, { store });
  const granted = await (store ? grantNewAccount : grantAccess)(ctx, inputs, false);
  const account = { ...granted, grantedAt: new Date().toISOString() };
  ctx.accounts.keep(ownedAccount(inputs, account.accountId));
  await restoreObjects(ctx, inputs, account);
  return account;
}

/**
 * Sends the list even if it is unchanged, because an interrupted update may have applied another one. That rewrites the
 * whole policy, so an unchanged list is sent only if the account is known to have all its rights.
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
  const { rights } = await inspectAccount(ctx, { ...olds, ...account, driver: inputs.driver });
  if ((isUnchecked(rights) || rights.lost.length > 0) && !ctx.accesses.of(inputs).hasStaleBucketList) {
    if (sameValue(inputs.additionalBuckets, olds.additionalBuckets) && olds.__unconfirmedBuckets !== true) {
      if (!isUnchecked(rights)) warnOfLostRights(ctx, olds, rights.lost);
      return;
    }
    warnOfEndedRestrictions(ctx, olds, rights);
  }
  try {
    await setAdditionalBuckets(ctx, inputs, account.accountId);
  } catch (error) {
    // Storing a list makes the next update send one, even if the program has none by then.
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

/** Returns `undefined` if the check of the account's presence has already said why there is nothing to compare. */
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
  if (!((await verifier?.isRejected()) ?? (isMissing || (isUndecided && outputs.keyRejected === true)))) {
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

/** Grants after a completed revoke. A failure must not leave the revoked account in the state. */
async function regrant(
  ctx: RunContext,
  inputs: CheckedInputs,
  { accountId, retiredAccounts }: AccessOutputs,
): Promise<KnownAccount> {
  try {
    await releaseObjects(ctx, inputs, { name: inputs.name, accountId });
    return await grant(ctx, inputs, false, retiredAccounts);
  } catch (error) {
    if (error instanceof FailedResourceError) throw error;
    const text = "The access now has no account. Run pulumi up to grant one.";
    throw failedAccess(inputs, null, `${errorText(error)} ${text}`, error);
  }
}

/**
 * Grants access and records it in the Kubernetes objects.
 *
 * @param retried The state contains an earlier attempt.
 * @param waitingKeys The state lists them, so they are not revoked here.
 * @param inState Name of the stored account that this one replaces.
 */
async function grant(
  ctx: RunContext,
  inputs: CheckedInputs,
  retried: boolean,
  waitingKeys: readonly { readonly accountId: string }[] = [],
  inState?: string,
): Promise<KnownAccount> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const { name } = inputs;
  const resource = identifyAccess(inputs).id;
  const { replaced } = ctx.accesses.of(inputs);
  const existing = await withStoreAddress(ctx, inputs, adoptedAccount(inputs));
  const isAdopted = existing !== undefined;
  const rotates = inputs.rotation !== undefined || isAdopted;
  const requested = { name, rotates, adopted: isAdopted, inState, replaced };
  let before = await lifecycle?.beforeGrant(requested);
  // GRPC-055: revoke an account that only the object's status records, because its credentials are lost.
  const recorded = before?.recordedAccountId;
  const isKnown = [existing, ...waitingKeys].some((account) => account?.accountId === recorded);
  if (recorded !== undefined && !isKnown && before?.blocked === undefined) {
    await revokeOrphanInStatus(ctx, inputs, recorded);
    // Clear the status, so that a later run does not repeat the revoke.
    await lifecycle?.revoked({ name, accountId: recorded });
    before = await lifecycle?.beforeGrant(requested);
  }
  if (before?.blocked !== undefined) {
    const accountId = before.recordedAccountId;
    throw failedAccess(inputs, accountId === undefined ? null : { accountId, granted: null }, before.blocked);
  }
  // Even a failed call may create the account.
  if (existing === undefined) ctx.accounts.recordRequest(requestedAccount(inputs), resource);
  ctx.objectUsage.use(inputs.objects);
  let account: KnownAccount;
  try {
    account =
      existing ?? (await grantNewAccount(ctx, inputs, retried || before?.earlierAttempt === true, lifecycle));
  } catch (error) {
    const mayExist = error instanceof FailedResourceError;
    if (!mayExist) ctx.accounts.recordRejection(requestedAccount(inputs), resource, isAlreadyExists(error));
    const reason = ctx.log.secrets.apply(errorText(error));
    const released = await lifecycle?.failed({ name, mayExist, isFinal: isFinalFailure(error), reason });
    if (mayExist || released !== false) throw error;
    const text =
      "Its finalizer could not be removed, so the resource stays in the state as failed. Run pulumi destroy to remove it.";
    throw withNothingCreated(failedAccess(inputs, null, `${errorText(error)} ${text}`, error));
  }
  if (existing === undefined) {
    account.grantedAt = new Date().toISOString();
    warnOfSameAccount(ctx, inputs, account, replaced);
  }
  warnOfSharedAccount(ctx, inputs, account.accountId);
  ctx.accounts.recordCreated(ownedAccount(inputs, account.accountId), resource);
  await recordGrant(ctx, inputs, account, lifecycle);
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
