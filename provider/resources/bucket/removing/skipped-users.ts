// `--target` and `--exclude` keep the other resources away from the provider. Only the state then shows that one of them
// uses the data which this run deletes (DATA-016).
import { decideDeletion, storedFacts } from "../../../deletion/decision";
import { gatherFacts } from "../../../deletion/facts";
import type { RunContext } from "../../../run/context";
import type { StoredData } from "../../../run/stored-data";
import { CosiError, step } from "../../../util/errors";
import { dataNoun } from "../checking/store-name";
import type { BucketOutputs } from "../state";

/** @throws CosiError `OwnershipUnclear` if this run would delete data that a resource which it skips may use. */
export async function rejectSkippedUser(ctx: RunContext, outputs: BucketOutputs): Promise<void> {
  const { bucketId, driver } = outputs;
  const facts = gatherFacts(ctx, { stored: outputs, bucket: outputs }, { inUse: "unknown" });
  if (bucketId === null || decideDeletion(facts).action !== "reject") return;
  const option = await ctx.state.skippingOption();
  if (option === undefined) return;
  const noun = dataNoun(driver);
  const kept = `The ${noun} ${bucketId} was not deleted`;
  const runAll = step(`Run \`pulumi up\` without ${option}.`, { do: "updateAll" });
  const state = await ctx.state.readUnconfirmed();
  if (state?.usesDriver(driver.seed) !== true) {
    throw new CosiError("OwnershipUnclear", [
      `${kept}: a resource that ${option} skips may use it. That could not be checked, because ${ctx.state.failure}.`,
      runAll,
    ]);
  }
  // Under another Driver, only an adopter can have the same data. An equal ID is otherwise that of another store.
  const isSame = ({ id, seed, stored }: StoredData) =>
    id === bucketId && (seed === driver.seed || storedFacts(stored).adopted === true);
  const isSkipped = ({ entry }: StoredData) => entry !== null && !ctx.steps.hasSeen(entry);
  const user = state.data().all().filter(isSame).find(isSkipped);
  if (user === undefined) return;
  throw new CosiError("OwnershipUnclear", [
    `${kept}: "${user.urn}" uses it too, and ${option} may skip that resource.`,
    runAll,
    `A full update retains the ${noun} while a resource uses it. To delete it, first remove that resource.`,
  ]);
}
