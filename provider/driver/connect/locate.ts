import * as fs from "node:fs";
import { errorText } from "../../util/error-text";
import { recoveryOf } from "../call/codes";
import type { Channel } from "./channel";
import { ConnectFailure } from "./connect-failure";
import type { ConnectWait } from "./connect-wait";
import { contractOf } from "../../contracts/registry";
import { parseEndpoint, requireTls, type Endpoint } from "./endpoint";
import { commandOf, effectiveEndpoint, endpointVariableOf, type ConnectionSettings } from "../settings";
import { outputOf, withoutLogLines, type DriverOutput } from "../process/driver-output";
import { outputMask } from "../secrets/output-mask";
import { s3Environment } from "../process/s3-environment";
import type { SupervisedDriver } from "../process/supervised-driver";
import { untilSecure } from "./tls-handshake";
import { readTls, type ClientTls } from "./tls-settings";
import { whyUnreachable } from "./unreachable";
import type { DriverPool } from "../driver-pool";
import type { Logger } from "../../util/logger";

/** In milliseconds. */
const readyInterval = 1_000;

/** A driver's endpoint, and its process if it is a child. */
export interface Located {
  readonly endpoint: Endpoint;
  readonly tls?: ClientTls;
  readonly process?: SupervisedDriver;
  readonly output?: DriverOutput;
}

/**
 * Resolves the endpoint from the settings or the environment, or starts the driver.
 *
 * @throws ConnectFailure
 */
export async function locateDriver(pool: DriverPool, settings: ConnectionSettings): Promise<Located> {
  const { endpoint, s3 } = settings;
  const command = commandOf(settings);
  const variable = endpointVariableOf(settings);
  if (endpoint !== undefined) return find(pool.log, endpoint, settings);
  if (command !== undefined) {
    const environment = { ...(s3 === undefined ? {} : s3Environment(s3)), ...settings.environment };
    const mask = outputMask(pool.log, settings);
    const driver = await pool.processes.start(command, environment, variable).catch((error: unknown) => {
      throw new ConnectFailure(mask(withoutLogLines(errorText(error), settings)), { next: mendStarted });
    });
    return { endpoint: driver.endpoint, process: driver, output: outputOf(pool.log, driver, settings) };
  }
  const inherited = effectiveEndpoint(settings);
  if (inherited === undefined) {
    throw new ConnectFailure(
      `the Driver has neither endpoint nor command, and ${variable} is not set in the environment of pulumi`,
      { next: `set ${variable}, or endpoint or command of the Driver, then run the command again` },
    );
  }
  return find(pool.log, inherited, settings, `${variable} in the environment of pulumi: `);
}

function find(log: Logger, address: string, { tls, contract }: ConnectionSettings, origin = ""): Located {
  let endpoint: Endpoint;
  try {
    const rules = contractOf(contract);
    endpoint = parseEndpoint(address, rules);
    requireTls(endpoint, tls, rules);
  } catch (error) {
    throw new ConnectFailure(`${origin}${errorText(error)}`, {
      next: "correct the endpoint, then run the command again",
    });
  }
  // The variable can name a socket on one machine and a host on another, so unused TLS settings are allowed.
  if (endpoint.kind === "socket" || tls === undefined) return { endpoint };
  return { endpoint, tls: readTls(log, tls) };
}

/**
 * Waits until the socket exists or a TLS handshake succeeds.
 *
 * @throws ConnectFailure on timeout, on a TLS error, or if a child driver exits.
 */
export async function untilListening(driver: Located, wait: ConnectWait): Promise<void> {
  const { endpoint, tls } = driver;
  if (endpoint.kind === "socket") await untilSocket(driver, endpoint.path, wait);
  else if (tls !== undefined) await untilSecure(endpoint, tls, wait);
}

async function untilSocket(driver: Located, path: string, wait: ConnectWait): Promise<void> {
  while (!fs.existsSync(path)) {
    throwIfEnded(driver);
    if (wait.left === 0) throw await waitedInVain(`no socket appeared at ${path}`, driver, wait);
    await wait.pause(`driver socket ${path}`);
  }
}

/**
 * Waits for the gRPC connection.
 *
 * @throws ConnectFailure on timeout, or if a child driver exits.
 */
export async function untilReady(channel: Channel, driver: Located, wait: ConnectWait): Promise<void> {
  for (;;) {
    try {
      await channel.ready(Date.now() + Math.min(readyInterval, wait.left));
      return;
    } catch {
      throwIfEnded(driver);
      const { address } = driver.endpoint;
      if (wait.left === 0) throw await waitedInVain(`nobody answered on ${address}`, driver, wait);
      await wait.pause(`a connection to ${address}`);
    }
  }
}

async function waitedInVain(
  what: string,
  { endpoint }: Located,
  { seconds }: ConnectWait,
): Promise<ConnectFailure> {
  const { why, ...more } = (await whyUnreachable(endpoint)) ?? {};
  return new ConnectFailure(`${what} within ${seconds} s${why === undefined ? "" : `: ${why}`}`, more);
}

const mendStarted =
  "correct command or environment of the Driver as this message suggests, then run the command again";

/** @throws ConnectFailure if a child driver has exited. */
export function throwIfEnded({ process, output }: Located): void {
  const end = process?.ended();
  if (end !== undefined)
    throw new ConnectFailure(`the driver did not stay up: ${output?.describeExit(end) ?? end}`, {
      next: output?.configurationAdvice ?? mendStarted,
    });
}

/** Appends the last output of a running child driver to a connection timeout. */
export async function withOutput(error: unknown, { process, output }: Located): Promise<unknown> {
  if (!(error instanceof ConnectFailure) || error.next !== undefined) return error;
  if (process === undefined || output === undefined || process.ended() !== undefined) return error;
  const { code, message } = error;
  if (recoveryOf(code) !== "retry") return error;
  const lines = await output.lastLines();
  if (lines.length === 0) {
    return new ConnectFailure(`${message}; the driver is running and has written nothing`, { code });
  }
  const text = [`${message}; the driver is running and wrote last:`, ...lines].join("\n");
  return new ConnectFailure(text, { code, next: mendStarted });
}
