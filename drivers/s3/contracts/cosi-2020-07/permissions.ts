import { DriverError } from "../../../common/driver-error";
import { quote } from "../../../common/text";
import type { AccessMode, Parameters } from "../../core/parameters";
import { NamedError } from "./error-names";

/** The request field `permissions`. */
type Permissions = ReadonlyMap<string, string>;

const ACCESS = "cosi.io/bucket-access";
const SERVICE_ACCOUNT = "cosi.io/service-account";

/** The supported policy actions and their permissions. */
const ACTIONS: Readonly<Record<string, readonly ("r" | "w")[]>> = {
  read: ["r"],
  write: ["w"],
  "*": ["r", "w"],
};

/**
 * Returns the access name, which identifies the account.
 *
 * @throws DriverError `invalid-argument` if it is missing.
 */
export function accessOf(permissions: Permissions): string {
  const access = permissions.get(ACCESS) ?? "";
  if (access === "") {
    throw new DriverError(
      "invalid-argument",
      `permissions: key "${ACCESS}" is required; it identifies the account`,
    );
  }
  return access;
}

/**
 * Converts `accessMode` or the policy actions to core parameters.
 *
 * @throws DriverError `invalid-argument` naming the key and reason; NamedError for a platform account, because this
 * driver only issues keys.
 */
export function accessParameters(permissions: Permissions): Parameters {
  if (permissions.has(SERVICE_ACCOUNT)) {
    throw new NamedError(
      "GRANT_INVALID_PRINCIPAL",
      `permissions: key "${SERVICE_ACCOUNT}": service accounts are not supported, only access keys`,
    );
  }
  const parameters = new Map([...permissions].filter(([key]) => !key.startsWith("cosi.io/")));
  const allowed = actionsOf(parameters, "allow");
  const denied = actionsOf(parameters, "deny");
  if (allowed === undefined && denied === undefined) return parameters;
  if (parameters.has("accessMode")) {
    throw new DriverError(
      "invalid-argument",
      'permissions: key "accessMode" cannot be combined with policy actions',
    );
  }
  const rights = (allowed ?? ["r", "w"]).filter((right) => denied?.includes(right) !== true);
  parameters.delete("allow");
  parameters.delete("deny");
  return parameters.set("accessMode", modeOf(rights));
}

function actionsOf(permissions: Permissions, key: "allow" | "deny"): ("r" | "w")[] | undefined {
  return permissions
    .get(key)
    ?.split(",")
    .flatMap((action) => {
      const rights = Object.hasOwn(ACTIONS, action) ? ACTIONS[action] : undefined;
      if (rights !== undefined) return rights;
      throw new DriverError(
        "invalid-argument",
        `permissions: key "${key}": action ${quote(action)} is not one of ${Object.keys(ACTIONS).join(", ")}`,
      );
    });
}

function modeOf(rights: readonly ("r" | "w")[]): AccessMode {
  const reads = rights.includes("r");
  const writes = rights.includes("w");
  if (reads) return writes ? "rw" : "ro";
  if (writes) return "wo";
  throw new DriverError("invalid-argument", "permissions: every allowed action is also denied");
}
