import type { ContractName, EndpointVariable } from "../contracts/contract";
import { select } from "../util/select";
import { canonical, containsUnknown, isUnknown, withoutNulls } from "../util/values";
import type { TlsSettings } from "./connect/tls-settings";
import { normalizeEndpoint } from "./connect/endpoint";
import { describePod, podLocation, type ClusterSettings, type PodSettings } from "./pod/settings";
import { s3Location, type S3Settings } from "./s3-settings";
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
  pod?: PodSettings;
  /** An output: the recorded cluster of `pod` or `s3.service`, or `null` if the user may not read its UID. */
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
  "endpoint" | "tls" | "command" | "environment" | "s3" | "pod" | "clusterUid"
> &
  Partial<Pick<ConnectionSettings, "contract">>;

/** Returns `undefined` for an external driver. */
export function commandOf({ command, s3 }: Pick<DriverLocation, "command" | "s3">): string[] | undefined {
  return s3 === undefined ? command : ["cosi-driver-s3"];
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
export function clusterOf({ pod, s3 }: Pick<DriverLocation, "pod" | "s3">): ClusterSettings | undefined {
  return pod ?? s3?.service ?? undefined;
}

/** A key that is equal for all settings that lead to the same driver. */
export function locationKey(settings: DriverLocation): string {
  const { s3, pod, clusterUid } = settings;
  const given = clusterOf(settings);
  const cluster = given && (clusterUid ?? [given.kubeconfig, given.context]);
  if (s3 !== undefined) return canonical({ s3: s3Location(s3), cluster });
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
  pod,
  clusterUid,
}: DriverLocation): boolean {
  return !containsUnknown([
    endpoint,
    isUnknown(tls) ? tls : tls?.serverName,
    command,
    environment,
    s3Location(s3),
    pod,
    clusterUid ?? s3?.service,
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
