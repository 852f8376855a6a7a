// DATA-020: no resource starts with new data while the store has its retained data, unless the stack's configuration says so.
import type { ReleasedBucket } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { hashLength } from "../../contracts/fields/naming";
import { ownerOf } from "../../contracts/metadata";
import { formatOrigin, originOf, parseOrigin } from "../../contracts/origin";
import { isReleasedBy, resourceDigest } from "../../contracts/resumption";
import type { RunContext } from "../../run/context";
import { CosiError, step, type Message } from "../../util/errors";
import { moveRemovalCommand, thisStackOnly } from "../config/leave-data";
import { toResume, toStartEmpty, type DataChoice } from "../config/resume-data";
import { describeUrn, nameInputOf } from "../../util/type-token";
import { requireRestorableSecret } from "../restored-secret";
import { dataNoun } from "../../resources/bucket/checking/store-name";
import { computeBucketName, hasUniqueName } from "../../resources/bucket/planning/naming";
import { isKnownInState, programUrn } from "./resumed-name";
import {
  checked,
  type BucketHistory,
  type BucketInputs,
  type CheckedInputs,
} from "../../resources/bucket/state";
import { adoptionAdvice } from "./adoption-advice";
import { allowResumption, canResume, requireResumable } from "./resumption";
import { hasContents, isAccountedFor, keepsRecords, searchOwnName, searchStore } from "./retained-search";
import { warnOfUnreleased } from "./unreleased-data";

/** What the store has retained of one resource. */
interface Retained {
  /** The IDs of all its data, also of that which stops nothing. */
  readonly ids: readonly string[];
  /** The message of `DataLeftBehind`, if the create must not go on. */
  readonly stop?: Message | undefined;
}

/**
 * Call before a create. Only a resource that the state lacks asks the store.
 *
 * @throws CosiError `DataLeftBehind` if the resource would leave its retained data, `DataNotResumable` if its entry in
 * `cosi:resumeData` cannot be followed, or `NameRequired` if its Secret would come back under another name.
 */
export async function requireRetainedData(
  ctx: RunContext,
  inputs: BucketInputs,
  history: BucketHistory,
): Promise<void> {
  const bucket = checked(ctx, inputs);
  const { ids, stop } = await retainedBy(ctx, bucket, history);
  // A generated name starts with the name that the resource had at its create.
  const stem = (id: string) => id.slice(0, -hashLength);
  const isOfRenamed = (id: string) =>
    bucket.nameComputed === true ? stem(id) !== stem(computeBucketName(bucket)) : id === bucket.name;
  const hasExisted = bucket.objects === undefined && ids.some(isOfRenamed);
  await requireRestorableSecret(ctx, history, { hasExisted }).catch((error: unknown) => {
    if (stop === undefined || !(error instanceof CosiError)) throw error;
    // One error has both edits, so that one stop does not lead to another.
    throw new CosiError("DataLeftBehind", [stop, error.detail], { cause: error });
  });
  if (stop !== undefined) throw new CosiError("DataLeftBehind", stop);
}

async function retainedBy(ctx: RunContext, bucket: CheckedInputs, history: BucketHistory): Promise<Retained> {
  const urn = programUrn(history, history.inputs ?? bucket);
  const choice = ctx.choices.of(urn);
  if (choice === undefined || bucket.existingBucketId !== undefined || isKnownInState(history))
    return { ids: [] };
  const entry = await ctx.choices.entryOfNew(urn);
  if (entry !== undefined) {
    await requireResumable(ctx, bucket, entry);
    allowResumption(ctx, bucket, history);
    return { ids: [entry.id] };
  }
  if (choice.entry !== undefined || !(await keepsRecords(ctx, bucket))) return { ids: [] };
  // Reading the state starts the CLI, so `--replace` is recognized only where it would otherwise stop.
  const isReplaced = async () => (await ctx.choices.storedData(choice)).length > 0;
  const retained = await search(ctx, bucket, choice).catch(async (error: unknown): Promise<Retained> => {
    if (await isReplaced()) return { ids: [] };
    throw error;
  });
  return retained.ids.length > 0 && (await isReplaced()) ? { ids: [] } : retained;
}

async function search(ctx: RunContext, bucket: CheckedInputs, choice: DataChoice): Promise<Retained> {
  const { name, driver, objects } = bucket;
  const store = choice.startsEmpty === true ? undefined : await searchStore(ctx, bucket, choice);
  const isListed = store?.ids.has(name) === true;
  // A fixed name cannot start empty, so its record is read even if the search has passed over it.
  const isSkipped =
    store === undefined || store.ids.size === 0 || (isListed && ctx.moves.leaveData.has(name));
  const ofName = isSkipped && !hasUniqueName(bucket) ? await searchOwnName(ctx, bucket) : undefined;
  const released = [...(store?.released ?? []), ...(ofName?.released ?? [])];
  const own = released.filter(isOf(choice));
  const requested = own.find(({ bucketId }) => bucketId === name);
  if (requested !== undefined) {
    const isOwner = ["", ownerOf(driver, objects?.kubernetes.stackId)].includes(requested.owner);
    return isOwner || bucket.nameAsId === true
      ? { ids: [name] }
      : { ids: [name], stop: await nameRetained(ctx, bucket, choice, requested) };
  }
  // The create returns the data that has this name, or fails. It makes no new data.
  if (isListed) return { ids: released.some(({ bucketId }) => bucketId === name) ? [name] : [] };
  const unused: ReleasedBucket[] = [];
  for (const each of own) if (!(await isAccountedFor(ctx, each.bucketId))) unused.push(each);
  const left: ReleasedBucket[] = [];
  for (const each of unused) if (await hasContents(ctx, bucket, each.bucketId)) left.push(each);
  if (left.length === 0) await warnOfUnreleased(ctx, bucket, choice, store?.unreleased ?? []);
  return {
    ids: unused.map(({ bucketId }) => bucketId),
    stop: left.length === 0 ? undefined : wouldStartEmpty(ctx, bucket, choice, left),
  };
}

/** A record without a digest matches by its origin, whose values are shortened, and which has no type or parent. */
function isOf({ urns }: DataChoice): (record: ReleasedBucket) => boolean {
  const digests = urns.map(resourceDigest);
  const origins = urns.map((urn) => formatOrigin(originOf(urn)));
  const names = origins.map((origin) => parseOrigin(origin).name);
  return (record) =>
    isReleasedBy(record, digests, origins[0] ?? "") &&
    (record.resource !== "" || names.includes(parseOrigin(record.origin).name));
}

function wouldStartEmpty(
  ctx: RunContext,
  bucket: CheckedInputs,
  choice: DataChoice,
  left: readonly ReleasedBucket[],
): Message {
  const [urn = ""] = choice.urns;
  const noun = dataNoun(bucket.driver);
  const sorted = left.toSorted((one, other) => one.bucketId.localeCompare(other.bucketId));
  return [
    `${describeUrn(urn)} would start with a new, empty ${noun}, but the store has its retained ${noun}${left.length > 1 ? "s" : ""} ` +
      `${sorted.map(describeRecord).join(" and ")}.`,
    left.length > 1 ? "`pulumi-cosi inventory` shows when each was released." : "",
    sorted.map(({ bucketId }) => toReturn(ctx, bucket, urn, bucketId)),
    sorted.map(({ bucketId }) => toLeave(ctx, urn, bucketId)),
    toStartEmpty(ctx.state.stack),
  ];
}

/** The error for a fixed name whose record has the owner ID of an earlier deployment. */
async function nameRetained(
  ctx: RunContext,
  bucket: CheckedInputs,
  choice: DataChoice,
  record: ReleasedBucket,
): Promise<Message> {
  const [urn = ""] = choice.urns;
  const { name, driver } = bucket;
  const isAccepted = choice.startsEmpty === true || ctx.moves.leaveData.has(name);
  const wouldStopAgain = !isAccepted && (await hasContents(ctx, bucket, name));
  return [
    `${describeUrn(urn)} requests the name of its retained ${dataNoun(driver)} ${describeRecord(record)}, which an ` +
      "earlier deployment has released.",
    toReturn(ctx, bucket, urn, name),
    step(`To start empty instead, choose another ${nameInput(bucket)}.`, { do: "chooseName", of: "bucket" }),
    wouldStopAgain ? ["That leaves the data.", toLeave(ctx, urn, name)] : "",
  ];
}

function describeRecord({ bucketId, resource, origin }: ReleasedBucket): string {
  return resource === "" ? `${bucketId} (created as ${origin})` : bucketId;
}

function toReturn(ctx: RunContext, bucket: CheckedInputs, urn: string, id: string): Message {
  if (!canResume(bucket)) return `To return to ${id}, ${adoptionAdvice(ctx, bucket, id)}. ${thisStackOnly}`;
  const entry = { urn, id, stack: ctx.state.stack };
  // An entry cannot name data that the stack has left.
  const first = ctx.moves.leaveData.has(id)
    ? ` first run \`${moveRemovalCommand(entry.stack, id)}\`, and then`
    : "";
  if (hasUniqueName(bucket) || bucket.name === id) return toResume(entry, `To return to ${id},${first}`);
  // A resource that requests another name cannot follow the entry.
  const input = nameInput(bucket);
  const { text, actions } = toResume(
    entry,
    `To return to ${id}, use a generated name instead of ${input} in this stack, and`,
  );
  return step(text, { do: "remove", input }, ...actions);
}

function nameInput({ objects, parent }: CheckedInputs): string {
  return objects === undefined ? nameInputOf(parent) : "bucketName";
}

function toLeave({ moves }: RunContext, urn: string, id: string): Message {
  return moves.leaveData.advice(id, originOf(urn).name ?? "");
}
