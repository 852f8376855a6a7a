// The lineage of an access, and what the rest of the stack's state says about its accounts.
import { randomBytes } from "node:crypto";
import { storeScope } from "../../driver/call/store-scope";
import { nextLineageId, type KnownLineage, type StackFacts } from "../../keys/lineage";
import type { RunContext } from "../../run/context";
import { firstAccountOf, identifyAccess } from "../../run/resource-id";
import type { ExportedState } from "../../run/stack-state";
import { canonical, sha256 } from "../../util/values";
import { isBundledS3Driver } from "../driver/capabilities";
import { ownersOf } from "../driver/store-record";
import type { GrantedAccount } from "./account";
import { retainedAccount } from "./existing-account";
import type { AccessInputs } from "./inputs";
import { rotatedName } from "./rotation";
import type { AccessHistory, AccessOutputs } from "./state";

type LineageInputs = AccessInputs & Pick<GrantedAccount, "__lineageId">;

/** Release 0.5.0 stored no ID. One that follows from its state is the same for every copy of that state. */
export function lineageIdOf({ __lineageId, name, bucketId, grantedAt = null }: AccessOutputs): string {
  return __lineageId ?? `${sha256(canonical(["lineage", name, bucketId, grantedAt]), 16)}.0`;
}

/** Adds the lineage to the inputs of an update, which stores it. */
export function withStoredLineage(olds: AccessOutputs, news: AccessInputs): LineageInputs {
  return (olds.__lineageId ?? olds.__store) === undefined ? news : inLineage(news, lineageIdOf(olds));
}

/**
 * Adds the lineage to the inputs of a create. It is random, because a new access can have the name, the owner and the
 * bucket that a renamed one began with. A killed create has no state, and its repeated grant replaces the recorded ID.
 */
export async function withNewLineage(
  ctx: RunContext,
  inputs: AccessInputs,
  { plan }: AccessHistory,
): Promise<LineageInputs> {
  const { driver, bucketId } = inputs;
  const hasRecords = ctx.bucketRecords.get(driver, bucketId)?.store !== undefined;
  if (!hasRecords && !isBundledS3Driver(driver) && driver.postgres === undefined) return inputs;
  const olds = plan?.olds;
  const next = olds && !(await mayStayValid(ctx, olds)) ? nextLineageId(lineageIdOf(olds)) : undefined;
  return inLineage(inputs, next ?? `${randomBytes(8).toString("hex")}.0`);
}

/** The grants of the running operation send the lineage, and its outputs copy it from the inputs. */
function inLineage(inputs: AccessInputs, lineageId: string): LineageInputs {
  const scope = storeScope.getStore();
  if (scope !== undefined)
    scope.succession = { lineage: firstAccountOf(inputs) ?? "", ...scope.succession, lineageId };
  return { ...inputs, __lineageId: lineageId };
}

/** An account that is left on purpose ends its lineage, so that no later comparison takes it for a forgotten key. */
async function mayStayValid(ctx: RunContext, olds: AccessOutputs): Promise<boolean> {
  const { driver, bucketId, accountId } = olds;
  if (retainedAccount(olds) !== undefined) return true;
  if (ctx.accounts.isInUse({ driver, ids: [[bucketId, accountId ?? ""]] }, identifyAccess(olds).id))
    return true;
  // A component revokes a replaced key whatever its options are. Only the state shows those of a core resource.
  if (olds.objects !== undefined || ctx.accesses.of(olds).secret !== undefined) return false;
  return stackFactsOf(ctx, olds, await ctx.state.readUnconfirmed())?.retains ?? true;
}

export function knownLineageOf(access: AccessOutputs): KnownLineage {
  const { bucketId, retiredAccounts = [] } = access;
  const firstNames = [firstAccountOf(access), access.rotation?.firstName ?? access.name];
  // A change of rights gives a generated name another hash.
  const stemOf = (name: string) => /^(.+)-[0-9a-f]{16}(?:-r\d+-[0-9a-f]{6})?$/.exec(name)?.[1] ?? name;
  return {
    lineageId: lineageIdOf(access),
    bucketId,
    owners: [...ownersOf(access), ...retiredAccounts.flatMap(({ owners = [] }) => owners)],
    tracked: [access, ...retiredAccounts].flatMap(({ name, accountId }) => [name, accountId ?? name]),
    mayHaveHad(name) {
      const generation = Number(/-r(\d+)-[0-9a-f]{6}$/.exec(name)?.[1] ?? 0);
      return firstNames.some(
        (first = "") => rotatedName(first, generation) === name || stemOf(first) === stemOf(name),
      );
    },
  };
}

/** Returns `undefined` if the state is unknown, or if it lacks the access or its Driver and so may be another stack's. */
export function stackFactsOf(
  ctx: RunContext,
  access: AccessOutputs,
  state: ExportedState | undefined,
): StackFacts | undefined {
  if (state === undefined) return undefined;
  const own = state.entriesOfAccount(access);
  const hasNoStack = !ctx.state.exists && state.isEmpty;
  if (!hasNoStack && (own.length === 0 || !state.usesDriver(access.driver.seed))) return undefined;
  return {
    tracked: state.trackedAccounts(),
    retains: own.some(({ retainOnDelete }) => retainOnDelete),
    hasSecret: Boolean(access.objects?.secretName) || own.some(({ parent }) => state.hasSecretBelow(parent)),
  };
}
