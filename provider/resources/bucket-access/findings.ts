// Reports what a refresh has observed, and leaves in the outputs what the next update has to repair.
import type { Extra, UnrecordedAccount } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { describeUntracked, isUnchecked, type Unknown, type UntrackedAccount } from "../../keys/lineage";
import type { RunContext } from "../../run/context";
import { withCode, type ErrorCode } from "../../util/errors";
import type { AccountObservation, AccessObservation } from "./observation";
import type { AccessOutputs, WaitingAccount } from "./state";

/** These entries of `drift` are stored, and make the next update look at the store again. */
export const findings = {
  deadKey: "the store rejects the key",
  extraRights: "the account has rights that were not granted",
  untrackedKeys: "the store has keys that the state lacked",
} as const;

const unasked: Unknown = { reason: "the store was not asked", isPermanent: true };

export function hasFinding({ drift }: Pick<AccessOutputs, "drift">, finding: keyof typeof findings): boolean {
  return drift?.includes(findings[finding]) === true;
}

/** Warns under the name of the resource. A database's account name is also its user name, which is masked. */
export function warnOfAccess(ctx: RunContext, access: AccessOutputs, code: ErrorCode, text: string): void {
  if (access.accountId !== null) ctx.log.secrets.forget(access.accountId);
  ctx.log.warn("access", access.logicalName, withCode(code, text));
}

/** Call before a change of an account's buckets, which rewrites its whole policy. */
export function warnOfEndedRestrictions(
  ctx: RunContext,
  access: AccessOutputs,
  rights: AccountObservation["rights"],
): void {
  const change = `The change of the buckets of account ${access.accountId ?? access.name}`;
  if (isUnchecked(rights)) {
    const text = `${change} ends any restriction in the store. Could not check the rights: ${rights.reason}`;
    if (!rights.isPermanent) warnOfAccess(ctx, access, "KeyUnverified", text);
  } else if (rights.lost.length > 0) {
    const text = `${change} may end these restrictions in the store: ${rights.lost.join("; ")}.`;
    warnOfAccess(ctx, access, "AccountChanged", text);
  }
}

/**
 * A check without a result keeps its earlier finding.
 *
 * @param stored The outputs before the refresh.
 * @param refreshed The outputs after its other checks.
 */
export function withFindings(
  ctx: RunContext,
  stored: AccessOutputs,
  refreshed: AccessOutputs,
  observed: AccessObservation = { key: unasked, rights: unasked, untracked: unasked },
): AccessOutputs {
  const { key, rights, untracked } = observed;
  const outputs = { ...refreshed };
  if (key === "works") delete outputs.__repairFailed;
  reportAccount(ctx, outputs, observed);
  reportUnrepaired(ctx, outputs, observed);
  const found = nameUntracked(ctx, stored, untracked)
    .filter(({ standing }) => standing === "older" || standing === "newer")
    .map((account) => waitingKeyOf(stored, account));
  const isDead =
    key === "dead" ? outputs.__repairFailed !== true : isFailure(key) && stored.keyRejected === true;
  const drift = [
    ...(isDead && outputs.keyRejected !== true ? [findings.deadKey] : []),
    ...((isUnchecked(rights) ? hasFinding(stored, "extraRights") : rights.extra.length > 0)
      ? [findings.extraRights]
      : []),
    ...(found.length > 0 || hasFinding(stored, "untrackedKeys") ? [findings.untrackedKeys] : []),
  ];
  return {
    ...outputs,
    ...(isDead && { keyRejected: true }),
    ...(found.length > 0 && { retiredAccounts: [...(outputs.retiredAccounts ?? []), ...found] }),
    ...(drift.length > 0 && { drift: [...(outputs.drift ?? []), ...drift] }),
  };
}

function reportAccount(ctx: RunContext, access: AccessOutputs, { key, rights }: AccountObservation): void {
  const account = `account ${access.accountId ?? ""}`;
  const warn = (code: ErrorCode, text: string) => {
    warnOfAccess(ctx, access, code, text);
  };
  // `verifyCredentials` may have reported the key already.
  if (access.keyRejected !== true) {
    if (key === "dead" && access.__repairFailed === true) warnOfFailedRepair(ctx, access);
    else if (key === "dead")
      warn(
        "KeyRejected",
        `The store rejects the key. The next \`pulumi up\` sets a new secret on ${account}.`,
      );
    else if (key === "disabled")
      warn(
        "AccountChanged",
        `The store has disabled ${account}. Enable it there, or change rotation.trigger to get a new one.`,
      );
  }
  if (isFailure(key)) warn("KeyUnverified", `Could not check the key: ${key.reason}`);
  else if (isFailure(rights)) warn("KeyUnverified", `Could not check the rights: ${rights.reason}`);
  if (isUnchecked(rights)) return;
  if (rights.extra.length > 0)
    warn(
      "AccountChanged",
      `The store has widened ${account}: ${rights.extra.join("; ")}. The next \`pulumi up\` removes that.`,
    );
  if (rights.lost.length > 0) warnOfLostRights(ctx, access, rights.lost, key === "dead");
}

/** These may be deliberate, or in use, so they leave nothing for the next update. */
function reportUnrepaired(
  ctx: RunContext,
  access: AccessOutputs,
  { extras, unrecorded }: AccountObservation,
): void {
  if (unrecorded !== undefined) warnOfAccess(ctx, access, "RecordMissing", describeUnrecorded(unrecorded));
  for (const extra of extras?.found ?? []) warnOfAccess(ctx, access, "AccountChanged", describeExtra(extra));
  const failure = extras?.unchecked.find(isFailure);
  if (failure !== undefined)
    warnOfAccess(ctx, access, "KeyUnverified", `Could not look for added keys and rights: ${failure.reason}`);
}

export function describeExtra({ description, remedy }: Extra): string {
  return `The account has ${description}, which the program did not grant. To remove it, ${remedy}.`;
}

export function describeUnrecorded({ isProven, removal }: UnrecordedAccount): string {
  const advice = isProven
    ? 'Treat its key as leaked: set rotation to a new trigger with overlapHours: 0 and whenInUse: "revoke", and run `pulumi up`.'
    : `The state has no key that proves the account to be yours. If it is, ${removal}. Then run \`pulumi up --refresh\`.`;
  return `The ownership record of the account was overwritten or removed, so its rights are unknown. ${advice}`;
}

export function warnOfLostRights(
  ctx: RunContext,
  access: AccessOutputs,
  lost: readonly string[],
  isKeyDead = false,
): void {
  // The PostgreSQL driver does not rotate such a login, because it could not carry the restriction over.
  const rotation =
    access.driver.contract === "deployment.v1alpha1"
      ? ""
      : ", or change rotation.trigger to get a new account";
  const unless = isKeyDead ? ", unless the store has erased the policy with the secret, as Ceph 16 does" : "";
  const text =
    `The store has restricted account ${access.accountId ?? ""}: ${lost.join("; ")}. That may have stopped a leak, so ` +
    `it stays${unless}. Restore the rights in the store${rotation}.`;
  warnOfAccess(ctx, access, "AccountChanged", text);
}

export function warnOfFailedRepair(ctx: RunContext, access: AccessOutputs): void {
  const text =
    `The store rejects the key, although account ${access.accountId ?? ""} has got a new secret, so it gets no other. ` +
    "Check the store, and any proxy or connection pooler in front of it.";
  warnOfAccess(ctx, access, "KeyRejected", text);
}

/** Names each account, or says why there is no list. */
export function nameUntracked(
  ctx: RunContext,
  access: AccessOutputs,
  untracked: AccessObservation["untracked"],
): readonly UntrackedAccount[] {
  if (isFailure(untracked)) {
    const text = `Could not look for keys that the state lacks: ${untracked.reason}`;
    ctx.log.warn(
      "driver",
      access.driver.driverName,
      withCode("KeyUnverified", text),
      `listing ${access.driver.seed}`,
    );
  }
  if (isUnchecked(untracked)) return [];
  for (const account of untracked) {
    ctx.log.secrets.forget(account.accountId);
    warnOfAccess(ctx, access, "UntrackedKey", describeUntracked(account));
  }
  return untracked;
}

/** As a waiting key, an untracked account takes the path of every other old key, through `decideRevoke`. */
export function waitingKeyOf(
  access: AccessOutputs,
  { name, accountId, bucketId, lineage, standing }: UntrackedAccount,
): Omit<WaitingAccount, "terms"> {
  const isOlder = standing === "older";
  return {
    name,
    accountId,
    // An older key was replaced when the current one was granted, or before.
    since: (isOlder ? access.grantedAt : undefined) ?? new Date().toISOString(),
    checksum: null,
    cause: isOlder ? "trigger" : "routine",
    additionalBuckets: [],
    untracked: { bucketId, lineage, isNewer: !isOlder },
    ...(!isOlder && { isFromLaterState: true }),
  };
}

/** What the source or the network never allows is not worth a warning in every run. */
function isFailure(value: unknown): value is Unknown {
  return isUnchecked(value) && !value.isPermanent;
}
