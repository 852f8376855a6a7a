import type { OwnedObject, OwnershipIndex } from "./ownership";
import { describeDriver } from "../driver/settings";
import type { RunContext } from "./context";
import { status } from "@grpc/grpc-js";
import { hasCode } from "../driver/call/outcome";
import type { RevokeNotFound } from "./revoke-policies";
import { decideDeletion, type DeletionFacts } from "../util/deletion-decision";
import { CosiError, errorDetail } from "../util/errors";
import { describeResource } from "../util/type-token";

/** Lists ids that name different objects at drivers of the same name. */
const distinctVariable = "PULUMI_COSI_DISTINCT_IDS";

/** The state of a resource that Pulumi is deleting. */
interface DeletedResource {
  readonly name: string;
  readonly logicalName: string;
  readonly parent?: string;
  /** No backend object was created. @default false */
  readonly nothingMade?: boolean | undefined;
}

/**
 * Warns and returns true if another resource uses the backend object. The caller then removes only the state.
 *
 * @throws CosiError if that cannot be determined and `facts` would delete the object, which keeps the resource in the state.
 */
export function isUsedByAnotherResource(
  ctx: RunContext,
  ownership: OwnershipIndex,
  object: OwnedObject,
  { name, logicalName, parent, nothingMade = false }: DeletedResource,
  { kind, action }: { readonly kind: string; readonly action: "deleted" | "revoked" },
  facts: DeletionFacts = { state: "Delete" },
): boolean {
  const entry = describeResource(logicalName, parent);
  const usage = ownership.usageOf(object, entry);
  if (usage === "kept" && ownership.wasCreatedBy(object, entry)) {
    const remedy =
      action === "revoked"
        ? "To get a new account, change rotation.trigger"
        : "To delete it first, set the deleteBeforeReplace option";
    ctx.log.warn(
      kind,
      name,
      `its replacement has the same name, so the old entry is only removed from the state. ${remedy}.`,
    );
  } else if (usage === "kept") {
    ctx.log.warn(kind, name, "another resource now uses it, so it is only removed from the state");
  }
  if (usage === "kept" || usage === undefined || nothingMade) return usage === "kept";
  if (decideDeletion({ ...facts, inUse: "unknown" }).action !== "reject") return false;
  const { resource, elsewhere } = usage;
  const { driver, ids } = object;
  const id = ids.at(-1)?.at(-1) ?? name;
  if (elsewhere !== undefined && process.env[distinctVariable]?.split(",").includes(id) === true)
    return false;
  const what = `The ${kind} ${name} of driver ${driver.driverName} was not ${action}`;
  throw new CosiError(
    "OwnershipUnclear",
    elsewhere === undefined
      ? `${what}: ${resource} requested the same name in this run and failed. Fix that error and run \`pulumi ` +
          `up\` again. If ${resource} needs its own ${kind}, give it another name.`
      : `${what}: ${resource} has the same id at the driver at ${elsewhere}. If that serves the same store as ` +
          `the driver at ${describeDriver(driver)}, remove the old resource with \`pulumi state delete\`. ` +
          `Otherwise run the command again with ${distinctVariable}=${id}.`,
  );
}

export type { RevokeNotFound } from "./revoke-policies";

/** Replaces the `revokeNotFound` input for resources that are no longer in the program. */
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
