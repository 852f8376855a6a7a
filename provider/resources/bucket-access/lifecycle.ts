import type * as pulumi from "@pulumi/pulumi";
import { isFinalFailure, outcomeIsUnknown, isAlreadyExists } from "../../driver/call/outcome";
import { storeScope } from "../../driver/call/store-scope";
import type { AccessLifecycle } from "../../lifecycle/access-lifecycle";
import type { AccountKey } from "../../lifecycle/account-record";
import { driftOf } from "../../lifecycle/objects";
import { UnwantedGrantError, type CredentialDetector } from "../../lifecycle/model";
import { FailedResourceError, withNothingCreated } from "../../pulumi/failed";
import { maskParameters } from "../../pulumi/secret-input";
import type { RunContext } from "../../run/context";
import type { RetiringAccount } from "../../run/rotations";
import { errorText } from "../../util/error-text";
import { select } from "../../util/select";
import { describeResource } from "../../util/type-token";
import { deleteAtDriver } from "../bucket/calls";
import { accessLifecycle } from "../model-registry";
import {
  grantAccess,
  grantNewAccount,
  isUsedElsewhere,
  isShared,
  recoverAccount,
  revokeAccess,
  warnOfEarlierGrant,
  type RevocableAccount,
  requireExtensionSupport,
  setAdditionalBuckets,
} from "./calls";
import { adopted, adoptedAccount, retainedAccount } from "./existing-account";
import { issuedFields, warnOfSharedAccount, type KnownAccount } from "./account";
import { maskGranted } from "./granted-secrets";
import { inputKeys, type AccessInputs, type CheckedInputs } from "./inputs";
import { PartialRevokeError, revokeProgress, type RevokeJournal } from "./revoke-credentials";
import {
  requestedAccount,
  checked,
  failedAccess,
  outputsOf,
  ownedAccount,
  type AccessOutputs,
} from "./state";
import {
  oldCredentialDetector,
  isFinalDeletion,
  requireReplaceable,
  requireReplacementActive,
  activateAccount,
  sharesLogin,
} from "./replacement";
import { errorDetail, withCode, CosiError } from "../../util/errors";
import { requireRecorded, refreshed } from "../../kubernetes/recorded";
import { KeyVerifier } from "./key-verifier";
import { isTrustChanged } from "./service-account";
import { needsRenewal, renew, revokeExpired, revokeSuperseded } from "./renewal";
import { followStoreAddress } from "./store-address";
import { isRetired } from "./overlap";
import { waitForWorkloads } from "./workload-secret";
import { withStoreAddress } from "./adopted-address";

export async function create(
  ctx: RunContext,
  news: AccessInputs,
): Promise<pulumi.dynamic.CreateResult<AccessOutputs>> {
  const inputs = checked(ctx, news);
  const resource = describeResource(inputs.logicalName, inputs.parent);
  const inState = inputs.rotation === undefined ? undefined : ctx.rotations.stored(resource)?.name;
  const outs = await activateAccount(ctx, inputs, async () => {
    // A rotation creates no object for a sidecar to act on, and replacing a leaked key must remain possible.
    if (ctx.rotations.retiring(resource) === undefined) {
      await lifecycleOf(ctx, inputs)?.requireNoController(inputs.driver.driverName);
    }
    return grant(ctx, inputs, false, inState);
  });
  return { id: inputs.name, outs };
}

/** Applies changed inputs and repairs the Kubernetes objects. Grants again only if there are no usable credentials. */
export async function update(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
): Promise<pulumi.dynamic.UpdateResult<AccessOutputs>> {
  const inputs = checked(ctx, news);
  return { outs: await activateAccount(ctx, inputs, () => reconcile(ctx, olds, inputs)) };
}

async function reconcile(ctx: RunContext, olds: AccessOutputs, inputs: CheckedInputs): Promise<KnownAccount> {
  const { accountId, granted } = olds;
  maskGranted(ctx, olds);
  if (accountId === null) {
    const requested = olds.nothingMade !== true;
    if (requested) warnOfEarlierGrant(ctx, inputs);
    return grant(ctx, inputs, requested);
  }
  const account = {
    accountId,
    granted,
    grantedAt: olds.grantedAt ?? null,
    ...issuedFields(olds),
    ...select(olds, ["renewal"]),
  };
  if (granted === null) {
    // Revoke the unusable account first. Use the new inputs, because the driver may have moved.
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    if (retainedAccount({ ...inputs, accountId }) === undefined)
      await revokeBeforeRegrant(ctx, inputs, account);
    return regrant(ctx, inputs, accountId);
  }
  if (
    adopted(inputs) === undefined &&
    (await lifecycleOf(ctx, inputs)?.mayBeRevoked({ name: inputs.name, accountId })) === true
  ) {
    // An interrupted `destroy` already sent the revoke.
    await lifecycleOf(ctx, inputs)?.requireGrantable();
    await revokeBeforeRegrant(ctx, inputs, account);
    return regrant(ctx, inputs, accountId);
  }
  if (await needsReissue(ctx, olds, inputs)) return reissue(ctx, inputs, account);
  // The driver keeps the old role unless the store knows the new issuer.
  if (isTrustChanged(olds, inputs)) return reissue(ctx, inputs, account, { revokesFirst: false });
  let current = (await withStoreAddress(ctx, inputs, adoptedAccount(inputs), granted)) ?? {
    ...account,
    granted: followStoreAddress(granted, olds.driver, inputs.driver),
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

/** True if the key is dead: the store was replaced without the account, or a refresh's finding is confirmed. */
async function needsReissue(ctx: RunContext, olds: AccessOutputs, inputs: CheckedInputs): Promise<boolean> {
  if (retainedAccount({ ...inputs, accountId: olds.accountId }) !== undefined) return false;
  if (storeScope.getStore()?.formerStore !== undefined) return true;
  if (olds.keyRejected !== true) return false;
  return (await KeyVerifier.for(ctx, inputs, olds.granted)?.isRejected(olds.grantedAt)) === true;
}

/**
 * Replaces a dead key while the Kubernetes objects stay bound. After an interruption the state still reports the dead
 * key, so the next update repeats this.
 */
async function reissue(
  ctx: RunContext,
  inputs: CheckedInputs,
  old: KnownAccount,
  { revokesFirst = true } = {},
): Promise<KnownAccount> {
  await lifecycleOf(ctx, inputs)?.requireGrantable();
  ctx.objectUsage.use(inputs.objects);
  await revokeOrphans(ctx, { ...inputs, accountId: old.accountId }, false);
  await revokeSuperseded(ctx, inputs, old);
  // Some drivers would return the dead key again. NOT_FOUND is fine: the account may have been deleted with its key.
  if (revokesFirst) await revokeAccess(ctx, inputs, old, true);
  const granted = await (revokesFirst ? grantNewAccount : grantAccess)(ctx, inputs, false);
  const account = { ...granted, grantedAt: new Date().toISOString() };
  ctx.accounts.keep(ownedAccount(inputs, account.accountId));
  await restoreObjects(ctx, inputs, account);
  return account;
}

/** Sends the list even if it is unchanged, because an interrupted update may have applied another one. */
async function updateAdditionalBuckets(
  ctx: RunContext,
  olds: AccessOutputs,
  inputs: CheckedInputs,
  account: KnownAccount,
): Promise<void> {
  const additionalBuckets = inputs.additionalBuckets ?? olds.additionalBuckets;
  if (additionalBuckets === undefined) return;
  await requireExtensionSupport(ctx, inputs);
  try {
    await setAdditionalBuckets(ctx, inputs, account.accountId);
  } catch (error) {
    // Storing a list makes the next update send one, even if the program has none by then.
    throw failedAccess({ ...inputs, additionalBuckets }, account, errorText(error), error);
  }
}

/** Detects drift. The driver is not called, because COSI cannot read an account. */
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
  if (await isKeyRejected(ctx, props)) {
    outputs.keyRejected = true;
    outputs.drift = [...(outputs.drift ?? []), "the store rejects the key"];
  }
  return refreshed(id, outputs, [...inputKeys, "typedParameters"]);
}

/** True if the key has to be reissued. An inconclusive probe keeps the previous finding. */
async function isKeyRejected(ctx: RunContext, outputs: AccessOutputs): Promise<boolean> {
  const verifier = KeyVerifier.for(ctx, outputs, outputs.granted);
  if (verifier === undefined) return false;
  maskGranted(ctx, outputs);
  if (((await verifier.isRejected()) ?? outputs.keyRejected) !== true) return false;
  const isManaged = retainedAccount(outputs) === undefined;
  const advice = isManaged
    ? "The next pulumi up issues a new one."
    : "It is adopted, so it will not be reissued.";
  ctx.log.warn("access", outputs.name, withCode("KeyRejected", `The store rejects the key. ${advice}`));
  return isManaged;
}

/** Revokes the account, then releases its Kubernetes objects. */
export async function remove(ctx: RunContext, outputs: AccessOutputs): Promise<void> {
  maskParameters(ctx, outputs);
  maskGranted(ctx, outputs);
  await requireReplaceable(ctx, outputs);
  await revokeSuperseded(ctx, outputs, outputs);
  if (isRetired(ctx, outputs)) return;
  if (isUsedElsewhere(ctx, outputs, outputs.accountId)) {
    // The new owner may use other objects. Release these, or their finalizers would block deletion.
    if (!ctx.objectUsage.isUsed(outputs.objects, describeResource(outputs.logicalName, outputs.parent))) {
      await lifecycleOf(ctx, outputs)?.requireOwn();
      await releaseObjects(ctx, outputs, outputs);
    }
    return;
  }
  const existing = retainedAccount(outputs);
  if (existing === undefined) {
    requireReplacementActive(ctx, outputs);
    if (sharesLogin(ctx, outputs)) return lifecycleOf(ctx, outputs)?.secretUnchanged();
    if (outputs.granted !== null) await waitForWorkloads(ctx, outputs);
  }
  if (existing !== undefined || outputs.accountId === null) await lifecycleOf(ctx, outputs)?.requireOwn();
  if (existing !== undefined)
    ctx.log.warn("access", outputs.name, `the adopted account ${existing.accountId} was retained`);
  else if (outputs.nothingMade === true) await lifecycleOf(ctx, outputs)?.orphanRevoked(outputs);
  else if (outputs.accountId === null) await revokeUnconfirmed(ctx, outputs);
  else {
    const account = { accountId: outputs.accountId, granted: outputs.granted, ...issuedFields(outputs) };
    await revokeStored(ctx, outputs, account, {
      containsCredentials: oldCredentialDetector(ctx, outputs),
      deletesObjects: isFinalDeletion(ctx, outputs),
    }).catch((error: unknown) => {
      // Pulumi keeps the state of a failed delete as it was, so a revert would find nothing to repair.
      if (outcomeIsUnknown(error)) {
        const text =
          "The key may already be revoked. If you keep this access, run " +
          "`pulumi up --replace <URN of the access>` to get a working key.";
        ctx.log.warn("access", outputs.name, text);
      }
      throw error;
    });
  }
  await revokeOrphans(ctx, outputs, true);
  await releaseObjects(ctx, outputs, outputs);
}

/** Releases the objects of a revoked account, and deletes a bucket that was waiting for its last access. */
async function releaseObjects(ctx: RunContext, inputs: CheckedInputs, key: AccountKey): Promise<void> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const bucket = await lifecycle?.revoked(key);
  if (bucket === undefined) return;
  const { name, bucketId, protocol, parameters, bucketInfo, secrets } = bucket;
  const request = { bucketId, protocol, context: parameters, bucketInfo, secrets };
  await deleteAtDriver(ctx, inputs.driver, bucketId, request, {
    subject: `bucket ${bucketId} of Bucket ${name}`,
  });
  await bucket.release();
}

/** Finds and revokes the account of a grant whose outcome is unknown. */
async function revokeUnconfirmed(ctx: RunContext, outputs: AccessOutputs): Promise<void> {
  const account = await recoverAccount(ctx, outputs);
  // Some drivers give one account to several accesses.
  if (account === null || isUsedElsewhere(ctx, outputs, account.accountId)) return;
  try {
    await revoke(ctx, outputs, account, undefined, { deletesObjects: isFinalDeletion(ctx, outputs) });
  } catch (error) {
    throw new Error(
      `${errorText(error)} Account ${account.accountId} of access ${outputs.name} is not in the state, because its grant was ` +
        "never confirmed. Alternatively, delete the account in the store and run pulumi state delete.",
      { cause: error },
    );
  }
}

/** Grants after a completed revoke. A failure must not leave the revoked account in the state. */
async function regrant(ctx: RunContext, inputs: CheckedInputs, accountId: string): Promise<KnownAccount> {
  try {
    await releaseObjects(ctx, inputs, { name: inputs.name, accountId });
    return await grant(ctx, inputs, false);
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
 * @param inState Name of the stored account that this one replaces.
 */
async function grant(
  ctx: RunContext,
  inputs: CheckedInputs,
  retried: boolean,
  inState?: string,
): Promise<KnownAccount> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const { name } = inputs;
  const resource = describeResource(inputs.logicalName, inputs.parent);
  const retiring = ctx.rotations.retiring(resource);
  const existing = await withStoreAddress(ctx, inputs, adoptedAccount(inputs));
  const isAdopted = existing !== undefined;
  const rotates = inputs.rotation !== undefined || isAdopted;
  const requested = { name, rotates, adopted: isAdopted, inState, retiring };
  let before = await lifecycle?.beforeGrant(requested);
  // GRPC-055: revoke an account that only the object's status records, because its credentials are lost.
  const recorded = before?.recordedAccountId;
  if (recorded !== undefined && recorded !== existing?.accountId && before?.blocked === undefined) {
    await revokeLost(ctx, inputs, recorded);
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
    warnOfSameAccount(ctx, inputs, account, retiring);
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
  retiring: RetiringAccount | undefined,
): void {
  if (retiring?.accountId !== accountId) return;
  ctx.log.warn(
    "access",
    name,
    `driver ${driver.driverName} returned account ${accountId} again, so nothing was rotated`,
  );
}

/**
 * Revokes the accounts of killed rotations, which are not in the state.
 *
 * @param deletesObjects The access is being deleted.
 */
async function revokeOrphans(
  ctx: RunContext,
  inputs: CheckedInputs & { accountId: string | null },
  deletesObjects: boolean,
): Promise<void> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const key = { name: inputs.name, accountId: inputs.accountId, deletesObjects };
  for (const { name, accountId: recordedId } of (await lifecycle?.orphans(key)) ?? []) {
    const orphan = { ...inputs, name };
    const account = recordedId === undefined ? await recoverAccount(ctx, orphan) : { accountId: recordedId };
    const ids = account === null ? [] : [[inputs.bucketId, account.accountId]];
    const entry = describeResource(inputs.logicalName, inputs.parent);
    if (ctx.accounts.usageOf({ ...requestedAccount(orphan), ids }, entry) !== undefined) continue;
    await lifecycle?.beforeOrphanRevoke({ name });
    // The account may not exist, so NOT_FOUND counts as success.
    if (account !== null) await revokeAccess(ctx, orphan, account, true);
    await lifecycle?.orphanRevoked({ name });
  }
}

async function revokeLost(ctx: RunContext, inputs: CheckedInputs, accountId: string): Promise<void> {
  if (isShared(ctx, inputs, accountId)) return;
  try {
    await revoke(ctx, inputs, { accountId });
  } catch (error) {
    throw failedAccess(
      inputs,
      { accountId, granted: null },
      withCode(
        "GrantUnconfirmed",
        `An interrupted run lost the credentials of account ${accountId}, and it could not be revoked: ${errorDetail(error)}`,
      ),
      error,
    );
  }
}

/** Revokes an account before a new grant. Partial progress is saved in the state. */
async function revokeBeforeRegrant(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: KnownAccount,
): Promise<void> {
  await revokeSuperseded(ctx, inputs, account);
  try {
    await revokeStored(ctx, inputs, account);
  } catch (error) {
    if (!(error instanceof PartialRevokeError)) throw error;
    const text = "Run pulumi up to revoke the rest and grant a new account.";
    const partlyRevoked = { ...account, granted: null, ...revokeProgress(error) };
    throw failedAccess(inputs, partlyRevoked, `${error.message} ${text}`, error);
  }
}

/** Revokes a stored account, tracking per-credential progress in its Kubernetes objects. */
function revokeStored(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: RevocableAccount,
  options?: RevokeOptions,
): Promise<void> {
  return revoke(ctx, inputs, account, lifecycleOf(ctx, inputs), options);
}

interface RevokeOptions {
  /** Detects the account's credentials in a Secret. */
  readonly containsCredentials?: CredentialDetector;
  /** The objects are deleted too, rather than reused for another account. */
  readonly deletesObjects?: boolean;
}

/** Records the pending revoke in the Kubernetes objects, then calls the driver. */
async function revoke(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: RevocableAccount,
  journal?: RevokeJournal,
  { containsCredentials = () => false, deletesObjects = false }: RevokeOptions = {},
): Promise<void> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const key = { name: inputs.name, accountId: account.accountId };
  const before = await lifecycle?.beforeRevoke({ ...key, containsCredentials, deletesObjects });
  if (before?.done === true) return;
  const earlierAttempt = before?.earlierAttempt === true;
  const verifier = KeyVerifier.for(ctx, inputs, account.granted);
  try {
    await revokeAccess(ctx, inputs, account, earlierAttempt, journal);
  } catch (error) {
    // NOT_FOUND is ambiguous, unless the store confirms that the key is gone.
    const isNotFound = error instanceof CosiError && error.errorCode === "RevokeNotFound";
    if (isNotFound && (await verifier?.isRejected()) === true) return;
    const hadEffect = outcomeIsUnknown(error) || error instanceof PartialRevokeError;
    const reason = ctx.log.secrets.apply(errorText(error));
    await lifecycle?.revokeFailed(key, { outcomeUnknown: earlierAttempt || hadEffect, reason });
    throw error;
  }
  await verifier?.requireRevoked(account.accountId);
}

function lifecycleOf(ctx: RunContext, { objects }: CheckedInputs): AccessLifecycle | undefined {
  return objects === undefined ? undefined : accessLifecycle(ctx, objects);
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
    await revokeBeforeRegrant(ctx, inputs, account);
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
