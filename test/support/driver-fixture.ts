import type { ConnectionSettings } from "../../provider/driver/settings";
import { StoringDriver } from "./models/objectstorage/storing-driver";
import { ProgramStack, type RunResult } from "./program-stack";
import { simulatedExecutor, type SimulatedExecutor } from "./sequences/executors/simulated";

/** A parameter of the bucket and the access that the program marks as secret. */
export const secretParameter = "par4m/of+the=user";

const labels = {
  driver: "cosi:Driver::store",
  bucket: "cosi:Bucket::photos",
  access: "cosi:BucketAccess::reader",
};

/** A run's warnings, without its reports of retries and deletions. */
export function warningsOf({ warnings }: RunResult): string[] {
  return warnings.filter((line) => line.startsWith("warning: "));
}

/** Runs programs without a cluster in the simulated engine. They reach a fake driver directly or through a fault proxy. */
export class DriverFixture {
  readonly driver = new StoringDriver();

  private constructor(private readonly executor: SimulatedExecutor) {}

  static async start(): Promise<DriverFixture> {
    const fixture = await this.withStoppedDriver();
    await fixture.driver.start();
    return fixture;
  }

  static async withStoppedDriver(): Promise<DriverFixture> {
    return new DriverFixture(await simulatedExecutor());
  }

  async stop(): Promise<void> {
    await this.executor.stop();
    this.driver.fake.stop();
  }

  /** A new stack with a Driver, a bucket with policy Delete, and an access. */
  async stack(settings: ConnectionSettings): Promise<ProgramStack> {
    const program = `
      const driver = new cosi.Driver("store", ${JSON.stringify(settings)});
      const parameters = { key: pulumi.secret("${secretParameter}") };
      const bucket = new cosi.Bucket("photos", { driver, deletionPolicy: "Delete", parameters });
      new cosi.BucketAccess("reader", { bucket, parameters });`;
    return new ProgramStack(await this.executor.createStack("test"), program, {}, labels);
  }

  /** Counts the driver's buckets and valid access keys. */
  counts(): { buckets: number; keys: number } {
    return { buckets: this.driver.buckets.size, keys: this.driver.liveKeys().length };
  }
}
