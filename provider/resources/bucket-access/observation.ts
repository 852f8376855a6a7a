// What the store has of an access, for a refresh and for `pulumi-cosi status`. Nothing here writes or warns.
import { randomUUID } from "node:crypto";
import { status } from "@grpc/grpc-js";
import type { Extra, UnrecordedAccount } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { extensionClient } from "../../contracts/extension/client";
import { hasCode } from "../../driver/call/outcome";
import { storeScope } from "../../driver/call/store-scope";
import {
  compareLineage,
  isOfLineage,
  isUnchecked,
  type ListedAccount,
  type Unknown,
  type UntrackedAccount,
} from "../../keys/lineage";
import type { RunContext } from "../../run/context";
import { identifyAccess } from "../../run/resource-id";
import { ExportedState } from "../../run/stack-state";
import { CosiError } from "../../util/errors";
import { connect, driverNameOf } from "../driver/driver-reference";
import { tryStore } from "../driver/store-presence";
import { retainedAccount } from "./existing-account";
import { maskGranted } from "./granted-secrets";
import { knownLineageOf, stackFactsOf } from "./lineage";
import { keyIn } from "./login";
import type { AccessOutputs } from "./state";
import { accessGuard } from "./store-record";

export interface AccountObservation {
  /** `missing`: the store lacks the account. A role works if it exists. */
  readonly key: "works" | "dead" | "missing" | "disabled" | Unknown;
  /** How they differ from those that the driver wrote. */
  readonly rights: { readonly extra: readonly string[]; readonly lost: readonly string[] } | Unknown;
  /** The added credentials and rights that no update removes. Absent if the account was not searched. */
  readonly extras?: { readonly found: readonly Extra[]; readonly unchecked: readonly Unknown[] };
  /** Present if the account has lost its ownership record. */
  readonly unrecorded?: UnrecordedAccount;
}

export interface AccessObservation extends AccountObservation {
  readonly untracked: readonly UntrackedAccount[] | Unknown;
}

const keyStates = ["works", "dead", "missing", "disabled"] as const;

const olderDriver: Unknown = {
  reason: "this version of the driver does not look for added keys, groups or policies",
  isPermanent: true,
};

/** A check that takes longer is unknown, so that it cannot hold up a run. */
const checkLimitSeconds = 30;

/** A connection belongs to one run and one store. */
const listings = new WeakMap<object, Promise<readonly ListedAccount[] | Unknown>>();

/** The driver may answer the searches of one run from one listing. */
const searchIds = new WeakMap<RunContext, string>();

/** @param entries The resources of the exported state. By default, they are read if the store has an unknown account. */
export async function observeAccess(
  ctx: RunContext,
  access: AccessOutputs,
  entries?: readonly unknown[],
): Promise<AccessObservation> {
  const unknown = (why: Unknown) => ({ key: why, rights: why, untracked: why });
  const obstacle = whyNotCompared(access);
  if (obstacle !== undefined) return unknown(obstacle);
  if (access.granted === null) return unknown(failed("its last grant failed"));
  maskGranted(ctx, access);
  const scope = storeScope.getStore() ?? accessGuard(ctx).scopeOf(access);
  const failure = scope.presence === undefined ? await tryStore(ctx, access, scope, "account") : undefined;
  if (failure !== undefined) return unknown(failed(failure.detail));
  const unproven = unknown(failed("nothing proves that the driver reaches the store of this account"));
  if (scope.formerStore !== undefined || scope.presence === "unknown") return unproven;
  return storeScope.run(scope, async () => {
    const untracked = await findUntracked(ctx, access, entries);
    if (scope.presence === "present")
      return { ...(await inspectAccount(ctx, access, searchIdOf(ctx))), untracked };
    // Another account of the lineage proves the store too.
    const isProven = scope.presence === "missing" || (!isUnchecked(untracked) && untracked.some(isOfLineage));
    return isProven ? { key: "missing", rights: { extra: [], lost: [] }, untracked } : unproven;
  });
}

/** Call it in the store scope of the access. @param searchId Also looks for extras. */
export async function inspectAccount(
  ctx: RunContext,
  access: AccessOutputs,
  searchId = "",
): Promise<AccountObservation> {
  const { bucketId, accountId, granted, additionalBuckets = [] } = access;
  const request = { bucketId, accountId: accountId ?? "", additionalBuckets, searchId, ...keyIn(granted) };
  const reply =
    whyNotCompared(access) ?? (await accountClient(ctx, access).inspectAccount(request).catch(toUnknown));
  if (isUnchecked(reply)) return { key: reply, rights: reply };
  const unconfirmed = access.__unconfirmedBuckets && failed("the last change of its buckets failed");
  const isSearched = searchId !== "" && reply.key !== "missing" && reply.rightsUnchecked === undefined;
  const extras = reply.extras ?? (isSearched ? { found: [], unchecked: [olderDriver] } : undefined);
  return {
    ...(extras && { extras }),
    ...(reply.unrecorded && { unrecorded: reply.unrecorded }),
    key:
      keyStates.find((state) => state === reply.key) ??
      reply.keyUnchecked ??
      failed("the driver returned an unknown result"),
    rights: unconfirmed ?? reply.rightsUnchecked ?? { extra: reply.extraRights, lost: reply.lostRights },
  };
}

/** Call it in the store scope of the access. */
export async function findUntracked(
  ctx: RunContext,
  access: AccessOutputs,
  entries?: readonly unknown[],
): Promise<readonly UntrackedAccount[] | Unknown> {
  const listed = whyNotCompared(access) ?? (await listOnce(ctx, access));
  if (isUnchecked(listed)) return listed;
  const known = knownLineageOf(access);
  const candidates = compareLineage(known, listed, undefined);
  if (candidates.length === 0) return [];
  const state = entries === undefined ? await ctx.state.readUnconfirmed() : new ExportedState(entries);
  const stack = stackFactsOf(ctx, access, state);
  const entry = identifyAccess(access).id;
  const accountIds = compareLineage(known, candidates, stack)
    .filter(
      ({ bucketId, accountId }) =>
        !ctx.accounts.isInUse({ driver: access.driver, ids: [[bucketId, accountId]] }, entry),
    )
    .map(({ accountId }) => accountId);
  if (accountIds.length === 0) return [];
  // This run may have revoked some since the listing, which also has the records of deleted users.
  const current = await accountClient(ctx, access).listAccounts({ accountIds }).catch(toUnknown);
  return isUnchecked(current) ? current : compareLineage(known, current.accounts, stack);
}

/** The IDs of the waiting keys that the store no longer has. Call it in the store scope of the access. */
export async function findRevoked(
  ctx: RunContext,
  access: AccessOutputs,
): Promise<readonly string[] | Unknown> {
  const accountIds = (access.retiredAccounts ?? []).map(({ accountId }) => accountId);
  if (accountIds.length === 0) return [];
  const found = await accountClient(ctx, access).listAccounts({ accountIds }).catch(toUnknown);
  if (isUnchecked(found)) return found;
  return accountIds.filter((id) => !found.accounts.some(({ accountId }) => accountId === id));
}

/** Reads one record. Returns `undefined` if the store has no such account. */
export async function recordedLineage(
  ctx: RunContext,
  access: AccessOutputs,
  accountId: string,
): Promise<string | undefined> {
  const { accounts } = await accountClient(ctx, access, Infinity).listAccounts({ accountIds: [accountId] });
  return accounts[0]?.lineage;
}

/** The calls of the account service for an access. */
export function accountClient(ctx: RunContext, access: AccessOutputs, limitSeconds = checkLimitSeconds) {
  const { driver, bucketId: bucket, logicalName } = access;
  const target = {
    bucket,
    subject: `access ${logicalName}`,
    driverName: driverNameOf(ctx, driver),
    limitSeconds,
  };
  return extensionClient(connect(ctx, driver), target);
}

function searchIdOf(ctx: RunContext): string {
  const id = searchIds.get(ctx) ?? randomUUID();
  searchIds.set(ctx, id);
  return id;
}

function listOnce(ctx: RunContext, access: AccessOutputs): Promise<readonly ListedAccount[] | Unknown> {
  const connection = connect(ctx, access.driver);
  const listed =
    listings.get(connection) ??
    accountClient(ctx, access)
      .listAccounts({ accountIds: [] })
      .then(
        ({ accounts, incomplete }) => (incomplete === "" ? accounts : failed(incomplete)),
        (error: unknown) => {
          // The next access may belong to the store that responds.
          if (error instanceof CosiError && error.errorCode === "WrongStore") listings.delete(connection);
          return toUnknown(error);
        },
      );
  listings.set(connection, listed);
  return listed;
}

function whyNotCompared(access: AccessOutputs): Unknown | undefined {
  const never = (reason: string) => ({ reason, isPermanent: true });
  if (retainedAccount(access) !== undefined) return never("the account is adopted");
  // The 2020 models are frozen.
  if (access.__store === undefined || access.driver.contract === "cosi-2020-07")
    return never("its driver does not report accounts, or its state records no store");
  return undefined;
}

function toUnknown(error: unknown): Unknown {
  if (!(error instanceof CosiError)) throw error;
  return hasCode(error, status.UNIMPLEMENTED)
    ? { reason: "this version of the driver does not report accounts", isPermanent: true }
    : failed(error.detail);
}

function failed(reason: string): Unknown {
  return { reason, isPermanent: false };
}
