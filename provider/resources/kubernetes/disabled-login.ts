// A move into `existingDatabase` ends with NOLOGIN for the role. The backup of the adopted Secret still has that role's
// login, so restoring it would lock the application out.
import { backupOf } from "../../kubernetes/adoption";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, secretKind, type KubernetesObject } from "../../kubernetes/object";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { inspectExistingRole, type ExistingRole } from "../deployment/existing-database";

type Entries = Readonly<Record<string, string>>;

/**
 * Call before a removal restores the backup of an adopted Secret.
 *
 * @param written The component's entries.
 * @param saved The entries of the backup.
 * @throws RejectedError if that restores the login of the role, and the role cannot log in or that is unknown.
 */
export async function requireRestorableLogin(
  ctx: RunContext,
  secret: KubernetesObject,
  existing: ExistingRole,
  { written, saved }: { readonly written: Entries; readonly saved: Entries },
): Promise<void> {
  const { role } = existing;
  if (!restoresLoginOf(role, written, saved)) return;
  const [own, backup] = [secret.metadata, backupOf(secret)].map((one) => describe(secretKind, one));
  const unused = `If no application needs that login, delete ${backup} instead.`;
  const found = await inspectExistingRole(ctx, existing).catch((error: unknown) => {
    if (!(error instanceof CosiError)) throw error;
    const text = `${own} was not restored, because it is unknown whether the role ${role} can log in.`;
    throw new CosiError("RoleDisabled", [text, unused, error.detail], { cause: error });
  });
  if (!found.roleExists || !found.databaseExists || found.roleCanLogin) return;
  throw new RejectedError("RoleDisabled", [
    `${own} was not restored, because its earlier login is the role ${role}, which cannot log in.`,
    `Give the role a new password, because the component's logins could change the old one. Put it in ${backup},`,
    `from which the removal restores the values. Then run \`${found.enableSql}\`, and repeat the command.`,
    unused,
  ]);
}

/**
 * False if the backup has no credentials, or names another user. The role often has the name of its database, so an
 * entry names it as the user only if it has that word more often than the component's value does.
 */
export function restoresLoginOf(role: string, written: Entries, saved: Entries): boolean {
  const overwrittenWith = (part: string | undefined) =>
    Object.entries(written).flatMap(([key, value]) => {
      const earlier = saved[key];
      return part && earlier !== undefined && value.includes(part) ? [{ value, earlier }] : [];
    });
  const withUser = overwrittenWith(written["PGUSER"]);
  if (withUser.length === 0) return overwrittenWith(written["PGPASSWORD"]).length > 0;
  const spellings = [role, encodeURIComponent(role)].map((one) => RegExp.escape(one)).join("|");
  const count = (text: string) =>
    text.match(new RegExp(`(?<![\\w.-])(?:${spellings})(?![\\w.-])`, "g"))?.length ?? 0;
  return withUser.some(({ value, earlier }) => count(earlier) > count(value));
}
