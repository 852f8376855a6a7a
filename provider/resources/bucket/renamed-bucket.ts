import { contractTerms } from "../../contracts/registry";
import type { DriverReference } from "../../driver/reference";
import type { RunContext } from "../../run/context";
import type { StoredPosition } from "../../run/stack-state";
import { belowStack, childUrn } from "../../util/type-token";

/**
 * True if this run's create only gave an existing bucket to a resource with another name. Its keys keep their rights. A
 * retry has no such create, so it would abandon a rotation that this run had started (DATA-016).
 *
 * Also true, with a warning, if the state is unknown, which is no reason to revoke a key.
 */
export async function isBucketRenamed(
  ctx: RunContext,
  driver: DriverReference,
  name: string,
): Promise<boolean> {
  const state = await ctx.state.read();
  if (state === undefined) {
    const text =
      `its keys are kept, because ${ctx.state.failure} and it may only have been renamed. ` +
      "If it was lost and created again, change rotation.trigger on its accesses.";
    ctx.log.warn(contractTerms(driver).object, name, text);
    return true;
  }
  const { logicalName = "", parent = "" } = ctx.records.bucketByName(driver, name).createdBy ?? {};
  const isThisRunsCreator = (entry: StoredPosition) =>
    // The plugin knows only the type of a parent, which "::" makes a URN.
    belowStack(entry.urn) === childUrn(`${parent}::`, entry.type, logicalName) ||
    [entry.urn, entry.parent].some((urn) => ctx.state.aliases.has(belowStack(urn)));
  return !state.creatorsOfBucket(name, driver.seed).every(isThisRunsCreator);
}
