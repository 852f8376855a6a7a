import {
  DriverProcess as AnyDriverProcess,
  type StartOptions,
  untilResponds,
} from "../../common/support/driver-process";
import { DriverClient } from "./driver-client";

export { type Folders, makeFolders } from "../../common/support/folders";
export { type StartOptions, withUmask } from "../../common/support/driver-process";

/** Runs the driver as users do, in a separate process with only the given environment. */
export class DriverProcess extends AnyDriverProcess {
  constructor(options: StartOptions) {
    super("s3", options);
  }
}

/** Starts a driver and returns it with a client once it responds. */
export async function startDriver(
  socket: string,
  options: StartOptions,
): Promise<{ readonly driver: DriverProcess; readonly client: DriverClient }> {
  const driver = new DriverProcess({
    ...options,
    env: { ...options.env, COSI_ENDPOINT: `unix://${socket}` },
  });
  const client = new DriverClient(socket);
  try {
    await untilResponds(driver, client.getInfo());
  } catch (error) {
    client.close();
    throw error;
  }
  return { driver, client };
}
