/** A fake driver that returns OK immediately, counts its calls, and can fail a fraction of them. */
import * as grpc from "@grpc/grpc-js";
import {
  DriverCreateBucketRequest,
  DriverGrantBucketAccessRequest,
} from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, paths } from "../../test/support/cosi-v1alpha1";
import { FakeDriver, type Answer } from "../../test/support/fake-driver";
import type { DriverCalls, DriverRequest } from "./driver-process";

const driver = new FakeDriver();
/** The fraction of calls whose first attempt fails. */
let failing = 0;
/** The number of first attempts. */
let firsts = 0;
const met = new Set<string>();

/** Spreads failures evenly, for example over every tenth call. */
function failsFirst(key: string): boolean {
  if (met.has(key)) return false;
  met.add(key);
  firsts += 1;
  return Math.floor(firsts * failing) > Math.floor((firsts - 1) * failing);
}

function orUnavailable(key: string, answer: Answer): Answer {
  return failsFirst(key) ? { code: grpc.status.UNAVAILABLE, message: "try again" } : answer;
}

driver
  .on(paths.getInfo, () => answers.info())
  .on(paths.create, (body) => {
    const { name } = DriverCreateBucketRequest.decode(body);
    return orUnavailable(`create ${name}`, answers.created(name));
  })
  .on(paths.grant, (body) => {
    const { name } = DriverGrantBucketAccessRequest.decode(body);
    return orUnavailable(`grant ${name}`, answers.granted(name));
  })
  .on(paths.revoke, () => answers.revoked())
  .on(paths.delete, () => answers.deleted());

function calls(): DriverCalls {
  const counts: Record<string, number> = {};
  for (const rpc of driver.paths()) counts[rpc] = (counts[rpc] ?? 0) + 1;
  return { counts, firstAt: driver.calls[0]?.at ?? null };
}

process.on("message", (request: DriverRequest) => {
  if (request.ask === "forget") {
    driver.calls.length = 0;
    met.clear();
    firsts = 0;
    failing = request.failing;
  }
  process.send?.(calls());
});

process.once("SIGTERM", () => {
  driver.stop();
  process.exit(0);
});
// The parent process has exited.
process.once("disconnect", () => {
  driver.stop();
  process.exit(0);
});

void driver.start().then(() => process.send?.({ endpoint: driver.endpoint }));
