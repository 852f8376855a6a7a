import type { ProviderCredentials } from "../../../gen/cosi-2020-07/cosi/v1/cosi";
import { entryNames, type GrantedAccess, type IssuedCredential, type Protocol } from "../contract";
import { withoutEmpty } from "../generated-method";

/** Returns `undefined` if the oneof is not set. */
export function readCredential({ credentials }: ProviderCredentials): IssuedCredential | undefined {
  switch (credentials?.$case) {
    case "s3Credentials":
      return { kind: "s3", values: withoutEmpty({ ...credentials.value }) };
    case "gcsCredentials":
      return { kind: "gcs", values: withoutEmpty({ ...credentials.value }) };
    case "azureCredentials":
      return { kind: "azure", values: withoutEmpty({ ...credentials.value }) };
    case "genericCredentials":
      return { kind: "generic", values: Object.fromEntries(credentials.value.credentials) };
    case undefined:
      return undefined;
  }
}

export function writeCredential({ kind, values }: IssuedCredential): ProviderCredentials {
  const field = (name: string): string => values[name] ?? "";
  switch (kind) {
    case "s3":
      return {
        credentials: {
          $case: "s3Credentials",
          value: { id: field("id"), permission: field("permission"), owner: field("owner") },
        },
      };
    case "gcs":
      return {
        credentials: {
          $case: "gcsCredentials",
          value: {
            entity: field("entity"),
            role: field("role"),
            domain: field("domain"),
            project: field("project"),
          },
        },
      };
    case "azure":
      return {
        credentials: {
          $case: "azureCredentials",
          value: { id: field("id"), permission: field("permission") },
        },
      };
    case "generic":
      return {
        credentials: { $case: "genericCredentials", value: { credentials: new Map(Object.entries(values)) } },
      };
  }
}

/**
 * Groups credentials by entry and key. With several credentials, keys are prefixed with the index (`0.id`).
 * Generic credentials are filed under the bucket's protocol.
 */
export function credentialEntries(
  issued: readonly IssuedCredential[],
  protocol: Protocol,
): GrantedAccess["credentials"] {
  const entries = new Map<string, Map<string, string>>();
  for (const [index, { kind, values }] of issued.entries()) {
    const entry = kind === "generic" ? entryNames[protocol] : kind;
    const keys = entries.getOrInsertComputed(entry, () => new Map<string, string>());
    for (const [key, value] of Object.entries(values)) {
      keys.set(issued.length === 1 ? key : `${index}.${key}`, value);
    }
  }
  return entries;
}
