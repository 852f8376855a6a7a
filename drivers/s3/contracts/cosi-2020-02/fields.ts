import {
  AccessMode,
  DataProtocol,
  DeleteBucketRequest_BucketRetainPolicy as RetainPolicy,
} from "../../../../gen/cosi-2020-02/cosi/v1/cosi";
import { DriverError } from "../../../common/driver-error";
import { type Parameters, accessIdentity, checkParameters } from "../../core/parameters";

/** The bucket and account of a request. */
export interface Named {
  readonly BucketName: string;
  readonly UserName: string;
}

/** A request's protocol oneof. Only the S3 fields are read. */
export type Oneof =
  | { readonly $case: "S3"; readonly value: Named }
  | { readonly $case: "AzureBlob" | "Gcs"; readonly value: object }
  | undefined;

/**
 * Returns the bucket and account of a request.
 *
 * @param field The name of the oneof, for errors.
 * @throws DriverError `invalid-argument` if the protocol is not S3 or the bucket is missing.
 */
export function requireNamed(field: string, oneof: Oneof): Named {
  if (oneof?.$case !== "S3") {
    const reason = oneof === undefined ? "is required" : `${oneof.$case} is not supported, only S3`;
    throw new DriverError("invalid-argument", `${field} ${reason}`);
  }
  requireBucket(`${field}.S3.BucketName`, oneof.value.BucketName);
  return oneof.value;
}

/** @throws DriverError `invalid-argument` if the bucket is missing. */
export function requireBucket(field: string, bucket: string): void {
  if (bucket === "") throw new DriverError("invalid-argument", `${field} is required`);
}

/** The request's bucket name for messages, or an empty string. */
export function bucketIn(oneof: Oneof): string {
  return oneof?.$case === "S3" ? oneof.value.BucketName : "";
}

/** @throws DriverError `invalid-argument` if the protocol is not S3. */
export function requireS3(protocol: DataProtocol): void {
  if (protocol === DataProtocol.S3) return;
  throw new DriverError(
    "invalid-argument",
    `RequestProtocol ${nameIn(DataProtocol, protocol)} is not supported, only S3`,
  );
}

/**
 * Converts an access mode to core parameters. The default is read and write.
 *
 * @throws DriverError `invalid-argument` for an unknown mode.
 */
export function accountParameters(mode: AccessMode): Parameters {
  switch (mode) {
    case AccessMode.RO:
      return new Map([["accessMode", "ro"]]);
    case AccessMode.WO:
      return new Map([["accessMode", "wo"]]);
    case AccessMode.MODE_UNSPECIFIED:
    case AccessMode.RW:
      return new Map([["accessMode", "rw"]]);
    default:
      throw new DriverError("invalid-argument", `AccessMode ${String(mode)} is unknown; use RO, WO or RW`);
  }
}

/**
 * Validates the parameters of a create or grant. This contract has only a field for the access mode, so access parameters
 * are rejected: ignoring one could grant more access than intended.
 *
 * @throws DriverError `invalid-argument` naming the key.
 */
export function checkDriverParameters(parameters: Parameters): void {
  checkParameters("DriverParameters", parameters);
  if (parameters.has("accessMode")) {
    throw new DriverError(
      "invalid-argument",
      'DriverParameters: key "accessMode": use the field AccessMode instead',
    );
  }
  const [ignored] = accessIdentity(parameters).keys();
  if (ignored !== undefined)
    throw new DriverError(
      "invalid-argument",
      `DriverParameters: key "${ignored}": not supported by this contract`,
    );
}

/**
 * Rejects the deletion of a retained bucket. RevokeBucketAccess revokes its account.
 *
 * @throws DriverError `invalid-argument`
 */
export function requireDelete(policy: RetainPolicy): void {
  if (policy === RetainPolicy.DELETE) return;
  throw new DriverError(
    "invalid-argument",
    `RetainPolicy ${nameIn(RetainPolicy, policy)} is not supported, only DELETE: to retain the bucket and revoke its account, ` +
      "call RevokeBucketAccess; nothing was changed",
  );
}

function nameIn(names: Readonly<Record<number, string>>, number: number): string {
  return names[number] ?? `number ${String(number)}`;
}
