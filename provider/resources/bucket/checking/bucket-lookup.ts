// Asks another vendor's driver whether it knows a bucket. The bundled driver is asked through its extension instead.
import { status } from "@grpc/grpc-js";
import type { BucketInfo } from "../../../contracts/contract";
import { hasCode } from "../../../driver/call/outcome";
import type { RunContext } from "../../../run/context";
import { CosiError, revert, withCode } from "../../../util/errors";
import { connect } from "../../driver/driver-reference";
import { mayLackId } from "../../driver/former-contract";
import type { BucketOutputs, CheckedInputs } from "../state";
import { targetOf } from "../target";

/**
 * Returns `undefined` if the contract has no such call.
 *
 * @throws DriverCallError with NOT_FOUND if the driver does not know the ID.
 */
export async function lookUpBucket(
  ctx: RunContext,
  inputs: CheckedInputs,
  bucketId: string,
  limitSeconds = Infinity,
): Promise<BucketInfo | null | undefined> {
  const target = { ...targetOf(ctx, inputs, bucketId), limitSeconds };
  return connect(ctx, inputs.driver).client.getBucket?.(
    { bucketId, context: inputs.parameters ?? {} },
    target,
  );
}

/** The driver's rejection of the ID. Any other failure is thrown, because it does not show that the bucket is missing. */
async function rejectionOf(ctx: RunContext, inputs: CheckedInputs, bucketId: string) {
  try {
    await lookUpBucket(ctx, inputs, bucketId);
  } catch (error) {
    if (hasCode(error, status.NOT_FOUND, status.INVALID_ARGUMENT)) return error;
    if (!hasCode(error, status.UNIMPLEMENTED)) throw error;
    ctx.log.warn(
      "bucket",
      inputs.name,
      `the driver cannot confirm that its new contract knows the ID ${bucketId}.`,
    );
  }
  return undefined;
}

/**
 * Call before an update stores the Driver's new contract.
 *
 * @throws CosiError if that contract does not know the bucket. The state then keeps the old contract.
 */
export async function requireKnownId(
  ctx: RunContext,
  olds: BucketOutputs,
  news: CheckedInputs,
  bucketId: string,
): Promise<void> {
  const [before, after] = [olds.driver.contract, news.driver.contract];
  const cause = mayLackId(ctx, news.driver, before) ? await rejectionOf(ctx, news, bucketId) : undefined;
  if (cause === undefined) return;
  throw new CosiError(
    "BucketNotFound",
    [
      `Driver ${news.driver.driverName} does not know the ID ${bucketId} of bucket ${news.name} under ${after}. Nothing was changed.`,
      revert(`Revert the Driver's contract to ${before}.`),
      `If the bucket has another ID under ${after}, retain it, then adopt that ID with existingBucketId on a second Driver.`,
    ],
    { cause, diagnostics: cause.call },
  );
}

/** Call before a delete through another contract than that of the create. Warns and returns true if it would do nothing. */
export async function isUnknownId(
  ctx: RunContext,
  bucket: BucketOutputs,
  bucketId: string,
): Promise<boolean> {
  if ((await rejectionOf(ctx, bucket, bucketId)) === undefined) return false;
  const text =
    `The driver no longer serves ${bucket.driver.contract}, and does not know the ID ${bucketId} under its new contract. ` +
    "Nothing was deleted. If the store still has the bucket, delete it there.";
  ctx.log.warn("bucket", bucket.name, withCode("BucketNotFound", text));
  return true;
}
