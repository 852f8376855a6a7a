import { setTimeout as sleep } from "node:timers/promises";
import { capabilitiesTrailer } from "../../../../provider/contracts/extension/fields";
import { productTrailer } from "../../../../provider/contracts/extension/store-warnings";
import type { IdentityServer } from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { Driver } from "../../core/driver";
import type { Calls } from "../../../common/calls/calls";

/** How long DriverGetInfo waits for the detection of the store. The call must succeed while the store is down. */
const DETECTION_MS = 1000;

/** The service `cosi.v1alpha1.Identity`. */
export function identityServer(driver: Driver, calls: Calls): IdentityServer {
  return {
    driverGetInfo: calls.unary({
      rpc: "DriverGetInfo",
      attempt: () => `return the name of driver "${driver.name}"`,
      subject: () => ({}),
      handle: () => Promise.resolve({ name: driver.name }),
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
    }),
  };
}
