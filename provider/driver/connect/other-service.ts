import type { ContractName } from "../../contracts/contract";
import type { Channel } from "./channel";

const v1alpha2Identity = "/sigs.k8s.io.cosi.v1alpha2.Identity/DriverGetInfo";

const identityCalls = [
  "/cosi.v1alpha1.Identity/DriverGetInfo",
  "/deployment.v1alpha1.Identity/DriverGetInfo",
  "/database.v1alpha1.Identity/DriverGetInfo",
];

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
  const own = `/${contract}.Identity/DriverGetInfo`;
  for (const other of identityCalls.filter((call) => call !== own)) {
    if (!(await serves(channel, other, timeoutMilliseconds))) continue;
    const served = other.slice(1, other.indexOf(".Identity"));
    return { what: `it serves ${served}`, hint: `Set the Driver's contract to ${JSON.stringify(served)}.` };
  }
  if (contract !== "cosi.v1alpha1") {
    return {
      what: `${contract}.Identity is missing or incomplete`,
      hint: `Use a driver that serves ${contract} with its Identity service.`,
    };
  }
  if (await serves(channel, v1alpha2Identity, timeoutMilliseconds)) {
    return {
      what: "it serves sigs.k8s.io.cosi.v1alpha2, which is not supported",
      hint: "Use a release of the driver for cosi.v1alpha1.",
    };
  }
  const hint = "Use a driver that serves cosi.v1alpha1.";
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
