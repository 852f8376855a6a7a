import { declaredFields } from "../../../contracts/extension/declared";
import type { SettingField } from "../../../contracts/extension/fields";
import { propertyName, contractTerms } from "../../../contracts/registry";
import { isAppDatabaseUrn, nameInputOf } from "../../../util/type-token";
import { modelNamed } from "../../model-registry";
import type { BucketOutputs, CheckedInputs, StoredBucket } from "../state";
import { policyInput } from "./retention";

/** How messages name the cause of a replacement that a resource option forces, without `diff` having planned it. */
export const byOption = "replacementTrigger, replaceWith or a similar option";

/** OBC-076: the message for a claim whose parameters have changed, which COSI cannot apply to an existing bucket. */
export function parametersMessage({ name, driver: { driverName }, adopted }: BucketOutputs): string {
  const fix = adopted
    ? "The bucket was adopted, so they are never sent. Revert the change."
    : 'Revert the change and use settings, or set configChange "resend" if the driver applies a repeated create call.';
  return `The parameters of bucket ${name} of driver ${driverName} changed, but COSI cannot update a bucket. ${fix}`;
}

/**
 * The message for a replacement that requests the name of the old bucket, although that bucket is retained. The driver
 * would return the old bucket or fail, instead of creating a new one (GRPC-016).
 */
export function nameInUseMessage(olds: StoredBucket, replaces: readonly string[]): string {
  const { driver, bucketId, objects } = olds;
  const problem = `${replacement(olds, replaces)}. It is retained, so its name is not available.`;
  if (objects !== undefined)
    return `${problem} Revert the change, ${modelNamed(objects.model).advice.nameTaken}.`;
  if (isAppDatabaseUrn(olds.parent))
    return `${problem} Revert the change. For a new database, declare a second AppDatabase.`;
  const { object } = contractTerms(driver);
  const existingId = propertyName(driver, "existingBucketId");
  const fix =
    bucketId === null
      ? `check the backend: adopt the old ${object} with ${existingId} if it exists, and run pulumi state delete if not`
      : `adopt the old ${object} with ${existingId} ${JSON.stringify(bucketId)} and no name`;
  return `${problem} Use another name, or omit the name to generate one. Alternatively, ${fix}.`;
}

function replacement({ name, driver, bucketId }: StoredBucket, replaces: readonly string[]): string {
  const doubt = bucketId === null ? ", which may exist after an unconfirmed create," : "";
  return (
    `The ${contractTerms(driver).object} ${name} of driver ${driver.driverName}${doubt} would be replaced because of ` +
    replaces.map((property) => propertyName(driver, property)).join(", ")
  );
}

/** @param moveAdvice The edit with which a claim that moves keeps its bucket. */
export function dataProtectedMessage(
  olds: StoredBucket,
  replaces: readonly string[],
  { isSameName = false, moveAdvice }: { isSameName?: boolean; moveAdvice?: string | undefined } = {},
): string {
  const { lostClaim = null } = olds;
  const reason = lostClaim === null ? "" : `: ${lostClaim} no longer exists`;
  const toDelete =
    lostClaim === null
      ? "set protectData to false and run pulumi up before this change"
      : "set protectData to false and run pulumi up";
  // Changing the policy or `protectData` needs an update of its own. No such update can succeed while the resource
  // named in `replaceWith` is halfway through its replacement, so the message first offers to remove the option. If
  // the cause is "replaceWith", Pulumi has taken the option from the state, and only an update removes it there.
  const when = replaces.includes("replaceWith") ? " and run pulumi up before this change" : "";
  const toAvoid = replaces.some((cause) => [byOption, "replaceWith"].includes(cause))
    ? `To leave it as it is, remove that option${when}. `
    : "";
  const toTakeAlong =
    moveAdvice === undefined || lostClaim !== null
      ? ""
      : ` To go on using the data, in the update with this change, ${moveAdvice}.`;
  return (
    `${replacement(olds, replaces)}${reason}, and its ${policyInput(olds)} Delete would delete its data. ` +
    `${toAvoid}${retentionAdvice(olds, { isSameName })}.${toTakeAlong} To delete it, ${toDelete}.`
  );
}

/**
 * The message for a replacement that would delete the old bucket first, in an update that also changes the store's
 * address.
 */
export function replacedWhileMovingMessage(olds: StoredBucket, replaces: readonly string[]): string {
  return (
    `${replacement(olds, replaces)}, while its Driver changes the store's address. That would delete the data at the new ` +
    "address, although protectData was turned off at the old one. Run pulumi up with only the Driver's change, " +
    "then make the other change only if you want to delete the data."
  );
}

function retentionAdvice(
  { driver, objects, lostClaim = null }: StoredBucket,
  { isSameName }: { isSameName: boolean },
): string {
  const { object } = contractTerms(driver);
  if (lostClaim !== null) return "To keep the data, revert the change and run pulumi up --refresh first";
  if (objects !== undefined) return `To keep the data, ${modelNamed(objects.model).retentionAdvice}`;
  const renaming = isSameName ? `, which then needs another name for the new ${object}` : "";
  return `To keep the data, set deletionPolicy to "Retain" and run pulumi up before this change${renaming} (the old ${object} can then be adopted by its id)`;
}

/**
 * The steps that let the user adopt the bucket and then apply `field`, which the driver has rejected with the advice to
 * adopt.
 */
export function adoptionSteps(bucket: CheckedInputs, field: SettingField): string {
  const { objects, parent, nameComputed, deletionPolicy, settings } = bucket;
  if (objects !== undefined)
    return `Keep the claim, move its setting ${field} to a cosi.Bucket with that existingBucketId, and run pulumi up.`;
  const name = nameInputOf(parent);
  const adopt = nameComputed === true ? "Add existingBucketId" : `Replace ${name} with existingBucketId`;
  const retain = deletionPolicy === "Delete" ? ', and set deletionPolicy to "Retain"' : "";
  // Adopting the bucket and applying the setting fit into one update only if the policy is already `Retain` and the
  // setting is added or changed. A newly adopting resource removes no setting, and may not drop a Deny statement.
  if (retain === "" && field !== "policy" && declaredFields(settings).includes(field))
    return `${adopt}, and run pulumi up.`;
  // After drift or a move to another store, the update writes an unchanged setting, so there is nothing to undo. A retry
  // looks the same in the state. An update that fails on the setting still records `Retain`.
  const unchanged =
    retain === ""
      ? "do only step 2"
      : 'only set deletionPolicy to "Retain", and run pulumi up for the next step';
  return (
    `Run pulumi up after each of these steps: (1) ${undoStep(field)}${retain}. (2) ${adopt}. (3) Change ${field} again. ` +
    `If the program has not changed ${field}, ${unchanged}.`
  );
}

/**
 * The first step of the advice: how to take back the rejected change. An update that fails on object lock has already
 * enabled versioning, and the driver would reject suspending it. So the user must then declare `versioning: true`.
 */
function undoStep(field: SettingField): string {
  if (field === "versioning") return "Set versioning to true";
  return `Undo only the change to ${field}${field === "objectLock" ? ", set versioning to true" : ""}`;
}

export function lateRetainMessage(name: string, { driver }: Pick<StoredBucket, "driver">): string {
  return (
    `is "Retain", but the ${contractTerms(driver).object} ${name} is replaced along with a resource that it depends on, and would be ` +
    'deleted under its previous policy "Delete". Run pulumi up with only the policy change, then make the other change.'
  );
}

export function adoptedMessage({ name, driver }: BucketOutputs): string {
  return (
    `The ${contractTerms(driver).object} ${name} of driver ${driver.driverName} was adopted by nameAsId and is ` +
    'never deleted. Set deletionPolicy to "Retain".'
  );
}
