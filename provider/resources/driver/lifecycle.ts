import { randomBytes } from "node:crypto";
import type * as pulumi from "@pulumi/pulumi";
import { connectionTo } from "../../driver/connection";
import { contractOf } from "../../contracts/registry";
import { driverNameForm, isDriverName, sameDriverName } from "../../contracts/driver-name";
import { connectionSettingsOf, describeDriver, type ConnectionSettings } from "../../driver/settings";
import { isUnknown } from "../../util/values";
import { sharesIds } from "../../driver/contract-ids";
import { secretSettings } from "./secret-settings";
import { outputsOf, referenceTo, type DriverInputs, type DriverOutputs } from "./state";
import type { RunContext } from "../../run/context";

/** Records the driver's name and a new seed. */
export async function create(
  ctx: RunContext,
  inputs: DriverInputs,
): Promise<pulumi.dynamic.CreateResult<DriverOutputs>> {
  const name = await nameToRecord(ctx, inputs, inputs.driverName);
  const seed = randomBytes(16).toString("hex");
  return { id: inputs.logicalName, outs: outputsOf(inputs, name, seed) };
}

/** Verifies the name with the new settings. The seed never changes, because generated names depend on it. */
export async function update(
  ctx: RunContext,
  _id: string,
  olds: DriverOutputs,
  news: DriverInputs,
): Promise<pulumi.dynamic.UpdateResult<DriverOutputs>> {
  const driverName = await nameToRecord(ctx, news, news.driverName ?? olds.driverName, olds.contract);
  ctx.drivers.record(referenceTo({ ...news, driverName, seed: olds.seed }));
  return { outs: outputsOf(news, driverName, olds.seed) };
}

/** GRPC-017: nothing here can drift, so a refresh does not contact the driver. */
export function read(id: string, props?: DriverOutputs): pulumi.dynamic.ReadResult<DriverOutputs> {
  if (props?.schemaVersion === undefined) throw new Error(`the Driver ${id} can only be read from the state`);
  const { demandedDriverName, logicalName } = props;
  const demanded = demandedDriverName === null ? {} : { driverName: demandedDriverName };
  const inputs = secretSettings({ ...connectionSettingsOf(props), ...demanded, logicalName });
  // Pulumi uses one type for inputs and outputs here.
  return { id, props: secretSettings(props), inputs: inputs as DriverOutputs };
}

/**
 * Connects and validates the driver's name.
 *
 * @param before The previous contract.
 * @returns The reported name, or the expected one if it has a namespace or the driver has no identity RPC.
 */
async function nameToRecord(
  ctx: RunContext,
  settings: ConnectionSettings,
  expected: string | undefined,
  before = settings.contract,
): Promise<string> {
  const identity = await connectionTo(ctx.connections, connectionSettingsOf(settings)).identity();
  const where = describeDriver(settings);
  if (identity === null) {
    if (expected !== undefined) return expected;
    throw new Error(`the driver at ${where} has no call that tells its name. Next: set driverName.`);
  }
  const { name: reported } = identity;
  const demanded = expected === undefined || isUnknown(expected) ? undefined : expected;
  const own = demanded === undefined ? undefined : contractOf(settings.contract).naming.ownName(demanded);
  const asDemanded = own !== undefined && sameDriverName(own, reported);
  // K02-007: the expected name was already validated by the contract's rules.
  if (!asDemanded && !isDriverName(reported)) {
    throw new Error(
      `the driver at ${where} calls itself ${JSON.stringify(reported)}, which is not a valid driver ` +
        `name (${driverNameForm}). Next: fix the driver; nothing was made with it.`,
    );
  }
  if (demanded === undefined || own === undefined) return reported;
  if (!asDemanded) {
    const right = JSON.stringify(demanded.slice(0, demanded.length - own.length) + reported);
    throw new Error(
      `the driver at ${where} calls itself ${JSON.stringify(reported)}, but ${JSON.stringify(own)} is expected. Next: ` +
        (sharesIds(before, settings.contract)
          ? `point endpoint at the right driver, or, if it was renamed, set driverName to ${right}.`
          : `leave this Driver at the contract ${before}, the only one that knows what was made with it, and add a second one ` +
            `with ${settings.contract} and driverName ${right}; if nothing was made with it, set driverName to that.`),
    );
  }
  return own === demanded ? reported : demanded;
}
