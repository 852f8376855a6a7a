import { join } from "node:path";
import type { DriverReference } from "../../../driver/reference";
import { findRoute, socketNames } from "../../../driver/store-cluster";
import type { RunContext } from "../../../run/context";
import { CosiError } from "../../../util/errors";
import { connect } from "../../driver/driver-reference";
import type { probeBucket, ProbeResult, ProbeTarget } from "./s3-probe";

/**
 * Probes one address. A store behind a Kubernetes Service is reached through the Driver's port forward, which
 * supplies the endpoint and a local socket.
 */
export async function routedProbe(
  ctx: RunContext,
  driver: DriverReference,
  given: ProbeTarget,
  send: typeof probeBucket,
): Promise<ProbeResult> {
  try {
    const target = {
      ...given,
      caBundle: given.caBundle ?? (await connect(ctx, driver).caBundle()),
    };
    const route = await findRoute(ctx.connections, ctx.drivers.current(driver));
    if (route === undefined) return await send(target);
    const result = await route.during((folder) =>
      send({ ...target, endpoint: route.endpoint, socketPath: join(folder, socketNames.s3) }),
    );
    return { ...result, detail: route.failure?.detail ?? result.detail };
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    return { outcome: "unreachable", detail: error.detail };
  }
}
