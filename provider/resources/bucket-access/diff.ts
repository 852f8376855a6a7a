import type * as pulumi from "@pulumi/pulumi";
import { identityChanges, isRecreated } from "../../kubernetes/identity";
import { warnOfGap } from "../../keys/revoke";
import type { RunContext } from "../../run/context";
import type { ReplacedAccount } from "../../run/rotations";
import { select } from "../../util/select";
import { describeResource } from "../../util/type-token";
import { containsUnknown, isUnknown, sameValue } from "../../util/values";
import { isBucketRenamed } from "../bucket/renamed-bucket";
import { isOtherDriver } from "../driver/driver-reference";
import { storeOf } from "../driver/store-record";
import { parametersChanged, sameInputs } from "../shared-plan";
import { warnOfSharedAccount } from "./account";
import { adopted, retainedAccount } from "./existing-account";
import { maskGranted } from "./granted-secrets";
import { inputKeys, type AccessInputs } from "./inputs";
import { recordedRotation, storedAccess } from "./naming";
import { isCaFileRenewed } from "./postgres-address";
import { plansRenewal } from "./renewal";
import { accountOf, guardReplacement } from "./replacement";
import { isOtherServiceAccount } from "./service-account";
import { ownedAccount, type AccessOutputs } from "./state";

/** An access holds no data, so every replacement is allowed. */
export async function diff(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
): Promise<pulumi.dynamic.DiffResult> {
  maskGranted(ctx, olds);
  const replaces = replacingInputs(olds, news);
  if (
    replaces.length === 0 &&
    followsRecreatedBucket(ctx, olds) &&
    !(await isBucketRenamed(ctx, olds.driver, olds.bucketName))
  )
    replaces.push("bucketName");
  if (losesReplacedBucket(ctx, olds, news)) replaces.push("additionalBuckets");
  if (replaces.length > 0) return planReplacement(ctx, olds, news, replaces);
  // The Secret still belongs to the lost object when a new account is granted in this run.
  if (isRecreated(olds.objects?.access, news.objects?.access)) ctx.objectUsage.replace(olds.objects);
  const record = ctx.accesses.of(olds);
  if (rotates(olds, news)) {
    // The old account is revoked last, after all dependents have been updated.
    record.replaced = {
      ...replacedAccount(ctx, olds),
      firstName: olds.rotation?.firstName ?? olds.name,
      granted: olds.granted,
      store: storeOf(olds),
    };
    return { changes: true, replaces: ["rotation"], deleteBeforeReplace: false };
  }
  // A refresh also calls diff, with the stored inputs.
  const isDeclared = ctx.accounts.isRegistered(select(news, inputKeys));
  if (isDeclared) {
    ctx.accounts.keep(ownedAccount(olds, olds.accountId), describeResource(olds.logicalName, olds.parent));
    ctx.objectUsage.use(olds.objects);
    if (olds.accountId !== null) warnOfSharedAccount(ctx, olds, olds.accountId);
    record.current = accountOf(ctx, olds);
  }
  // The engine diffs with unknown values before it replaces a bucket. The new bucket may get the same ID, but on
  // some stores the permissions are deleted with the old one.
  const isAnyCreated =
    olds.additionalBuckets?.some(({ bucketName }) => isCreated(ctx, olds, bucketName)) === true;
  if (isAnyCreated || containsUnknown(news.additionalBuckets)) record.hasStaleBucketList = true;
  return {
    changes:
      (isDeclared && plansRenewal(ctx, olds, news)) ||
      record.hasStaleBucketList === true ||
      olds.granted === null ||
      (isDeclared && isCaFileRenewed(olds)) ||
      (olds.drift ?? null) !== null ||
      !sameInputs(olds, news, inputKeys),
    replaces: [],
  };
}

/** Grants the new account first wherever it can exist beside the old one. */
function planReplacement(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
  replaces: string[],
): pulumi.dynamic.DiffResult {
  const record = ctx.accesses.ofReplaced(olds);
  if (!ctx.accounts.isRegistered(select(news, inputKeys))) {
    // The engine asks whether to delete the access along with a dependency. It is diffed again after its check.
    if (olds.objects === undefined && ctx.records.ofDriver(olds.driver, olds.bucketName).isReleased === true)
      return { changes: true, replaces: [] };
    record.stored ??= storedAccess(olds);
  }
  record.storedRotation = recordedRotation(olds);
  if (record.hasGeneratedName === true) {
    record.replaced = { ...replacedAccount(ctx, olds), losesBucket: replaces.includes("additionalBuckets") };
    return { changes: true, replaces, deleteBeforeReplace: false };
  }
  record.revokedFirst = olds.name;
  ctx.objectUsage.replace(olds.objects);
  guardReplacement(ctx, olds, news);
  if (olds.granted !== null && retainedAccount(olds) === undefined) warnOfGap(ctx, olds.logicalName);
  return { changes: true, replaces, deleteBeforeReplace: true };
}

/** `--replace` creates a lost bucket again under its name. On some stores, the key has lost its rights with the bucket. */
function followsRecreatedBucket(ctx: RunContext, olds: AccessOutputs): boolean {
  const isGenerated = ctx.accesses.of(olds).hasGeneratedName === true;
  return isGenerated && retainedAccount(olds) === undefined && isCreated(ctx, olds, olds.bucketName);
}

/** True if this run has created the bucket after the account was granted. */
function isCreated(ctx: RunContext, olds: AccessOutputs, bucketName: string): boolean {
  const entry = describeResource(olds.logicalName, olds.parent);
  const isGrantedSince = ctx.accounts.wasCreatedBy(ownedAccount(olds, olds.accountId), entry);
  return !isGrantedSince && ctx.records.ofDriver(olds.driver, bucketName).isCreated === true;
}

/** The list otherwise changes in place, but running Pods need a replaced bucket until they have moved to the new one. */
function losesReplacedBucket(
  ctx: RunContext,
  olds: AccessOutputs,
  { additionalBuckets = [] }: AccessInputs,
): boolean {
  if (ctx.accesses.of(olds).hasGeneratedName !== true || isUnknown(additionalBuckets)) return false;
  return (olds.additionalBuckets ?? []).some(
    ({ bucketName, bucketId }) =>
      ctx.records.ofDriver(olds.driver, bucketName).isReplaced === true &&
      !additionalBuckets.some((bucket) => bucket.bucketId === bucketId),
  );
}

function replacedAccount(ctx: RunContext, olds: AccessOutputs): ReplacedAccount {
  const { name, accountId } = olds;
  return { name, accountId, adopted: retainedAccount(olds) !== undefined, account: accountOf(ctx, olds) };
}

function rotates({ rotation: before }: AccessInputs, { rotation: after }: AccessInputs): boolean {
  return !isUnknown(after) && (after?.generation ?? 0) !== (before?.generation ?? 0);
}

function replacingInputs(olds: AccessOutputs, news: AccessInputs): string[] {
  const replaces: string[] = [];
  // An unknown name means that the bucket is being replaced.
  if (isUnknown(news.bucketName) || news.bucketName !== olds.bucketName) replaces.push("bucketName");
  else if (!isUnknown(news.bucketId) && news.bucketId !== olds.bucketId) replaces.push("bucketId");
  const [before, after] = isUnknown(news.rotation)
    ? [olds.name, news.name]
    : [firstNameOf(olds), firstNameOf(news)];
  const unknownOwner = (isUnknown(after) || isUnknown(news.name)) && news.objects !== undefined;
  if (unknownOwner || (!isUnknown(after) && after !== before)) replaces.push("name");
  if (!isUnknown(news.authenticationType) && news.authenticationType !== olds.authenticationType) {
    replaces.push("authenticationType");
  }
  if (parametersChanged(olds, news)) replaces.push("parameters");
  if (!isUnknown(news.protocol) && !sameValue(olds.protocol, news.protocol)) replaces.push("protocol");
  for (const key of ["policyActions", "serviceAccount"] as const) {
    if (!containsUnknown(news[key]) && !sameValue(olds[key], news[key])) replaces.push(key);
  }
  if (isOtherServiceAccount(olds, news)) replaces.push("serviceAccount");
  if (isRequestReplaced(olds, news)) replaces.push("objects");
  if (isOtherDriver(olds.driver, news.driver)) replaces.push("driver");
  if (!rotates(olds, news) && adoptionChanged(olds, news)) replaces.push("existingAccount");
  return replaces;
}

/** Detects a replaced access request in models whose account names do not contain its UID. */
function isRequestReplaced({ objects: before }: AccessOutputs, { objects: after }: AccessInputs): boolean {
  if (before?.account === undefined || before.account === null || after === undefined) return false;
  const isBoundElsewhere = !containsUnknown(after.claim) && !sameValue(before.claim, after.claim);
  return (
    isBoundElsewhere ||
    identityChanges({ access: before.access }, { access: after.access }, ["access"]).length > 0
  );
}

/** True if the adopted account was added, removed or changed. */
function adoptionChanged(olds: AccessInputs, news: AccessInputs): boolean {
  const [before, after] = [adopted(olds), adopted(news)];
  return !isUnknown(after) && !isUnknown(after?.accountId) && before?.accountId !== after?.accountId;
}

/** The name that identifies an access across rotations. */
function firstNameOf({ name, rotation }: AccessInputs): string | undefined {
  return rotation?.firstName ?? name;
}
