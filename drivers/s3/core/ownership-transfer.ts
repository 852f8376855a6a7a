import { noOwner } from "../../../provider/contracts/metadata";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { emptiesOnDelete } from "./parameters";
import { type Tags, TAG, isUnclaimed, originTag, withoutTag } from "./tags";

/** A request to make an existing bucket the caller's. */
export interface Transfer {
  readonly driver: string;
  readonly owner: string;
  /** The owner that the caller expects, or empty for none. */
  readonly previousOwner: string;
}

/**
 * The record of a bucket after a transfer. It keeps all other tags.
 *
 * @throws DriverError `already-exists` unless the bucket is the caller's or that of the named owner (DATA-011).
 */
export function transferredRecord(record: Tags, { driver, owner, previousOwner }: Transfer): Tags {
  // Callers such as the COSI sidecar send no owner, so only the driver's name identifies them.
  const current = record[TAG.owner] ?? record[TAG.driver] ?? "";
  if (current === "" && !isUnclaimed(record)) {
    throw new DriverError(
      "failed-precondition",
      "its tags show that another system, such as CloudFormation, manages it",
    );
  }
  if (current !== owner && current !== previousOwner) {
    const origin = record[TAG.origin] === undefined ? "" : ` (${quote(record[TAG.origin] ?? "")})`;
    throw new DriverError("already-exists", `its owner is ${quote(current || noOwner)}${origin}`);
  }
  return {
    [TAG.parameters]: "",
    ...withoutTag(withoutTag(record, TAG.origin), TAG.resource),
    [TAG.driver]: driver,
    [TAG.owner]: owner,
    ...originTag(),
    // DATA-013: the previous owner's setting must not empty the bucket for the new one.
    ...(emptiesOnDelete(record) && { [TAG.emptyOnDelete]: "false" }),
  };
}
