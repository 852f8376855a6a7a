import type * as pulumi from "@pulumi/pulumi";
import { identityChanges, isRecreated } from "../../kubernetes/identity";
import { warnOfGap } from "../../keys/messages";
import type { RunContext } from "../../run/context";
import { identifyAccess } from "../../run/resource-id";
import type { DiffStep } from "../../run/steps";
import type { AccessRecord, ReplacedAccount } from "../../run/access-records";
import { containsUnknown, isUnknown, sameValue } from "../../util/values";
import { isBucketRenamed } from "../bucket/renamed-bucket";
import { isOtherDriver } from "../driver/driver-reference";
import { storeOf } from "../driver/store-record";
import { parametersChanged, sameInputs } from "../shared-plan";
import { warnOfSharedAccount } from "./account";
import { warnOfNewFirstBucket } from "./additional-buckets";
import { adopted, retainedAccount } from "./existing-account";
import { maskGranted } from "./granted-secrets";
import { inputKeys, type AccessInputs } from "./inputs";
import { firstNameOf } from "./naming";
import { isCaFileRenewed } from "./postgres-address";
import { needsRenewal, plansRenewal } from "./renewal";
import { accountOf, requireReplaceable } from "./replacement";
import { isOtherServiceAccount } from "./service-account";
import { ownedAccount, type AccessOutputs } from "./state";

/** An access holds no data, so every replacement is allowed. */
export async function diff(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
  { history, reason }: DiffStep,
): Promise<pulumi.dynamic.DiffResult> {
  maskGranted(ctx, olds);
  const record = ctx.accesses.at(history);
  const isDeclared = reason === "program";
  const replaces = replacingInputs(olds, news);
  if (
    replaces.length === 0 &&
    followsRecreatedBucket(ctx, olds) &&
    !(await isBucketRenamed(ctx, olds.driver, olds.bucketName))
  )
    replaces.push("bucketName");
  if (losesReplacedBucket(ctx, olds, news)) replaces.push("additionalBuckets");
  if (replaces.length > 0) {
    // The keys of a released bucket keep working, so the access is replaced later, after its own check.
    const isReleased =
      ctx.records.bucketByName(olds.driver, olds.bucketName).replacement?.isReleased === true;
    if (!isDeclared && olds.objects === undefined && isReleased) return { changes: true, replaces: [] };
    if (isDeclared) warnOfNewFirstBucket(ctx, olds, news);
    return planReplacement(ctx, record, olds, news, replaces);
  }
  // The Secret still belongs to the lost object when a new account is granted in this run.
  if (isRecreated(olds.objects?.access, news.objects?.access))
    ctx.accesses.replaceObject(olds.objects?.access.uid, record);
  if (rotates(olds, news)) {
    // The old account is revoked last, after all dependents have been updated.
    const rotated = { firstName: firstNameOf(olds), granted: olds.granted, store: storeOf(olds) };
    record.expect({ replaced: { ...replacedAccount(ctx, olds), ...rotated } });
    return { changes: true, replaces: ["rotation"], deleteBeforeReplace: false };
  }
  if (isDeclared) {
    ctx.accounts.keep(ownedAccount(olds, olds.accountId), identifyAccess(olds).id);
    ctx.objectUsage.use(olds.objects);
    if (olds.accountId !== null) warnOfSharedAccount(ctx, olds, olds.accountId);
    record.use(accountOf(ctx, olds));
  }
  // The engine diffs with unknown values before it replaces a bucket. The new bucket may get the same ID, but on
  // some stores the permissions are deleted with the old one.
  const isAnyCreated =
    olds.additionalBuckets?.some(({ bucketName }) => isCreated(ctx, olds, bucketName)) === true;
  if (isAnyCreated || containsUnknown(news.additionalBuckets)) record.expect({ hasStaleBucketList: true });
  return {
    changes:
      (isDeclared && plansRenewal(ctx, olds, news)) ||
      record.hasStaleBucketList ||
      olds.granted === null ||
      (isDeclared && isCaFileRenewed(olds)) ||
      (olds.drift ?? null) !== null ||
      !sameInputs(olds, news, inputKeys),
    replaces: [],
  };
}

/** True if an update in place gives the access another token or CA. */
export function renewsCredentials(olds: AccessOutputs, news: AccessInputs): boolean {
  return needsRenewal(olds, news) || isCaFileRenewed(olds);
}

/** Grants the new account first wherever it can exist beside the old one. */
function planReplacement(
  ctx: RunContext,
  record: AccessRecord,
  olds: AccessOutputs,
  news: AccessInputs,
  replaces: string[],
): pulumi.dynamic.DiffResult {
  if (record.hasGeneratedName) {
    const losesBucket = replaces.includes("additionalBuckets");
    record.expect({ replaced: { ...replacedAccount(ctx, olds), losesBucket } });
    return { changes: true, replaces, deleteBeforeReplace: false };
  }
  ctx.accesses.replaceObject(olds.objects?.access.uid, record);
  record.expect({ precondition: () => requireReplaceable(ctx, olds, news) });
  if (olds.granted !== null && retainedAccount(olds) === undefined) warnOfGap(ctx, olds.logicalName);
  return { changes: true, replaces, deleteBeforeReplace: true };
}

/** `--replace` creates a lost bucket again under its name. On some stores, the key has lost its rights with the bucket. */
function followsRecreatedBucket(ctx: RunContext, olds: AccessOutputs): boolean {
  const isGenerated = ctx.accesses.of(olds).hasGeneratedName;
  return isGenerated && retainedAccount(olds) === undefined && isCreated(ctx, olds, olds.bucketName);
}

/** True if this run has created the bucket after the account was granted. */
function isCreated(ctx: RunContext, olds: AccessOutputs, bucketName: string): boolean {
  const entry = identifyAccess(olds).id;
  const isGrantedSince = ctx.accounts.wasCreatedBy(ownedAccount(olds, olds.accountId), entry);
  return !isGrantedSince && ctx.records.bucketByName(olds.driver, bucketName).createdBy !== undefined;
}

/** The list otherwise changes in place, but running Pods need a replaced bucket until they have moved to the new one. */
function losesReplacedBucket(
  ctx: RunContext,
  olds: AccessOutputs,
  { additionalBuckets = [] }: AccessInputs,
): boolean {
  if (!ctx.accesses.of(olds).hasGeneratedName || isUnknown(additionalBuckets)) return false;
  return (olds.additionalBuckets ?? []).some(
    ({ bucketName, bucketId }) =>
      ctx.records.bucketByName(olds.driver, bucketName).replacement !== undefined &&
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
