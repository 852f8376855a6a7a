import * as pulumi from "@pulumi/pulumi";
import { type ArgsOf, partialFailure, objectProvider } from "../../lifecycle/object-provider";
import type { FailedResourceError } from "../../pulumi/failed";
import { DynamicResource } from "../../pulumi/resource";
import { isUnknown, sameValue } from "../../util/values";
import type { KubernetesClient } from "../../kubernetes/client";
import { identityChanges, isRecreated } from "../../kubernetes/identity";
import { isRejection } from "../../kubernetes/kubernetes-error";
import { changeObject, changeMetadata, missingObject, getRequired } from "../../kubernetes/metadata";
import { objectNameProblem } from "../../kubernetes/names";
import {
  describe,
  pathOf,
  secretKind,
  type KubernetesObject,
  type ObjectIdentity,
} from "../../kubernetes/object";
import { isOwnedByUid } from "../../kubernetes/ownership";
import { diffResult } from "../../kubernetes/recorded";
import { isOwnerlessCopy, relinkOwner } from "../../kubernetes/relink";
import { requireNotReassigned } from "../../kubernetes/foreign-object";
import { type ModelInputs, type WithDrift, modelKeys, storedOutputs } from "../cosi-proposals/state";
import { copyDrift, copySecret, removeCopyOf, type SecretCopy } from "./app-secret";
import { isOwn, requireNotRevoked, requireOwn } from "./content-object";
import { kindsOfModel, type Kinds } from "./kinds";
import { readBucket, readContent } from "./records";
import type { SecretReference } from "./specs";
import { writeStatus } from "./status";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

interface BindingInputs extends ModelInputs {
  /** Name of the BucketContent. */
  content: string;
  bucket: ObjectIdentity;
  secretName: string;
  annotations?: Record<string, string>;
  secretTimeoutSeconds?: number | null;
  source: SecretReference;
  /** Changes with the source's credentials. Without it, only a refresh detects a change. */
  revision?: string | null;
  provisioner?: string | null;
}

interface BindingOutputs extends BindingInputs, WithDrift {
  /** Previous names of the Secret whose deletion is unconfirmed. */
  earlierSecretNames?: string[] | null;
}

/**
 * The last step of a Bucket: copies the source Secret for the workload, links Bucket and BucketContent, and sets
 * both to `Bound`. It is deleted first and then sets the `Deleting` condition. Its state contains no credentials.
 *
 * Source: COSI proposal of 2020-02-27, Create Bucket (Greenfield), steps 10 and 11; Static Buckets, steps 7 and 8.
 */
export class BucketBinding extends DynamicResource {
  declare readonly secretName: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/cosi20200227:BucketBinding";

  constructor(name: string, args: ArgsOf<BindingInputs>, opts?: pulumi.CustomResourceOptions) {
    const file = "models/cosi-2020-02/bucket-binding";
    const options = pulumi.mergeOptions({ deleteBeforeReplace: true }, opts);
    super("cosi/cosi20200227", "BucketBinding", file, name, args, options);
  }
}

const inputKeys = [
  ...modelKeys,
  "content",
  "bucket",
  "secretName",
  "annotations",
  "secretTimeoutSeconds",
  "source",
  "revision",
  "provisioner",
] as const;

export function createProvider(ctx: RunContext) {
  return objectProvider<BindingInputs, BindingOutputs>(ctx, {
    type: "BucketBinding",
    inputKeys,
    references: ["bucket"],

    check(_olds, news, failures) {
      failures.validate("secretName", news.secretName, objectNameProblem);
      return news;
    },

    diff(_id, olds, news) {
      const replaces = identityChanges(olds, news, ["content", "bucket"]);
      // Later ownership checks use the stored owner.
      const keys = ["owner", "secretName", "annotations", "source", "revision"] as const;
      const isChanged =
        isRecreated(olds.bucket, news.bucket) ||
        keys.some((key) => isUnknown(news[key]) || !sameValue(olds[key], news[key]));
      return diffResult(olds, news, replaces, isChanged);
    },

    async create(inputs) {
      return { id: pathOf(inputs.bucket), outs: await write(ctx, inputs) };
    },

    async update(_id, olds, news) {
      const names = [...(olds.earlierSecretNames ?? []), olds.secretName];
      const earlier = [...new Set(names)].filter((name) => name !== news.secretName);
      if (isRecreated(olds.bucket, news.bucket)) await relinkSecrets(ctx, olds, news, names);
      await removeOldAnnotations(ctx, olds, news);
      const outs = await write(ctx, news, earlier);
      await deleteOldSecrets(ctx, news, earlier);
      return { outs };
    },

    async refresh(props) {
      const client = await ctx.clusters.connect(props.kubernetes ?? {});
      const drift = await driftOf(ctx, client, kindsOfModel(props.model), props);
      return outputsOf({ ...props, drift });
    },

    async delete(_id, props) {
      const kinds = kindsOfModel(props.model);
      const client = await ctx.clusters.connect(props.kubernetes ?? {});
      const { bucket } = props;
      // This is the first resource to be deleted, so stop here if another stack has adopted the Bucket.
      const live = await client.get(kinds.bucket, bucket);
      requireNotReassigned(ctx.identity, kinds.bucket, bucket, live, bucket.uid, props);
      await writeStatus(client, kinds.bucket, bucket, { isDeleting: true });
      await writeStatus(client, kinds.bucketContent, { name: props.content }, (object) =>
        isOwn(props.bucket, readContent(object)) ? { isDeleting: true } : undefined,
      );
      for (const secretName of [props.secretName, ...(props.earlierSecretNames ?? [])]) {
        await deleteOwnedCopy(ctx, client, { ...props, secretName });
      }
    },
  });
}

export const provider = createProvider(processContext);

/** Points the Secrets that outlived the Bucket at the recreated Bucket. */
async function relinkSecrets(
  ctx: RunContext,
  olds: BindingOutputs,
  news: BindingInputs,
  names: readonly string[],
): Promise<void> {
  const client = await ctx.clusters.connect(news.kubernetes ?? {});
  const owner = { ...kindsOfModel(news.model).bucket, ...news.bucket };
  const source = await client.get(secretKind, news.source);
  const isOwned = (secret: KubernetesObject): boolean =>
    isOwnedByUid(secret, olds.bucket.uid) ||
    (source !== undefined && source.metadata.uid !== secret.metadata.uid && isOwnerlessCopy(secret, source));
  for (const name of names) {
    await relinkOwner(client, secretKind, { namespace: owner.namespace, name }, owner, isOwned);
  }
}

async function removeOldAnnotations(
  ctx: RunContext,
  olds: BindingInputs,
  news: BindingInputs,
): Promise<void> {
  const removed = Object.keys(olds.annotations ?? {}).filter((key) => news.annotations?.[key] === undefined);
  if (removed.length === 0) return;
  const annotations = Object.fromEntries(removed.map((key) => [key, null]));
  const client = await ctx.clusters.connect(news.kubernetes ?? {});
  await changeMetadata(client, secretKind, copyOf(news).copy, (secret) =>
    isOwnedByUid(secret, news.bucket.uid) ? { annotations } : undefined,
  );
}

function copyOf(inputs: BindingInputs): SecretCopy {
  const { source, bucket, secretName, secretTimeoutSeconds = null, provisioner = null } = inputs;
  const copy = { namespace: bucket.namespace, name: secretName };
  return {
    source,
    copy,
    bucket,
    provisioner,
    annotations: inputs.annotations,
    timeoutSeconds: secretTimeoutSeconds,
  };
}

/** @param earlierSecretNames Stored on failure, so that a later run deletes those Secrets. */
async function write(
  ctx: RunContext,
  inputs: BindingInputs,
  earlierSecretNames: string[] = [],
): Promise<BindingOutputs> {
  const kinds = kindsOfModel(inputs.model);
  const client = await ctx.clusters.connect(inputs.kubernetes ?? {});
  let isCopied = false;
  try {
    const found = await client.get(kinds.bucketContent, { name: inputs.content });
    if (found !== undefined) requireNotRevoked(kinds, inputs.bucket, found);
    await copySecret(ctx, client, kinds, copyOf(inputs));
    isCopied = true;
    await bind(client, kinds, inputs);
  } catch (error) {
    if (!isCopied && isRejection(error) && earlierSecretNames.length === 0) throw error;
    // The Secret may exist.
    throw bindingFailure({ ...inputs, drift: ["not bound completely"], earlierSecretNames }, error);
  }
  return outputsOf({ ...inputs, drift: [] });
}

/** K02-071: the Bucket and its BucketContent refer to each other first, and only then become `Bound`. */
async function bind(client: KubernetesClient, kinds: Kinds, inputs: BindingInputs): Promise<void> {
  const { bucket, content: name } = inputs;
  const found = await getRequired(client, kinds.bucket, bucket);
  await writeStatus(client, kinds.bucket, bucket, { bucketContentName: name });
  const bound = await changeObject(client, kinds.bucketContent, { name }, (object) => {
    const { bucketRef } = requireOwn(kinds, bucket, object);
    // Keep the resourceVersion from the time of binding.
    if (bucketRef["uuid"] === bucket.uid && bucketRef["resourceVersion"] !== undefined) return undefined;
    const { resourceVersion = "" } = found.metadata;
    const { namespace, name: bucketName, uid } = bucket;
    return { spec: { bucketRef: { name: bucketName, namespace, uuid: uid, resourceVersion } } };
  });
  if (bound === undefined) throw missingObject(kinds.bucketContent, { name });
  const message = `bound to ${describe(kinds.bucket, bucket)}`;
  await writeStatus(client, kinds.bucketContent, { name }, { phase: "Bound", message, isDeleting: false });
  await writeStatus(client, kinds.bucket, bucket, { phase: "Bound", isDeleting: false });
}

/** K02-029: runs after the new Secret is written. */
async function deleteOldSecrets(
  ctx: RunContext,
  news: BindingInputs,
  earlierSecretNames: string[],
): Promise<void> {
  const client = await ctx.clusters.connect(news.kubernetes ?? {});
  for (const secretName of earlierSecretNames) {
    try {
      await deleteOwnedCopy(ctx, client, { ...news, secretName });
    } catch (error) {
      throw bindingFailure({ ...news, drift: ["the old Secret still exists"], earlierSecretNames }, error);
    }
  }
}

async function deleteOwnedCopy(
  ctx: RunContext,
  client: KubernetesClient,
  props: BindingInputs,
): Promise<void> {
  const { copy, bucket } = copyOf(props);
  if (await removeCopyOf(client, copy, bucket)) return;
  ctx.log.warn("Secret", pathOf(copy), "is not owned by this stack and was not deleted");
}

function bindingFailure(outputs: BindingOutputs, error: unknown): FailedResourceError {
  return partialFailure(pathOf(outputs.bucket), outputs, outputsOf(outputs), error);
}

async function driftOf(
  ctx: RunContext,
  client: KubernetesClient,
  kinds: Kinds,
  props: BindingOutputs,
): Promise<string[]> {
  const { bucket, content: name } = props;
  const drift = await copyDrift(client, kinds, copyOf(props));
  for (const difference of drift) ctx.log.warn("Bucket", pathOf(bucket), difference);
  const object = await client.get(kinds.bucket, bucket);
  if (object?.metadata.uid === bucket.uid) {
    const { phase, bucketContentName, isDeleting } = readBucket(object);
    if (phase !== "Bound") drift.push(`Bucket's phase is ${JSON.stringify(phase)}`);
    if (bucketContentName !== name)
      drift.push(`Bucket's bucketContentName is ${JSON.stringify(bucketContentName)}`);
    if (isDeleting) drift.push("Bucket's condition Deleting is True");
  }
  const found = await client.get(kinds.bucketContent, { name });
  if (found === undefined) return [...drift, "BucketContent is missing"];
  const content = readContent(found);
  if (content.phase !== "Bound") drift.push(`BucketContent's phase is ${JSON.stringify(content.phase)}`);
  if (content.bucketRef["uuid"] !== bucket.uid)
    drift.push("BucketContent's bucketRef does not name the Bucket");
  return drift;
}

function outputsOf(outputs: BindingOutputs): BindingOutputs {
  return storedOutputs(outputs, inputKeys, {
    annotations: outputs.annotations,
    earlierSecretNames: outputs.earlierSecretNames ?? [],
  });
}
