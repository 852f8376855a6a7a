import type { AccessTerms } from "../contract";
import { CosiError } from "../../util/errors";

type Parameters = Readonly<Record<string, string>>;

/** Prefix of the keys that are reserved for the orchestrator. */
const reservedPrefix = "cosi.io/";

const actionKeys = ["allow", "deny"] as const;

/** Removes the reserved keys. */
export function driverParameters(parameters: Parameters): Record<string, string> {
  return Object.fromEntries(Object.entries(parameters).filter(([key]) => !key.startsWith(reservedPrefix)));
}

export interface Permitted extends AccessTerms {
  /** Name of the BucketAccess object, or of the account if there is no object. */
  readonly access: string;
  readonly parameters: Parameters;
}

/**
 * Builds the `permissions` field, which is identical for a grant, its retries and its revoke. It also carries the
 * principal and the idempotency key, which have no fields of their own. Source: COSI proposal of 2020-07-08,
 * GrantBucketAccessRequest. The keys were chosen by this project.
 */
export function permissionsOf({
  access,
  parameters,
  policyActions,
  serviceAccount,
}: Permitted): Map<string, string> {
  const problem = permissionsProblem({ parameters, policyActions: policyActions ?? null });
  if (problem !== undefined) throw new CosiError("InvalidArgument", problem);
  const permissions = new Map(Object.entries(driverParameters(parameters)));
  for (const key of actionKeys) {
    const actions = policyActions?.[key];
    if (actions !== undefined && actions.length > 0) permissions.set(key, actions.join(","));
  }
  permissions.set("cosi.io/bucket-access", access);
  if (serviceAccount !== undefined && serviceAccount !== null) {
    permissions.set("cosi.io/service-account", `${serviceAccount.namespace}/${serviceAccount.name}`);
  }
  return permissions;
}

/** Returns why parameters and policy actions cannot be encoded in `permissions`, or `undefined`. */
export function permissionsProblem({
  parameters,
  policyActions,
}: Pick<Permitted, "parameters" | "policyActions">): string | undefined {
  for (const key of actionKeys) {
    if (key in parameters) {
      return `the parameter ${JSON.stringify(key)} is reserved for policy actions. Use policyActions, or rename the parameter`;
    }
    for (const action of policyActions?.[key] ?? []) {
      if (action.includes(",")) {
        return `the policy action ${JSON.stringify(action)} contains a comma. List each action separately`;
      }
    }
  }
  return undefined;
}
