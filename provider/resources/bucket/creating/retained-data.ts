// After `destroy`, the next `up` generates new bucket names, so a resource gets a new, empty bucket instead of its
// retained one. Users would think that the data is lost, so this file finds the retained bucket and names it in a
// warning.
import { extensionClient } from "../../../contracts/extension/client";
import { computedName, hashLength } from "../../../contracts/fields/naming";
import { formatOrigin, isSameStack, parseOrigin, type Origin } from "../../../contracts/origin";
import { propertyName } from "../../../contracts/registry";
import type { RunContext } from "../../../run/context";
import { RetainedSearch } from "../../../run/retained-search";
import { withCode } from "../../../util/errors";
import { belowStack, childUrn, dynamicPrefix, splitUrn } from "../../../util/type-token";
import { isRecord } from "../../../util/values";
import { connect } from "../../driver/driver-reference";
import { hasUniqueName } from "../planning/naming";
import { checked, type BucketInputs, type BucketOutputs, type CheckedInputs } from "../state";
import { dataNoun } from "../checking/store-name";
import { targetOf } from "../target";

/** The time limit for the search for retained buckets. It is short, because the search only produces a warning. */
const limitSeconds = 10;

/**
 * Warns if a Driver that is new in this update has created a bucket with a generated name, and the store has a retained
 * bucket that the same project, stack and resource name, or an alias of that name, created. Call it after the create. It never fails.
 *
 * @param created The outputs of the create. Only a driver that reports its store keeps ownership records.
 */
export async function warnOfRetainedData(
  ctx: RunContext,
  inputs: BucketInputs,
  created: BucketOutputs | undefined,
  declared: Origin | undefined,
): Promise<void> {
  const bucket = checked(ctx, inputs);
  const isGenerated = bucket.existingBucketId === undefined && hasUniqueName(bucket);
  const isFirstUpdate = ctx.drivers.of(bucket.driver.seed).isNew === true;
  if (!isGenerated || !isFirstUpdate || created?.__store === undefined || !isRecord(declared)) return;
  // The store's ownership records hold a shortened origin. Formatting and parsing shortens this resource's origin in
  // the same way, so that the two can be compared.
  const origin = parseOrigin(formatOrigin({ namespace: bucket.objects?.claim?.namespace, ...declared }));
  // A failed search is ignored: it needs a permission that a create does not, and an older driver lacks its calls.
  const retained = await retainedBy(ctx, bucket, origin, aliasNames(ctx, bucket)).catch(() => []);
  if (retained.length === 0) return;
  ctx.log.warn(
    dataNoun(bucket.driver),
    bucket.name,
    withCode("RetainedData", message(ctx, bucket, origin, retained)),
  );
}

interface Retained {
  readonly id: string;
  readonly origin: Origin;
}

/** The names in the aliases of the resource that the program declares: the bucket's component, or the bucket itself. */
function aliasNames({ state }: RunContext, { parent = "", logicalName }: CheckedInputs): string[] {
  const own = ["Bucket", "Deployment"].map((type) =>
    childUrn(parent, `${dynamicPrefix}cosi:${type}`, logicalName),
  );
  const aliases = [belowStack(parent), ...own].flatMap((urn) => state.declared.get(urn)?.aliases ?? []);
  return aliases.map((urn) => splitUrn(urn)[1]);
}

async function retainedBy(
  ctx: RunContext,
  bucket: CheckedInputs,
  own: Origin,
  aliases: readonly string[],
): Promise<Retained[]> {
  const { name, driver, objects } = bucket;
  const connection = connect(ctx, driver);
  const search =
    ctx.retainedSearches.get(connection) ??
    new RetainedSearch(extensionClient(connection, { ...targetOf(ctx, bucket, name), limitSeconds }));
  ctx.retainedSearches.set(connection, search);
  // A claim's bucket has the claim's UID in its name, and any other one the resource's name.
  const found = await Promise.all(
    objects?.claim
      ? [search.namedLike(name, name.slice(0, name.indexOf(objects.claim.uid)))]
      : [name, ...aliases.map((alias) => computedName("", alias, null))].map((like) =>
          search.namedLike(like, like.slice(0, -hashLength)),
        ),
  );
  const names = [own.name, ...aliases.map((alias) => parseOrigin(formatOrigin({ name: alias })).name)];
  return [...new Set(found.flat())]
    .map(({ bucketId, origin }) => ({ id: bucketId, origin: parseOrigin(origin) }))
    .filter(({ origin }) => isSameStack(origin, own) && names.includes(origin.name))
    .sort((one, other) => one.id.localeCompare(other.id));
}

function message(ctx: RunContext, bucket: CheckedInputs, own: Origin, retained: readonly Retained[]): string {
  const noun = dataNoun(bucket.driver);
  // Components under different parents can have one name, so a bucket from another namespace may have other data.
  const ids = retained.map(({ id, origin: { namespace = own.namespace } }) =>
    namespace === own.namespace ? id : `${id} (for the namespace ${namespace ?? ""})`,
  );
  const [found, id] =
    retained.length === 1
      ? [`An earlier deployment of this stack retained the ${noun}`, retained[0]?.id ?? ""]
      : [`Earlier deployments of this stack retained the ${noun}s`, "<one of them>"];
  const edit = adoptionAdvice(ctx, bucket, id);
  return `It is new and empty. ${found} ${ids.join(", ")}. To return to that data, ${edit}. Then run pulumi up.`;
}

/** The edit with which a resource like this one adopts existing data. */
export function adoptionAdvice(
  ctx: RunContext,
  bucket: CheckedInputs & Partial<BucketOutputs>,
  id: string,
): string {
  const input = propertyName(bucket.driver, "existingBucketId");
  const name = bucket.bucketId === id ? bucket.name : id;
  return targetOf(ctx, bucket, id).advice?.adoption?.(id, name) ?? `set ${input}: ${JSON.stringify(id)}`;
}
