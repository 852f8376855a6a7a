import { status } from "@grpc/grpc-js";
import { hasCode } from "../driver/call/outcome";
import type { RunContext } from "../run/context";
import type { RevokeNotFound } from "../run/revoke-policies";
import { CosiError, errorDetail } from "../util/errors";

/** A resource that has left the program has no `revokeNotFound` input to edit, so this takes its place. */
const revokeNotFoundVariable = "PULUMI_COSI_REVOKE_NOT_FOUND";

export interface RevokedFrom {
  readonly kind: string;
  readonly name: string;
  /** The recorded setting. The current program takes precedence. @default "fail" */
  readonly revokeNotFound?: RevokeNotFound | undefined;
  /** The resource's key in `RunContext.revokePolicies`. */
  readonly entry: string;
}

/**
 * Decides whether a failed revoke counts as done (GRPC-075), and throws if it does not.
 *
 * @param unknown An earlier attempt got no response and may have revoked the account.
 */
export function requireRevoked(
  ctx: RunContext,
  { kind, name, revokeNotFound, entry }: RevokedFrom,
  unknown: boolean,
  error: unknown,
): void {
  const isNotFound = hasCode(error, status.NOT_FOUND);
  if (unknown && (isNotFound || hasCode(error, status.ALREADY_EXISTS))) {
    ctx.log.warn(
      kind,
      name,
      "the account is already gone. An earlier attempt revoked it, but its response was lost.",
    );
    return;
  }
  if (!isNotFound) throw error;
  const policy = ctx.revokePolicies.get(entry) ?? revokeNotFound;
  if (policy !== "ignore" && process.env[revokeNotFoundVariable] !== "ignore") {
    const byProgram = ctx.revokePolicies.isConfigurable(entry) ? 'revokeNotFound to "ignore", or ' : "";
    throw new CosiError(
      "RevokeNotFound",
      `${errorDetail(error)} Some drivers return this when their admin credentials are missing, although the ` +
        `key is still valid. If the account is gone, set ${byProgram}${revokeNotFoundVariable}=ignore for one ` +
        `command.`,
      { cause: error },
    );
  }
  ctx.log.warn(kind, name, "the revoke returned NOT_FOUND, which is ignored as configured");
}
