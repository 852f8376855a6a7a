import { warnCaller } from "../../common/calls/call-warnings";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { findRole } from "./catalog";
import { reasonOf } from "./server-error";
import type { Session } from "./session";

/** Reads an account back after its role was dropped. A read that fails proves nothing, and only causes a warning. */
export async function requireDropped(session: Session, driver: string, account: string): Promise<void> {
  const role = await findRole(session, driver, account).catch((error: unknown) => {
    warnCaller(`account ${quote(account)} was deleted, but could not be read back: ${reasonOf(error)}`);
  });
  if (role?.canLogin !== true) return;
  throw new DriverError(
    "failed-precondition",
    `the role was dropped, but ${quote(role.name)} can still log in`,
    { advice: "stop the tool that creates it again, drop it, " + "and run the command again" },
  );
}
