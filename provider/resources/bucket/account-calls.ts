import { requireRevoked } from "../../run/deletion";
import type { GrantedAccess, IssuedCredential } from "../../contracts/contract";
import { outcomeIsUnknown, provesNothingMade } from "../../driver/call/outcome";
import { ownerOf, requestOf } from "../../contracts/owner-metadata";
import { connect } from "../driver/driver-reference";
import { errorText } from "../../util/error-text";
import { select } from "../../util/select";
import { ownedAccountOf, revokedEntry } from "../../lifecycle/bucket-account";
import { keptAsFailed, type BucketOutputs, type CheckedInputs, type KnownBucket } from "./state";
import { targetOf, type Retrying } from "./target";
import { describeResource, describeRecorded } from "../../util/type-token";
import type { RunContext } from "../../run/context";

/** A bucket that was there before, with its account. */
type GrantedBucket = KnownBucket & { issued: IssuedCredential | null };

/**
 * Has the driver grant an account of a bucket that is there.
 *
 * @param earlierAttempt True if the state or an object knows of an earlier attempt, which may have had its effect.
 * @throws FailedResourceError if an account may be alive at the driver; any other error means that none is.
 */
export async function grantForBucket(
  ctx: RunContext,
  inputs: CheckedInputs,
  bucketId: string,
  earlierAttempt: boolean,
  retrying?: Retrying,
): Promise<GrantedBucket> {
  if (earlierAttempt) warnOfEarlierAccount(ctx, inputs);
  let reply: GrantedAccess;
  try {
    reply = await askForAccount(ctx, inputs, bucketId, retrying);
  } catch (error) {
    const unknown = outcomeIsUnknown(error);
    if (!unknown && !earlierAttempt) throw error;
    const text = `A credential for the bucket ${bucketId} may be alive: the resource stays in the state as failed, and the next pulumi up sends the same call.`;
    throw keptAsFailed(inputs, null, `${errorText(error)} ${text}`, error);
  }
  if (reply.problem !== undefined) {
    throw keptAsFailed(
      inputs,
      null,
      `${reply.problem} An account may be alive: it is revoked when this resource is deleted. Next: fix the driver, then ` +
        "run pulumi up again; the same call is sent.",
    );
  }
  return { bucketId, bucketInfo: null, adopted: false, issued: issuedOf(reply) };
}

async function askForAccount(
  ctx: RunContext,
  inputs: CheckedInputs,
  bucketId: string,
  retrying?: Retrying,
): Promise<GrantedAccess> {
  const {
    driver,
    name,
    parameters = {},
    bucketIdentifier: identifier = {},
    logicalName,
    parent,
    objects,
  } = inputs;
  const target = {
    ...targetOf(ctx, inputs, bucketId, retrying),
    owner: ownerOf(driver, objects?.kubernetes.stackId),
    request: requestOf(objects?.bucket.name ?? driver.seed, describeRecorded(logicalName, parent)),
  };
  const { reply, repeatedAfterUnknown } = await connect(ctx, driver).client.grantAccess(
    {
      bucketId,
      identifier,
      name,
      authenticationType: "Key",
      parameters,
      ...select(inputs, ["protocol", "accessMode"]),
    },
    target,
  );
  if (repeatedAfterUnknown) warnOfEarlierAccount(ctx, inputs);
  return reply;
}

/** GRPC-056: each attempt may have made a key. */
export function warnOfEarlierAccount(ctx: RunContext, { name, driver }: CheckedInputs): void {
  ctx.log.warn(
    "bucket",
    name,
    `an earlier attempt had no answer: a credential of it may be alive at the driver ${driver.driverName}`,
  );
}

/** The account of a grant that has no known outcome: an equal grant answers it. `null`: nothing was made. */
export async function learnAccount(
  ctx: RunContext,
  outputs: BucketOutputs,
  bucketId: string,
): Promise<IssuedCredential | null> {
  warnOfEarlierAccount(ctx, outputs);
  try {
    return issuedOf(await askForAccount(ctx, outputs, bucketId));
  } catch (error) {
    if (provesNothingMade(error, outputs.driver)) return null;
    throw new Error(
      `the bucket ${outputs.name} may have a live credential of this resource, but the driver does not return it. ` +
        `${errorText(error)} To give up the entry instead, look for the account in the backend and use pulumi state delete.`,
      { cause: error },
    );
  }
}

function issuedOf({ issued }: GrantedAccess): IssuedCredential | null {
  return issued?.[0] ?? null;
}

/**
 * Has the driver revoke the account of a bucket that stays.
 *
 * @param earlierAttempt True if an object knows of an earlier attempt, which may have had its effect.
 */
export async function revokeOfBucket(
  ctx: RunContext,
  outputs: BucketOutputs,
  bucketId: string,
  issued: IssuedCredential,
  earlierAttempt: boolean,
  retrying?: Retrying,
): Promise<void> {
  const { driver, parameters: context = {} } = outputs;
  const account = ownedAccountOf(outputs, bucketId, { issued });
  if (
    account !== undefined &&
    ctx.accounts.isInUse(account, describeResource(outputs.logicalName, outputs.parent))
  ) {
    ctx.log.warn(
      "bucket",
      outputs.name,
      "another resource of this run has its account now, so it is not revoked",
    );
    return;
  }
  try {
    await connect(ctx, driver).client.revokeAccess(
      { bucketId, accountId: bucketId, context, issued, ...select(outputs, ["protocol", "accessMode"]) },
      targetOf(ctx, outputs, bucketId, retrying),
    );
  } catch (error) {
    const unknown = earlierAttempt || outcomeIsUnknown(error);
    requireRevoked(ctx, { kind: "bucket", ...outputs, entry: revokedEntry(outputs) }, unknown, error);
  }
  if (account !== undefined) ctx.accounts.forget(account);
}
