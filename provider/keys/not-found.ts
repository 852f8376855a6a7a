import { status } from "@grpc/grpc-js";
import { hasCode } from "../driver/call/outcome";
import type { RunContext } from "../run/context";
import type { Identity } from "../run/resource-id";
import { isDeclared } from "../run/steps";
import { CosiError, errorDetail } from "../util/errors";

/** How to treat NOT_FOUND in response to a revoke. */
export type RevokeNotFound = "fail" | "ignore";

/** A resource that has left the program has no `revokeNotFound` input to edit, so the user sets this variable instead. */
const revokeNotFoundVariable = "PULUMI_COSI_REVOKE_NOT_FOUND";

/** @internal */
export interface RevokedFrom {
  readonly kind: string;
  readonly name: string;
  /** The setting in the state. If the program still declares the resource, its setting takes precedence. @default "fail" */
  readonly revokeNotFound?: RevokeNotFound | undefined;
  readonly entry: Identity;
}

/**
 * Decides whether a failed revoke counts as done (GRPC-075), and throws if it does not.
 *
 * @param unknown An earlier attempt got no response and may have revoked the account.
 * @internal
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
  // Pulumi never updates a replaced entry that awaits its delete. An edit of the input would not reach that entry, so the
  // program's value is used.
  const { inputs } = ctx.steps.of<Pick<RevokedFrom, "revokeNotFound">>(entry);
  const policy = inputs === undefined ? revokeNotFound : inputs.revokeNotFound;
  if (policy !== "ignore" && process.env[revokeNotFoundVariable] !== "ignore") {
    // Recommend the input only if setting it can help. It cannot if the program has run and no longer declares the resource.
    // A `destroy` runs no program, so there the resource may still be declared.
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
