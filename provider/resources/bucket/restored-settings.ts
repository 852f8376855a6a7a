// Restores the settings that a second resource for the same bucket changed in a failed update (DATA-016). The revert
// only deletes that resource, because the first one is unchanged in the state.
import { toWire } from "../../contracts/extension/convert";
import { declaredFields } from "../../contracts/extension/declared";
import { sameSetting } from "../../contracts/extension/fields";
import type { Settings } from "../../contracts/extension/settings";
import type { RunContext } from "../../run/context";
import { errorText } from "../../util/error-text";
import { identifyBucket } from "../../run/resource-id";
import { isOwned, type BucketOutputs } from "./state";

/** Records how to write the settings of an unchanged bucket again. */
export function keepSettings(
  ctx: RunContext,
  olds: BucketOutputs,
  update: (olds: BucketOutputs) => Promise<unknown>,
): void {
  const { bucketId, settings } = olds;
  if (bucketId === null || settings === undefined) return;
  // An update writes every setting of a resource whose settings are not fully applied.
  const restore = () => update({ ...olds, __managedSettings: declaredFields(settings) });
  ctx.settingWriters.keep(bucketId, { resource: identifyBucket(olds).id, settings, restore });
}

/** Call before a resource is deleted. */
export async function restoreKeptSettings(ctx: RunContext, removed: BucketOutputs): Promise<void> {
  const bucketId = removed.bucketId ?? removed.name;
  for (const { settings, restore } of ctx.settingWriters.keptFor(bucketId)) {
    if (!mayHaveChanged(removed, settings)) continue;
    // The error carries the other resource's state.
    await restore().catch((error: unknown) => Promise.reject(new Error(errorText(error), { cause: error })));
    ctx.log.info(`Applied the settings that another resource declares for bucket ${bucketId}.`);
  }
}

function mayHaveChanged(removed: BucketOutputs, settings: Settings): boolean {
  const { name, settings: own = {}, __managedSettings: partial } = removed;
  return declaredFields(settings).some((field) => {
    // A repeated create turns `emptyOnDelete` off.
    const isWritten =
      (partial ?? declaredFields(own)).includes(field) || (field === "emptyOnDelete" && isOwned(removed));
    return (
      isWritten && (partial !== undefined || !sameSetting(field, toWire(own, name), toWire(settings, name)))
    );
  });
}
