import type { RunContext } from "./context";
import { isUnknown } from "../util/values";

/** Warns of a name that a program marks as secret: it is the id of its resource, which Pulumi shows and keeps as it is. */
export function warnOfPlainId(ctx: RunContext, kind: string, logicalName: string, properties: string): void {
  ctx.log.warn(
    kind,
    logicalName,
    `${properties} is marked as secret, but still appears in plain text in state and previews, as it is the id of the ` +
      "resource: give one that need not be secret",
  );
}

/**
 * Says in a preview that it cannot tell whether a resource stays. What names it comes from another resource that will be
 * updated: most often it is the same again, so a preview shows an update, and nothing of what a replacement would end.
 *
 * @param kind `bucket`.
 * @param name What the state has.
 * @param given What the program gives, by the property that names it.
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
      `${property} is not known yet: if it turns out to be another one, the ${kind} is replaced along with every access to ` +
        "it, whose keys end; this preview does not show that",
    );
  }
}
