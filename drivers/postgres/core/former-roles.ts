// Returns an access that was removed and restored to its stable role. The role's name derives from the first account of
// the access, and the restored one has another name if the access was renamed or its mode was changed in between.
import type { Succession } from "../../../provider/contracts/metadata";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { accountSettings } from "./account-parameters";
import { accessRolesOf, type AccessRole } from "./catalog";
import type { AccountRecord } from "./record";
import { heirName } from "./role-names";
import type { Server } from "./server";
import { textIn, type Session } from "./session";

/**
 * Finds the `roleKey` of a new account that replaces none. Returns `undefined` if its role derives from its own lineage.
 *
 * @throws DriverError `failed-precondition` if a new role could escape the row policy of a removed access.
 */
export async function findRoleKey(
  server: Server,
  session: Session,
  record: AccountRecord,
  succession: Succession | undefined,
): Promise<string | undefined> {
  const { mode, hasStableRole } = accountSettings(record.parameters);
  if (succession === undefined || !hasStableRole) return undefined;
  const roles = await accessRolesOf(session, record.driver, record.deployment);
  const keyAmong = (among: readonly AccessRole[], lineage: string) =>
    among.find((role) => role.record.takenBy === lineage)?.record.of ??
    (among.some(({ name }) => name === heirName("access", record, lineage)) ? lineage : undefined);
  const abandoned = roles.filter(({ hasLogin }) => !hasLogin);
  const former = new Set(
    succession.formerLineages?.split(",").flatMap((name) => keyAmong(abandoned, name) ?? []),
  );
  const key = keyAmong(roles, succession.lineage) ?? (former.size === 1 ? [...former][0] : undefined);
  const restricted = abandoned.filter(({ mayBeRestricted }) => mayBeRestricted);
  if (key === undefined && mode !== "admin" && restricted.length > 0)
    await server.connected(record.deployment, (inside) => requireNoRestriction(inside, restricted));
  return key === succession.lineage ? undefined : key;
}

/** Only a restrictive policy takes rows away. Without a permissive one, a new role sees fewer. */
async function requireNoRestriction(inside: Session, abandoned: readonly AccessRole[]): Promise<void> {
  for (const { name, record } of abandoned) {
    const [row] = await inside.query(
      `SELECT format('%I on %s', polname, polrelid::regclass) AS policy FROM pg_policy, unnest(polroles) AS role
        WHERE NOT polpermissive AND role <> 0 AND pg_has_role($1::name, role, 'USAGE') ORDER BY 1`,
      [name],
    );
    if (row === undefined) continue;
    throw new DriverError(
      "failed-precondition",
      `it would get a new role, but policy ${textIn(row, "policy")} restricts the role ${quote(name)} of a removed ` +
        `access, whose first login was ${quote(record.of)}`,
      {
        advice:
          "if this is that access, add its first name to the " +
          "component's aliases. If it is another one, take that role out of the policy, or drop the policy",
      },
    );
  }
}
