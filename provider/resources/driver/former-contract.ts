// A Driver can change between cosi.v1alpha1 and cosi.v1alpha2. The specification does not promise that a driver keeps
// its IDs, and a delete or revoke of an unknown ID succeeds. So these calls prefer the contract that issued the ID.
import type { ContractName } from "../../contracts/contract";
import { sameDriverName } from "../../contracts/driver-name";
import { hasTrait } from "../../contracts/traits";
import { DriverCallError } from "../../driver/call/driver-call-error";
import { type Connection, connectionTo } from "../../driver/connection";
import type { DriverReference } from "../../driver/reference";
import { connectionSettingsOf } from "../../driver/settings";
import type { RunContext } from "../../run/context";
import { servesExtension } from "./capabilities";
import { connect, driverNameOf } from "./driver-reference";

/** True if the Driver's present contract may not know an ID. The bundled driver has the same IDs in both. */
export function mayLackId(ctx: RunContext, driver: DriverReference, issuedBy = driver.contract): boolean {
  const isGenerated = hasTrait({ contract: issuedBy }, "generatesIds");
  return (
    isGenerated !== hasTrait(ctx.drivers.current(driver), "generatesIds") && !servesExtension(ctx, driver)
  );
}

export interface IssuerConnection {
  readonly connection: Connection;
  /** False if the driver no longer serves the contract that issued the ID. Its success then proves nothing. */
  readonly knowsId: boolean;
}

/** Connects with the contract that issued an ID if the driver still serves it, and otherwise with the present one. */
export async function connectToIssuer(
  ctx: RunContext,
  driver: DriverReference,
  contract: ContractName = driver.contract,
): Promise<IssuerConnection> {
  if (!mayLackId(ctx, driver, contract)) return { connection: connect(ctx, driver), knowsId: true };
  const settings = connectionSettingsOf({ ...ctx.drivers.current(driver), contract });
  const connection = connectionTo(ctx.connections, settings);
  try {
    // A call is sent only to a driver of the expected name, which the user may have changed along with the contract.
    const { name = "" } = (await connection.identity()) ?? {};
    if (sameDriverName(name, driverNameOf(ctx, driver))) return { connection, knowsId: true };
  } catch (error) {
    if (!(error instanceof DriverCallError) || error.details.errorCode !== "WrongDriver") throw error;
  }
  return { connection: connect(ctx, driver), knowsId: false };
}
