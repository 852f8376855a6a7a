import {
  type OidcSettings,
  serviceAccountFormats,
  serviceAccountParameter,
} from "../../../provider/contracts/extension/roles";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import type { Parameters } from "./parameters";
import { type Tags, TAG } from "./tags";

/** The tokens that can assume a role. */
export interface Trust extends OidcSettings {
  /** The `sub` claim of the ServiceAccount's tokens. */
  readonly subject: string;
}

/** The trust in the record of a role. */
export function trustIn(record: Tags): Trust {
  const { [TAG.issuer]: issuer = "", [TAG.audience]: audience = "", [TAG.subject]: subject = "" } = record;
  return { issuer, audience, subject };
}

/**
 * The `sub` claim of the ServiceAccount that a grant names.
 *
 * @throws DriverError `invalid-argument` if it is missing or malformed.
 */
export function subjectOf(given: Parameters): string {
  const invalid = (reason: string) =>
    new DriverError("invalid-argument", `parameters: key "${serviceAccountParameter}": ${reason}`);
  const value = given.get(serviceAccountParameter) ?? "";
  const [, namespace, name] = /^([^/]*)\/(.*)$/s.exec(value) ?? [];
  if (namespace === undefined || name === undefined)
    throw invalid("authentication_type IAM requires it, as namespace/name");
  for (const [part, [format, expected]] of [
    [namespace, serviceAccountFormats.namespace],
    [name, serviceAccountFormats.name],
  ] as const) {
    if (!format.test(part)) throw invalid(`${quote(part)} is not ${expected}`);
  }
  return `system:serviceaccount:${namespace}:${name}`;
}

/** The parameters that a role has in common with a key. */
export function withoutServiceAccount(given: Parameters): Parameters {
  return new Map([...given].filter(([key]) => key !== serviceAccountParameter));
}
