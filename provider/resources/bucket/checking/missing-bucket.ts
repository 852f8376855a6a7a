import { shellWord } from "../../../../gen/libraries";
import { contractTerms } from "../../../contracts/registry";
import { causeIn } from "../../../driver/call/cause";
import type { DriverCallError } from "../../../driver/call/driver-call-error";
import { acceptStoreVariable, storeScope } from "../../../driver/call/store-scope";
import { withReplaceWithFirst } from "../../../pulumi/replace-with-advice";
import type { RunContext } from "../../../run/context";
import { identifyBucket } from "../../../run/resource-id";
import type { ExportedState } from "../../../run/stack-state";
import { CosiError, step, type Step } from "../../../util/errors";
import { belowStack, childUrn, dynamicPrefix } from "../../../util/type-token";
import type { BucketInputs, BucketOutputs } from "../state";

/** The error for a bucket or database that the store no longer has. */
export function missingBucket(bucket: BucketOutputs, urn?: string): CosiError {
  const { bucketId, name, driver, existingBucketId } = bucket;
  const { object } = contractTerms(driver);
  const { formerStore, expected } = storeScope.getStore() ?? {};
  const acceptsStore = formerStore === undefined ? undefined : (expected?.accepted ?? "");
  const accept = acceptsStore === undefined ? "" : `${acceptStoreVariable}=${acceptsStore} `;
  const target = urn === undefined ? `<URN of the ${object}>` : shellWord(urn);
  const rights = object === "bucket" ? "" : ", with its owner and privileges,";
  const alternative =
    existingBucketId === undefined
      ? step(`To start with an empty ${object}, run \`${accept}pulumi up --replace ${target}\`.`, {
          do: "replace",
          urn,
          acceptsStore,
        })
      : withoutAdopted(bucket);
  return new CosiError("BucketMissing", [
    `${object === "bucket" ? "Bucket" : "Deployment"} ${bucketId ?? name} does not exist at driver ${driver.driverName} ` +
      `and is not recreated. Restore it in the store${rights} and run pulumi up.`,
    alternative,
  ]);
}

/** After a takeover under `Delete`, another ID is a replacement that `protectData` rejects until an update succeeds. */
function withoutAdopted({ deletionPolicy, protectData }: BucketOutputs): Step {
  const remove = { do: "removeResource" } as const;
  return deletionPolicy === "Delete" && protectData
    ? step("Otherwise, remove it from the program and run pulumi up. You can then declare it again.", remove)
    : step(
        "Otherwise, correct its id or remove it from the program.",
        { do: "correct", input: "existingBucketId" },
        remove,
      );
}

/** What a bundled driver has said about a missing bucket that the store has under another name. */
export function explanationOf({ details }: DriverCallError): string | undefined {
  return details.report?.reason === "OtherName" ? causeIn(details) : undefined;
}

/**
 * Warns that the store has lost the bucket. A refresh and a `diff` both call this, and the run prints it once.
 *
 * @param state Absent in a `diff`, which does not read it.
 */
export function warnOfMissingBucket(
  ctx: RunContext,
  bucket: BucketOutputs,
  urn?: string,
  state?: ExportedState,
): void {
  const { driver, name } = bucket;
  ctx.log.warn(
    contractTerms(driver).object,
    name,
    withReplaceWithFirst(missingBucket(bucket, urn), state),
    `missing ${driver.seed} ${name}`,
  );
}

/**
 * The URN, or URN pattern, that an error tells the user to pass to `pulumi up --replace`. A dynamic provider does not
 * receive the resource's URN, so it is looked up in the state.
 *
 * @returns `undefined` unless exactly one resource has the bucket's name, apart from those that adopt the bucket.
 */
export async function findUrn(ctx: RunContext, bucket: BucketOutputs): Promise<string | undefined> {
  const stored = (await ctx.state.readUnconfirmed())?.urnOfBucket(bucket.name);
  const { inputs, isDynamic } = ctx.steps.of<BucketInputs>(identifyBucket(bucket));
  if (stored === undefined || inputs === undefined || isDynamic !== true) return stored;
  const { parent = "", logicalName } = inputs;
  const kind = contractTerms(bucket.driver).object === "bucket" ? "Bucket" : "Deployment";
  const declared = childUrn(parent, `${dynamicPrefix}cosi:${kind}`, logicalName);
  // The URNs differ if the program renames the resource with an alias: the state keeps the old URN until an update
  // succeeds. `--replace` then ignores the old URN, and rejects the new URN because the state lacks it. It does accept
  // a pattern that matches the new URN.
  return declared === belowStack(stored) ? stored : `**::${declared}`;
}
