import type * as pulumi from "@pulumi/pulumi";
import { contractOf } from "../../contracts/registry";
import { isFinalFailure, outcomeIsUnknown, saysAlreadyExists } from "../../driver/call/outcome";
import type { AccessLifecycle } from "../../lifecycle/access-lifecycle";
import type { AccountKey } from "../../lifecycle/account-record";
import { driftOf } from "../../lifecycle/drift";
import { UnwantedGrantError, type HandsOut } from "../../lifecycle/model";
import { FailedResourceError, withNothingCreated } from "../../pulumi/failed";
import { maskParameters } from "../../pulumi/secret-input";
import type { RunContext } from "../../run/context";
import type { RetiringAccount } from "../../run/rotations";
import { errorText } from "../../util/error-text";
import { select } from "../../util/select";
import { describeResource } from "../../util/type-token";
import { deleteAtDriver, sent } from "../bucket/calls";
import { accessLifecycle } from "../model-registry";
import {
  grantAccess,
  isOfAnother,
  isShared,
  learnAccount,
  revokeAccess,
  warnOfEarlierGrant,
  type RevocableAccount,
} from "./calls";
import { adopted, adoptedAccount, takenAccount } from "./existing-account";
import type { KnownAccount } from "./granted-account";
import { rememberGranted } from "./granted-secrets";
import { inputKeys, type AccessInputs, type CheckedInputs } from "./inputs";
import { issuedOf } from "./issued-credentials";
import { HalfRevokedError, revokedBy, type RevokeNotes } from "./revoke-in-turn";
import { askedAccount, checked, keptAsFailed, outputsOf, ownedAccount, type AccessOutputs } from "./state";
import { handsOutOf, isLeaving, requireServed, served, sharesLogin } from "./succession";

/** Grants the access. */
export async function create(
  ctx: RunContext,
  inputs: AccessInputs,
): Promise<pulumi.dynamic.CreateResult<AccessOutputs>> {
  const known = checked(ctx, inputs);
  const resource = describeResource(known.logicalName, known.parent);
  const inState = ctx.rotations.planned(resource)?.name;
  const outs = await served(ctx, known, async () => {
    // A rotation creates no object for a sidecar to act on, and replacing a leaked key must remain possible.
    if (ctx.rotations.retiring(resource) === undefined) {
      await lifecycleOf(ctx, known)?.requireNoController(known.driver.driverName);
    }
    return grant(ctx, known, false, inState);
  });
  return { id: known.name, outs };
}

/** Finishes a grant that failed, or takes over changed settings and restores the objects; neither grants anew. */
export async function update(
  ctx: RunContext,
  _id: string,
  olds: AccessOutputs,
  news: AccessInputs,
): Promise<pulumi.dynamic.UpdateResult<AccessOutputs>> {
  const known = checked(ctx, news);
  return { outs: await served(ctx, known, () => settle(ctx, olds, known)) };
}

/** The account that an access in the state has from now on. */
async function settle(ctx: RunContext, olds: AccessOutputs, known: CheckedInputs): Promise<KnownAccount> {
  const { accountId, granted } = olds;
  rememberGranted(ctx, olds);
  if (accountId === null) {
    const asked = olds.nothingMade !== true;
    if (asked) warnOfEarlierGrant(ctx, known);
    return grant(ctx, known, asked);
  }
  const account = { accountId, granted, grantedAt: olds.grantedAt ?? null, ...issuedOf(olds) };
  if (granted === null) {
    // An account without usable credentials serves nobody, and goes first; the driver may have moved since.
    await lifecycleOf(ctx, known)?.requireGrantable();
    if (takenAccount({ ...known, accountId }) === undefined) await revokeForNew(ctx, known, account);
    return grantAnew(ctx, known, accountId);
  }
  if (
    adopted(known) === undefined &&
    (await lifecycleOf(ctx, known)?.mayBeRevoked({ name: known.name, accountId })) === true
  ) {
    // An earlier `destroy` has sent the revoke and did not come to its end.
    await lifecycleOf(ctx, known)?.requireGrantable();
    await revokeForNew(ctx, known, account);
    return grantAnew(ctx, known, accountId);
  }
  const current = adoptedAccount(known) ?? account;
  ctx.accounts.keep(ownedAccount(known, accountId));
  ctx.objectUsage.use(known.objects);
  await revokeUnfinished(ctx, { ...known, accountId }, false);
  await restoreObjects(ctx, known, current);
  return current;
}

/** Compares the objects with the state. The contract has no call that looks at an account, and none is sent. */
export async function read(
  ctx: RunContext,
  id: string,
  props?: AccessOutputs,
): Promise<pulumi.dynamic.ReadResult<AccessOutputs>> {
  if (props?.schemaVersion === undefined) throw new Error(`the access ${id} can only be read from the state`);
  const { accountId } = props;
  const seen =
    accountId === null ? undefined : await lifecycleOf(ctx, props)?.read({ name: props.name, accountId });
  const kept = props.nothingMade === true ? { nothingMade: true } : {};
  const outputs: AccessOutputs = { ...outputsOf(props, props), drift: driftOf(ctx, seen), ...kept };
  // Pulumi types inputs and outputs alike here; what a user gave is a part of what is kept.
  return { id, props: outputs, inputs: select(outputs, inputKeys) as AccessOutputs };
}

/** Revokes the account, then lets its objects go. */
export async function remove(ctx: RunContext, _id: string, outputs: AccessOutputs): Promise<void> {
  maskParameters(ctx, outputs);
  rememberGranted(ctx, outputs);
  if (isOfAnother(ctx, outputs, outputs.accountId)) {
    // The account alone has another owner: a finalizer that was left on would hold our objects for ever.
    if (!ctx.objectUsage.isUsed(outputs.objects, describeResource(outputs.logicalName, outputs.parent))) {
      await lifecycleOf(ctx, outputs)?.requireOwn();
      await leaveObjects(ctx, outputs, outputs);
    }
    return;
  }
  const existing = takenAccount(outputs);
  if (existing === undefined) {
    requireServed(ctx, outputs);
    if (sharesLogin(ctx, outputs)) return lifecycleOf(ctx, outputs)?.secretUnchanged();
  }
  if (existing !== undefined || outputs.accountId === null) await lifecycleOf(ctx, outputs)?.requireOwn();
  if (existing !== undefined)
    ctx.log.warn("access", outputs.name, `the account ${existing.accountId} was there before, and stays`);
  else if (outputs.nothingMade === true) await lifecycleOf(ctx, outputs)?.orphanRevoked(outputs);
  else if (outputs.accountId === null) await revokeLearned(ctx, outputs);
  else {
    const account = { accountId: outputs.accountId, ...issuedOf(outputs) };
    await revokeOfState(ctx, outputs, account, {
      handsOut: handsOutOf(ctx, outputs),
      leaving: isLeaving(ctx, outputs),
    });
  }
  await revokeUnfinished(ctx, outputs, true);
  await leaveObjects(ctx, outputs, outputs);
}

/** Lets the objects of a revoked account go, and with them a bucket whose deletion has waited for that. */
async function leaveObjects(ctx: RunContext, inputs: CheckedInputs, key: AccountKey): Promise<void> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const bucket = await lifecycle?.revoked(key);
  if (bucket === undefined) return;
  const { name, bucketId, protocol, parameters, bucketInfo, secrets } = bucket;
  const deletable = { name: bucketId, bucketId, protocol, parameters, bucketInfo, ...sent(secrets) };
  await deleteAtDriver(ctx, inputs.driver, deletable, `bucket ${bucketId} of Bucket ${name}`);
  await bucket.release();
}

/** Revokes the account of a grant without a known outcome. */
async function revokeLearned(ctx: RunContext, outputs: AccessOutputs): Promise<void> {
  const account = await learnAccount(ctx, outputs);
  // Some drivers give one account to several accesses.
  if (account === null || isOfAnother(ctx, outputs, account.accountId)) return;
  try {
    await revoke(ctx, outputs, account, undefined, { leaving: isLeaving(ctx, outputs) });
  } catch (error) {
    throw new Error(
      `${errorText(error)} The grant of access ${outputs.name} had no known outcome, and the state does not hold its account ` +
        `${account.accountId}. To give up the entry instead, remove that account in the store and use pulumi state delete.`,
      { cause: error },
    );
  }
}

/** Grants again after a revoke that is done: whatever fails from here on, the state must not keep the old account. */
async function grantAnew(ctx: RunContext, inputs: CheckedInputs, accountId: string): Promise<KnownAccount> {
  try {
    await leaveObjects(ctx, inputs, { name: inputs.name, accountId });
    return await grant(ctx, inputs, false);
  } catch (error) {
    if (error instanceof FailedResourceError) throw error;
    const text =
      "The access stays in the state as failed, without an account: the next pulumi up asks for one again.";
    throw keptAsFailed(inputs, null, `${errorText(error)} ${text}`, error);
  }
}

/**
 * Has the driver grant the access, and the objects tell of it.
 *
 * @param retried True if the state holds an earlier attempt.
 * @param inState Name of the account in the state, in whose place this one comes.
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
  const existing = adoptedAccount(inputs);
  const isAdopted = existing !== undefined;
  const rotates = inputs.rotation !== undefined || isAdopted;
  const asked = { name, rotates, adopted: isAdopted, inState, retiring };
  let before = await lifecycle?.beforeGrant(asked);
  // GRPC-055: the credentials of an account that only the object's status knows are lost, and its key must not live on.
  const recorded = before?.recordedAccountId;
  if (recorded !== undefined && recorded !== existing?.accountId && before?.held === undefined) {
    await revokeLost(ctx, inputs, recorded);
    // Left in the status, a later run would revoke it once more.
    await lifecycle?.revoked({ name, accountId: recorded });
    before = await lifecycle?.beforeGrant(asked);
  }
  if (before?.held !== undefined) {
    const accountId = before.recordedAccountId;
    throw keptAsFailed(inputs, accountId === undefined ? null : { accountId, granted: null }, before.held);
  }
  // Whatever the call comes to, it may have made the account.
  if (existing === undefined) ctx.accounts.recordRequest(askedAccount(inputs), resource);
  ctx.objectUsage.use(inputs.objects);
  let account: KnownAccount;
  try {
    account =
      existing ?? (await grantAccess(ctx, inputs, retried || before?.earlierAttempt === true, lifecycle));
  } catch (error) {
    const kept = error instanceof FailedResourceError;
    if (!kept) ctx.accounts.recordRejection(askedAccount(inputs), resource, saysAlreadyExists(error));
    const reason = ctx.log.secrets.apply(errorText(error));
    const released = await lifecycle?.failed({ name, kept, isFinal: isFinalFailure(error), reason });
    if (kept || released !== false) throw error;
    const text =
      "The resource stays in the state as failed, as its object has kept our finalizer: a destroy takes it off.";
    throw withNothingCreated(keptAsFailed(inputs, null, `${errorText(error)} ${text}`, error));
  }
  if (existing === undefined) {
    account.grantedAt = new Date().toISOString();
    warnOfSameAccount(ctx, inputs, account, retiring);
    warnOfSharedAccount(ctx, inputs, account, retiring);
  }
  ctx.accounts.recordCreated(ownedAccount(inputs, account.accountId), resource);
  await tellGranted(ctx, inputs, account, lifecycle);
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
    `the driver ${driver.driverName} gives every access the account ${accountId}: nothing was rotated, and its keys ` +
      "work as before",
  );
}

/** DEP-087: published drivers of the Deployment Interface may have one account for all. */
function warnOfSharedAccount(
  ctx: RunContext,
  inputs: CheckedInputs,
  { accountId }: KnownAccount,
  retiring: RetiringAccount | undefined,
): void {
  const { name, driver } = inputs;
  if (!contractOf(driver.contract).credentialsAreFree || retiring?.accountId === accountId) return;
  if (!isShared(ctx, inputs, accountId)) return;
  ctx.log.warn(
    "access",
    name,
    `the driver ${driver.driverName} has given the account ${accountId} to another access of this program too: revoking one ` +
      "of them may end both",
  );
}

/**
 * Revokes what a rotation has asked for whose run was killed: no state knows it, and its key must not live on.
 *
 * @param leaving The access goes, and with it all its accounts.
 */
async function revokeUnfinished(
  ctx: RunContext,
  inputs: CheckedInputs & { accountId: string | null },
  leaving: boolean,
): Promise<void> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const key = { name: inputs.name, accountId: inputs.accountId, leaving };
  for (const { name, accountId: told } of (await lifecycle?.orphans(key)) ?? []) {
    const unfinished = { ...inputs, name };
    const account = told === undefined ? await learnAccount(ctx, unfinished) : { accountId: told };
    const ids = account === null ? [] : [[inputs.bucketId, account.accountId]];
    const entry = describeResource(inputs.logicalName, inputs.parent);
    if (ctx.accounts.usageOf({ ...askedAccount(unfinished), ids }, entry) !== undefined) continue;
    await lifecycle?.beforeOrphanRevoke({ name });
    // Whether it is there is not known: that it is gone is as good.
    if (account !== null) await revokeAccess(ctx, unfinished, account, true);
    await lifecycle?.orphanRevoked({ name });
  }
}

async function revokeLost(ctx: RunContext, inputs: CheckedInputs, accountId: string): Promise<void> {
  if (isShared(ctx, inputs, accountId)) return;
  try {
    await revoke(ctx, inputs, { accountId });
  } catch (error) {
    throw keptAsFailed(
      inputs,
      { accountId, granted: null },
      `the credentials of account ${accountId} were lost with an earlier run, and it could not be revoked: ${errorText(error)}`,
      error,
    );
  }
}

/** Revokes an account in whose place a new one comes. How far it came is kept in the state if it fails half-way. */
async function revokeForNew(ctx: RunContext, inputs: CheckedInputs, account: KnownAccount): Promise<void> {
  try {
    await revokeOfState(ctx, inputs, account);
  } catch (error) {
    if (!(error instanceof HalfRevokedError)) throw error;
    const text =
      "The access stays in the state as failed: the next pulumi up revokes the rest, then asks for an account again.";
    const half = { ...account, granted: null, ...revokedBy(error) };
    throw keptAsFailed(inputs, half, `${error.message} ${text}`, error);
  }
}

/** Revokes an account as the state has it; the objects may know better which of its credentials are left. */
function revokeOfState(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: RevocableAccount,
  options?: RevokeOptions,
): Promise<void> {
  return revoke(ctx, inputs, account, lifecycleOf(ctx, inputs), options);
}

/** What is known of a revoke. */
interface RevokeOptions {
  /** What tells the account's credentials. @default they are not known */
  readonly handsOut?: HandsOut;
  /** The objects of the access go too. @default they stay, for another account */
  readonly leaving?: boolean;
}

/** Revokes an account; the objects bear the mark of it from before the call on. */
async function revoke(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: RevocableAccount,
  notes?: RevokeNotes,
  { handsOut = () => false, leaving = false }: RevokeOptions = {},
): Promise<void> {
  const lifecycle = lifecycleOf(ctx, inputs);
  const key = { name: inputs.name, accountId: account.accountId };
  const before = await lifecycle?.beforeRevoke({ ...key, handsOut, leaving });
  if (before?.done === true) return;
  const earlierAttempt = before?.earlierAttempt === true;
  try {
    await revokeAccess(ctx, inputs, account, earlierAttempt, notes);
  } catch (error) {
    const hadEffect = outcomeIsUnknown(error) || error instanceof HalfRevokedError;
    const reason = ctx.log.secrets.apply(errorText(error));
    await lifecycle?.revokeFailed(key, { outcomeUnknown: earlierAttempt || hadEffect, reason });
    throw error;
  }
}

function lifecycleOf(ctx: RunContext, { objects }: CheckedInputs): AccessLifecycle | undefined {
  return objects === undefined ? undefined : accessLifecycle(ctx, objects);
}

/** Has the objects tell of a new account; where its bucket went meanwhile, it is revoked at once. */
async function tellGranted(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: KnownAccount,
  lifecycle: AccessLifecycle | undefined,
): Promise<void> {
  try {
    await lifecycle?.granted({ name: inputs.name, accountId: account.accountId, bucketId: inputs.bucketId });
  } catch (error) {
    if (!(error instanceof UnwantedGrantError) || adopted(inputs) !== undefined) {
      throw untold(inputs, account, error);
    }
    await withdraw(ctx, inputs, account, error);
  }
}

async function withdraw(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: KnownAccount,
  cause: Error,
): Promise<never> {
  try {
    await revokeForNew(ctx, inputs, account);
    await leaveObjects(ctx, inputs, { name: inputs.name, accountId: account.accountId });
  } catch (error) {
    if (error instanceof FailedResourceError) throw error;
    const text = `${cause.message} The account that was granted could not be revoked: ${errorText(error)}`;
    throw keptAsFailed(inputs, account, text, error);
  }
  throw new Error(`${cause.message} The account that was granted meanwhile is revoked.`, { cause });
}

/** The error with which an account stays in the state whose objects do not tell of it. */
function untold(inputs: CheckedInputs, account: KnownAccount, error: unknown): FailedResourceError {
  const text = `the access ${inputs.name} is granted, but its objects could not be written: ${errorText(error)}`;
  return keptAsFailed(inputs, account, text, error);
}

async function restoreObjects(ctx: RunContext, inputs: CheckedInputs, account: KnownAccount): Promise<void> {
  try {
    await lifecycleOf(ctx, inputs)?.restore({ name: inputs.name, accountId: account.accountId });
  } catch (error) {
    throw untold(inputs, account, error);
  }
}
