import * as pulumi from "@pulumi/pulumi";
import type { KubernetesClient } from "../../kubernetes/client";
import { requireNotReassigned } from "../../kubernetes/foreign-object";
import { identityChanges, isRecreated, keepResource } from "../../kubernetes/identity";
import { isRejection, RejectedError } from "../../kubernetes/kubernetes-error";
import { changeObject, type ObjectChange, getRequired } from "../../kubernetes/metadata";
import { describe, type KubernetesObject, hasAnnotation } from "../../kubernetes/object";
import { diffResult } from "../../kubernetes/recorded";
import { targetOutput, type KubernetesTarget } from "../../kubernetes/target";
import { type ArgsOf, objectProvider, partialFailure } from "../../lifecycle/object-provider";
import { DynamicResource } from "../../pulumi/resource";
import { stateFormat } from "../../pulumi/state-format";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { pick } from "../../util/select";
import { containsUnknown, sameValue } from "../../util/values";
import { rejectAdoptedRename } from "./adoption";
import { lastErrorAnnotation, objectBucketClaimKind, objectBucketKind } from "./kinds";
import {
  objectBucketDrift,
  withLiveRetain,
  writeObjectBucket,
  type ObjectBucketContent,
} from "./object-bucket-object";
import { belongsToClaim, readClaim, readObjectBucket } from "./records";
import { writePhase, writeReleased } from "./status";

interface BindingInputs extends ObjectBucketContent {
  kubernetes?: KubernetesTarget | null | undefined;
  /** The objects exist and are not modified. */
  adopt: boolean;
}

interface BindingOutputs extends BindingInputs {
  /** Phase of the claim. */
  phase: string;
  /** Differences that the last refresh found. */
  drift?: string[] | null;
}

/**
 * OBC-061, OBC-083, OBC-096, OBC-097: the last step of a claim. It creates the ObjectBucket, links the claim to it
 * and sets both to `Bound`. It is deleted first, which sets both to `Released`.
 */
export class ObjectBucketBinding extends DynamicResource {
  /** Name of the ObjectBucket. */
  declare readonly name: pulumi.Output<string>;
  /** Phase of the claim: `Bound`. */
  declare readonly phase: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/objectbucket:ObjectBucketBinding";

  constructor(name: string, args: ArgsOf<BindingInputs>, opts?: pulumi.CustomResourceOptions) {
    const props = { phase: undefined, ...args };
    const file = "models/objectbucket/object-bucket-binding";
    const options = pulumi.mergeOptions({ deleteBeforeReplace: true }, opts);
    super("cosi/objectbucket", "ObjectBucketBinding", file, name, props, options);
  }
}

const inputKeys = [
  "kubernetes",
  "owner",
  "resource",
  "claim",
  "name",
  "labels",
  "annotations",
  "provisioner",
  "storageClassName",
  "reclaimPolicy",
  "endpoint",
  "additionalState",
  "dialect",
  "adopt",
] as const satisfies readonly (keyof BindingInputs)[];

export function createProvider(ctx: RunContext) {
  return objectProvider<BindingInputs, BindingOutputs>(ctx, {
    type: "ObjectBucket",
    inputKeys,
    references: ["claim"],
    check: keepResource,

    diff(_id, olds, news) {
      const replaces = identityChanges(olds, news, ["claim", "name"]);
      const ignored: readonly string[] = [
        "kubernetes",
        "claim",
        "name",
        // An adopted claim's metadata is not written.
        ...(news.adopt ? ["labels", "annotations"] : []),
      ];
      const compared = inputKeys.filter((key) => !ignored.includes(key));
      const isChanged =
        isRecreated(olds.claim, news.claim) ||
        compared.some(
          (key) => containsUnknown(news[key]) || !sameValue(olds[key] ?? null, news[key] ?? null),
        );
      return diffResult(olds, news, replaces, isChanged);
    },

    async create(inputs) {
      return { id: inputs.name, outs: await bind(ctx, inputs, {}) };
    },

    async update(_id, olds, news) {
      return { outs: await bind(ctx, news, olds) };
    },

    async refresh(props) {
      const client = await ctx.clusters.connect(props.kubernetes ?? {});
      return outputsOf({ ...props, drift: await driftOf(ctx, client, props) });
    },

    async delete(_id, { kubernetes, owner, claim, name, adopt, resource }) {
      const client = await ctx.clusters.connect(kubernetes ?? {});
      if (adopt) {
        const object = {
          kubernetes,
          kind: objectBucketClaimKind,
          namespace: claim.namespace,
          name: claim.name,
        };
        rejectAdoptedRename(claim, resource, ctx.objectWriters.writerOf(object));
      }
      const found = await client.get(objectBucketClaimKind, claim);
      // This is the claim's first delete, so it protects a claim that another stack now owns.
      requireNotReassigned(ctx.identity, objectBucketClaimKind, claim, found, claim.uid, {
        owner,
        kubernetes,
      });
      await writeReleased(client, claim, name);
    },
  });
}

export const provider = createProvider(processContext);

async function bind(
  ctx: RunContext,
  inputs: BindingInputs,
  olds: Partial<BindingInputs>,
): Promise<BindingOutputs> {
  const client = await ctx.clusters.connect(inputs.kubernetes ?? {});
  if (inputs.adopt) {
    await requireBound(client, inputs);
    return outputsOf({ ...inputs, phase: "Bound", drift: [] });
  }
  let isWritten = false;
  try {
    const found = await getRequired(client, objectBucketClaimKind, inputs.claim);
    const { uid } = await writeObjectBucket(ctx, client, inputs, olds);
    isWritten = true;
    const { name, claim, dialect } = inputs;
    const known = client.lastWritten(objectBucketKind, { name, uid });
    await writePhase(client, objectBucketKind, { name, uid }, "Bound", { dialect, known });
    const link = (object: KubernetesObject): ObjectChange | undefined => {
      const isLinked =
        readClaim(object).objectBucketName === name && !hasAnnotation(object, lastErrorAnnotation);
      if (isLinked || object.metadata.uid !== claim.uid) return undefined;
      return { spec: { objectBucketName: name }, metadata: { annotations: { [lastErrorAnnotation]: null } } };
    };
    const linked = await changeObject(client, objectBucketClaimKind, claim, link, found);
    // Last, because `Bound` promises that all objects exist.
    await writePhase(client, objectBucketClaimKind, claim, "Bound", { dialect, known: linked });
  } catch (error) {
    if (!isWritten && isRejection(error)) throw error;
    // The ObjectBucket may exist, so keep the resource in the state.
    const outputs = outputsOf({ ...inputs, phase: "Pending", drift: ["binding is incomplete"] });
    throw partialFailure(inputs.name, inputs, outputs, error);
  }
  return outputsOf({ ...inputs, phase: "Bound", drift: [] });
}

async function requireBound(client: KubernetesClient, { claim, name }: BindingInputs): Promise<void> {
  const found = await client.get(objectBucketKind, { name });
  if (found !== undefined && belongsToClaim(readObjectBucket(found), claim.uid)) return;
  throw new RejectedError(
    "AdoptionFailed",
    `${describe(objectBucketKind, { name })} of adopted ${describe(objectBucketClaimKind, claim)} no longer ` +
      "exists. Restore it, or remove the claim from the program.",
  );
}

async function driftOf(ctx: RunContext, client: KubernetesClient, props: BindingOutputs): Promise<string[]> {
  const { claim, name, adopt } = props;
  const found = await client.get(objectBucketKind, { name });
  const drift =
    adopt && found !== undefined ? [] : objectBucketDrift(found, withLiveRetain(ctx, found, props));
  for (const difference of drift) ctx.log.warn(objectBucketKind.kind, name, difference);
  const object = await client.get(objectBucketClaimKind, claim);
  // The Claim resource reports a lost claim.
  if (object?.metadata.uid !== claim.uid) return drift;
  const { phase, phaseText, objectBucketName } = readClaim(object);
  // OBC-099: the next update clears the error or reports it again.
  if (!adopt && phase === "Bound" && hasAnnotation(object, lastErrorAnnotation))
    drift.push(`claim is Bound but has the annotation ${lastErrorAnnotation}`);
  if (phase !== "Bound") drift.push(`claim's phase is ${JSON.stringify(phaseText)}`);
  if (!adopt && objectBucketName !== name)
    drift.push(`claim's spec.objectBucketName is ${JSON.stringify(objectBucketName)}`);
  return drift;
}

function outputsOf(outputs: BindingOutputs): BindingOutputs {
  const all = {
    ...pick(outputs, [...inputKeys, "phase"]),
    kubernetes: targetOutput(outputs.kubernetes),
    labels: outputs.labels ?? null,
    annotations: outputs.annotations ?? null,
    drift: outputs.drift ?? [],
    schemaVersion: stateFormat,
  };
  return all;
}
