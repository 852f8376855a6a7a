import type { KubernetesClient } from "../../kubernetes/client";
import { addFinalizers, removeFinalizers, finalizerDrift } from "../../kubernetes/finalizers";
import {
  ownedBy,
  requireNameAvailable,
  requireOwnedForDelete,
  getOwnedObject,
} from "../../kubernetes/foreign-object";
import { identityChanges, isRecreated, keepResource, keepUid } from "../../kubernetes/identity";
import { isRejection, RejectedError } from "../../kubernetes/kubernetes-error";
import { requireNotTerminating } from "../../kubernetes/metadata";
import { describe, type KubernetesObject } from "../../kubernetes/object";
import { diffResult, refreshed, requireRecorded } from "../../kubernetes/recorded";
import { keepTarget } from "../../kubernetes/target";
import { warnIfClassChanged } from "../../lifecycle/class-edits";
import { blockedDeletion, warnIfTerminating } from "../../lifecycle/terminating";
import { CheckFailures } from "../../pulumi/check-failures";
import { FailedResourceError } from "../../pulumi/failed";
import type { CompleteProvider } from "../../pulumi/hosted";
import type { RunContext } from "../../run/context";
import { errorText } from "../../util/error-text";
import { isRecord, isUnknown, sameValue } from "../../util/values";
import {
  bindingInputKeys,
  bindingOutputs,
  classSnapshot,
  isStatic,
  type BindingInputs,
  type BindingOutputs,
} from "./binding-state";
import { bucketObjectDrift, deleteBucketObject, writeBucketObject } from "./bucket-object";
import { requireNoForeignAccess } from "./claim-accesses";
import type { ClaimedApi } from "./claimed-api";
import { clearReservation, requireBindable, reserveBucket } from "./static-binding";
import { bucketStatus, claimStatus, claimStatusFields } from "./status";

/**
 * The model-specific part of a binding.
 *
 * @typeParam Own The model's additional inputs.
 */
export interface BindingKind<Own> {
  /** Type name of the resource. */
  readonly resource: string;
  readonly ownKeys: readonly (keyof Own & string)[];
  /** Selects the additional inputs. */
  readonly own: (inputs: Own) => Own;
  readonly apiOf: (inputs: Own) => ClaimedApi;
  /** Names the Bucket object of a new claim. */
  readonly bucketNameOf: (inputs: Own, claimUid: string, className: string) => string;
  /** Validates the additional inputs of a claim that has a class. */
  readonly validate?: (failures: CheckFailures, inputs: Own, className: string) => void;
}

/**
 * The provider that binds a claim to its Bucket object. It adds the claim's finalizer, stores a copy of the class
 * and creates the Bucket object, unless that is static. It is deleted after the bucket.
 *
 * The resource id is the Bucket object's name, which is also sent to the driver. Unlike an output, an id is known
 * in the preview of an update.
 */
export function bindingProvider<Own extends object>(
  ctx: RunContext,
  kind: BindingKind<Own>,
): CompleteProvider<BindingInputs & Own, BindingOutputs & Own> {
  type Inputs = BindingInputs & Own;
  type Outputs = BindingOutputs & Own;

  const outputsOf = (outputs: Outputs): Outputs => ({ ...bindingOutputs(outputs), ...kind.own(outputs) });

  /** Chooses the Bucket object and verifies that the claim may use it. */
  async function resolveBucketName(
    client: KubernetesClient,
    inputs: Inputs,
    claim: KubernetesObject,
  ): Promise<string> {
    const api = kind.apiOf(inputs);
    if (isStatic(inputs)) {
      const bucket = await requireBindable(ctx, client, api, inputs.existingBucketName, inputs.claim);
      if (!bucketStatus(api, bucket).ready) {
        throw new RejectedError(
          "BucketNotReady",
          `${describe(api.kinds.bucket, bucket.metadata)} is not ready (status.${api.fields.ready}). Run \`pulumi ` +
            "up --refresh` in the stack that owns it.",
        );
      }
      return inputs.existingBucketName;
    }
    const name = recordedBucketName(inputs, claim);
    await requireNameAvailable(ctx.identity, client, api.kinds.bucket, { name }, [inputs]);
    return name;
  }

  /** OS1-031: a claim keeps the Bucket that its status names. */
  function recordedBucketName(inputs: Inputs, claim: KubernetesObject): string {
    if (isStatic(inputs)) return inputs.existingBucketName;
    const recorded = claimStatus(kind.apiOf(inputs), claim).bucketName;
    return recorded === ""
      ? kind.bucketNameOf(inputs, inputs.claim.uid, inputs.bucketClass?.name ?? "")
      : recorded;
  }

  /** @returns The UID of the Bucket object, or `null` if it is static. */
  async function writeBucket(
    client: KubernetesClient,
    name: string,
    writers: readonly [Inputs, ...Inputs[]],
    uid?: string | null,
  ): Promise<string | null> {
    const [inputs] = writers;
    return isStatic(inputs) ? null : writeBucketObject(ctx, client, kind.apiOf(inputs), name, writers, uid);
  }

  async function bucketDrift(client: KubernetesClient, props: Outputs): Promise<string[]> {
    if (isStatic(props)) return [];
    const api = kind.apiOf(props);
    return bucketObjectDrift(api, await client.get(api.kinds.bucket, { name: props.bucketName }), props);
  }

  /** Keeps a failed binding in the state, so that its delete removes the finalizer. */
  function partialFailure(
    inputs: Inputs,
    bucketName: string,
    message: string,
    cause?: unknown,
  ): FailedResourceError {
    const properties: Record<string, unknown> = {};
    Object.assign(properties, inputs, outputsOf({ ...inputs, bucketName, drift: ["not bound"] }));
    return new FailedResourceError(message, bucketName, properties, { cause });
  }

  return {
    configure: ctx.clusters.configure,

    check(olds, news) {
      const failures = new CheckFailures();
      const { bucketClass, protectData } = news;
      ctx.dataProtection.set(olds.claim, protectData);

      warnIfClassChanged(ctx, kind.apiOf(news).kinds.claim.kind, olds.bucketClass, bucketClass);
      if (isRecord(bucketClass) && !isUnknown(bucketClass.name)) {
        kind.validate?.(failures, news, bucketClass.name);
      }
      return Promise.resolve(
        failures.result({
          ...keepResource(olds, news),
          kubernetes: keepTarget(olds.kubernetes, news.kubernetes) ?? null,
          claim: keepUid(olds.claim, news.claim),
          // OS1-011, DEP-092.
          bucketClass: classSnapshot(olds, news),
          bucketFields: olds.bucketFields ?? news.bucketFields ?? null,
        }),
      );
    },

    diff(_id, olds, news) {
      const replaces = identityChanges<BindingInputs>(olds, news, ["claim", "existingBucketName"]);
      if (!sameValue(olds.bucketClass?.name, news.bucketClass?.name)) replaces.push("bucketClass");
      const isChanged = isRecreated(olds.claim, news.claim) || !sameValue(olds.owner, news.owner);
      return Promise.resolve(diffResult(olds, news, replaces, isChanged));
    },

    async create(inputs) {
      const { claim } = inputs;
      const { kinds, finalizers } = kind.apiOf(inputs);
      const client = await ctx.clusters.connect(inputs.kubernetes ?? {});
      const found = await getOwnedObject(client, kinds.claim, inputs.claim, inputs, null);
      const blocked = blockedDeletion(kinds.claim, found, finalizers.claim);
      if (blocked !== undefined) throw partialFailure(inputs, recordedBucketName(inputs, found), blocked);
      requireNotTerminating(kinds.claim, claim, found);
      const bucketName = await resolveBucketName(client, inputs, found);
      const outs = { ...inputs, bucketName, drift: [] };
      let protectedNow = false;
      try {
        await addFinalizers(client, kinds.claim, claim, claim.uid, [finalizers.claim], found);
        protectedNow = true;
        await bindStatic(ctx, client, kind.apiOf(inputs), outs);
        return {
          id: bucketName,
          outs: outputsOf({ ...outs, bucketUid: await writeBucket(client, bucketName, [inputs]) }),
        };
      } catch (error) {
        if (!protectedNow && isRejection(error)) throw error;
        // The finalizer may have been added.
        throw partialFailure(inputs, bucketName, errorText(error), error);
      }
    },

    async update(_id, olds, news) {
      const { kinds, finalizers } = kind.apiOf(news);
      const client = await ctx.clusters.connect(news.kubernetes ?? {});
      const outs = { ...news, bucketName: olds.bucketName, drift: [] };
      if (isRecreated(olds.claim, news.claim)) {
        await getOwnedObject(client, kinds.claim, news.claim, news, null);
        if (isStatic(olds)) await clearReservation(client, kind.apiOf(news), olds.bucketName, olds.claim);
      }
      await addFinalizers(client, kinds.claim, news.claim, news.claim.uid, [finalizers.claim]);
      await bindStatic(ctx, client, kind.apiOf(news), outs);
      const bucketUid = await writeBucket(client, olds.bucketName, [news, olds], olds.bucketUid ?? null);
      return { outs: outputsOf({ ...outs, bucketUid }) };
    },

    async read(id, recorded) {
      const props = requireRecorded(kind.resource, id, recorded);
      const api = kind.apiOf(props);
      const claimKind = api.kinds.claim;
      const client = await ctx.clusters.connect(props.kubernetes ?? {});
      const found = await client.get(claimKind, props.claim);
      const same = found?.metadata.uid === props.claim.uid;
      // A binding that lost its claim stays in the state: its update binds the recreated claim to the same Bucket.
      const drift = same
        ? [...driftOf(api, found, props), ...(await bucketDrift(client, props))]
        : [`the ${claimKind.kind} ${found === undefined ? "is gone" : "has another UID"}`];
      if (same) warnIfTerminating(ctx, claimKind, found);
      const outs = outputsOf({ ...props, drift });
      return refreshed(id, outs, [...bindingInputKeys, ...kind.ownKeys]);
    },

    async delete(_id, props) {
      const { claim, bucketName } = props;
      const api = kind.apiOf(props);
      const claimKind = api.kinds.claim;
      const client = await ctx.clusters.connect(props.kubernetes ?? {});
      const present = await client.get(claimKind, claim);
      const found = requireOwnedForDelete(ctx.identity, claimKind, claim, present, claim.uid, props);
      // OS1-072: a static claim has no bucket resource that would check this.
      if (found !== undefined) await requireNoForeignAccess(ctx, client, api, claim, props, "claim");
      if (isStatic(props)) await clearReservation(client, api, bucketName, claim);
      else await deleteBucketObject(ctx, client, api, props);
      if (found === undefined) return;
      // Includes a claim restored from a backup, because @pulumi/kubernetes deletes by name.
      const isOwn = ownedBy(ctx.identity, claim.uid, props);
      await removeFinalizers(client, claimKind, claim, isOwn, [api.finalizers.claim], found);
    },
  };
}

function driftOf(api: ClaimedApi, claim: KubernetesObject, props: BindingOutputs): string[] {
  const { kinds, finalizers, fields } = api;
  const prefix = `${kinds.claim.kind}'s`;
  const drift = finalizerDrift(kinds.claim.kind, claim, finalizers.claim);
  const { bucketName, ready } = claimStatus(api, claim);
  if (isStatic(props) && (bucketName !== props.bucketName || !ready)) {
    drift.push(`${prefix} status.${fields.bucketName} or status.${fields.ready} was changed`);
  }
  return drift;
}

/** A static Bucket is already ready, so the claim becomes ready at once. */
async function bindStatic(
  ctx: RunContext,
  client: KubernetesClient,
  api: ClaimedApi,
  outs: BindingOutputs,
): Promise<void> {
  if (!isStatic(outs)) return;
  const { claim, bucketName } = outs;
  await requireBindable(ctx, client, api, bucketName, claim);
  await reserveBucket(client, api, bucketName, claim);
  await client.patchStatus(api.kinds.claim, claim, claimStatusFields(api, { bucketName, ready: true }));
}
