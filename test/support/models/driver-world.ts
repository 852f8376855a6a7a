import type { ConnectionSettings } from "../../../provider/driver/settings";
import type { Properties } from "../lifecycle";
import { StoringDriver } from "./objectstorage/storing-driver";
import { SmallStack, type ProgramResource } from "../faults/small-stack";
import { closeConnections } from "../run";
import { bucketAccessProvider as accessProvider, bucketProvider, driverProvider } from "../providers";

/** A parameter of bucket and access that the program marks as secret. */
export const secretParameter = "par4m/of+the=user";

/** A stateful fake driver that programs reach directly or through a fault proxy. */
export class DriverWorld {
  readonly driver = new StoringDriver();
  #programs = 0;

  async start(): Promise<this> {
    await this.driver.start();
    return this;
  }

  async stop(): Promise<void> {
    await closeConnections();
    this.driver.fake.stop();
  }

  /** A new stack with a Driver, a bucket with policy Delete, and an access. */
  stack(settings: ConnectionSettings): SmallStack {
    this.#programs += 1;
    const n = this.#programs;
    const reference = (outputs: (name: string) => Properties): Properties => {
      const { driverName, seed } = outputs("driver");
      return { ...settings, driverName, seed };
    };
    const parameters = { parameters: { key: secretParameter }, secretParameters: true };
    const program: readonly ProgramResource[] = [
      {
        name: "driver",
        provider: driverProvider,
        inputs: () => ({ ...settings, logicalName: `store-${n}` }),
      },
      {
        name: "bucket",
        provider: bucketProvider,
        inputs: (outputs) => ({
          driver: reference(outputs),
          logicalName: `photos-${n}`,
          deletionPolicy: "Delete",
          ...parameters,
        }),
      },
      {
        name: "access",
        provider: accessProvider,
        inputs: (outputs) => ({
          driver: reference(outputs),
          logicalName: `reader-${n}`,
          bucketName: outputs("bucket")["name"],
          bucketId: outputs("bucket")["bucketId"],
          bucketInfo: outputs("bucket")["bucketInfo"],
          ...parameters,
        }),
      },
    ];
    return new SmallStack(program);
  }

  /** Counts the driver's buckets and valid access keys. */
  counts(): { buckets: number; keys: number } {
    return { buckets: this.driver.buckets.size, keys: this.driver.liveKeys().length };
  }
}
