import {
  type OidcSettings,
  serviceAccountParameter,
  serviceAccountProblem,
} from "../../../provider/contracts/extension/roles";
import { DriverError } from "../../common/driver-error";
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
  const value = given.get(serviceAccountParameter) ?? "";
  const problem = serviceAccountProblem(value);
  if (problem !== undefined)
    throw new DriverError("invalid-argument", `parameters: key "${serviceAccountParameter}": ${problem}`);
  return `system:serviceaccount:${value.replace("/", ":")}`;
}

/** The parameters that a role has in common with a key. */
export function withoutServiceAccount(given: Parameters): Parameters {
  return new Map([...given].filter(([key]) => key !== serviceAccountParameter));
}
