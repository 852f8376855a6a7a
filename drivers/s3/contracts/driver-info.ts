import { setTimeout as sleep } from "node:timers/promises";
import { capabilitiesTrailer } from "../../../provider/contracts/extension/fields";
import { productTrailer } from "../../../provider/contracts/extension/store-warnings";
import type { UnaryCall } from "../../common/calls/calls";
import type { Driver } from "../core/driver";

/** How long DriverGetInfo waits for the detection of the store. The call must succeed while the store is down. */
const DETECTION_MS = 1000;

/** The call `DriverGetInfo`, with the trailers that describe the store. */
export function driverInfo<Response>(driver: Driver, response: Response): UnaryCall<object, Response> {
  return {
    rpc: "DriverGetInfo",
    attempt: () => `return the name of driver "${driver.name}"`,
    subject: () => ({}),
    handle: () => Promise.resolve(response),
    async addTrailers(trailers, headers) {
      // Other callers do not read the trailer, so their calls need not reach the store.
      if (!String(headers.get("user-agent")).includes("pulumi-cosi")) return;
      const listed = driver.settings.capabilities({ probe: false }).then(
        (names) => names.join(","),
        () => "unknown",
      );
      const capabilities = await Promise.race([listed, sleep(DETECTION_MS, "unknown", { ref: false })]);
      trailers.set(capabilitiesTrailer, capabilities);
      const product = capabilities === "unknown" ? undefined : await driver.product();
      if (product !== undefined) trailers.set(productTrailer, product);
    },
  };
}
