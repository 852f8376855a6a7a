import { isReleasedBy, type Release } from "../../../provider/contracts/resumption";
import { DriverError } from "../driver-error";
import { quote } from "../text";
import { currentOrigin } from "./origin";
import { OwnerGuard } from "./owner-guard";

/** The parts of a bucket's or a database's record that decide who may resume it. */
export interface ResumableRecord extends Release {
  readonly owner?: string | undefined;
  readonly policy?: string | undefined;
}

/**
 * Call when a create finds the data. True if the caller asks to resume it, and becomes its owner (DATA-020).
 *
 * @throws DriverError `already-exists` if the caller asks to resume data that its resource has not released.
 */
export function isResumed(record: ResumableRecord, caller: string | undefined): boolean {
  const { resumes } = OwnerGuard.current();
  if (resumes === undefined || caller === undefined) return false;
  const { owner = "", origin, policy } = record;
  // An earlier attempt of the same create has resumed it.
  if (policy !== "Released" && owner === caller) return false;
  if (policy === "Released" && isReleasedBy(record, resumes, currentOrigin())) return true;
  const fact = policy === "Released" ? "another resource has released it" : "it was not released";
  const where = origin === undefined ? "" : ` (${quote(origin)})`;
  throw new DriverError("already-exists", `its owner is ${quote(owner || "none")}${where}, and ${fact}`);
}
