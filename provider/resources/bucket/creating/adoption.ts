import { status } from "@grpc/grpc-js";
import type { BucketInfo } from "../../../contracts/contract";
import { extensionClient } from "../../../contracts/extension/client";
import { foreignDatabaseAdvice } from "../../../contracts/extension/database-settings";
import { noOwner, ownerOf } from "../../../contracts/metadata";
import { contractTerms, knownContract, propertyName } from "../../../contracts/registry";
import { causeIn } from "../../../driver/call/cause";
import type { DriverCallError } from "../../../driver/call/driver-call-error";
import { hasCode } from "../../../driver/call/outcome";
import type { CheckFailures } from "../../../pulumi/check-failures";
import type { RunContext } from "../../../run/context";
import { errorText } from "../../../util/error-text";
import { CosiError, step } from "../../../util/errors";
import { isAppDatabaseUrn } from "../../../util/type-token";
import { requireUsableDatabase } from "../../deployment/existing-database";
import { isBundledPostgresDriver } from "../../deployment/identity";
import { servesExtension } from "../../driver/capabilities";
import { connect } from "../../driver/driver-reference";
import { modelNamed } from "../../model-registry";
import { explanationOf } from "../checking/missing-bucket";
import { dataNoun } from "../checking/store-name";
import { lookUpBucket } from "../checking/bucket-lookup";
import type { BucketInputs, CheckedInputs } from "../state";
import { targetOf } from "../target";

/**
 * The time limit for checking that a bucket exists. It is short, because after a timeout the bucket is still adopted,
 * with a warning.
 */
const lookupLimitSeconds = 20;

export function validateTakeOwnership(failures: CheckFailures, inputs: BucketInputs): void {
  if (inputs.takeOwnershipFrom === undefined) return;
  const { driver } = inputs;
  const { contract } = driver;
  const noun = dataNoun(driver);
  if (inputs.existingBucketId === undefined) {
    failures.add(
      "takeOwnershipFrom",
      `requires ${propertyName(driver, "existingBucketId")}. Name the ${noun} there, or remove takeOwnershipFrom.`,
    );
  } else if (knownContract(contract)?.grantsAtCreate === true) {
    failures.add("takeOwnershipFrom", `is not supported by the contract ${contract}. Remove it.`);
  }
  failures.validate("takeOwnershipFrom", inputs.takeOwnershipFrom, (owner) =>
    /^[\w.-]{1,64}$/.test(owner)
      ? undefined
      : `must be "${noOwner}" or the owner that pulumi-cosi inventory shows for the ${noun}.`,
  );
}

/**
 * Verifies that a bucket exists before it is adopted, and that the driver can grant logins for the database of an
 * `AppDatabase`. Does nothing if the driver has no call for that.
 *
 * @returns The bucket's details, if the contract's own call has read them.
 * @throws CosiError `BucketNotFound` or `AdoptionFailed`
 */
export async function requireExisting(
  ctx: RunContext,
  inputs: CheckedInputs,
  bucketId: string,
): Promise<BucketInfo | null | undefined> {
  const { driver, __existingRole: role } = inputs;
  if (role !== undefined) {
    await requireUsableDatabase(ctx, { driver, database: bucketId, role });
    return undefined;
  }
  // Any other deployment may be used only through `existingAccount`, which works with every database.
  const isDatabase = isAppDatabaseUrn(inputs.parent);
  const isBundled = isDatabase ? isBundledPostgresDriver(inputs.driver) : servesExtension(ctx, inputs.driver);
  const target = { ...targetOf(ctx, inputs, bucketId), limitSeconds: lookupLimitSeconds };
  try {
    if (!isBundled) return await lookUpBucket(ctx, inputs, bucketId, lookupLimitSeconds);
    const client = extensionClient(connect(ctx, inputs.driver), target);
    // Without a key, the driver does not look for the database.
    await (isDatabase
      ? client.getDeploymentSettings({ deploymentId: bucketId, keys: ["connectionLimit"] })
      : client.getBucketSettings({ bucketId, fields: [] }));
  } catch (error) {
    if (hasCode(error, status.UNIMPLEMENTED)) return undefined;
    if (isDatabase && isForeignDatabase(error)) throw foreignDatabase(inputs, bucketId, error);
    if (!hasCode(error, status.NOT_FOUND)) {
      // A failed lookup does not prove that the bucket is missing: the driver may lack the right to read its tags.
      ctx.log.warn(
        isDatabase ? "deployment" : "bucket",
        bucketId,
        `it is adopted without verifying that it exists. ${errorText(error)}`,
      );
    } else if (!ctx.records.all().some(({ nextName }) => nextName === bucketId)) {
      // The bucket is missing, and no other resource of the program is about to create it.
      throw notFound(inputs, bucketId, error);
    }
  }
  return undefined;
}

/**
 * Records this stack as the owner of the bucket or database in the store. The state gets `takeOwnershipFrom` only after this has
 * succeeded.
 */
export async function takeOwnership(
  ctx: RunContext,
  inputs: CheckedInputs,
  bucketId: string,
  from: string,
): Promise<void> {
  const { driver } = inputs;
  const target = { ...targetOf(ctx, inputs, bucketId), owner: ownerOf(driver) };
  const previousOwner = from === noOwner ? "" : from;
  const [isBucket, noun] = [contractTerms(driver).object === "bucket", dataNoun(driver)];
  const rejected = (reason: string, cause: unknown) =>
    new CosiError("OwnershipNotTaken", `Driver ${driver.driverName} ${reason}`, { cause });
  try {
    const client = extensionClient(connect(ctx, driver), target);
    await (isBucket
      ? client.takeBucketOwnership({ bucketId, previousOwner })
      : client.takeDeploymentOwnership({ deploymentId: bucketId, previousOwner }));
  } catch (error) {
    if (hasCode(error, status.NOT_FOUND)) throw notFound(inputs, bucketId, error);
    if (!isBucket && isForeignDatabase(error)) throw foreignDatabase(inputs, bucketId, error);
    if (hasCode(error, status.UNIMPLEMENTED)) {
      throw rejected(
        `cannot transfer ${noun} ${bucketId}. Remove takeOwnershipFrom, and use deletionPolicy "Retain".`,
        error,
      );
    }
    if (!hasCode(error, status.ALREADY_EXISTS)) throw error;
    throw new CosiError(
      "OwnershipNotTaken",
      [
        `${causeIn(error.details)}, but takeOwnershipFrom is ${JSON.stringify(from)}. Nothing was changed.`,
        step(
          `To take the ${noun}, set takeOwnershipFrom to its owner. That owner can then no longer change or delete it.`,
          { do: "set", input: "takeOwnershipFrom" },
        ),
      ],
      { cause: error, diagnostics: error.call },
    );
  }
}

/** The code alone also stands for an interrupted create, and for failures of the server. */
function isForeignDatabase(error: unknown): boolean {
  return hasCode(error, status.FAILED_PRECONDITION) && error.details.report?.reason === "Foreign";
}

function foreignDatabase({ takeOwnershipFrom }: CheckedInputs, id: string, cause: unknown): CosiError {
  const inputs = `existingDeploymentId${takeOwnershipFrom === undefined ? "" : " and takeOwnershipFrom"}`;
  const text =
    `Database ${id} cannot be adopted, because it was not created by this driver. Remove ` +
    `${inputs}, and ${foreignDatabaseAdvice}.`;
  return new CosiError("AdoptionFailed", text, { cause });
}

function notFound({ driver, objects }: CheckedInputs, bucketId: string, cause: DriverCallError): CosiError {
  if (contractTerms(driver).object === "deployment") {
    const text =
      `Database ${bucketId} cannot be adopted, because it does not exist at driver ${driver.driverName}. ` +
      "Correct existingDeploymentId.";
    return new CosiError("BucketNotFound", text, { cause });
  }
  const input = objects === undefined ? "existingBucketId" : modelNamed(objects.model).advice.existingId;
  const explanation = explanationOf(cause);
  if (explanation !== undefined) {
    const text = `Bucket ${bucketId} cannot be adopted: ${explanation} as ${input}.`;
    return new CosiError("BucketNotFound", text, { cause });
  }
  return new CosiError(
    "BucketNotFound",
    [
      `Bucket ${bucketId} cannot be adopted, because it does not exist at driver ${driver.driverName}.`,
      step(`Correct ${input}.`, { do: "correct", input: "existingBucketId" }),
      "pulumi-cosi inventory lists the buckets of a store.",
    ],
    { cause },
  );
}
