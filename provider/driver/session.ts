import { status, type Metadata } from "@grpc/grpc-js";
import type { DriverIdentity } from "../contracts/contract";
import { attemptCall } from "./call/attempt";
import { causeOf } from "./call/cause";
import { Channel } from "./connect/channel";
import { codeName, rpcName } from "./call/codes";
import { ConnectFailure } from "./connect/connect-failure";
import { ConnectWait } from "./connect/connect-wait";
import type { Endpoint } from "./connect/endpoint";
import { loadInterceptors } from "./connect/interceptors";
import {
  locateDriver,
  throwIfExited,
  untilListening,
  untilReady,
  withOutput,
  type ClusterStore,
  type LocatedDriver,
} from "./connect/locate";
import { identifyOtherService } from "./connect/other-service";
import { AttemptCodes, pauseBeforeRetry } from "./call/retry";
import { openRelay } from "./pod/relay";
import type { PodSettings } from "./pod/settings";
import { openTunnel } from "./pod/tunnel";
import type { DriverOutput } from "./process/driver-output";
import { findRoute, readAdministrator, readCaBundle } from "./store-cluster";
import type { ConnectionSettings } from "./settings";
import { warnOfOpenSocket } from "./connect/socket-access";
import type { DriverPool } from "./driver-pool";
import type { Logger } from "../util/logger";
import { identifyMethod } from "../contracts/registry";
import { productTrailer } from "../contracts/extension/store-warnings";

/** Minimum deadline of the identity RPC, in milliseconds. */
const minimumDeadline = 100;

/** An established connection to a driver. */
export interface Session extends ClusterStore {
  readonly channel: Channel;
  readonly endpoint: Endpoint;
  /** `null` if the driver has no identity RPC. */
  readonly identity: DriverIdentity | null;
  readonly output?: DriverOutput | undefined;
}

/**
 * Finds or starts the driver, connects and identifies it, all within the connect timeout. A store's Service and
 * Secrets each have that time too.
 *
 * @throws ConnectFailure
 */
export async function openSession(pool: DriverPool, settings: ConnectionSettings): Promise<Session> {
  const store = {
    route: await findRoute(pool, settings),
    administrator: await readAdministrator(pool, settings),
    caBundle: await readCaBundle(pool, settings),
  };
  const wait = new ConnectWait(pool.log, settings.connectTimeoutSeconds, pool.cancelled);
  const { pod } = settings;
  if (pod !== undefined) {
    return connectToPod(pool, { ...pod, clusterUid: pod.clusterUid ?? settings.clusterUid }, settings, wait);
  }
  for (;;) {
    const driver = await locateDriver(pool, settings, store);
    try {
      return await connect(pool.log, driver, settings, wait);
    } catch (error) {
      // GRPC-110: restart a previously working driver whose exit was noticed only now.
      if (driver.process?.exited() === undefined || !driver.process.served) {
        throw await withOutput(error, driver);
      }
    }
  }
}

/** Looks the Pod up for each attempt, because it can be starting or be replaced. */
function connectToPod(
  { log, clusters }: DriverPool,
  pod: PodSettings,
  settings: ConnectionSettings,
  wait: ConnectWait,
): Promise<Session> {
  return wait.retry("the driver", async () => {
    const tunnel = await openTunnel(await openRelay(clusters, pod));
    try {
      return await connect(log, { endpoint: tunnel.endpoint, tunnel }, settings, wait);
    } catch (error) {
      tunnel.close();
      throw error;
    }
  });
}

async function connect(
  log: Logger,
  driver: LocatedDriver,
  settings: ConnectionSettings,
  wait: ConnectWait,
): Promise<Session> {
  await untilListening(driver, wait);
  const { endpoint } = driver;
  const channel = new Channel({ ...driver, interceptors: await loadInterceptors() });
  try {
    await untilReady(channel, driver, wait);
    const identity = await identityOf(log, channel, driver, settings, wait);
    if (driver.process !== undefined) driver.process.served = true;
    else if (endpoint.kind === "socket") {
      await warnOfOpenSocket(log, endpoint.path, identity?.name ?? endpoint.address);
    }
    const { output, route, administrator, caBundle } = driver;
    return { channel, endpoint, identity, output, route, administrator, caBundle };
  } catch (error) {
    channel.close();
    throw error;
  }
}

/** Retries the identity RPC until the connect timeout. Returns `null` if there is no such RPC. */
async function identityOf(
  log: Logger,
  channel: Channel,
  driver: LocatedDriver,
  settings: ConnectionSettings,
  wait: ConnectWait,
): Promise<DriverIdentity | null> {
  const { endpoint } = driver;
  const { contract } = settings;
  const identify = identifyMethod(settings);
  if (identify === null) return null;
  const rpc = rpcName(identify);
  const body = identify.encode();
  const codes = new AttemptCodes();
  let extension: Pick<DriverIdentity, "capabilities" | "product"> = {};
  const onTrailers = (trailers: Metadata): void => {
    const [value] = trailers.get("pulumi-cosi-capabilities");
    extension = value === undefined ? {} : { capabilities: value.toString() };
    const [product] = trailers.get(productTrailer);
    if (product !== undefined) extension = { ...extension, product: product.toString() };
  };
  for (let attempt = 1; ; attempt += 1) {
    // GRPC-050: leave time for a response even if the connection was established at the last moment.
    const timeoutMilliseconds = Math.min(
      settings.callTimeoutSeconds * 1000,
      Math.max(wait.left, minimumDeadline),
    );
    const result = await attemptCall(
      log,
      { channel, endpoint, contract, attempt, timeoutMilliseconds, onTrailers, output: driver.output },
      identify,
      body,
    );
    if ("reply" in result) return { ...result.reply, ...extension };
    const { code, reason, report, hint } = result;
    if (code === status.UNIMPLEMENTED && settings.identityMethod !== undefined) {
      throw new ConnectFailure(
        "WrongDriver",
        `the server at ${endpoint.address} does not implement ${identify.path}`,
        {
          code,
          hint: "Correct or remove the Driver's identityMethod.",
        },
      );
    }
    if (code === status.UNIMPLEMENTED) {
      const { what, hint } = await identifyOtherService(channel, contract, reason, timeoutMilliseconds);
      throw new ConnectFailure(
        "WrongDriver",
        `the server at ${endpoint.address} does not serve ${contract}: it has no ${rpc}; ${what}`,
        { code, hint },
      );
    }
    throwIfExited(driver);
    const isAllowed = codes.allowAfter(code) && result.final !== true;
    const pause = pauseBeforeRetry(attempt, settings.firstRetryDelayMilliseconds);
    if (!isAllowed || pause > wait.left) {
      // A bundled driver's message is complete, and ends with its advice.
      const text =
        report === undefined ? reason.replace(/\.?$/m, " (the driver did not report its name)") : reason;
      throw new ConnectFailure("DriverCallFailed", text, {
        code,
        hint,
        report,
      });
    }
    await wait.pause(causeOf(result), pause, `${endpoint.address} (${rpc}: ${codeName(code)})`);
  }
}
