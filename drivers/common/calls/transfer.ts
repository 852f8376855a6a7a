import { noOwner } from "../../../provider/contracts/metadata";
import { DriverError } from "../driver-error";
import { quote } from "../text";

/** A request to make an existing bucket or database the caller's. */
export interface Transfer {
  readonly owner: string;
  /** The owner that the caller expects, or empty for none. */
  readonly previousOwner: string;
}

/** The parts of a bucket's or a database's record that decide who may take it. */
export interface OwnedRecord {
  readonly driver?: string | undefined;
  readonly owner?: string | undefined;
  readonly origin?: string | undefined;
  readonly policy?: string | undefined;
}

/** Empty if no driver has created it. Callers such as the COSI sidecar send no owner, so the driver's name stands for them. */
export function presentOwner({ owner, driver }: OwnedRecord): string {
  return owner ?? driver ?? "";
}

/** @throws DriverError `already-exists` unless the data is the caller's or that of the named owner (DATA-011). */
export function requireTransferable(record: OwnedRecord, { owner, previousOwner }: Transfer): void {
  const present = presentOwner(record);
  if (present === owner || present === previousOwner) return;
  const origin = record.origin === undefined ? "" : ` (${quote(record.origin)})`;
  throw new DriverError("already-exists", `its owner is ${quote(present || noOwner)}${origin}`);
}

/** True if the data may be older than the caller's resource: another owner had it, or an earlier resource retained it. */
export function isInherited(record: OwnedRecord, { owner }: Transfer): boolean {
  return record.owner !== owner || record.policy !== undefined;
}
