import type { RunContext } from "./context";
import { isUnknown } from "../util/values";

/** Pulumi never encrypts resource ids, so a secret name that becomes one is exposed. */
export function warnOfPlainId(ctx: RunContext, kind: string, logicalName: string, properties: string): void {
  ctx.log.warn(
    kind,
    logicalName,
    `${properties} is marked as secret, but still appears in plain text in state and previews, because it is ` +
      `the resource id. Use a value that is not secret.`,
  );
}

/**
 * Warns that a previewed update may turn into a replacement, because an identifying input is unknown.
 *
 * @param given The identifying inputs by property name.
 */
export function warnOfUnknownIdentity(
  ctx: RunContext,
  kind: string,
  name: string,
  given: Readonly<Record<string, string | undefined>>,
): void {
  for (const [property, value] of Object.entries(given)) {
    if (!isUnknown(value)) continue;
    ctx.log.warn(
      kind,
      name,
      `${property} is not known yet. If it changes, the ${kind} and all its accesses are replaced and their ` +
        `keys revoked. This preview does not show that.`,
    );
  }
}
