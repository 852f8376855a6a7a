// Which inputs identify a bucket or database, and which one a replacement returns to.
import { basename } from "node:path";
import { postgresDriverName } from "../../contracts/driver-name";
import { mutableParameters } from "../../contracts/extension/database-settings";
import { contractTerms } from "../../contracts/registry";
import type { DriverReference } from "../../driver/reference";
import { split } from "../../util/select";
import { containsUnknown, digest, isRecord, sameValue } from "../../util/values";
import type { BucketInputs, BucketOutputs } from "../bucket/state";

/** True if the driver is known to be `deployment-driver-postgres`. Makes no call. */
export function isBundledPostgresDriver(driver: DriverReference): boolean {
  const { driverName, postgres, command } = driver;
  return (
    driverName === postgresDriverName ||
    isRecord(postgres) ||
    (Array.isArray(command) && command.some((part) => basename(part) === "deployment-driver-postgres"))
  );
}

type Identity = Pick<BucketInputs, "driver" | "parameters" | "protocol" | "accessMode">;

/** The parameters whose change needs a new bucket or deployment. */
export function fixedParameters(
  { driver, parameters = {} }: Identity,
  isPostgres = isBundledPostgresDriver(driver),
): unknown {
  if (!isPostgres || !isRecord(parameters)) return parameters;
  return split(parameters, (key) => mutableParameters.includes(key))[1];
}

/** True if the fixed parameters are known and differ. */
export function fixedParametersChanged(olds: BucketOutputs, news: Identity): boolean {
  // At an endpoint and under another name, the driver is recognized by the server that it has reported.
  const hasServer = olds.__store !== undefined && contractTerms(olds.driver).object === "deployment";
  const isPostgres = hasServer || isBundledPostgresDriver(olds.driver);
  const wanted = fixedParameters(news, isPostgres);
  return !containsUnknown(wanted) && !sameValue(fixedParameters(olds, isPostgres), wanted);
}

/**
 * The bucket that the resource had with these inputs. Generating its name again could miss it, because the
 * resource may have been renamed since its create, or its parameters changed in place.
 */
export function formerName(stored: Partial<BucketInputs> | undefined, news: Identity): string | undefined {
  return stored?.__formerNames?.[keyOf(news)];
}

/** The value of `__formerNames` for the replacement of `stored`. */
export function formerNamesAfter(stored: BucketInputs, news: BucketInputs): BucketInputs["__formerNames"] {
  const { name, nameComputed, existingBucketId, objects } = stored;
  if (objects !== undefined) return undefined;
  const names = { ...stored.__formerNames };
  // A program that has removed its explicit name keeps that name, so a revert of other inputs has to lead back to it too.
  const mayBeKept = existingBucketId === undefined && news.name === undefined;
  // Under `Delete` too: if the update fails before the delete, its revert must keep the bucket.
  if (name !== undefined && (nameComputed === true || mayBeKept)) names[keyOf(stored)] = name;
  // The replacement returns to the former bucket of its inputs, unless the program names another one.
  const namesAnother = news.name !== undefined && news.name !== names[keyOf(news)];
  const staysRetained = namesAnother && stored.deletionPolicy === "Retain";
  if (news.existingBucketId === undefined && !staysRetained) Reflect.deleteProperty(names, keyOf(news));
  return Object.keys(names).length === 0 ? undefined : names;
}

/** True if the program gives no name, and would keep this bucket if it were still the resource's. */
export function wouldKeepName(
  bucket: Identity & Pick<BucketInputs, "objects" | "existingBucketId">,
  program: BucketInputs | undefined,
): boolean {
  if (program === undefined || (bucket.objects ?? bucket.existingBucketId) !== undefined) return false;
  return (program.name ?? program.existingBucketId) === undefined && keyOf(program) === keyOf(bucket);
}

function keyOf(inputs: Identity): string {
  return digest([inputs.driver.seed, fixedParameters(inputs), inputs.protocol, inputs.accessMode]);
}
