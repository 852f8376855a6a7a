import type { GrantedAccess } from "../contracts/contract";
import { type DriverReference, sharesIds } from "./reference";
import { hasNoLimits, mapBytes, maximumMapBytes, maximumStringBytes } from "../contracts/fields/limits";
import { hasTrait } from "../contracts/traits";
import type { Logger } from "../util/logger";

/** The bucket id format of cosi.v1alpha2. */
const nextContractId = /^[a-zA-Z0-9/._-]{1,2048}$/;

export interface IssuedId {
  /** `bucket`, `access`. */
  readonly kind: string;
  /** Name of the bucket or account. */
  readonly name: string;
  /** The field or input that holds the id. */
  readonly field: string;
  readonly id: string;
  readonly driver: DriverReference;
}

/** An oversized id is only a warning, because rejecting it would leave a resource that cannot be deleted. */
export function warnOfLongId(log: Logger, { kind, name, field, id, driver }: IssuedId): boolean {
  const bytes = Buffer.byteLength(id);
  if (hasNoLimits(driver) || hasTrait(driver, "generatesIds") || bytes <= maximumStringBytes) return false;
  log.warn(
    kind,
    name,
    `${field} has ${bytes} bytes, but the contract allows ${maximumStringBytes}. It is used unchanged.`,
  );
  return true;
}

/** Warns once per run and driver about bucket ids that cosi.v1alpha2 would reject. */
function warnOfOddId(log: Logger, { id, driver: { driverName, contract } }: IssuedId): void {
  if (!sharesIds(contract, "cosi.v1alpha2") || nextContractId.test(id)) return;
  log.warn(
    "driver",
    driverName,
    `bucket ids such as ${JSON.stringify(id)} are invalid in cosi.v1alpha2, which allows 1 to 2048 letters, digits, "/", ` +
      '".", "_" and "-". They work with cosi.v1alpha1.',
    `bucket ids of ${driverName}`,
  );
}

export function warnOfBucketId(log: Logger, issued: IssuedId): void {
  if (!warnOfLongId(log, issued)) warnOfOddId(log, issued);
}

/** Oversized credentials are accepted with a warning. */
export function warnOfLargeCredentials(
  log: Logger,
  name: string,
  credentials: GrantedAccess["credentials"],
  driver: DriverReference,
): void {
  if (hasNoLimits(driver)) return;
  for (const [entry, secrets] of credentials) {
    // OS2-005: certificates have no limit.
    const bytes = mapBytes([...secrets].filter(([key]) => key !== "certificateAuthority"));
    if (bytes <= maximumMapBytes) continue;
    log.warn(
      "access",
      name,
      `the credentials ${JSON.stringify(entry)} have ${bytes} bytes in their keys and values, but the contract allows ` +
        `${maximumMapBytes}. They are used unchanged.`,
    );
  }
}
