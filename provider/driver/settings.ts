import type { ContractName, EndpointVariable } from "../contracts/contract";
import { select } from "../util/select";
import { canonical, containsUnknown, isRecord, isUnknown, withoutNulls } from "../util/values";
import type { TlsSettings } from "./connect/tls-settings";
import { normalizeEndpoint } from "./connect/endpoint";
import {
  describePod,
  markKubeconfig,
  podLocation,
  type ClusterSettings,
  type PodSettings,
} from "./pod/settings";
import { postgresLocation, type PostgresSettings } from "./postgres-settings";
import { s3Credentials, s3Location, type S3Settings } from "./s3-settings";
import { traitsOf } from "../contracts/traits";

/** The specification leaves timeouts to the caller. Source: requirements of cosi.v1alpha1, section 1. */
export const defaultTimeouts = {
  connectTimeoutSeconds: 30,
  callTimeoutSeconds: 60,
  retryBudgetSeconds: 120,
  firstRetryDelayMilliseconds: 200,
} as const;

/** The resolved connection inputs of a Driver; see `DriverArgs`. */
export interface ConnectionSettings {
  endpoint?: string;
  tls?: TlsSettings;
  s3?: S3Settings;
  postgres?: PostgresSettings;
  pod?: PodSettings;
  /** An output: the recorded cluster of `pod` or `service`, or `null` if the user may not read its UID. */
  clusterUid?: string | null;
  command?: string[];
  /** The program marked an argument of `command` as secret. */
  secretCommand?: boolean;
  environment?: Record<string, string>;
  contract: ContractName;
  identityMethod?: string;
  connectTimeoutSeconds: number;
  callTimeoutSeconds: number;
  retryBudgetSeconds: number;
  firstRetryDelayMilliseconds: number;
  maxConcurrentCalls?: number;
  largeFields?: boolean;
  verifyCredentials?: boolean;
}

type Timeout = keyof typeof defaultTimeouts;

/** Stored settings, which omit default timeouts. */
export type StoredSettings = Omit<ConnectionSettings, Timeout> & Partial<Pick<ConnectionSettings, Timeout>>;

/** The settings that determine which driver is reached. */
export type DriverLocation = Pick<
  ConnectionSettings,
  "endpoint" | "tls" | "command" | "environment" | "s3" | "postgres" | "pod" | "clusterUid"
> &
  Partial<Pick<ConnectionSettings, "contract">>;

/** Returns `undefined` for an external driver. */
export function commandOf({
  command,
  s3,
  postgres,
}: Pick<DriverLocation, "command" | "s3" | "postgres">): string[] | undefined {
  if (postgres !== undefined) return ["deployment-driver-postgres"];
  return s3 === undefined ? command : ["cosi-driver-s3"];
}

export function defaultContract({ postgres }: { readonly postgres?: unknown }): ContractName {
  return (postgres ?? null) === null ? "cosi.v1alpha1" : "deployment.v1alpha1";
}

export function endpointVariableOf({ contract }: Pick<DriverLocation, "contract">): EndpointVariable {
  return traitsOf(contract)?.endpointVariable ?? "COSI_ENDPOINT";
}

/** The configured endpoint, else the one in the environment. `undefined` for a child process or a Pod. */
export function effectiveEndpoint(location: DriverLocation): string | undefined {
  const { endpoint } = location;
  if (endpoint !== undefined || location.pod !== undefined || commandOf(location) !== undefined)
    return endpoint;
  const inherited = process.env[endpointVariableOf(location)];
  return inherited === "" ? undefined : inherited;
}

/** The settings of the cluster whose UID the Driver records. */
export function clusterOf({
  pod,
  s3,
  postgres,
}: Pick<DriverLocation, "pod" | "s3" | "postgres">): ClusterSettings | undefined {
  return pod ?? (s3 ?? postgres)?.service ?? undefined;
}

/** A key that is equal for all settings that lead to the same driver. */
export function locationKey(settings: DriverLocation): string {
  const { s3, postgres, pod, clusterUid } = settings;
  const given = clusterOf(settings);
  const cluster = given && (clusterUid ?? [given.kubeconfig, given.context]);
  if (s3 !== undefined) return canonical({ s3: s3Location(s3), cluster });
  if (postgres !== undefined) return canonical({ postgres: postgresLocation(postgres), cluster });
  if (pod !== undefined) return canonical([podLocation(pod), cluster]);
  const endpoint = effectiveEndpoint(settings);
  if (endpoint === undefined) return canonical([settings.command, settings.environment ?? {}]);
  return canonical(normalizeEndpoint(endpoint, settings.tls?.serverName));
}

/** False if part of the location is unknown in a preview. */
export function isLocationKnown({
  endpoint,
  tls,
  command,
  environment,
  s3,
  postgres,
  pod,
  clusterUid,
}: DriverLocation): boolean {
  return !containsUnknown([
    endpoint,
    isUnknown(tls) ? tls : tls?.serverName,
    command,
    environment,
    s3Location(s3),
    postgresLocation(postgres),
    pod,
    clusterUid ?? (s3 ?? postgres)?.service,
  ]);
}

/** The driver's location, for messages. */
export function describeDriver(settings: Omit<DriverLocation, "environment">): string {
  if (settings.endpoint !== undefined) return settings.endpoint;
  if (settings.pod !== undefined) return describePod(settings.pod);
  const command = commandOf(settings);
  if (command !== undefined) return `command ${JSON.stringify(command[0])}`;
  return `the endpoint in ${endpointVariableOf(settings)}`;
}

/** Extracts the settings from a larger object, dropping nulls and applying defaults. */
export function connectionSettingsOf(from: StoredSettings): ConnectionSettings {
  return {
    contract: from.contract,
    ...defaultTimeouts,
    ...select(withoutNulls(from), [
      "connectTimeoutSeconds",
      "callTimeoutSeconds",
      "retryBudgetSeconds",
      "firstRetryDelayMilliseconds",
      "endpoint",
      "tls",
      "s3",
      "postgres",
      "pod",
      "clusterUid",
      "command",
      "secretCommand",
      "environment",
      "identityMethod",
      "maxConcurrentCalls",
      "largeFields",
      "verifyCredentials",
    ]),
  };
}

/**
 * Applies `mark` to each secret of `s3` or `postgres`. Unknown settings are returned unchanged.
 *
 * @param markCluster Marks an input that can contain a kubeconfig.
 */
export function markCredentials<T>(
  settings: T,
  mark: (value: unknown) => unknown,
  markCluster = (input: unknown): unknown => markKubeconfig(input, mark),
): T {
  if (!isRecord(settings)) return settings;
  const marked = (keys: readonly string[], apply: typeof mark) =>
    Object.fromEntries(
      keys.filter((key) => (settings[key] ?? null) !== null).map((key) => [key, apply(settings[key])]),
    );
  return {
    ...settings,
    ...marked([...s3Credentials, "password", "clientKey"], mark),
    ...marked(["service", "credentialsFromSecret", "caFromSecret"], markCluster),
  };
}
