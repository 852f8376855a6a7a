import type { Extra, Inspection, Unchecked } from "../../common/account-service";
import type { ExtraSearch } from "./backend";
import { isTemporary, isUnsupported, kindOf, reasonOf } from "./store-error";

/** Runs the searches of a user. One that fails is reported as unchecked, and does not hide the results of the others. */
export async function findExtras(
  searches: readonly ExtraSearch[],
  searchId: string,
): Promise<NonNullable<Inspection["extras"]>> {
  const found: Extra[] = [];
  const unchecked: Unchecked[] = [];
  for (const search of searches) {
    try {
      found.push(...(await search.find(searchId)));
    } catch (error) {
      unchecked.push(whyUnchecked(search, error));
    }
  }
  return { found, unchecked };
}

/** The store's own message for a denial names the user, which would print one cause once for each account. */
export function whyUnchecked(
  { subject, permission }: Pick<ExtraSearch, "subject" | "permission">,
  error: unknown,
): Unchecked {
  if (kindOf(error) === "permission-denied")
    return { reason: `the administrator may not list ${subject}; allow it ${permission}`, isPermanent: true };
  if (isUnsupported(error)) return { reason: `this store cannot list ${subject}`, isPermanent: true };
  return {
    reason: `the store did not list ${subject}: ${reasonOf(error)}`,
    isPermanent: !isTemporary(error),
  };
}
