// A login that acts as an existing role can set that role's password. So its revoke ends a leak only if the role itself
// cannot log in. No update changes the role, so the update of a `trigger` fails once, with the SQL for the user.
import type { Account } from "../run/access-records";
import type { RunContext } from "../run/context";
import { CosiError, withCode } from "../util/errors";
import { openRoleText } from "./messages";
import { deferFailures } from "./pending-failure";

/** Asks the server about the role that a login acts as. Gives `undefined` if that role has no login and no session. */
export type FindOpenRole = () => Promise<{ readonly role: string; readonly sql: string } | undefined>;

/**
 * Call after the login that may have leaked has been revoked or kept, because nothing here may prevent a revoke.
 *
 * @param fails The caller is a delete, the last of which reports deferred failures.
 */
export async function reportOpenRole(
  ctx: RunContext,
  account: Account,
  find: FindOpenRole | undefined,
  { fails }: { readonly fails: boolean },
): Promise<void> {
  const warn = (text: string) => {
    ctx.log.warn("access", account.label, withCode("RoleCanLogIn", text));
  };
  const open = await find?.().catch((error: unknown) => {
    if (!(error instanceof CosiError)) throw error;
    warn(
      `Could not check that the role of the old login cannot log in. Run \`pulumi-cosi status\`. ${error.detail}`,
    );
    return undefined;
  });
  if (open === undefined) return;
  if (fails) await deferFailures(ctx, account, [{ code: "RoleCanLogIn", subject: open.role, sql: open.sql }]);
  else warn(openRoleText(open.role, open.sql));
}
