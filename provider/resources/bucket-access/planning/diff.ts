import type * as pulumi from "@pulumi/pulumi";
import { identityChanges, isRecreated } from "../../../kubernetes/identity";
import { warnOfGap } from "../../../keys/messages";
import { permitEarlyRelease } from "../../../keys/revoke";
import { isTriggered } from "../../../keys/waiting-key";
import { isForLostBucket } from "../../../keys/situation";
import type { RunContext } from "../../../run/context";
import { identifyAccess } from "../../../run/resource-id";
import type { DiffStep } from "../../../run/steps";
import type { AccessRecord, ReplacedAccount } from "../../../run/access-records";
import { containsUnknown, isUnknown, sameValue } from "../../../util/values";
import { isBucketRenamed } from "../../bucket/planning/renamed-bucket";
import { isOtherDriver } from "../../driver/driver-reference";
import { storeOf } from "../../store/operation-guard";
import { parametersChanged, sameInputs } from "../../shared-plan";
import { warnOfSharedAccount } from "../account";
import { warnOfNewFirstBucket } from "./additional-buckets";
import { changesAwaitedKey } from "../adopting/adopted-key";
import { tryKeyBeforeDelete } from "../adopting/adopted-key-trial";
import { adopted, retainedAccount } from "../adopting/existing-account";
import { maskGranted } from "../granting/granted-secrets";
import { inputKeys, type AccessInputs } from "../inputs";
import { firstNameOf } from "./naming";
import { isCaFileRenewed } from "../credentials/postgres-address";
import { needsRenewal, plansRenewal } from "../granting/renewal";
import { accountOf, requireGrantableSuccessor } from "../granting/replacement";
import { isOtherServiceAccount } from "./service-account";
import { ownedAccount, type AccessOutputs } from "../state";
import { warnOfGainedRights } from "../../gained-rights";
import { requireModeKept } from "./enforced-rights";

/** Plans a replacement, a rotation or an update in place. An access holds no data, so no replacement is rejected. */
export async function diff(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
  { history, reason }: DiffStep,
): Promise<pulumi.dynamic.DiffResult> {
  maskGranted(ctx, olds);
  const record = ctx.accesses.at(history);
  if (reason === "program") requireModeKept(ctx, olds, news);
  const replaces = replacingInputs(olds, news);
  // If the key's provider deletes first, Pulumi asks whether to delete the access along with the key. No Pod could move
  // before that delete, so the answer is no, and the access is replaced once the new key exists.
  const replacesKey = reason === "program" && !rotates(olds, news) && changesAwaitedKey(olds, news);
  if (replacesKey && !replaces.includes("existingAccount")) replaces.push("existingAccount");
  if (replaces.length === 0 && (await followsRecreatedBucket(ctx, olds))) replaces.push("bucketName");
  if (losesReplacedBucket(ctx, olds, news)) replaces.push("additionalBuckets");
  if (replaces.length > 0) {
    // Before Pulumi deletes a bucket's resource to replace it, it asks whether to delete the access along with it. If the
    // bucket is only released, it stays in the store, and so its keys keep working. The answer is then no, and the
    // access is replaced later in the update, with the new key granted first. Pulumi then asks about the entries that
    // failed updates have replaced. They get the same answer, or it would check the access without its current entry.
    const isReleased =
      record.outlastsBucket ||
      ctx.records.bucketByName(olds.driver, olds.bucketName).replacement?.isReleased === true;
    if (reason !== "program" && olds.objects === undefined && isReleased) {
      record.expect({ outlastsBucket: true });
      return { changes: true, replaces: [] };
    }
    if (reason === "program") warnOfNewFirstBucket(ctx, olds, news);
    return planReplacement(ctx, record, olds, news, replaces);
  }
  // The access's Kubernetes object was lost and is created again. Its Secret still names the lost object as its owner,
  // so a grant in this run would reject that Secret as foreign unless the old UID is recorded.
  if (isRecreated(olds.objects?.access, news.objects?.access))
    ctx.accesses.replaceObject(olds.objects?.access.uid, record);
  if (rotates(olds, news)) {
    // Pulumi grants the new account first, and revokes the old one after all dependents have been updated.
    const rotated = { firstName: firstNameOf(olds), granted: olds.granted, store: storeOf(olds) };
    const isScheduled = !isTriggered(olds.rotation, news.rotation);
    record.expect({ replaced: { ...replacedAccount(ctx, olds), ...rotated, isScheduled } });
    return { changes: true, replaces: ["rotation"], deleteBeforeReplace: false };
  }
  return planUpdate(ctx, record, olds, news, reason);
}

/** For an access that keeps its account. */
function planUpdate(
  ctx: RunContext,
  record: AccessRecord,
  olds: AccessOutputs,
  news: AccessInputs,
  reason: DiffStep["reason"],
): pulumi.dynamic.DiffResult {
  const isDeclared = reason === "program";
  if (isDeclared) {
    // An unchanged access gets no further call, so record here that no delete of this run may revoke its account.
    ctx.accounts.keep(ownedAccount(olds, olds.accountId), identifyAccess(olds).id);
    ctx.objectUsage.use(olds.objects);
    if (olds.accountId !== null) warnOfSharedAccount(ctx, olds, olds.accountId);
    record.use(accountOf(ctx, olds));
    // The mode of an additional bucket changes in place.
    warnOfGainedRights(ctx, olds, news);
  }
  // An additional bucket is being replaced: either this run has created it, or Pulumi passes it as unknown before it does.
  // The new bucket may get the same ID, so the list would look unchanged. But some stores delete the key's permissions
  // with the old bucket, so the update has to send the list again.
  const isAnyCreated =
    olds.additionalBuckets?.some(({ bucketName }) => isCreatedAfterGrant(ctx, olds, bucketName)) === true;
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

/**
 * Chooses the order of a replacement. With a generated name, the new account can exist beside the old one, so it is
 * granted first and workloads keep running. With a fixed name or a Kubernetes object, the old account has to be revoked
 * first, unless one adopted key replaces another: neither uses the name at the driver.
 */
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
  const releasesKey = adopted(olds) !== undefined && changesAwaitedKey(olds, news);
  if (releasesKey && adopted(news) !== undefined && sameValue(replaces, ["existingAccount"])) {
    record.expect({ replaced: { ...replacedAccount(ctx, olds), firstName: firstNameOf(olds) } });
    return { changes: true, replaces, deleteBeforeReplace: false };
  }
  // Each of these objects can own a Secret, whose delete must wait for the precondition too.
  for (const object of [olds.objects?.access, olds.objects?.account])
    ctx.accesses.replaceObject(object?.uid, record);
  const precondition = async () => {
    await requireGrantableSuccessor(ctx, olds, news);
    await tryKeyBeforeDelete(ctx, olds, news);
    if (releasesKey && !containsUnknown(news.existingAccount))
      await permitEarlyRelease(ctx, accountOf(ctx, olds));
  };
  record.expect({ precondition });
  if (olds.granted !== null && retainedAccount(olds) === undefined) warnOfGap(ctx, olds.logicalName);
  return { changes: true, replaces, deleteBeforeReplace: true };
}

/**
 * True if this run or a failed one has created the access's bucket again under the same name, as `--replace` does.
 * The access's inputs are then unchanged, but some stores have deleted the key's rights with the old bucket, so it
 * needs a new key.
 */
async function followsRecreatedBucket(ctx: RunContext, olds: AccessOutputs): Promise<boolean> {
  const isGenerated = ctx.accesses.of(olds).hasGeneratedName;
  if (!isGenerated || retainedAccount(olds) !== undefined) return false;
  const account = accountOf(ctx, olds);
  if (isForLostBucket(account.credentials?.key ?? {}, account)) return true;
  const { driver, bucketName } = olds;
  return isCreatedAfterGrant(ctx, olds, bucketName) && !(await isBucketRenamed(ctx, driver, bucketName));
}

/** True if this run has created the bucket after the account was granted. */
function isCreatedAfterGrant(ctx: RunContext, olds: AccessOutputs, bucketName: string): boolean {
  const entry = identifyAccess(olds).id;
  const isGrantedSince = ctx.accounts.wasCreatedBy(ownedAccount(olds, olds.accountId), entry);
  return !isGrantedSince && ctx.records.bucketByName(olds.driver, bucketName).createdBy !== undefined;
}

/**
 * True if one of the additional buckets is replaced. The list normally changes in place, but that would take the old
 * bucket away from Pods that are still running. Replacing the access instead leaves them the old key until they have
 * restarted.
 */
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
  if (isOtherName(olds, news)) replaces.push("name");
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

/**
 * True if the account gets another name for a reason other than a rotation. In a Kubernetes model, the name derives from
 * the access's object, so an unknown name means that the object is being replaced.
 */
function isOtherName(olds: AccessOutputs, news: AccessInputs): boolean {
  const [before, after] = isUnknown(news.rotation)
    ? [olds.name, news.name]
    : [firstNameOf(olds), firstNameOf(news)];
  const isObjectReplaced = (isUnknown(after) || isUnknown(news.name)) && news.objects !== undefined;
  return isObjectReplaced || (!isUnknown(after) && after !== before);
}

/**
 * True if the access's request object is replaced, or bound to another claim. In most models that shows in the
 * account's name, which contains the object's UID. This covers the models that name the account after a separate,
 * cluster-scoped object.
 */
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
