import type { ContractName } from "../../contracts/contract";
import { traitsOf } from "../../contracts/traits";
import type { Channel } from "./channel";

/** The gRPC package of each contract that has an Identity service. */
const packages: Partial<Record<ContractName, string>> = {
  "cosi.v1alpha1": "cosi.v1alpha1",
  "cosi.v1alpha2": "sigs.k8s.io.cosi.v1alpha2",
  "deployment.v1alpha1": "deployment.v1alpha1",
  "database.v1alpha1": "database.v1alpha1",
};

export interface OtherService {
  readonly what: string;
  readonly hint: string;
}

/**
 * Probes a server that returned UNIMPLEMENTED for `DriverGetInfo`, using only identity RPCs.
 *
 * @param message The error message. grpc-go says either "unknown method" or "unknown service" in it.
 */
export async function identifyOtherService(
  channel: Channel,
  contract: ContractName,
  message: string,
  timeoutMilliseconds: number,
): Promise<OtherService> {
  for (const [served, name] of Object.entries(packages).filter(([other]) => other !== contract)) {
    if (!(await serves(channel, `/${name}.Identity/DriverGetInfo`, timeoutMilliseconds))) continue;
    return { what: `it serves ${served}`, hint: `Set the Driver's contract to ${JSON.stringify(served)}.` };
  }
  if (traitsOf(contract)?.terms.object !== "bucket") {
    return {
      what: `${contract}.Identity is missing or incomplete`,
      hint: `Use a driver that serves ${contract} with its Identity service.`,
    };
  }
  const hint = `Use a driver that serves ${contract}.`;
  if (/unknown method/i.test(message)) {
    return {
      what: "it is probably a pre-alpha driver that implements ProvisionerGetInfo",
      hint: "Use a release of the driver that is built with COSI v0.1.0 or later.",
    };
  }
  if (/unknown service/i.test(message)) {
    return { what: "it is not a COSI driver but another gRPC service", hint };
  }
  return { what: "it is another gRPC service, or a pre-alpha driver", hint };
}

async function serves(channel: Channel, method: string, timeoutMilliseconds: number): Promise<boolean> {
  return channel.unary(method, new Uint8Array(), timeoutMilliseconds).then(
    () => true,
    () => false,
  );
}
