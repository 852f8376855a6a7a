// Which inputs identify a database, and which database a replacement returns to.
import { basename } from "node:path";
import { postgresDriverName } from "../../contracts/driver-name";
import { mutableParameters } from "../../contracts/extension/database-settings";
import { contractTerms } from "../../contracts/registry";
import type { DriverReference } from "../../driver/reference";
import { deletesData, storedFacts } from "../../util/deletion-decision";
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

type Identity = Pick<BucketInputs, "driver" | "parameters">;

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
 * The retained database that the resource had with these inputs. Generating its name again could miss it, because the
 * parameters may have changed in place since its create.
 */
export function formerName(stored: Partial<BucketInputs> | undefined, news: Identity): string | undefined {
  return stored?.__formerNames?.[keyOf(news)];
}

/** The value of `__formerNames` for the replacement of `stored`. */
export function formerNamesAfter(stored: BucketInputs, news: BucketInputs): BucketInputs["__formerNames"] {
  const { driver, name, nameComputed, objects } = stored;
  if (!isBundledPostgresDriver(driver) || objects !== undefined) return undefined;
  const names = { ...stored.__formerNames };
  if (name !== undefined && nameComputed === true && !deletesData(storedFacts(stored)))
    names[keyOf(stored)] = name;
  if (news.existingBucketId === undefined) Reflect.deleteProperty(names, keyOf(news));
  return Object.keys(names).length === 0 ? undefined : names;
}

function keyOf(inputs: Identity): string {
  return digest([inputs.driver.seed, fixedParameters(inputs)]);
}
