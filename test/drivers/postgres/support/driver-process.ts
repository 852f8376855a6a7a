import { DriverProcess, type StartOptions, untilResponds } from "../../common/support/driver-process";
import { DriverClient } from "./driver-client";

/** A running driver and its client. */
export interface StartedDriver {
  readonly driver: DriverProcess;
  readonly client: DriverClient;
}

/** Starts the driver as its users run it. */
export async function startDriver(socket: string, options: StartOptions): Promise<StartedDriver> {
  const env = { ...options.env, Deployment_ENDPOINT: `unix://${socket}` };
  const driver = new DriverProcess("postgres", { ...options, env });
  const client = new DriverClient(socket);
  try {
    await untilResponds(driver, client.getInfo());
  } catch (error) {
    client.close();
    throw error;
  }
  return { driver, client };
}
