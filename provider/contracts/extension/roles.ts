import { quote } from "../../util/quote";

/** The grant parameter that names the ServiceAccount as `namespace/name`, for drivers with the capability `roles`. */
export const serviceAccountParameter = "pulumi-cosi/service-account";

const label = "[a-z0-9](?:[-a-z0-9]*[a-z0-9])?";
const namespaceFormat = new RegExp(`^(?=.{1,63}$)${label}$`);
const nameFormat = new RegExp(String.raw`^(?=.{1,253}$)${label}(?:\.${label})*$`);

/** Kubernetes' rules. They also keep wildcards and variables out of the store's policies. */
export const serviceAccountFormats = {
  namespace: [namespaceFormat, "a namespace: at most 63 lower-case letters, digits and dashes"],
  name: [nameFormat, "the name of a ServiceAccount: at most 253 lower-case letters, digits, dashes and dots"],
} as const;

/** Validates the value of {@link serviceAccountParameter}. */
export function serviceAccountProblem(value: string): string | undefined {
  const [, namespace, name] = /^([^/]*)\/(.*)$/s.exec(value) ?? [];
  if (namespace === undefined || name === undefined)
    return "authentication_type IAM requires it, as namespace/name";
  for (const [part, [format, expected]] of [
    [namespace, serviceAccountFormats.namespace],
    [name, serviceAccountFormats.name],
  ] as const) {
    if (!format.test(part)) return `${quote(part)} is not ${expected}`;
  }
  return undefined;
}

/** The tokens that a store accepts. */
export interface OidcSettings {
  readonly issuer: string;
  readonly audience: string;
}

export const oidcFormats = {
  issuer: [
    /^(?=.{1,255}$)https:\/\/[\w.:[\]-]+(?:\/[\w.~%/-]*)?$/,
    "the cluster's issuer, an https URL without a query",
  ],
  audience: [/^[\w.:/@-]{1,255}$/, "at most 255 letters, digits and . : / @ _ -"],
} as const;

/** The variable of `cosi-driver-s3` for each setting. */
export const oidcVariables = {
  issuer: "S3_DRIVER_OIDC_ISSUER",
  audience: "S3_DRIVER_OIDC_AUDIENCE",
} as const;

export const oidcKeys = ["issuer", "audience"] as const;
