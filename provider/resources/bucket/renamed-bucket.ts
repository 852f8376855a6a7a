import { contractTerms } from "../../contracts/registry";
import type { DriverReference } from "../../driver/reference";
import { stringAt } from "../../kubernetes/fields";
import type { RunContext } from "../../run/context";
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
  const entries = await ctx.state.resources();
  if (entries === undefined) {
    const text =
      `its keys are kept, because ${ctx.state.failure} and it may only have been renamed. ` +
      "If it was lost and created again, change rotation.trigger on its accesses.";
    ctx.log.warn(contractTerms(driver).object, name, text);
    return true;
  }
  const { logicalName = "", parent = "" } = ctx.records.ofDriver(driver, name).createdBy ?? {};
  const isCreator = (entry: unknown) => {
    const urnAt = (key: string) => belowStack(stringAt(entry, key) ?? "");
    // The plugin knows only the type of a parent, which "::" makes a URN.
    return (
      urnAt("urn") === childUrn(`${parent}::`, stringAt(entry, "type") ?? "", logicalName) ||
      ["urn", "parent"].some((key) => ctx.state.aliases.has(urnAt(key)))
    );
  };
  return entries.some(
    (entry) =>
      stringAt(entry, "id") === name &&
      stringAt(entry, "outputs", "driver", "seed") === driver.seed &&
      stringAt(entry, "outputs", "onDelete") !== null &&
      ["existingBucketId", "existingDeploymentId"].every((key) => !stringAt(entry, "outputs", key)) &&
      !isCreator(entry),
  );
}
