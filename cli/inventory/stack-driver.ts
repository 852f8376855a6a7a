// Takes the store from a Driver of the given states.
import { type Environment, optional } from "../../drivers/common/environment";
import { s3Location, s3Variables, type S3Settings } from "../../provider/driver/s3-settings";
import type { StackConfig } from "../../provider/kubernetes/cluster-pool";
import { canonical, isRecord, readStringMap, withoutNulls } from "../../provider/util/values";
import { containsHidden, isHidden, readable } from "../review/values";
import { UsageError } from "../usage-error";
import type { InventoryArguments } from "./arguments";
import type { ClusterInputs } from "./cluster";

/** A Driver as a state has it. */
export interface StoredDriver {
  /** `<project>/<stack>/<name>` */
  readonly path: string;
  readonly properties: Readonly<Record<string, unknown>>;
}

export interface StackDriver {
  readonly s3: S3Settings;
  readonly environment: Environment;
  readonly config?: StackConfig;
}

/** True if `--driver` selects the Driver, or is absent. */
export function isNamed({ path }: StoredDriver, name: string | undefined): boolean {
  return name === undefined || `/${path}`.endsWith(`/${name}`);
}

/** True if a flag or a variable names the store or its Secret. */
export function isStoreGiven({ cluster }: InventoryArguments, shell: Environment): boolean {
  return (
    (cluster.service ?? cluster.credentialsFromSecret ?? optional(shell, s3Variables.endpoint)) !== undefined
  );
}

/**
 * Call if no Driver of the states names the store, as after `destroy`. The driver's own error would ask for a region,
 * which alone selects Amazon S3.
 *
 * @throws UsageError
 */
export function requireStoreAddress({ cluster }: InventoryArguments, shell: Environment): void {
  const { endpoint, region } = s3Variables;
  if ((cluster.service ?? optional(shell, endpoint) ?? optional(shell, region)) !== undefined) return;
  throw new UsageError(
    `The store's address is unknown, because no state has a Driver with s3, as after pulumi destroy. Set ${endpoint} ` +
      "to it, and AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the administrator's key. " +
      "See --help for Garage, Amazon S3, a store inside a cluster, and PostgreSQL.",
  );
}

/** Returns `undefined` if the flags or the variables configure the store. @throws UsageError */
export function selectDriver(
  drivers: readonly StoredDriver[],
  options: InventoryArguments,
  shell: Environment,
): StackDriver | undefined {
  const { driver: name } = options;
  // The variables select Amazon S3 with a region alone.
  const isAmazon =
    optional(shell, s3Variables.region) !== undefined &&
    drivers.some(({ properties: { s3 } }) => !isHidden(s3) && !hasAddress(s3));
  if (name === undefined && (isStoreGiven(options, shell) || isAmazon || drivers.length === 0))
    return undefined;
  const matches = drivers.filter((driver) => isNamed(driver, name));
  const choices = drivers.map(({ path }) => path).join(", ") || "none";
  const [first] = matches;
  if (first === undefined)
    throw new UsageError(`--driver names no Driver with s3 in --state. The states have: ${choices}.`);
  if (new Set(matches.map(storeOf)).size > 1)
    throw new UsageError(`The states use several stores. Pass --driver with one of: ${choices}.`);
  return settingsOf(matches.find(({ properties }) => !containsHidden(properties["s3"])) ?? first);
}

/** The inputs that a generated program may repeat. A stored kubeconfig is secret. */
export function publicInputs({
  s3: { service, credentialsFromSecret, credentialsFromEnv, caFromSecret },
}: StackDriver): ClusterInputs {
  return {
    ...(service && { service: { ...service, kubeconfig: undefined } }),
    ...(credentialsFromSecret && {
      credentialsFromSecret: { ...credentialsFromSecret, kubeconfig: undefined },
    }),
    ...(credentialsFromEnv && { credentialsFromEnv }),
    ...(caFromSecret && { caFromSecret: { ...caFromSecret, kubeconfig: undefined } }),
  };
}

/** All AWS accounts share an address, so there the source of the credentials identifies the store. */
function storeOf({ properties: { s3, clusterUid } }: StoredDriver): string {
  return canonical([hasAddress(s3) ? s3Location(s3) : s3, clusterUid]);
}

function hasAddress(s3: unknown): s3 is Record<string, unknown> {
  return isRecord(s3) && Boolean(s3["service"] ?? s3["endpoint"]);
}

function settingsOf({ path, properties }: StoredDriver): StackDriver {
  const { environment, driverName, clusterUid } = properties;
  if (containsHidden(properties["s3"])) {
    throw new UsageError(
      `Driver ${path} has encrypted settings. Pipe in pulumi stack export --show-secrets with --state -.`,
    );
  }
  const s3 = withoutNulls(properties["s3"] as S3Settings);
  return {
    s3: { ...s3, ...(s3.service && { service: { ...s3.service, clusterUid: readable(clusterUid) } }) },
    environment: {
      ...(!isHidden(environment) && readStringMap(environment)),
      S3_DRIVER_NAME: readable(driverName),
    },
  };
}
