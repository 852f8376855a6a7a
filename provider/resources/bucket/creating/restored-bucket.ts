// Handles a resource that was renamed with an alias, removed with `Retain`, and is now declared again. The retained
// bucket's name was generated from the original logical name, so the resource would get a new, empty bucket instead.
// This file generates the bucket name for each alias, and asks the store whether that bucket exists (DATA-016).
import { ownerOf } from "../../../contracts/metadata";
import { contractTerms } from "../../../contracts/registry";
import type { RunContext } from "../../../run/context";
import { CosiError, errorDetail, withCode, step } from "../../../util/errors";
import {
  belowStack,
  childUrn,
  dynamicPrefix,
  isOwnComponentUrn,
  nameInputOf,
  splitUrn,
} from "../../../util/type-token";
import { askStore, scopeInAnyStore } from "../../store/store-presence";
import { requireRestorableSecret, secretNameInput } from "../../restored-secret";
import { computeBucketName } from "../planning/naming";
import type { BucketHistory, BucketInputs } from "../state";

/**
 * Call before a create. Rejects a resource that would start empty, although the store has the data of one of its
 * aliases.
 */
export async function requireRestorable(
  ctx: RunContext,
  inputs: BucketInputs,
  history: BucketHistory,
): Promise<void> {
  const { driver, name = "", logicalName, nameComputed, parent } = inputs;
  const { object } = contractTerms(driver);
  const formers = mayHaveLostName(ctx, inputs, history) ? formerInputsOf(ctx, inputs) : [];
  if (formers.length === 0) return requireRestorableSecret(ctx, history);

  // `isLeft` finds a retained bucket: the store has it, but the state does not. A bucket that is still in the state is
  // being replaced, or its rename is being reverted. The result is `undefined` if the state or the store cannot tell.
  const state = await ctx.state.read();
  const isLeft = async (id: string) => state && !state.hasId(id) && (await storeHas(ctx, inputs, id));
  const hasOwnName = await isLeft(name);
  if (nameComputed !== true)
    return requireRestorableSecret(ctx, history, { hasExisted: hasOwnName === true });
  // If a bucket with the resource's current generated name exists, the resource gets that bucket back and does not
  // start empty. The buckets of its aliases are then ignored.
  const returnsToOwn = hasOwnName === true || state?.hasId(name) === true;
  for (const former of returnsToOwn ? [] : formers) {
    const id = computeBucketName(former);
    const input = `${nameInputOf(parent)}: ${JSON.stringify(id)}`;
    const isFound = await isLeft(id);
    if (isFound === undefined) {
      const text = `starts empty. If it restores a removed ${object} that was created as "${former.logicalName}", set ${input}.`;
      ctx.log.warn(object, logicalName, withCode("NameRequired", text));
    } else if (isFound) {
      const renamesSecret = hasDefaultSecret(history) && former.logicalName !== logicalName;
      const secret = renamesSecret ? former.logicalName : undefined;
      throw new CosiError("NameRequired", [
        `The ${object} of "${logicalName}" was not created, because the store still has the one that it had before it ` +
          "was renamed and removed.",
        step(
          `To return to that data, set ${input}${secret === undefined ? "" : ` and ${secretNameInput(secret)}`}.`,
          { do: "restoreNames", resource: logicalName, bucket: id, secret },
        ),
        "To start empty, remove the aliases.",
      ]);
    }
  }
  return requireRestorableSecret(ctx, history);
}

/**
 * True if a rename could have changed the name of this resource's bucket or Secret: the resource has no state entry,
 * and one of those names is derived from its logical name. False for a new Driver, which has no earlier buckets.
 */
function mayHaveLostName(ctx: RunContext, inputs: BucketInputs, history: BucketHistory): boolean {
  const isFirst = history.stored === undefined && (inputs.objects ?? inputs.existingBucketId) === undefined;
  const hasDerivedName = inputs.nameComputed === true || hasDefaultSecret(history);
  return isFirst && hasDerivedName && !ctx.drivers.of(inputs.driver.seed).isNew;
}

function hasDefaultSecret({ options }: BucketHistory): boolean {
  return options.__secretTarget?.hasDefaultName === true;
}

/** The inputs that the resource would have had under each alias of its own, or of its parent. */
function formerInputsOf(ctx: RunContext, inputs: BucketInputs): BucketInputs[] {
  const { parent, logicalName, driver } = inputs;
  const isChild = isOwnComponentUrn(parent ?? "");
  const type = dynamicPrefix + contractTerms(driver).resource.replace(".", ":");
  const urn = isChild ? belowStack(parent ?? "") : childUrn(parent ?? "", type, logicalName);
  const { aliases = [], parentAliases = [] } = ctx.state.declared.get(urn) ?? {};
  const stack = parent?.slice(0, -belowStack(parent).length) ?? "";
  const parentsOf = (alias: string): (string | undefined)[] => {
    if (isChild) return [stack + alias];
    // An alias contains the type of its parent but not the name, so each parent that the resource may have had is
    // tried.
    const candidates = [undefined, parent, ...parentAliases.map((each) => stack + each)];
    return candidates.filter((each) => childUrn(each ?? "", type, splitUrn(alias)[1]) === alias);
  };
  const formers = aliases.flatMap((alias) =>
    parentsOf(alias).map((each) => {
      const former: BucketInputs = { ...inputs, logicalName: splitUrn(alias)[1], parent: each ?? "" };
      if (each === undefined) delete former.parent;
      return former;
    }),
  );
  return formers.filter((former) => former.logicalName !== logicalName || former.parent !== parent);
}

/** Whether the store has this bucket. `undefined` if the driver cannot tell. */
async function storeHas(
  ctx: RunContext,
  inputs: BucketInputs,
  bucketId: string,
): Promise<boolean | undefined> {
  const { driver, logicalName } = inputs;
  const subject = { driver, name: logicalName, bucketId };
  const finding = await scopeInAnyStore(ctx, subject);
  if (finding === undefined) return undefined;
  await askStore(ctx, { ...subject, askingOwner: ownerOf(driver) }, finding, "bucket").catch(
    (error: unknown) => {
      throw new CosiError(
        "NameRequired",
        `"${logicalName}" was not created, because it is unknown whether the store has data from before a rename. ` +
          `Fix the cause and update again, or remove its aliases. ${errorDetail(error)}`,
        { cause: error },
      );
    },
  );
  return finding.presence && finding.presence === "present";
}
