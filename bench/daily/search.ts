import { pLimit } from "../../gen/libraries";
import { s3Client } from "../../tools/local/stores/clients";
import { measure } from "../measure/command";
import { precompiledStack } from "../measure/stack";
import { startRealServers } from "../parts/real-servers";
import { up, withBuild, type Scenario } from "./scenario";

/** The create of one bucket, which searches MinIO for retained data, among a tenth of the foreign buckets and among all. */
export const search: Scenario = {
  columns: [
    "Build",
    "Foreign buckets",
    "Store requests",
    "CPU seconds",
    "Of those, in the driver",
    "Seconds",
  ],
  defaultSize: 2000,
  async *rows(most, { builds }) {
    await using servers = await startRealServers();
    const s3 = s3Client(servers.store);
    const source = `import * as cosi from "pulumi-cosi";
      ${servers.driver}
      new cosi.Bucket("new", { driver });`;
    let created = 0;
    for (const size of [Math.ceil(most / 10), most]) {
      const names = Array.from({ length: size - created }, () => `foreign-${++created}`);
      await pLimit(8).map(names, (Bucket) => s3.createBucket({ Bucket }));
      for (const build of builds) {
        const cost = await withBuild(build, await precompiledStack(source, servers.variables), (stack) =>
          servers.counting(() => measure(stack, up)),
        );
        const seconds = [cost.cpuSeconds, cost.byRole.other.cpuSeconds, cost.wallSeconds];
        yield [build.name, size, cost.storeRequests, ...seconds.map((value) => value.toFixed(1))];
      }
    }
  },
};
