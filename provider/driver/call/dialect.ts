import { status } from "@grpc/grpc-js";
import type { CallTarget, DriverClient } from "../../contracts/contract";
import { DriverCallError } from "./driver-call-error";
import { hasCode } from "./outcome";

/** A proxy or the transport can return these, so they do not show that the driver has the RPC. */
const inconclusive = [status.CANCELLED, status.DEADLINE_EXCEEDED, status.UNAVAILABLE] as const;

/**
 * Wraps a client so that its first create checks the driver's dialect. A driver of an incompatible one would otherwise get
 * a bucket for which no key can be granted. A grant needs no check, because its own first call is the same RPC.
 */
export function withDialectCheck(client: DriverClient): DriverClient {
  let passed: Promise<void> | undefined;
  async function check({ driverName, subject }: CallTarget): Promise<void> {
    try {
      await client.checkDialect?.({ driverName, bucket: "", subject });
    } catch (error) {
      // Any other rejection of the request shows that the driver has the RPC.
      const isResponse = error instanceof DriverCallError && error.details.verb !== undefined;
      if (isResponse && !hasCode(error, status.UNIMPLEMENTED, ...inconclusive)) return;
      passed = undefined;
      throw error;
    }
  }
  return {
    ...client,
    async createBucket(request, target) {
      if (request.isLookup !== true) await (passed ??= check(target));
      return client.createBucket(request, target);
    },
  };
}
