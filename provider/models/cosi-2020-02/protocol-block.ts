import type { IssuedCredential } from "../../contracts/contract";
import { protocolFields } from "./specs";
import type { ApiProtocol } from "../cosi-proposals/protocols";

/** Fields that have another name in the gRPC contract. */
const wireNames: Readonly<Record<string, string>> = { serviceAccount: "serviceAccountName" };

/** K02-040: secret fields are never written to a BucketContent. */
const secretFields: readonly string[] = ["accountKey"];

/** K02-043: the protocol block of a BucketContent, which identifies the bucket and account. Omits empty fields. */
export function identityFields(
  protocol: ApiProtocol,
  values: Readonly<Record<string, string>>,
): Record<string, string> {
  const entries = protocolFields[protocol]
    .filter((field) => !secretFields.includes(field))
    .map((field) => [field, values[field] ?? values[wireNames[field] ?? field] ?? ""] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== ""));
}

export function issuedFields(protocol: ApiProtocol, issued: IssuedCredential | null): Record<string, string> {
  return identityFields(protocol, issued?.values ?? {});
}
