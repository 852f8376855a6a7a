/** A fake driver that returns OK immediately and counts its calls. */
import {
  DriverCreateBucketRequest,
  DriverGrantBucketAccessRequest,
} from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, paths } from "../../test/support/cosi-v1alpha1";
import { FakeDriver } from "../../test/support/fake-driver";
import type { DriverCalls, DriverRequest } from "./driver-process";

const driver = new FakeDriver();

driver
  .on(paths.getInfo, () => answers.info())
  .on(paths.create, (body) => {
    const { name } = DriverCreateBucketRequest.decode(body);
    return answers.created(name);
  })
  .on(paths.grant, (body) => {
    const { name } = DriverGrantBucketAccessRequest.decode(body);
    return answers.granted(name);
  })
  .on(paths.revoke, () => answers.revoked())
  .on(paths.delete, () => answers.deleted());

function calls(): DriverCalls {
  const counts: Record<string, number> = {};
  for (const rpc of driver.paths()) counts[rpc] = (counts[rpc] ?? 0) + 1;
  return { counts };
}

process.on("message", (request: DriverRequest) => {
  if (request.ask === "forget") driver.calls.length = 0;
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
