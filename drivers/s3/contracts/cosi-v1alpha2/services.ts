import {
  type IdentityServer,
  IdentityService,
  ObjectProtocol_Type,
  ProvisionerService,
  type ProvisionerServer,
} from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import type { Calls } from "../../../common/calls/calls";
import type { Service } from "../../../common/server/driver-server";
import type { Driver } from "../../core/driver";
import { driverInfo } from "../driver-info";
import { accessCalls } from "./access-calls";
import { bucketCalls } from "./bucket-calls";
import { removalCalls } from "./removal-calls";

/** The contract `cosi.v1alpha2`. A call without this package's metadata follows the rules of `Sidecar`. */
export function cosiV1alpha2(driver: Driver, calls: Calls): readonly Service[] {
  const info = { name: driver.name, supportedProtocols: [{ type: ObjectProtocol_Type.S3 }] };
  const identity: IdentityServer = { driverGetInfo: calls.unary(driverInfo(driver, info)) };
  const provisioner: ProvisionerServer = {
    ...bucketCalls(driver, calls),
    ...accessCalls(driver, calls),
    ...removalCalls(driver, calls),
  };
  return [
    { definition: IdentityService, implementation: identity },
    { definition: ProvisionerService, implementation: provisioner },
  ];
}
