// Repairs the account of an access in place. A refresh only prompts it: the update looks at the store again.
import { loginVariables, readPostgresLogin } from "../../contracts/credentials/postgres";
import type { GrantedCredentials } from "../../contracts/credentials/reader";
import { isSameLocation } from "../../contracts/metadata";
import { storeScope } from "../../driver/call/store-scope";
import { isUnchecked } from "../../keys/lineage";
import { revokeByEvidence } from "../../keys/revoke";
import type { RunContext } from "../../run/context";
import { addressOfStore, isFormerStore } from "../driver/store-record";
import type { KnownAccount } from "./account";
import { hasFinding, warnOfAccess, warnOfFailedRepair } from "./findings";
import type { CheckedInputs } from "./inputs";
import { accountClient, inspectAccount } from "./observation";
import { guardReissue, isOutdatedBySecret } from "./replacement";
import type { AccessOutputs } from "./state";

type NewKey = Pick<KnownAccount, "grantedAt" | "__repairFailed"> & { readonly granted: GrantedCredentials };

/** Removes extra rights, and replaces a dead or outdated secret. @returns The new key, if there is one. */
export async function repairAccount(
  ctx: RunContext,
  olds: AccessOutputs,
  inputs: CheckedInputs,
): Promise<NewKey | undefined> {
  const scope = storeScope.getStore();
  const { accountId, granted, bucketId, additionalBuckets = [], __store: recorded } = olds;
  if (scope === undefined || recorded === undefined || accountId === null || granted === null)
    return undefined;
  if (scope.formerStore !== undefined || scope.presence === "missing") return undefined;
  // An account of the same name proves no move: a reverted one returns to the account that it left behind.
  const isElsewhere = () => !isSameLocation(scope.reported ?? recorded, recorded);
  const hasNewerKey =
    hasFinding(olds, "untrackedKeys") && olds.retiredAccounts?.some(({ untracked }) => untracked?.isNewer);
  if (!isElsewhere() && olds.keyRejected !== true && !hasFinding(olds, "extraRights") && !hasNewerKey)
    return undefined;

  // The driver may have moved, so use its new settings.
  const stored = { ...olds, driver: inputs.driver };
  const { key, rights } = await inspectAccount(ctx, stored);
  const repair = (part: { removeExtraRights: true } | { resetKey: true }) =>
    accountClient(ctx, stored, Infinity).repairAccount({
      ...{ bucketId, accountId, additionalBuckets, removeExtraRights: false, resetKey: false },
      ...part,
    });
  if (hasFinding(olds, "extraRights") && !isUnchecked(rights) && rights.extra.length > 0) {
    await repair({ removeExtraRights: true });
    warnOfAccess(
      ctx,
      olds,
      "AccountChanged",
      `Removed from account ${accountId}: ${rights.extra.join("; ")}.`,
    );
  }
  // The refresh has found the store's proof in another account of the lineage.
  if (key === "missing" && olds.keyRejected === true && !isElsewhere()) scope.presence ??= "missing";
  // In a store that a move has left, the key is dead even if no check can show that.
  const isReverted = key !== "works" && key !== "missing" && isFormerStore(olds, scope.reported);
  const isRepairable = !(isUnchecked(key) && key.isPermanent && isUnchecked(rights));
  if (isReverted && (key === "disabled" || !isRepairable)) {
    // The update then replaces the account, as in any other move.
    scope.formerStore = addressOfStore(recorded);
    return undefined;
  }
  if (isUnchecked(key) && !isReverted && (!key.isPermanent || (isElsewhere() && isRepairable)))
    warnOfAccess(ctx, olds, "KeyUnverified", `Could not check the key, so it is unchanged: ${key.reason}`);

  let issued: { keyId: string; secret: string } | undefined;
  const reset = async () => {
    issued = await repair({ resetKey: true });
  };
  if (isReverted || (key === "dead" && (olds.__repairFailed !== true || isElsewhere()))) {
    // A state that has been replaced since may have put a later secret of this account into the Secret.
    await guardReissue(ctx, inputs, olds);
    await revokeByEvidence({ store: isReverted ? "replaced" : "rejectsKey" }, reset);
    if (isElsewhere()) scope.formerStore = addressOfStore(recorded);
  } else if (
    key !== "missing" &&
    key !== "disabled" &&
    hasNewerKey &&
    (await isOutdatedBySecret(ctx, olds))
  ) {
    await reset();
  }
  if (issued === undefined) return undefined;

  const repaired = { granted: withKey(granted, issued), grantedAt: new Date().toISOString() };
  if ((await inspectAccount(ctx, { ...stored, ...repaired })).key !== "dead") return repaired;
  warnOfFailedRepair(ctx, olds);
  return { ...repaired, __repairFailed: true };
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
