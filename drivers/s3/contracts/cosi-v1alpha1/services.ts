import {
  type IdentityServer,
  IdentityService,
  ProvisionerService,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { Driver } from "../../core/driver";
import type { Service } from "../../../common/server/driver-server";
import type { Calls } from "../../../common/calls/calls";
import { driverInfo } from "../driver-info";
import { provisionerServer } from "./provisioner";

/** The contract `cosi.v1alpha1`. */
export function cosiV1alpha1(driver: Driver, calls: Calls): readonly Service[] {
  const identity: IdentityServer = { driverGetInfo: calls.unary(driverInfo(driver, { name: driver.name })) };
  return [
    { definition: IdentityService, implementation: identity },
    { definition: ProvisionerService, implementation: provisionerServer(driver, calls) },
  ];
}
