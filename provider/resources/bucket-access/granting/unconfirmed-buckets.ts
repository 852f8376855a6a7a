// An access gains no rights on a bucket that has lost its ownership record, until the user confirms that bucket
// (DATA-018). The driver rejects every grant for such a bucket. This file repeats the grants that `decideGrant` allows,
// and checks before a replacement revokes.
import { unrecordedBucketCause } from "../../../contracts/driver-texts";
import { contractTerms } from "../../../contracts/registry";
import { DriverCallError } from "../../../driver/call/driver-call-error";
import { confirmationAdvice, revocationAdvice } from "../../../driver/call/rejections";
import type { RunContext } from "../../../run/context";
import { identifyAccess } from "../../../run/resource-id";
import { isNew } from "../../../run/steps";
import type { AccessRecord } from "../../../run/access-records";
import { CosiError, withCode } from "../../../util/errors";
import { containsUnknown, isUnknown } from "../../../util/values";
import { decideGrant, requiresRecord, type GrantDecision } from "../../missing-record/decision";
import {
  bucketChangeFacts,
  bucketFacts,
  lacksRecord,
  newAccountFacts,
  type Grant,
} from "../../missing-record/facts";
import type { AccessInputs, CheckedInputs } from "../inputs";
import { accountClient } from "../checking/observation";
import type { AccessOutputs } from "../state";

export type { Grant };

/** Sends one call. The driver rejects it if one of these buckets has no record. */
type Send<Result> = (requiresRecord: readonly string[] | undefined) => Promise<Result>;

/** The buckets of a grant that must have their ownership record. */
export async function unconfirmedBuckets(ctx: RunContext, grant: Grant): Promise<string[] | undefined> {
  const { driver, bucketId, additionalBuckets = [] } = grant;
  if (contractTerms(driver).object !== "bucket") return undefined;
  const additional = isUnknown(additionalBuckets) ? [] : additionalBuckets.map((other) => other.bucketId);
  const unconfirmed: string[] = [];
  for (const id of [bucketId, ...additional])
    if (!isUnknown(id) && requiresRecord(await bucketFacts(ctx, driver, id))) unconfirmed.push(id);
  return unconfirmed.length === 0 ? undefined : unconfirmed;
}

/** The bucket for whose missing record the driver has rejected a call. */
export function unrecordedBucketIn(error: unknown): string | undefined {
  return error instanceof DriverCallError ? error.details.unrecordedBucket : undefined;
}

/**
 * Sends a call. If the driver rejects it for a bucket without a record, it does what the decision for that bucket says.
 *
 * @param narrow Takes the place of the call if the decision is `narrow`.
 */
async function sendAsDecided<Result>(
  buckets: readonly string[] | undefined,
  send: Send<Result>,
  decide: (bucketId: string) => Promise<GrantDecision>,
  narrow?: (bucketId: string) => Promise<Result>,
): Promise<Result> {
  try {
    return await send(buckets);
  } catch (error) {
    const bucketId = unrecordedBucketIn(error);
    if (bucketId === undefined || buckets?.includes(bucketId) !== true) throw error;
    const decision = await decide(bucketId);
    const others = buckets.filter((id) => id !== bucketId);
    if (decision === "grant") return sendAsDecided(others, send, decide, narrow);
    if (decision === "narrow" && narrow !== undefined) return narrow(bucketId);
    throw error;
  }
}

/** Sends a call that gives a new account its rights. On a bucket without a record, it may only succeed an old key. */
export async function grantingNewAccount<Result>(
  ctx: RunContext,
  inputs: AccessInputs,
  send: Send<Result>,
): Promise<Result> {
  return sendAsDecided(await unconfirmedBuckets(ctx, inputs), send, async (bucketId) => {
    const history = ctx.steps.of<AccessInputs, AccessOutputs>(identifyAccess(inputs));
    const { verifiedRights } = ctx.accesses.at(history);
    const olds = isNew(history) ? history.plan?.olds : undefined;
    const decision = decideGrant(await newAccountFacts(ctx, bucketId, { olds, verifiedRights }, inputs));
    if (decision === "grant") {
      const cause = unrecordedBucketCause(bucketId, "The stack's keys can open it");
      const text = [
        `${cause}, and the new key gets no more rights than the old one.`,
        confirmationAdvice(bucketId),
      ];
      ctx.log.warn("access", inputs.logicalName, withCode("RecordMissing", text));
    }
    if (decision === "reject" && history.plan?.order === "deleteFirst" && olds?.granted)
      throw leftWithoutKey(olds, bucketId);
    return decision;
  });
}

/** Pulumi deletes the accesses of a replaced claim before anything can show which bucket the claim will get. */
function leftWithoutKey({ logicalName }: CheckedInputs, bucketId: string): CosiError {
  const outcome =
    `No access to it was granted. The old key of access ${logicalName} is already revoked, so its workloads have no key ` +
    "until the replacement is finished";
  return new CosiError("RecordMissing", [
    `${unrecordedBucketCause(bucketId, outcome)}.`,
    confirmationAdvice(bucketId),
  ]);
}

/**
 * Sends a call that replaces the additional buckets of an existing account. That call rewrites all the account's rights,
 * so it would restore those that the account has lost on a bucket without a record. If the change only takes rights
 * away, they are then removed without such a rewrite.
 *
 * @param before The account with its present buckets.
 */
export async function changingBuckets(
  ctx: RunContext,
  before: AccessOutputs,
  after: AccessInputs,
  send: Send<unknown>,
): Promise<void> {
  const decide = async (bucketId: string) =>
    decideGrant(await bucketChangeFacts(ctx, bucketId, before, after));
  await sendAsDecided(await unconfirmedBuckets(ctx, after), send, decide, async (unrecorded) => {
    const { bucketId, additionalBuckets = [] } = after;
    const account = { bucketId, accountId: before.accountId ?? "", additionalBuckets };
    await accountClient(ctx, before, Infinity).repairAccount({
      ...account,
      removeExtraRights: true,
      resetKey: false,
    });
    const cause = unrecordedBucketCause(unrecorded, "The rights that the account has lost were not restored");
    ctx.log.warn(
      "access",
      after.logicalName,
      withCode("RecordMissing", [`${cause}.`, confirmationAdvice(unrecorded)]),
    );
  });
}

/**
 * Call before a replacement revokes the old key first.
 *
 * @param record The record of the new account, if the run connects it to the old one.
 * @throws CosiError `RecordMissing` if the new grant would be rejected.
 */
export async function requireGrantableAfterRevoke(
  ctx: RunContext,
  olds: AccessOutputs,
  next: Grant,
  record: AccessRecord | undefined,
): Promise<void> {
  if (olds.granted === null || containsUnknown(next.driver)) return;
  // Without that connection, the new grant will look like that of a new access.
  const predecessor = record === undefined ? {} : { olds };
  for (const bucketId of (await unconfirmedBuckets(ctx, next)) ?? []) {
    if (!(await lacksRecord(ctx, olds, next.driver, bucketId))) continue;
    if (decideGrant(await newAccountFacts(ctx, bucketId, predecessor, next)) !== "grant")
      throw notReplaced(olds, bucketId);
    record?.expect({ verifiedRights: olds });
  }
}

/**
 * Call before revoking an account whose key the state lacks, in order to grant it again. That key may be in use, and
 * nothing shows which rights it has.
 *
 * @throws CosiError `RecordMissing` if the new grant would be rejected.
 */
export async function requireGrantableAgain(ctx: RunContext, inputs: CheckedInputs): Promise<void> {
  for (const bucketId of (await unconfirmedBuckets(ctx, inputs)) ?? [])
    if (await lacksRecord(ctx, inputs, inputs.driver, bucketId)) throw notReplaced(inputs, bucketId);
}

function notReplaced({ logicalName }: CheckedInputs, bucketId: string): CosiError {
  const outcome = `Access ${logicalName} was not replaced, because its new key would gain rights on that bucket`;
  const advice = [confirmationAdvice(bucketId), revocationAdvice];
  return new CosiError("RecordMissing", [`${unrecordedBucketCause(bucketId, outcome)}.`, advice]);
}
