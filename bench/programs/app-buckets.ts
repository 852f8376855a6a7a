/** N AppBuckets: the same buckets, keys and Secrets as the claims provide. */
import * as cosi from "pulumi-cosi";

const driver = new cosi.Driver("driver", {});

for (let index = 1; index <= Number(process.env["BENCH_SIZE"]); index += 1) {
  new cosi.AppBucket(`app-${index}`, { namespace: "bench", driver, deletionPolicy: "Delete" });
}
