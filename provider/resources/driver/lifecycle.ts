import { randomBytes } from "node:crypto";
import type * as pulumi from "@pulumi/pulumi";
import { connectionTo } from "../../driver/connection";
import { contractOf } from "../../contracts/registry";
import { driverNameFormat, isDriverName, sameDriverName } from "../../contracts/driver-name";
import { sharesIds } from "../../driver/reference";
import {
  clusterOf,
  connectionSettingsOf,
  describeDriver,
  type ConnectionSettings,
} from "../../driver/settings";
import { isUnknown } from "../../util/values";
import { secretSettings } from "./secret-settings";
import { inputSettings, outputsOf, referenceTo, type DriverInputs, type DriverOutputs } from "./state";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";

/** Records the driver's name and a new seed. */
export async function create(
  ctx: RunContext,
  args: DriverInputs,
): Promise<pulumi.dynamic.CreateResult<DriverOutputs>> {
  const inputs = await withCluster(ctx, args);
  const name = await nameToRecord(ctx, inputs, inputs.driverName);
  const seed = randomBytes(16).toString("hex");
  ctx.drivers.learn(seed, { isNew: true });
  ctx.drivers.record(referenceTo({ ...inputs, driverName: name, seed }));
  return { id: inputs.logicalName, outs: outputsOf(inputs, name, seed) };
}

/** Verifies the name with the new settings. The seed never changes, because generated names depend on it. */
export async function update(
  ctx: RunContext,
  olds: DriverOutputs,
  args: DriverInputs,
): Promise<pulumi.dynamic.UpdateResult<DriverOutputs>> {
  const news = await withCluster(ctx, args, olds.clusterUid);
  const driverName = await nameToRecord(ctx, news, news.driverName ?? olds.driverName, olds.contract);
  ctx.drivers.record(referenceTo({ ...news, driverName, seed: olds.seed }));
  return { outs: outputsOf(news, driverName, olds.seed) };
}

/** GRPC-017: nothing here can drift, so a refresh does not contact the driver. */
export function read(id: string, props?: DriverOutputs): pulumi.dynamic.ReadResult<DriverOutputs> {
  if (props?.schemaVersion === undefined)
    throw new CosiError("UnsupportedOption", `Driver ${id} cannot be imported. Declare it in the program.`);
  const { demandedDriverName, logicalName } = props;
  const required = demandedDriverName === null ? {} : { driverName: demandedDriverName };
  const inputs = secretSettings({ ...inputSettings(props), ...required, logicalName });
  // Pulumi uses one type for inputs and outputs here.
  return { id, props: secretSettings(props), inputs: inputs as DriverOutputs };
}

/** Adds the UID of the cluster of `pod` or `service`. Once recorded, only their `clusterUid` changes it. */
async function withCluster(
  ctx: RunContext,
  inputs: DriverInputs,
  recorded?: string | null,
): Promise<DriverInputs> {
  const cluster = clusterOf(inputs);
  if (cluster === undefined) return inputs;
  const { kubeconfig, context } = cluster;
  const clusterUid =
    cluster.clusterUid ?? recorded ?? (await ctx.clusters.connect({ kubeconfig, context })).clusterUid;
  return { ...inputs, clusterUid };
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
    throw new CosiError("InvalidArgument", `The driver at ${where} has no identity RPC. Set driverName.`);
  }
  const { name: reported } = identity;
  const required = expected === undefined || isUnknown(expected) ? undefined : expected;
  const own = required === undefined ? undefined : contractOf(settings.contract).naming.ownName(required);
  const matches = own !== undefined && sameDriverName(own, reported);
  // K02-007: the expected name was already validated by the contract's rules.
  if (!matches && !isDriverName(reported)) {
    throw new CosiError(
      "InvalidDriverName",
      `The driver at ${where} reports the name ${JSON.stringify(reported)}, which is not a valid driver ` +
        `name (${driverNameFormat}). Correct the name in the driver's configuration.`,
    );
  }
  if (required === undefined || own === undefined) return reported;
  if (!matches) {
    const right = JSON.stringify(required.slice(0, required.length - own.length) + reported);
    const isBundled = own.endsWith(".pulumi-cosi.dev") || (settings.s3 ?? settings.postgres) !== undefined;
    const renamed = isBundled
      ? "If a bundled driver was renamed, restore its name, or it cannot manage the resources that it has created. If it has none"
      : "If the driver was renamed";
    throw new CosiError(
      "WrongDriver",
      `The driver at ${where} reports the name ${JSON.stringify(reported)}, but ${JSON.stringify(own)} is expected. ` +
        (sharesIds(before, settings.contract)
          ? `Correct the Driver's endpoint. ${renamed}, set driverName to ${right}.`
          : `Keep this Driver on ${before} for its existing resources, and add a second Driver ` +
            `with ${settings.contract} and driverName ${right}. If it has no resources, change its driverName.`),
    );
  }
  return own === required ? reported : required;
}
