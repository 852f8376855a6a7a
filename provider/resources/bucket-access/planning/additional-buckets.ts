import type { CheckFailures } from "../../../pulumi/check-failures";
import type { RunContext } from "../../../run/context";
import { CosiError, withCode, step, type Message } from "../../../util/errors";
import { isRecord, isUnknown, withoutNulls } from "../../../util/values";
import { recordedUnsupported } from "../../driver/capabilities";
import { isOtherDriver } from "../../driver/driver-reference";
import { adopted } from "../adopting/existing-account";
import type { AccessInputs, AdditionalBucketInput } from "../inputs";
import { accessModes, type AccessMode } from "../../../contracts/contract";
import { hasTrait } from "../../../contracts/traits";

/**
 * Validates `additionalBuckets` and converts it to its stored form. Call it after the rotation is planned: an adopted
 * account cannot have additional buckets, but the account that its first rotation grants can.
 *
 * @param driverSeed Identifies the Driver that the program gives the access.
 */
export function checkAdditionalBuckets(
  ctx: RunContext,
  failures: CheckFailures,
  olds: Partial<AccessInputs>,
  inputs: AccessInputs,
  driverSeed: string,
): void {
  const given = inputs.additionalBuckets;
  if (given === undefined || isUnknown(given)) return;
  if (!Array.isArray(given) || given.some((entry) => !isRecord(entry) || "bucket" in entry)) {
    failures.add("additionalBuckets", "must be a plain list of { bucket, accessMode? }, not an output.");
    return;
  }
  if (given.length === 0) {
    delete inputs.additionalBuckets;
    return;
  }
  const { driver } = inputs;
  if (adopted(inputs) !== undefined) {
    failures.add("additionalBuckets", "cannot be used with an adopted account, which is never modified.");
  }
  const unsupported =
    isUnknown(driver.contract) || hasTrait(driver, "hasS3Features")
      ? recordedUnsupported(ctx, driver, ["additionalBuckets"])
      : "additionalBuckets requires a Driver with the contract cosi.v1alpha1 or cosi.v1alpha2.";
  if (unsupported !== undefined) failures.add("", unsupported, "UnsupportedFeature");

  const seen = new Set([inputs.bucketId]);
  inputs.additionalBuckets = given.map(withoutNulls).map(({ driverSeed: seed, ...entry }, index) => {
    const path = `additionalBuckets[${index}]`;
    const bucket = keepBucketId(olds.additionalBuckets ?? [], entry);
    const bucketId = (bucket as Partial<AdditionalBucketInput>).bucketId ?? "";
    failures.validate(`${path}.bucket`, bucketId, (id) => {
      if (id === "") return "was not created. Run pulumi up for the bucket first.";
      return seen.has(id) ? "is already covered by this access. List each bucket once." : undefined;
    });
    seen.add(bucketId);
    // The access sends the bucket's ID to its own driver. If the bucket belongs to another Driver, the same ID could
    // name somebody else's bucket in this store.
    failures.validate(`${path}.bucket`, seed, (value) =>
      isUnknown(driverSeed) || value === driverSeed
        ? undefined
        : "belongs to another Driver. Create a separate access for it.",
    );
    failures.validate(`${path}.accessMode`, bucket.accessMode, (mode) => accessModeProblem(mode, inputs));
    return bucket;
  });
}

/**
 * Rejects an additional bucket whose `accessMode` is not allowed by the class. `check` has validated the modes against
 * the class values in the inputs. Call this when a grant or an update uses other values, such as those of an edited
 * class.
 *
 * @throws CosiError
 */
export function requireModesWithinClass(inputs: AccessInputs): void {
  for (const [index, { accessMode }] of (inputs.additionalBuckets ?? []).entries()) {
    const problem = accessMode && accessModeProblem(accessMode, inputs);
    if (problem !== undefined)
      throw new CosiError("IncompatibleClass", [
        `Access ${inputs.logicalName}: additionalBuckets[${index}].accessMode`,
        problem,
      ]);
  }
}

/**
 * Warns if an update changes the first bucket of a key while some of its buckets stay.
 *
 * Additional buckets change in place, but the first one cannot: the account's record names that bucket, and so must
 * every revoke. The access is therefore replaced as in a move to another bucket, which has no overlap. Users may not
 * expect the old key to stop working for the buckets that stay.
 */
export function warnOfNewFirstBucket(ctx: RunContext, olds: AccessInputs, news: AccessInputs): void {
  if (news.bucketName === olds.bucketName || isOtherDriver(olds.driver, news.driver)) return;
  const namesIn = ({ bucketName, additionalBuckets }: AccessInputs) => [
    bucketName,
    ...(Array.isArray(additionalBuckets) ? additionalBuckets.map((bucket) => bucket.bucketName) : []),
  ];
  const staying = namesIn(olds).filter((name) => namesIn(news).includes(name));
  if (staying.length === 0) return;
  const text =
    `A key cannot change its first bucket, ${olds.bucketName}, so this update replaces the key. To keep the ` +
    `key, keep ${olds.bucketName} first, and list the others as additional buckets. Otherwise the old key is ` +
    `revoked without an overlap, and also stops working for ${staying.join(", ")}. For consumers that the ` +
    "update does not restart, declare a second access, move them to it, then remove this one.";
  ctx.log.warn("access", olds.logicalName, withCode("FirstBucketChanged", text));
}

/**
 * A preview that updates a bucket does not know its ID, which would make the access look changed. An unchanged name
 * means the same bucket, so this fills in the stored ID.
 */
function keepBucketId(
  olds: readonly AdditionalBucketInput[],
  entry: AdditionalBucketInput,
): AdditionalBucketInput {
  const old = olds.find(({ bucketName }) => bucketName === entry.bucketName);
  return old !== undefined && isUnknown(entry.bucketId) ? { ...entry, bucketId: old.bucketId } : entry;
}

function accessModeProblem(
  mode: AccessMode,
  { bucketAccessClassName, parameters }: AccessInputs,
): Message | undefined {
  if (!accessModes.includes(mode)) return 'must be "ro", "wo" or "rw".';
  const limit = parameters?.["accessMode"];
  if (bucketAccessClassName === undefined || (limit !== "ro" && limit !== "wo") || mode === limit)
    return undefined;
  return [
    `is "${mode}", but class ${bucketAccessClassName} allows only "${limit}".`,
    step("Remove it or use another class.", { do: "remove", input: "additionalBuckets" }),
  ];
}
