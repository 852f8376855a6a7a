import { status } from "@grpc/grpc-js";
import type { CallTarget } from "../../contracts/contract";
import { extensionClient } from "../../contracts/extension/client";
import type { Capability } from "../../contracts/extension/fields";
import { hasCode } from "../../driver/call/outcome";
import { connectionTo } from "../../driver/connection";
import type { DriverReference } from "../../driver/reference";
import { connectionSettingsOf } from "../../driver/settings";
import type { CompleteProvider } from "../../pulumi/hosted";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { connect } from "./driver-reference";
import type { DriverInputs, DriverOutputs } from "./state";
import { bundledDriverName } from "../../contracts/driver-name";

const recheckVariable = "PULUMI_COSI_RECHECK_CAPABILITIES";

/** COSI has no access modes. The extension defines them together with additional buckets. */
type Feature = Capability | "accessMode";

/** Comma-separated, and absent if unknown. Previews hide the name. */
type Outputs = DriverOutputs & { __capabilities?: string };

/** Records the capabilities from the driver's identity response, so that later previews can validate against them. */
export function withCapabilities(
  ctx: RunContext,
  provider: CompleteProvider<DriverInputs, DriverOutputs>,
): CompleteProvider<DriverInputs, Outputs> {
  async function record<Result extends { outs?: Outputs }>(
    inputs: DriverInputs,
    result: Result,
  ): Promise<Result> {
    const settings = connectionSettingsOf({ ...inputs, clusterUid: result.outs?.clusterUid ?? null });
    const identity = await connectionTo(ctx.connections, settings).identity();
    if (identity?.capabilities && result.outs !== undefined) ctx.extensionDrivers.add(result.outs.seed);
    if (identity === null || identity.capabilities === "unknown") return result;
    return { ...result, outs: { ...result.outs, __capabilities: identity.capabilities ?? "" } };
  }
  return {
    ...provider,
    create: async (inputs) => record(inputs, await provider.create(inputs)),
    update: async (id, olds, news) => record(news, await provider.update(id, olds, news)),
    async diff(id, olds, news) {
      const result = await provider.diff(id, olds, news);
      const changes = result.changes === true || process.env[recheckVariable] === "1";
      if (olds.__capabilities) ctx.extensionDrivers.add(olds.seed);
      ctx.recordedCapabilities.set(
        olds.seed,
        changes ? undefined : olds.__capabilities?.split(",").filter(Boolean),
      );
      return { ...result, changes };
    },
  };
}

/** True if the driver is known to serve the extension. Makes no call. */
export function servesExtension(ctx: RunContext, { seed, s3, driverName }: DriverReference): boolean {
  return s3 !== undefined || driverName === bundledDriverName || ctx.extensionDrivers.has(seed);
}

/** Explains which capabilities the Driver's record lacks. Makes no call, and returns `undefined` without a record. */
export function recordedUnsupported(
  ctx: RunContext,
  driver: DriverReference,
  needed: readonly Feature[],
): string | undefined {
  const recorded = ctx.recordedCapabilities.get(driver.seed);
  const problem = recorded && describeUnsupported(driver, recorded, needed);
  return problem && `${problem} If the driver was upgraded, run pulumi up once with ${recheckVariable}=1.`;
}

/** Asks the driver for its capabilities, once per run. @throws CosiError if it lacks one that is needed. */
export async function requireCapabilities(
  ctx: RunContext,
  driver: DriverReference,
  target: CallTarget,
  needed: readonly Feature[],
): Promise<void> {
  if (needed.length === 0) return;
  const connection = connect(ctx, driver);
  const reported =
    ctx.reportedCapabilities.get(connection) ??
    extensionClient(connection, target)
      .getCapabilities()
      .then(
        (reply) => reply.capabilities,
        (error: unknown) => {
          if (hasCode(error, status.UNIMPLEMENTED)) return [];
          ctx.reportedCapabilities.delete(connection);
          throw error;
        },
      );
  ctx.reportedCapabilities.set(connection, reported);
  const problem = describeUnsupported(driver, await reported, needed);
  if (problem !== undefined)
    throw new CosiError("UnsupportedFeature", `Cannot configure ${target.subject}. ${problem}`);
}

function describeUnsupported(
  { driverName }: DriverReference,
  supported: readonly string[],
  needed: readonly Feature[],
): string | undefined {
  const missing = needed.filter(
    (name) => !supported.includes(name === "accessMode" ? "additionalBuckets" : name),
  );
  if (missing.length === 0) return undefined;
  const reason =
    supported.length === 0 ? ", because it does not serve the pulumi-cosi extension" : " on this store";
  const alternative =
    missing.includes("policy") && supported.includes("website")
      ? " To publish the bucket, use website instead of publicRead."
      : "";
  return `Driver ${driverName} does not support ${missing.join(", ")}${reason}. Remove the input that needs it.${alternative}`;
}
