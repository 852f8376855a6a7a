import type { OwnedObject, OwnershipIndex } from "./ownership";
import { describeDriver } from "../driver/settings";
import type { RunContext } from "./context";
import { status } from "@grpc/grpc-js";
import { hasCode } from "../driver/call/outcome";
import { errorText } from "../util/error-text";
import type { RevokeNotFound } from "./revoke-policies";

/** An entry of the state that goes. */
export interface DeletedResource {
  /** What it is, in words: `bucket`. */
  readonly kind: string;
  readonly name: string;
  /** There is no object, so nothing would be done to it. @default false */
  readonly nothingMade?: boolean | undefined;
  /** What the state calls the resource. */
  readonly entry: string;
  /** What would be done to the object: `deleted`. */
  readonly ended: string;
  /** What is said of an object that another resource has. */
  readonly text: string;
}

/**
 * True if the object of an entry is another resource's by now, which a warning tells: then the entry alone goes.
 *
 * @throws Error where nobody knows whether it is, so that the entry stays.
 */
export function isUsedByAnotherResource(
  ctx: RunContext,
  ofRun: OwnershipIndex,
  object: OwnedObject,
  { kind, name, nothingMade = false, entry, ended, text }: DeletedResource,
): boolean {
  const hold = ofRun.usageOf(object, entry);
  if (hold === "kept") ctx.log.warn(kind, name, text);
  if (hold === "kept" || hold === undefined || nothingMade) return hold === "kept";
  const { resource, elsewhere } = hold;
  const { driver } = object;
  const what = `the ${kind} ${name} of driver ${driver.driverName} was not ${ended}`;
  throw new Error(
    elsewhere === undefined
      ? `${what}: ${resource} of this program asks for it by its name, and was refused in this run. Next: fix what its error ` +
          `says, then run pulumi up again; if ${resource} is to have one of its own, give it another name.`
      : `${what}: in this run ${resource} was given one with the same id by a driver of the same name at ${elsewhere}; if that is ` +
          `also the driver at ${describeDriver(driver)}, it is the same one. Next: if it is, use pulumi state delete for this entry; ` +
          "if there are two, run pulumi up again.",
  );
}

export type { RevokeNotFound } from "./revoke-policies";

export const revokeNotFoundValues: readonly string[] = ["fail", "ignore"] satisfies RevokeNotFound[];

/** Environment variable that takes NOT_FOUND as a done revoke, for what no program says anything of any more. */
const revokeNotFoundVariable = "PULUMI_COSI_REVOKE_NOT_FOUND";

/** Whose account it is, for messages. */
export interface RevokedFrom {
  readonly kind: string;
  readonly name: string;
  /** As the state has it; what the program of this run says comes before. @default "fail" */
  readonly revokeNotFound?: RevokeNotFound | undefined;
  /** What the entry is known by among those of which the program says something. */
  readonly entry: string;
}

/**
 * Judges a revoke that was answered with an error (GRPC-075).
 *
 * @param unknown True if an attempt whose answer was lost may have revoked the account.
 * @throws the error, unless it says that the account is gone, by such an attempt or as the user says.
 */
export function requireRevoked(
  ctx: RunContext,
  { kind, name, revokeNotFound, entry }: RevokedFrom,
  unknown: boolean,
  error: unknown,
): void {
  const gone = hasCode(error, status.NOT_FOUND);
  if (unknown && (gone || hasCode(error, status.ALREADY_EXISTS))) {
    ctx.log.warn(
      kind,
      name,
      "the driver says that the account is gone; an attempt whose answer was lost has revoked it",
    );
    return;
  }
  if (!gone) throw error;
  const said = ctx.revokePolicies.get(entry) ?? revokeNotFound;
  if (said !== "ignore" && process.env[revokeNotFoundVariable] !== "ignore") {
    const byProgram = ctx.revokePolicies.canBeSaid(entry) ? 'revokeNotFound to "ignore", or ' : "";
    throw new Error(
      `${errorText(error)} Some drivers say this when an administrator's secret is missing, while the key lives on. If the account ` +
        `is gone, set ${byProgram}${revokeNotFoundVariable}=ignore for one command.`,
      { cause: error },
    );
  }
  ctx.log.warn(kind, name, "the driver says NOT_FOUND to the revoke, which counts as done as you asked");
}
