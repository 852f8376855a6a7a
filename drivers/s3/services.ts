import { accountService } from "../common/account-service";
import { Calls } from "../common/calls/calls";
import { StoreGuard } from "../common/calls/store-guard";
import { deletionPolicyService } from "../common/deletion-policy-service";
import type { Environment } from "../common/environment";
import type { Log } from "../common/log";
import type { Service } from "../common/server/driver-server";
import type { StoreConfig } from "./config";
import { cosi202002 } from "./contracts/cosi-2020-02/services";
import { cosi202007 } from "./contracts/cosi-2020-07/services";
import { cosiV1alpha1 } from "./contracts/cosi-v1alpha1/services";
import { cosiV1alpha2 } from "./contracts/cosi-v1alpha2/services";
import { extensionService } from "./contracts/extension";
import { reachService } from "./contracts/reach";
import type { Driver } from "./core/driver";
import { toDriverError } from "./core/store-error";
import { storeProbe } from "./store-probe";

/** The gRPC services of a driver, behind the store guard. */
export function servicesOf(
  driver: Driver,
  config: StoreConfig,
  env: Environment,
  log: Log,
): { services: Service[]; calls: Calls } {
  const calls = new Calls(log, toDriverError, new StoreGuard(storeProbe(driver, config, env)));
  const services = [
    ...cosiV1alpha1(driver, calls),
    ...cosiV1alpha2(driver, calls),
    ...cosi202007(driver, calls),
    ...cosi202002(driver, calls),
    extensionService(driver, calls),
    accountService(driver.checks, calls),
    reachService(driver, calls),
    deletionPolicyService(driver.buckets, calls),
  ];
  return { services, calls };
}
