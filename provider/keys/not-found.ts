import { status } from "@grpc/grpc-js";
import { hasCode } from "../driver/call/outcome";
import type { RunContext } from "../run/context";
import type { Identity } from "../run/resource-id";
import { isDeclared } from "../run/steps";
import { CosiError, errorDetail } from "../util/errors";

/** How to treat NOT_FOUND in response to a revoke. */
export type RevokeNotFound = "fail" | "ignore";

/** A resource that has left the program has no `revokeNotFound` input to edit, so this takes its place. */
const revokeNotFoundVariable = "PULUMI_COSI_REVOKE_NOT_FOUND";

export interface RevokedFrom {
  readonly kind: string;
  readonly name: string;
  /** The recorded setting. The current program takes precedence. @default "fail" */
  readonly revokeNotFound?: RevokeNotFound | undefined;
  readonly entry: Identity;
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
  // Pulumi never updates the state of an entry that is pending deletion, so the program's input counts.
  const { inputs } = ctx.steps.of<Pick<RevokedFrom, "revokeNotFound">>(entry);
  const policy = inputs === undefined ? revokeNotFound : inputs.revokeNotFound;
  if (policy !== "ignore" && process.env[revokeNotFoundVariable] !== "ignore") {
    // The input cannot help a resource that the program has removed. A `destroy` runs no program.
    const isConfigurable = inputs !== undefined || !ctx.steps.all(entry.type).some(isDeclared);
    const byProgram = isConfigurable ? 'revokeNotFound to "ignore", or ' : "";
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
