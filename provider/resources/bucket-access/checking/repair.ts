// Repairs the account of an access in place. A refresh only stores a finding, and the store may have changed since. So the
// update inspects the account again before it changes anything.
import { loginVariables, readPostgresLogin } from "../../../contracts/credentials/postgres";
import type { GrantedCredentials } from "../../../contracts/credentials/reader";
import { isSameLocation, ownerOf } from "../../../contracts/metadata";
import { storeScope, type StoreScope } from "../../../driver/call/store-scope";
import { isUnchecked } from "../../../keys/lineage";
import { revokeByEvidence } from "../../../keys/revoke";
import type { RunContext } from "../../../run/context";
import type { KnownAccount } from "../account";
import { hasFinding, warnOfAccess, warnOfFailedRepair } from "./findings";
import type { CheckedInputs } from "../inputs";
import { accountClient, inspectAccount, type AccountObservation } from "./observation";
import { guardNewSecret, isOutdatedBySecret } from "../granting/replacement";
import type { AccessOutputs } from "../state";
import { unconfirmedBuckets } from "../granting/unconfirmed-buckets";

type NewKey = Pick<KnownAccount, "grantedAt" | "__repairFailed"> & { readonly granted: GrantedCredentials };

/**
 * Removes rights that someone has added to the account, and gives the account a new secret if the state's secret is dead
 * or outdated. An account that cannot be repaired is marked in the store scope, and the caller replaces it.
 *
 * @returns The new key, if there is one.
 */
export async function repairAccount(
  ctx: RunContext,
  olds: AccessOutputs,
  inputs: CheckedInputs,
): Promise<NewKey | undefined> {
  const scope = storeScope.getStore();
  const { granted } = olds;
  if (scope === undefined || granted === null || !needsInspection(olds, scope)) return undefined;
  // The Driver's address or credentials may have changed, so the calls use the program's settings.
  const stored = { ...olds, driver: inputs.driver };
  const found = await inspectAccount(ctx, stored);
  const damage = damageToKey(ctx, olds, scope, found);
  const hasReturned = damage === "replaced";
  // A refresh must have reported the rights, so that a preview has shown their removal.
  if (!hasReturned && hasFinding(stored, "extraRights")) await removeExtraRights(ctx, stored, found);

  let issued: { keyId: string; secret: string } | undefined;
  const reset = async () => {
    issued = await sendRepair(ctx, stored, { resetKey: true });
  };
  if (damage === "replaced" || damage === "rejectsKey") {
    await guardNewSecret(ctx, inputs, olds);
    if (hasReturned) {
      // The account still has the buckets that it had when the stack left this store. It gets those of the program.
      ctx.accesses.of(inputs).expect({ hasStaleBucketList: true });
      await removeExtraRights(ctx, stored, found);
    }
    await revokeByEvidence({ store: damage }, reset);
  } else if (damage === undefined && hasNewerKey(olds) && (await isOutdatedBySecret(ctx, olds)))
    await reset();
  if (issued === undefined) return undefined;

  const repaired = { granted: withKey(granted, issued), grantedAt: new Date().toISOString() };
  if ((await inspectAccount(ctx, { ...stored, ...repaired })).key !== "dead") return repaired;
  warnOfFailedRepair(ctx, olds);
  return { ...repaired, __repairFailed: true };
}

/** An account that is missing or in another store gets replaced. Any other is inspected if something puts it in doubt. */
function needsInspection(olds: AccessOutputs, scope: StoreScope): boolean {
  if (olds.__store === undefined || olds.accountId === null) return false;
  if (scope.formerStore !== undefined || scope.presence === "missing") return false;
  const isDoubted = olds.keyRejected === true || hasFinding(olds, "extraRights") || hasNewerKey(olds);
  return isDoubted || isAtOtherAddress(olds, scope);
}

function isAtOtherAddress(
  { __store: recorded }: AccessOutputs,
  { reported = recorded }: StoreScope,
): boolean {
  return !isSameLocation(reported, recorded);
}

/** True if the last refresh found an account that is newer than the state's, as after the import of an outdated state. */
function hasNewerKey(olds: AccessOutputs): boolean {
  const isListed = olds.retiredAccounts?.some(({ untracked }) => untracked?.isNewer) === true;
  return isListed && hasFinding(olds, "untrackedKeys");
}

async function removeExtraRights(ctx: RunContext, stored: AccessOutputs, { rights }: AccountObservation) {
  if (isUnchecked(rights) || rights.extra.length === 0) return;
  await sendRepair(ctx, stored, { removeExtraRights: true });
  const text = `Removed from account ${stored.accountId ?? ""}: ${rights.extra.join("; ")}.`;
  warnOfAccess(ctx, stored, "AccountChanged", text);
}

/**
 * Why the account needs a new secret. `beyondRepair`: a new secret would not help. `undefined`: the key is not known to be dead.
 */
function damageToKey(
  ctx: RunContext,
  olds: AccessOutputs,
  scope: StoreScope,
  { key, rights }: AccountObservation,
): "replaced" | "rejectsKey" | "beyondRepair" | undefined {
  const isRepairable = !(isUnchecked(key) && key.isPermanent && isUnchecked(rights));
  const isElsewhere = isAtOtherAddress(olds, scope);
  // The account in a former store has an earlier secret, so the state's key is dead there even if no check can show that.
  if (scope.returnedFrom !== undefined && !isKnownToStore(key)) {
    if (key !== "missing" && key !== "disabled" && isRepairable) return "replaced";
    // The caller then replaces the account, as in any other move.
    scope.formerStore = scope.returnedFrom;
    return "beyondRepair";
  }
  // An absent account means nothing unless this is the right store. The refresh that reported the rejected key has proved
  // that, by finding another account of the same lineage here.
  if (key === "missing" && olds.keyRejected === true && !isElsewhere) scope.presence ??= "missing";
  if (key === "missing" || key === "disabled") return "beyondRepair";
  if (isUnchecked(key) && (!key.isPermanent || (isElsewhere && isRepairable)))
    warnOfAccess(ctx, olds, "KeyUnverified", `Could not check the key, so it is unchanged: ${key.reason}`);
  // If the store also rejected the secret from the last repair, another secret would only restart the workloads again.
  return key === "dead" && olds.__repairFailed !== true ? "rejectsKey" : undefined;
}

async function sendRepair(
  ctx: RunContext,
  stored: AccessOutputs,
  part: { removeExtraRights: true } | { resetKey: true },
) {
  const { bucketId, accountId, additionalBuckets = [] } = stored;
  const account = { bucketId, accountId: accountId ?? "", additionalBuckets };
  // The stack has no working key, so a new secret would let it open these buckets again.
  const requiresRecord = "resetKey" in part ? await unconfirmedBuckets(ctx, stored) : undefined;
  // A call with an owner also has an ID, by which the driver gives all of its attempts the same secret.
  const owner = ownerOf(stored.driver, stored.objects?.kubernetes.stackId);
  return accountClient(ctx, stored, Infinity, { owner, requiresRecord }).repairAccount({
    ...{ ...account, removeExtraRights: false, resetKey: false },
    ...part,
  });
}

function withKey(
  granted: GrantedCredentials,
  { keyId, secret }: { keyId: string; secret: string },
): GrantedCredentials {
  if (!("entries" in granted))
    return { ...granted, secrets: { ...granted.secrets, accessKeyID: keyId, accessSecretKey: secret } };
  const variables = granted.entries["postgres"] ?? {};
  const login = readPostgresLogin(variables);
  return {
    entries: {
      postgres: login ? loginVariables({ ...login, password: secret }) : { ...variables, PGPASSWORD: secret },
    },
  };
}

/** True if the account has this secret, even if a proxy keeps the key from working. */
function isKnownToStore(key: AccountObservation["key"]): boolean {
  return key === "works" || key === "rejected";
}
