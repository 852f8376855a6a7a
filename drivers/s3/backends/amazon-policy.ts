import { GetPublicAccessBlockCommand, PutPublicAccessBlockCommand } from "@aws-sdk/client-s3";
import { allowsEveryone } from "../../../provider/contracts/extension/policy";
import { warnCaller } from "../../common/calls/call-warnings";
import { DriverError } from "../../common/driver-error";
import {
  type Accessor,
  type OpenBucket,
  getPolicy,
  putPolicy,
  settledTags,
} from "../core/settings/accessors";
import { unlessUnset } from "../core/settings/setting-refusal";
import { isRejection, kindOf, rejectionReason } from "../core/store-error";
import { TAG, withoutTag } from "../core/tags";
import { bucketArn } from "./access-policy";
import { retrying } from "./amazon-retry";

/** The two options of Block Public Access that concern policies. The two for ACLs are never changed. */
const POLICY_BLOCKS = ["BlockPublicPolicy", "RestrictPublicBuckets"] as const;

type Block = (typeof POLICY_BLOCKS)[number];

/**
 * Bucket policies on Amazon S3, where new buckets reject public ones. Only `publicRead` lifts that. The bucket's record
 * names the lifted blocks first, so any later process restores exactly those.
 */
export function amazonPolicy(partition: string): Accessor<string> {
  return {
    read: ({ s3, Bucket }) => getPolicy(s3, Bucket),
    async write(bucket, { policy, publicRead }) {
      const isPublic = allowsEveryone(policy);
      if (publicRead && isPublic) {
        // The caller does not know the partition.
        const objects = (name: string) => `"${bucketArn(bucket.Bucket, name)}/*"`;
        return publish(bucket, policy.replaceAll(objects("aws"), objects(partition)));
      }
      await retrying(isNewPrincipal, () => putPolicy(bucket.s3, bucket.Bucket, policy));
      if (!isPublic) await restoreBlocks(bucket);
    },
  };
}

async function publish(bucket: OpenBucket, policy: string): Promise<void> {
  const lifted = new Set<Block>();
  // A stale read can hide a block, so each attempt looks again.
  const attempt = async () => {
    let denial: unknown;
    const current = await readBlocks(bucket).catch((error: unknown) => {
      // An administrator may have lifted them, and earlier releases needed no such permission.
      if (kindOf(error) !== "permission-denied") throw error;
      denial = error;
      return undefined;
    });
    const blocks = POLICY_BLOCKS.filter((block) => current?.[block] === true);
    if (blocks.length > 0) {
      await recordLifted(bucket, blocks);
      for (const block of blocks) lifted.add(block);
      await writeBlocks(bucket, current, blocks, false);
    }
    await putPolicy(bucket.s3, bucket.Bucket, policy).catch((error: unknown) => {
      throw isBlocked(error) ? (denial ?? error) : error;
    });
  };
  try {
    await retrying((error) => isBlocked(error) || isNewPrincipal(error), attempt);
  } catch (error) {
    if (lifted.size > 0 && (isRejection(error) || rejectionReason(error) !== undefined))
      await restoreBlocks(bucket);
    if (!isBlocked(error)) throw error;
    throw new DriverError(
      "invalid-argument",
      'setting "publicRead": the account or its organization blocks public access, and the driver changes only ' +
        "the bucket's own Block Public Access; allow public policies there, or serve the objects through a CDN " +
        `or presigned URLs; the store returned ${String(error).replace(/\.$/, "")}`,
      { cause: error },
    );
  }
  if (lifted.size > 0)
    warnCaller(
      `publicRead turned off ${[...lifted].join(" and ")} for this bucket, until its policy is private again.`,
    );
}

async function recordLifted(bucket: OpenBucket, blocks: readonly Block[]): Promise<void> {
  const { backend, Bucket } = bucket;
  const tags = await settledTags(bucket);
  const all = POLICY_BLOCKS.filter(
    (block) => blocks.includes(block) || tags[TAG.liftedBlocks]?.includes(block),
  );
  await backend.buckets.setRecord(Bucket, { ...tags, [TAG.liftedBlocks]: all.join(" ") });
  // This waits until the store returns the record.
  await backend.buckets.recordOf(Bucket);
}

async function restoreBlocks(bucket: OpenBucket): Promise<void> {
  const tags = await settledTags(bucket);
  const blocks = POLICY_BLOCKS.filter((block) => tags[TAG.liftedBlocks]?.includes(block));
  if (blocks.length === 0) return;
  const current = await readBlocks(bucket);
  await writeBlocks(bucket, current, blocks, true).catch((error: unknown) => {
    // The same denial has kept the driver from lifting them.
    if (kindOf(error) !== "permission-denied" || blocks.some((block) => current?.[block] !== true))
      throw error;
  });
  await bucket.backend.buckets.setRecord(bucket.Bucket, withoutTag(tags, TAG.liftedBlocks));
}

async function readBlocks({ s3, Bucket }: OpenBucket) {
  return (await unlessUnset(s3.send(new GetPublicAccessBlockCommand({ Bucket }))))
    ?.PublicAccessBlockConfiguration;
}

async function writeBlocks(
  { s3, Bucket }: OpenBucket,
  current: object | undefined,
  blocks: readonly Block[],
  isOn: boolean,
): Promise<void> {
  const PublicAccessBlockConfiguration = {
    ...current,
    ...Object.fromEntries(blocks.map((block) => [block, isOn])),
  };
  await s3.send(new PutPublicAccessBlockCommand({ Bucket, PublicAccessBlockConfiguration }));
}

function isBlocked(error: unknown): boolean {
  return kindOf(error) === "permission-denied" && String(error).includes("BlockPublicPolicy");
}

function isNewPrincipal(error: unknown): boolean {
  return String(error).startsWith("MalformedPolicy: Invalid principal");
}
