// Renews expiring tokens. A rotation replaces the resource, but a renewal updates it in place. So a renewal also works for
// a protected access, and for one that Pulumi would delete before replacing it. The old account stays valid until its token expires.
import { expiringToken, isShortLived, renewalTime } from "../../../contracts/credentials/expiry";
import { computedName } from "../../../contracts/fields/naming";
import { announceDueChange } from "../../../keys/due-change";
import { FailedResourceError } from "../../../pulumi/failed";
import type { RunContext } from "../../../run/context";
import { isUsedByAnotherResource } from "../../../deletion/in-use";
import { errorDetail, withCode } from "../../../util/errors";
import { firstAccountOf, identifyAccess } from "../../../run/resource-id";
import { nonEmpty, readString } from "../../../util/values";
import type { GrantedAccount, KnownAccount, WaitingToken } from "../account";
import { grantNewAccount, recoverAccount, revokeAccount } from "../calls";
import { retainedAccount } from "../adopting/existing-account";
import type { AccessInputs, CheckedInputs } from "../inputs";
import { credentialsOf, failedAccess, ownedAccount, type AccessOutputs, type WaitingAccount } from "../state";

/** Warns of an expiring token, and returns true if an update renews it. */
export function plansRenewal(ctx: RunContext, outputs: AccessOutputs, news: AccessInputs): boolean {
  const token = expiringToken(outputs);
  if (token === undefined) return false;
  const renews = needsRenewal(outputs, news);
  const advice = renews
    ? "This update grants a new one."
    : "It is not renewed automatically. Check the driver's token lifetime, then change rotation.trigger.";
  ctx.log.warn(
    "access",
    outputs.name,
    withCode("TokenExpiring", `The token ${token.description}. ${advice}`),
  );
  if (renews) announceDueChange(ctx, outputs.logicalName, "The renewal", renewalTime(outputs));
  return renews;
}

/**
 * Grants a new account, and lists the token that workloads no longer get as waiting.
 *
 * @throws FailedResourceError that keeps `old` in the state, if the new account may exist.
 */
export async function renew(
  ctx: RunContext,
  inputs: CheckedInputs,
  old: KnownAccount,
): Promise<KnownAccount> {
  const oldExpiry = expiryOf(inputs, old);
  // For the old name, a driver would return the old token. The new name is derived only from the state, so a retry sends
  // the same name and creates no second account.
  const name = computedName(inputs.driver.seed, inputs.name, [old.grantedAt, oldExpiry]);
  const earlier = old.renewal?.superseded ?? [];
  const others = earlier.filter((account) => account.name !== name);
  const resource = identifyAccess(inputs).id;
  // A grant that returns unusable credentials is undone by revoking its account. If the driver has returned the old
  // account, that would end the working token, so the old account is marked as in use first.
  ctx.accounts.keep(ownedAccount(inputs, old.accountId), resource);
  const lineage = firstAccountOf(inputs) ?? inputs.name;
  let granted: KnownAccount;
  try {
    const earlierAttempt = others.length < earlier.length;
    granted = await grantNewAccount(ctx, { ...inputs, name, lineage }, { earlierAttempt });
  } catch (error) {
    if (!(error instanceof FailedResourceError)) throw error;
    const accountId = nonEmpty(readString(error.properties["accountId"])) ?? null;
    const renewal = { stalled: false, superseded: [...others, { name, accountId, expiry: null }] };
    throw failedAccess(inputs, { ...old, renewal }, error.message, error.cause);
  }
  ctx.accounts.release(resource);
  const expiry = expiryOf(inputs, granted);
  const isLonger = expiry === null || Date.parse(expiry) > Date.parse(oldExpiry ?? "");
  const fresh = { ...granted, grantedAt: new Date().toISOString() };
  // Workloads keep the old token if it lasts longer than the new one. The exception is a new token for the same account,
  // because issuing it may have invalidated the old token.
  const [current, unused] =
    isLonger || granted.accountId === old.accountId
      ? [fresh, { name: inputs.name, accountId: old.accountId, expiry: oldExpiry }]
      : [old, { name, accountId: granted.accountId, expiry }];
  const superseded = [...others, unused].filter(({ accountId }) => accountId !== current.accountId);
  const stalled = !isLonger || isShortLived(expiry);
  if (stalled) {
    const text = "The driver returned no token that lasts long enough, so it will not be asked again.";
    ctx.log.warn(
      "access",
      inputs.name,
      withCode("TokenExpiring", `${text} Fix it, then change rotation.trigger.`),
    );
  }
  return { ...current, renewal: { stalled, superseded } };
}

/** True if the update of an access has to call {@link renew}. */
export function needsRenewal(olds: AccessOutputs, inputs: AccessInputs): boolean {
  const isAdopted = retainedAccount({ ...inputs, accountId: olds.accountId }) !== undefined;
  return !isAdopted && expiringToken(olds)?.renews === true;
}

/** Revokes the waiting tokens that have expired. An expired token gives no access, so a failure is only a warning. */
export async function revokeExpired(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: KnownAccount,
): Promise<KnownAccount> {
  if (account.renewal === undefined) return account;
  const resource = identifyAccess(inputs).id;
  const revoke = async ({ accountId, expiry }: WaitingToken) => {
    if (accountId === null) return false;
    const shared = ctx.accounts.usageOf(ownedAccount(inputs, accountId), resource) !== undefined;
    return revokeAccount(ctx, inputs, { accountId }, { shared, expiry }).catch((error: unknown) => {
      const text = `the expired account ${accountId} was not revoked. The next update retries. ${errorDetail(error)}`;
      ctx.log.warn("access", inputs.name, text);
      return false;
    });
  };
  const superseded: WaitingToken[] = [];
  for (const token of account.renewal.superseded) if (!(await revoke(token))) superseded.push(token);
  return { ...account, renewal: { ...account.renewal, superseded } };
}

/**
 * Revokes all waiting tokens of an account. Call this before the account leaves the state, because nothing else records
 * the tokens. An account that becomes a waiting key keeps its tokens until that key is revoked.
 */
export async function revokeWaitingTokens(
  ctx: RunContext,
  inputs: CheckedInputs,
  current: Pick<GrantedAccount, "accountId" | "renewal"> & Pick<WaitingAccount, "tokens">,
): Promise<void> {
  for (const { name, accountId, expiry } of current.tokens ?? current.renewal?.superseded ?? []) {
    const access = { ...inputs, name };
    const account = accountId === null ? await recoverAccount(ctx, access) : { accountId };
    if (account === null || account.accountId === current.accountId) continue;
    const shared = isUsedByAnotherResource(ctx, "access", ownedAccount(access, account.accountId), access);
    // Only a failed renewal lists a token without an expiry, so no Secret ever had such a token.
    const evidence = { shared, expiry, handedOut: expiry !== null, losesRecord: true };
    await revokeAccount(ctx, access, account, evidence);
  }
}

function expiryOf(inputs: CheckedInputs, account: KnownAccount): string | null {
  const { granted } = account;
  return granted === null || "entries" in granted ? null : credentialsOf(inputs, granted, account).expiry;
}
