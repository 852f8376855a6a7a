import { status } from "@grpc/grpc-js";
import type { CallTarget, Contract, ContractTerms, Verb } from "../../contracts/contract";
import { DriverError } from "./driver-error";
import { driverNameFormat, isDriverName, sameDriverName } from "../../contracts/driver-name";
import type { Endpoint } from "../connect/endpoint";
import { rpcName } from "./codes";
import type { Session } from "../session";
import { WrongDriverError } from "./wrong-driver-error";

/**
 * Verifies that a call goes to the driver that owns the resource. Drivers without an identity RPC are not checked.
 *
 * @param outcomeUnknown True if an earlier attempt may have taken effect.
 * @throws WrongDriverError if the name or protocol differs.
 * @throws DriverError on a create or grant if the driver's name is invalid.
 */
export function verifyDriver(
  { identity, endpoint }: Session,
  method: { readonly verb: Verb; readonly path: string },
  target: CallTarget,
  outcomeUnknown: boolean,
  { naming, terms }: Pick<Contract, "naming" | "terms">,
): void {
  if (identity === null) return;
  const { name, protocols } = identity;
  const { driverName: recorded, protocol: wanted } = target;
  const own = naming.ownName(recorded);
  const sameName = sameDriverName(name, own);
  const creates = method.verb === "create" || method.verb === "grant";
  // K02-007: each contract has its own naming rules, or none.
  const asRecorded = sameName && naming.problem(recorded) === undefined;
  if (creates && !asRecorded && !isDriverName(name)) throw invalidName(name, endpoint, outcomeUnknown, terms);
  const servesProtocol = protocols === undefined || wanted === undefined || protocols.includes(wanted);
  if (sameName && servesProtocol) return;
  throw new WrongDriverError({
    rpc: rpcName(method),
    subject: target.subject,
    recorded,
    reported: name,
    inputForReported: recorded.slice(0, recorded.length - own.length) + name,
    ...(sameName && wanted !== undefined ? { protocols: { wanted, served: protocols ?? [] } } : {}),
    endpoint: endpoint.address,
    outcomeUnknown,
  });
}

function invalidName(
  driverName: string,
  endpoint: Endpoint,
  outcomeUnknown: boolean,
  terms: ContractTerms,
): DriverError {
  return new DriverError({
    errorCode: "InvalidDriverName",
    rpc: "DriverGetInfo",
    code: status.INVALID_ARGUMENT,
    reason: `the driver reports the name ${JSON.stringify(driverName)}, which is not a valid driver name (${driverNameFormat})`,
    hint: "Correct the name in the driver's configuration.",
    subject: "the driver itself",
    terms,
    driver: `driver at ${endpoint.address}`,
    attempts: 1,
    seconds: 0,
    outcomeUnknown,
  });
}
