// Grants and revokes a bucket's own account. A bucket has an account only with the contract cosi-2020-02.
import { requireRevoked } from "../../keys/not-found";
import type { GrantedAccess, IssuedCredential } from "../../contracts/contract";
import { outcomeIsUnknown, provesNothingCreated } from "../../driver/call/outcome";
import { ownerOf, requestOf } from "../../contracts/metadata";
import { connect } from "../driver/driver-reference";
import { errorText } from "../../util/error-text";
import { select } from "../../util/select";
import { ownedAccountOf } from "../../lifecycle/bucket-account";
import {
  failedBucket,
  invalidResponse,
  type BucketOutputs,
  type CheckedInputs,
  type KnownBucket,
} from "./state";
import { targetOf, type CallOptions, type Retrying } from "./target";
import { qualifiedName } from "../../util/type-token";
import type { RunContext } from "../../run/context";
import { CosiError, errorDetail } from "../../util/errors";
import { identifyBucket } from "../../run/resource-id";

type GrantedBucket = KnownBucket & { issued: IssuedCredential | null };

/**
 * Grants an account for an existing bucket.
 *
 * @throws FailedResourceError if an account may exist. Any other error means that none was created.
 */
export async function grantForBucket(
  ctx: RunContext,
  inputs: CheckedInputs,
  bucketId: string,
  { earlierAttempt = false, retrying }: CallOptions,
): Promise<GrantedBucket> {
  if (earlierAttempt) warnOfEarlierAccount(ctx, inputs);
  let reply: GrantedAccess;
  try {
    reply = await sendGrant(ctx, inputs, bucketId, retrying);
  } catch (error) {
    const unknown = outcomeIsUnknown(error);
    if (!unknown && !earlierAttempt) throw error;
    const text = `Credentials for bucket ${bucketId} may be active, so the resource stays in the state as failed. Run pulumi up to retry.`;
    throw failedBucket(inputs, null, `${errorText(error)} ${text}`, error);
  }
  if (reply.problem !== undefined) {
    throw invalidResponse(
      inputs,
      `${reply.problem} An account may be active until this resource is deleted. Fix the driver and run pulumi up again.`,
    );
  }
  return { bucketId, bucketInfo: null, adopted: false, issued: issuedOf(reply) };
}

async function sendGrant(
  ctx: RunContext,
  inputs: CheckedInputs,
  bucketId: string,
  retrying?: Retrying,
): Promise<GrantedAccess> {
  const { driver, name, parameters = {}, bucketIdentifier = {}, logicalName, parent, objects } = inputs;
  const target = {
    ...targetOf(ctx, inputs, bucketId, retrying),
    owner: ownerOf(driver, objects?.kubernetes.stackId),
    request: requestOf(objects?.bucket.name ?? driver.seed, qualifiedName(logicalName, parent)),
  };
  const { reply, repeatedAfterUnknown } = await connect(ctx, driver).client.grantAccess(
    {
      bucketId,
      identifier: bucketIdentifier,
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

/**
 * Warns that an earlier grant may have left a valid key behind. Some drivers issue a new key for every attempt, and the
 * state has only the key of the last attempt (GRPC-056).
 */
export function warnOfEarlierAccount(ctx: RunContext, { name, driver }: CheckedInputs): void {
  ctx.log.warn(
    "bucket",
    name,
    `an earlier attempt got no response. Untracked credentials may be active at driver ${driver.driverName}`,
  );
}

/**
 * A revoke needs the account, which a grant with a lost response has not returned. Repeats that grant to get the
 * account.
 *
 * @returns `null` if the driver's error proves that no account was created.
 */
export async function recoverAccount(
  ctx: RunContext,
  outputs: BucketOutputs,
  bucketId: string,
): Promise<IssuedCredential | null> {
  warnOfEarlierAccount(ctx, outputs);
  try {
    return issuedOf(await sendGrant(ctx, outputs, bucketId));
  } catch (error) {
    if (provesNothingCreated(error, outputs.driver)) return null;
    throw new CosiError(
      "UnconfirmedCreate",
      `Bucket ${outputs.name} may have active credentials that the driver does not return. ${errorDetail(error)} ` +
        "Alternatively, check the backend for the account and run pulumi state delete.",
      { cause: error },
    );
  }
}

function issuedOf({ issued }: GrantedAccess): IssuedCredential | null {
  return issued?.[0] ?? null;
}

/** Revokes the bucket's own account without deleting the bucket. Skips an account that another resource now uses. */
export async function revokeBucketAccount(
  ctx: RunContext,
  outputs: BucketOutputs,
  bucketId: string,
  issued: IssuedCredential,
  { earlierAttempt = false, retrying }: CallOptions,
): Promise<void> {
  const { driver, parameters: context = {} } = outputs;
  const account = ownedAccountOf(outputs, bucketId, { issued });
  if (account !== undefined && ctx.accounts.isInUse(account, identifyBucket(outputs).id)) {
    ctx.log.warn("bucket", outputs.name, "another resource now uses its account, so it is not revoked");
    return;
  }
  try {
    await connect(ctx, driver).client.revokeAccess(
      { bucketId, accountId: bucketId, context, issued, ...select(outputs, ["protocol", "accessMode"]) },
      targetOf(ctx, outputs, bucketId, retrying),
    );
  } catch (error) {
    const unknown = earlierAttempt || outcomeIsUnknown(error);
    requireRevoked(ctx, { kind: "bucket", ...outputs, entry: identifyBucket(outputs) }, unknown, error);
  }
  if (account !== undefined) ctx.accounts.forget(account);
}
