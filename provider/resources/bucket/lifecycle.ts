import type * as pulumi from "@pulumi/pulumi";
import { bucketWords } from "../../contracts/bucket-words";
import type { ContractWords } from "../../contracts/contract";
import { propertyName, wordsOf } from "../../contracts/registry";
import { isFinalFailure, outcomeIsUnknown, saysAlreadyExists } from "../../driver/call/outcome";
import { warnOfBucketId } from "../../driver/issued-fields";
import { hasAccount, ownedAccountOf, rememberAccount } from "../../lifecycle/bucket-account";
import type { BucketLifecycle } from "../../lifecycle/bucket-lifecycle";
import { driftOf } from "../../lifecycle/drift";
import { FailedResourceError, withNothingCreated, withProperties } from "../../pulumi/failed";
import { maskParameters } from "../../pulumi/secret-input";
import type { RunContext } from "../../run/context";
import { errorText } from "../../util/error-text";
import { select } from "../../util/select";
import { describeResource } from "../../util/type-token";
import { bucketLifecycle } from "../model-registry";
import { grantForBucket, learnAccount, revokeOfBucket } from "./account-calls";
import { createBucket, deleteBucket, isOfAnother, learnBucket, type Secrets } from "./calls";
import { isOtherParameters } from "./plan";
import { isRetainedByProgram } from "./retention";
import { warnOfSharedId } from "./shared-id";
import {
  checked,
  deletesInBackend,
  inputKeys,
  keptAsFailed,
  outputsOf,
  ownedBucket,
  type BucketInputs,
  type BucketOutputs,
  type CheckedInputs,
  type KnownBucket,
} from "./state";
import { untilReady } from "./until-ready";
import { untoldInfo } from "./untold-info";

/** Makes the bucket, or takes over the one that exists. */
export async function create(
  ctx: RunContext,
  inputs: BucketInputs,
): Promise<pulumi.dynamic.CreateResult<BucketOutputs>> {
  const known = checked(ctx, inputs);
  return { id: known.name, outs: outputsOf(known, await make(ctx, known, false)) };
}

/** Finishes a create that failed, or takes over changed settings and restores the objects; neither replaces anything. */
export async function update(
  ctx: RunContext,
  _id: string,
  olds: BucketOutputs,
  news: BucketInputs,
): Promise<pulumi.dynamic.UpdateResult<BucketOutputs>> {
  const known = checked(ctx, news);
  if (olds.bucketId === null)
    return { outs: outputsOf(known, await make(ctx, known, olds.nothingMade !== true)) };
  const { bucketId, bucketInfo, adopted, issued = null } = olds;
  rememberAccount(ctx, olds);
  const made = { bucketId, bucketInfo, adopted, issued };
  ctx.buckets.keep(ownedBucket(known, bucketId));
  ctx.objectUsage.use(known.objects);
  keepAccount(ctx, known, made);
  if ((olds.anonymousAccess ?? "private") !== (known.anonymousAccess ?? "private")) {
    ctx.log.warn(
      wordsOf(known.driver).object,
      known.name,
      "anonymousAccess is sent only with the create: nothing has changed at the driver",
    );
  }
  const isResent = isOtherParameters(olds, known) || olds.parametersUnsettled === true;
  const kept = isResent ? withParametersOf(olds, known) : known;
  const overwritesPolicy = olds.deletionPolicy !== known.deletionPolicy;
  try {
    if (olds.notReady === true) await untilReady(ctx, kept, made);
    await tellObjects(ctx, kept, made, "restore", lifecycleOf(ctx, known, overwritesPolicy));
  } catch (error) {
    throw olds.parametersUnsettled === true ? withProperties(error, unsettled) : error;
  }
  if (isResent) await resend(ctx, known, olds, made);
  return { outs: outputsOf(known, made) };
}

/** What the state keeps until the driver has taken other parameters: the earlier ones, as secret as either are. */
function withParametersOf(
  { parameters = {}, secretParameters }: BucketOutputs,
  inputs: CheckedInputs,
): CheckedInputs {
  return { ...inputs, parameters, ...(secretParameters === true ? { secretParameters } : {}) };
}

function unsettled(properties: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  return { ...properties, parametersUnsettled: true };
}

/** Sends the create of a bucket that is there once more, with other parameters. */
async function resend(
  ctx: RunContext,
  inputs: CheckedInputs,
  olds: BucketOutputs,
  { bucketId }: KnownBucket,
): Promise<void> {
  const { name, existingBucketId } = inputs;
  if (existingBucketId !== undefined) return;
  let answered: string;
  try {
    answered = (await createBucket(ctx, inputs, false)).bucketId;
  } catch (error) {
    const text =
      "It is not known whether the bucket has its new parameters: the next pulumi up sends those of the program.";
    const outputs = unsettled({ ...outputsOf(withParametersOf(olds, inputs), olds) });
    await lifecycleOf(ctx, inputs)?.updateFailed(ctx.log.secrets.apply(errorText(error)));
    throw new FailedResourceError(`${errorText(error)} ${text}`, name, outputs, { cause: error });
  }
  if (answered === bucketId) return;
  ctx.log.warn(
    wordsOf(inputs.driver).object,
    name,
    `the driver returned the id ${answered} for the same name when its parameters were sent again; ${bucketId} stays`,
  );
}

/** Compares the objects with the state. The contract has no call that looks at a bucket, and none is sent. */
export async function read(
  ctx: RunContext,
  id: string,
  props?: BucketOutputs,
  { object, properties }: ContractWords = bucketWords,
): Promise<pulumi.dynamic.ReadResult<BucketOutputs>> {
  if (props?.schemaVersion === undefined) {
    throw new Error(
      `the ${object} ${id} can only be read from the state; to take a ${object} over, use ` +
        (properties["existingBucketId"] ?? "existingBucketId"),
    );
  }
  const { bucketId } = props;
  const seen = bucketId === null ? undefined : await lifecycleOf(ctx, props)?.read({ bucketId });
  const outputs: BucketOutputs = {
    ...outputsOf(props, props),
    drift: driftOf(ctx, seen),
    lostClaim: seen?.lostClaim ?? null,
    ...(props.nothingMade === true ? { nothingMade: true } : {}),
    ...(props.parametersUnsettled === true ? { parametersUnsettled: true } : {}),
    ...(props.notReady === true ? { notReady: true } : {}),
  };
  // Pulumi types inputs and outputs alike here; what a user gave is a part of what is kept.
  return { id, props: outputs, inputs: select(outputs, inputKeys) as BucketOutputs };
}

/** Deletes the bucket if it is ours to delete, then lets its objects go. */
export async function remove(ctx: RunContext, _id: string, recorded: BucketOutputs): Promise<void> {
  ctx.deletionPolicies.takePlannedDelete(recorded);
  maskParameters(ctx, recorded);
  rememberAccount(ctx, recorded);
  const isTaken = deletesInBackend(recorded) && isOfAnother(ctx, recorded, recorded.bucketId);
  const outputs: BucketOutputs =
    !isTaken && isRetainedByProgram(ctx, recorded) ? { ...recorded, deletionPolicy: "Retain" } : recorded;
  const lifecycle = lifecycleOf(ctx, outputs);
  // The account that came with a bucket is this resource's own, whoever has the bucket now. So are its objects, mostly: their
  // finalizers, left on, would hold them for ever.
  if (
    isTaken &&
    !hasAccount(outputs) &&
    ctx.objectUsage.isUsed(outputs.objects, describeResource(outputs.logicalName, outputs.parent))
  )
    return;
  const asked = deletesInBackend(outputs) && !isTaken;
  // OS1-072: the objects go under Retain too, and an access of somebody else needs them.
  const plan = await lifecycle?.beforeDelete({
    name: outputs.name,
    bucketId: outputs.bucketId,
    driverName: outputs.driver.driverName,
    mayExist: outputs.nothingMade !== true,
    deletes: asked,
  });
  const deletes = asked && plan?.backend !== false;
  if (deletes || hasAccount(outputs)) {
    try {
      await (deletes
        ? deleteInBackend(ctx, outputs, lifecycle)
        : leaveBucket(ctx, outputs, plan?.earlierAttempt === true, lifecycle));
    } catch (error) {
      const reason = ctx.log.secrets.apply(errorText(error));
      // What an earlier run has sent is not told by how this one ended.
      const outcomeUnknown = plan?.earlierAttempt === true || outcomeIsUnknown(error);
      await lifecycle?.deleteFailed({ outcomeUnknown, reason });
      throw error;
    }
  } else if (!isTaken && outputs.bucketId === null && outputs.nothingMade !== true) {
    ctx.log.warn(
      wordsOf(outputs.driver).object,
      outputs.name,
      "the outcome of its create is not known and its policy is Retain, so nothing is sent: look for it in the backend",
    );
  }
  await lifecycle?.deleted(plan);
}

/** Has the driver delete the bucket, once its id is known. */
async function deleteInBackend(
  ctx: RunContext,
  outputs: BucketOutputs,
  lifecycle: BucketLifecycle | undefined,
): Promise<void> {
  if (outputs.nothingMade === true) return;
  const { bucketId, issued = null } = outputs;
  const bucket =
    bucketId === null
      ? await learnBucket(ctx, outputs, await lifecycle?.driverSecrets("create"))
      : { bucketId, ...(issued === null ? {} : { issued }) };
  // The id may be one that the program has taken over meanwhile.
  if (bucket === null) return;
  if (isOfAnother(ctx, outputs, bucket.bucketId)) {
    if (bucket.issued !== undefined)
      await revokeOfBucket(ctx, outputs, bucket.bucketId, bucket.issued, false, lifecycle?.retrying);
    return;
  }
  await deleteBucket(ctx, outputs, bucket, await lifecycle?.driverSecrets("delete"), lifecycle?.retrying);
}

/** Has the driver revoke the account that came with a bucket which stays. */
async function leaveBucket(
  ctx: RunContext,
  outputs: BucketOutputs,
  earlierAttempt: boolean,
  lifecycle: BucketLifecycle | undefined,
): Promise<void> {
  const { name, existingBucketId, issued = null } = outputs;
  if (outputs.nothingMade === true) return;
  const bucketId = outputs.bucketId ?? existingBucketId;
  if (bucketId === undefined) {
    // K02-097: an equal create might only now make the bucket.
    ctx.log.warn(
      "bucket",
      name,
      "the outcome of its create is not known and it is not to be deleted, so nothing is sent: look for it in the backend, and " +
        "for a key of it that may be alive",
    );
    return;
  }
  const account = issued ?? (await learnAccount(ctx, outputs, bucketId));
  if (account === null) return;
  await revokeOfBucket(ctx, outputs, bucketId, account, earlierAttempt, lifecycle?.retrying);
}

function keepAccount(ctx: RunContext, inputs: CheckedInputs, made: KnownBucket): void {
  const account = ownedAccountOf(inputs, made.bucketId, made);
  if (account !== undefined) ctx.accounts.keep(account);
}

/**
 * Has the driver make the bucket, and the objects tell of it.
 *
 * @param retried True if the state holds an earlier attempt.
 */
async function make(ctx: RunContext, inputs: CheckedInputs, retried: boolean): Promise<KnownBucket> {
  const lifecycle = lifecycleOf(ctx, inputs, true);
  const before = await lifecycle?.beforeCreate();
  if (before?.held !== undefined) {
    const { existingBucketId: bucketId } = inputs;
    const bucketInfo = untoldInfo(inputs);
    const isTaken = bucketId !== undefined && !hasAccount(inputs);
    const known = isTaken ? { bucketId, bucketInfo, adopted: false } : null;
    const held = keptAsFailed(inputs, known, before.held);
    // Of an object without a mark it is sure that no call was made for it.
    throw hasAccount(inputs) && !before.earlierAttempt ? withNothingCreated(held) : held;
  }
  // Whatever the call comes to, it may have made the bucket.
  const resource = describeResource(inputs.logicalName, inputs.parent);
  if (inputs.existingBucketId === undefined) ctx.buckets.recordRequest(ownedBucket(inputs, null), resource);
  else ctx.buckets.keep(ownedBucket(inputs, null));
  ctx.objectUsage.use(inputs.objects);
  const made = await takeOrCreate(ctx, inputs, retried || before?.earlierAttempt === true, lifecycle);
  const { name, driver } = inputs;
  const { object, objectId } = wordsOf(driver);
  const field = inputs.existingBucketId === undefined ? objectId : propertyName(driver, "existingBucketId");
  warnOfBucketId(ctx.log, { kind: object, name, field, id: made.bucketId, driver });
  ctx.buckets.recordCreated(ownedBucket(inputs, made.bucketId), resource);
  warnOfSharedId(ctx, { ...inputs, ...made });
  keepAccount(ctx, inputs, made);
  if (inputs.existingBucketId === undefined) await untilReady(ctx, inputs, made);
  await tellObjects(ctx, inputs, made, "created", lifecycle);
  return made;
}

async function takeOrCreate(
  ctx: RunContext,
  inputs: CheckedInputs,
  earlierAttempt: boolean,
  lifecycle: BucketLifecycle | undefined,
): Promise<KnownBucket> {
  const { existingBucketId } = inputs;
  const retrying = lifecycle?.retrying;
  if (existingBucketId !== undefined && !hasAccount(inputs)) {
    return { bucketId: existingBucketId, bucketInfo: untoldInfo(inputs), adopted: false };
  }
  try {
    if (existingBucketId !== undefined)
      return await grantForBucket(ctx, inputs, existingBucketId, earlierAttempt, retrying);
    const secrets = await secretsFor(inputs, earlierAttempt, lifecycle);
    return await createBucket(ctx, inputs, earlierAttempt, secrets, retrying);
  } catch (error) {
    const kept = error instanceof FailedResourceError;
    if (!kept && existingBucketId === undefined) {
      const resource = describeResource(inputs.logicalName, inputs.parent);
      ctx.buckets.recordRejection(ownedBucket(inputs, null), resource, saysAlreadyExists(error));
    }
    const reason = ctx.log.secrets.apply(errorText(error));
    const released = await lifecycle?.failed({ kept, isFinal: isFinalFailure(error), reason });
    if (kept || released !== false) throw error;
    const text =
      "The resource stays in the state as failed, as its object has kept our finalizer: a destroy takes it off.";
    throw withNothingCreated(keptAsFailed(inputs, null, `${errorText(error)} ${text}`, error));
  }
}

/** @throws FailedResourceError if they cannot be read and an earlier attempt may have made the bucket. */
async function secretsFor(
  inputs: CheckedInputs,
  earlierAttempt: boolean,
  lifecycle: BucketLifecycle | undefined,
): Promise<Secrets | undefined> {
  try {
    return await lifecycle?.driverSecrets("create");
  } catch (error) {
    throw earlierAttempt ? keptAsFailed(inputs, null, errorText(error), error) : error;
  }
}

function lifecycleOf(
  ctx: RunContext,
  inputs: CheckedInputs,
  overwritesPolicy = false,
): BucketLifecycle | undefined {
  const { objects, parameters, driver, deletionPolicy } = inputs;
  if (objects === undefined) return undefined;
  const { driverName } = driver;
  const grantsAtCreate = hasAccount(inputs);
  const isSent = inputs.existingBucketId === undefined || grantsAtCreate;
  return bucketLifecycle(ctx, objects, {
    driverName,
    parameters,
    deletionPolicy,
    ownPolicy: inputs.ownDeletionPolicy === true,
    overwritesPolicy,
    grantsAtCreate,
    isSent,
  });
}

async function tellObjects(
  ctx: RunContext,
  inputs: CheckedInputs,
  made: KnownBucket,
  how: "created" | "restore",
  lifecycle = lifecycleOf(ctx, inputs),
): Promise<void> {
  try {
    await lifecycle?.[how](made);
  } catch (error) {
    throw keptAsFailed(
      inputs,
      made,
      `the ${wordsOf(inputs.driver).object} ${inputs.name} exists, but its objects could not be written: ${errorText(error)}`,
      error,
    );
  }
}
