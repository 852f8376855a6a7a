import { X509Certificate } from "node:crypto";
import { isRecord, isUnknown } from "../../util/values";
import { clusterUidFormat, dnsLabel, type ClusterSettings } from "../pod/settings";

/** The number or the name of a port. */
export type Port = number | string;

/** A Service that is reached through the API server. */
export interface ServiceSettings extends ClusterSettings {
  namespace: string;
  name: string;
  port: Port;
  clusterDomain?: string | null | undefined;
}

/** A Secret that is read in each run. */
export interface SecretSettings extends Omit<ClusterSettings, "clusterUid"> {
  namespace: string;
  name: string;
}

/** The resolved `CaSecretArgs`. */
export interface CaSecret extends SecretSettings {
  key?: string | null | undefined;
}

/** The valid values of a setting, and their description. */
export type Format = readonly [{ test(value: string): boolean }, expected: string];

const dnsName = /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/;

export const portFormat: Format = [
  {
    test: (port) => (/^\d+$/.test(port) ? Number(port) >= 1 && Number(port) <= 65_535 : dnsLabel.test(port)),
  },
  "a number from 1 to 65535, or the name of a port",
];

export const secretKeyFormat: Format = [/^[\w.-]{1,253}$/, "the name of a key in the Secret"];

export const serviceFormats: Readonly<Record<string, Format>> = {
  namespace: [dnsLabel, "a namespace name"],
  name: [dnsLabel, "the name of a Service, without its namespace or domain"],
  port: portFormat,
  clusterDomain: [dnsName, "a domain such as cluster.local"],
  clusterUid: clusterUidFormat,
};

export const secretFormats: Readonly<Record<string, Format>> = {
  namespace: [dnsLabel, "a namespace name"],
  name: [dnsName, "the name of a Secret"],
};

/** The driver receives it in a variable, which Linux limits to 128 KiB. */
const maxBundleLength = 100_000;

export const caBundleFormat: Format = [
  { test: isBundle },
  "up to 100 KB of PEM certificates, without a private key",
];

function isBundle(pem: string): boolean {
  if (pem.length > maxBundleLength) return false;
  try {
    new X509Certificate(pem);
    return !pem.includes("PRIVATE KEY");
  } catch {
    return false;
  }
}

/** Validates the known values without quoting them. */
export function formatProblems(
  input: string,
  settings: unknown,
  formats: Readonly<Record<string, Format>>,
): { input: string; reason: string }[] {
  if (!isRecord(settings)) return [];
  return Object.entries(formats).flatMap(([key, [format, expected]]) => {
    const value = settings[key] ?? undefined;
    const text = typeof value === "string" || typeof value === "number" ? String(value) : "";
    return value === undefined || isUnknown(value) || format.test(text)
      ? []
      : [{ input: `${input}.${key}`, reason: `must be ${expected}` }];
  });
}

/** Identifies a Service or a Secret within its cluster. Absent or unknown settings are returned unchanged. */
export function objectLocation(object: ServiceSettings | SecretSettings | undefined): unknown {
  return isRecord(object) ? [object.namespace, object.name] : object;
}

/** The DNS name that Pods use. Without a domain, their search path completes it in any cluster. */
export function serviceHost({ namespace, name, clusterDomain }: ServiceSettings): string {
  return `${name}.${namespace}.svc${clusterDomain ? `.${clusterDomain}` : ""}`;
}
