import * as pulumi from "@pulumi/pulumi";
import { takenNameAdvice } from "../../kubernetes/delete-advice";
import { rememberAccountData } from "../../lifecycle/bucket-account";
import { type ArgsOf, partialFailure, objectProvider } from "../../lifecycle/object-provider";
import { DynamicResource } from "../../pulumi/resource";
import { containsUnknown, sameValue, secretOutput } from "../../util/values";
import type { KubernetesClient } from "../../kubernetes/client";
import {
  driftOf as secretDrift,
  objectOf,
  type DataObjectInputs,
  secretFormat,
} from "../../kubernetes/data-object-format";
import { createOrUpdate, removeDataObject, requireRecreatable } from "../../lifecycle/data-object";
import { identityChanges, isRecreated } from "../../kubernetes/identity";
import { isRejection, RejectedError } from "../../kubernetes/kubernetes-error";
import { changeObject, getRequired } from "../../kubernetes/metadata";
import { namespaceProblem } from "../../kubernetes/names";
import {
  describe,
  pathOf,
  secretKind,
  type KubernetesObject,
  type ObjectIdentity,
} from "../../kubernetes/object";
import { isOwnerlessCopy } from "../../kubernetes/relink";
import { diffResult } from "../../kubernetes/recorded";
import { requireNotReassigned } from "../../kubernetes/foreign-object";
import { provisionerLabels } from "../cosi-proposals/objects";
import { type ModelInputs, type WithDrift, modelKeys, storedOutputs } from "../cosi-proposals/state";
import { isOwn, requireNotRevoked, requireOwn } from "./content-object";
import { kindsOfModel, type Kinds } from "./kinds";
import { readContent } from "./records";
import { writeStatus } from "./status";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

interface SourceInputs extends ModelInputs {
  /** Name of the BucketContent and of the Secret. */
  content: string;
  bucket: ObjectIdentity;
  /** Namespace of the Secret. */
  namespace: string;
  data: Record<string, string>;
  provisioner: string;
}

type SourceOutputs = SourceInputs & WithDrift;

/**
 * The Secret with the issued credentials, owned by the BucketContent, in a namespace that users cannot read.
 * Writing it makes the BucketContent `Ready`. It is deleted before the account is revoked.
 *
 * Source: COSI proposal of 2020-02-27, Create Bucket (Greenfield), steps 7 and 8.
 */
export class SourceSecret extends DynamicResource {
  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/cosi20200227:SourceSecret";

  constructor(name: string, args: ArgsOf<SourceInputs>, opts?: pulumi.CustomResourceOptions) {
    const props = { ...args, data: pulumi.secret(args.data) };
    const file = "models/cosi-2020-02/source-secret";
    const options = pulumi.mergeOptions(
      { deleteBeforeReplace: true, additionalSecretOutputs: ["data"] },
      opts,
    );
    super("cosi/cosi20200227", "SourceSecret", file, name, props, options);
  }
}

const inputKeys = [...modelKeys, "content", "bucket", "namespace", "data", "provisioner"] as const;

export function createProvider(ctx: RunContext) {
  return objectProvider<SourceInputs, SourceOutputs>(ctx, {
    type: "SourceSecret",
    inputKeys,
    references: ["bucket"],

    check(_olds, news, failures) {
      failures.validate("namespace", news.namespace, namespaceProblem);
      return news;
    },

    diff(_id, olds, news) {
      const replaces = identityChanges(olds, news, ["content", "bucket", "namespace"]);
      // Later ownership checks use the stored owner.
      const isChanged =
        isRecreated(olds.bucket, news.bucket) ||
        !sameValue(olds.owner, news.owner) ||
        !sameValue(olds.data, news.data);
      return diffResult(olds, news, replaces, containsUnknown(news.data) || isChanged);
    },

    async create(inputs) {
      return { id: pathOf(referenceOf(inputs)), outs: await write(ctx, inputs) };
    },

    async update(_id, _olds, news) {
      return { outs: await write(ctx, news) };
    },

    async refresh(props, id) {
      const kinds = kindsOfModel(props.model);
      const client = await ctx.clusters.connect(props.kubernetes ?? {});
      const found = await client.get(secretKind, referenceOf(props));
      if (found === undefined) return undefined;
      if (!belongsToContent(kinds, props, found)) {
        ctx.log.warn("Secret", id, "is no longer owned by this stack. The next update will fail.");
        return undefined;
      }
      return outputsOf({ ...props, drift: await driftOf(client, kinds, props, found) });
    },

    async delete(_id, props) {
      rememberAccountData(ctx, props.data);
      const kinds = kindsOfModel(props.model);
      const client = await ctx.clusters.connect(props.kubernetes ?? {});
      const reference = referenceOf(props);
      const found = await client.get(secretKind, reference);
      if (found === undefined) return;
      if (!belongsToContent(kinds, props, found)) {
        ctx.log.warn("Secret", pathOf(reference), "is not owned by this stack and was not deleted");
        return;
      }
      const { bucket } = props;
      const live = await client.get(kinds.bucket, bucket);
      requireNotReassigned(ctx.identity, kinds.bucket, bucket, live, bucket.uid, props);
      await removeDataObject(client, secretFormat, secretOf(kinds, props, ""), found);
    },
  });
}

export const provider = createProvider(processContext);

async function write(ctx: RunContext, inputs: SourceInputs): Promise<SourceOutputs> {
  rememberAccountData(ctx, inputs.data);
  const kinds = kindsOfModel(inputs.model);
  const client = await ctx.clusters.connect(inputs.kubernetes ?? {});
  let isWritten = false;
  try {
    const found = await getRequired(client, kinds.bucketContent, { name: inputs.content });
    const content = requireNotRevoked(kinds, inputs.bucket, found);
    await prepareSecretName(client, kinds, inputs);
    await createOrUpdate(client, secretFormat, secretOf(kinds, inputs, content.uid));
    isWritten = true;
    await setReady(client, kinds, inputs);
  } catch (error) {
    if (!isWritten && isRejection(error)) throw error;
    // The Secret may exist.
    const outputs = outputsOf({ ...inputs, drift: ["not written completely"] });
    throw partialFailure(pathOf(referenceOf(inputs)), inputs, outputs, error);
  }
  return outputsOf({ ...inputs, drift: [] });
}

/** K02-069. Does not reset the phase `Bound`. */
async function setReady(client: KubernetesClient, kinds: Kinds, inputs: SourceInputs): Promise<void> {
  const { content: name, bucket } = inputs;
  const secretRef = referenceOf(inputs);
  await changeObject(client, kinds.bucketContent, { name }, (object) => {
    const { secretRef: now } = requireOwn(kinds, bucket, object);
    const same = now?.name === secretRef.name && now.namespace === secretRef.namespace;
    return same ? undefined : { spec: { secretRef } };
  });
  await writeStatus(client, kinds.bucketContent, { name }, (object) => {
    const { phase, isDeleting } = readContent(object);
    if (phase === "Bound" && !isDeleting) return undefined;
    return { phase: "Ready", message: "the credentials are available", isDeleting: false };
  });
}

/** Rejects a foreign Secret, and deletes one whose BucketContent has since been recreated. */
async function prepareSecretName(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: SourceInputs,
): Promise<void> {
  const reference = referenceOf(inputs);
  const found = await client.get(secretKind, reference);
  if (found === undefined) return;
  if (!belongsToContent(kinds, inputs, found)) {
    const content = { ...kinds.bucketContent, name: inputs.content };
    throw new RejectedError("ForeignObject", [
      `${describe(secretKind, reference)} exists and does not belong to BucketContent ${inputs.content}.`,
      await takenNameAdvice(client, secretKind, found, content, "Set another sourceSecretNamespace"),
    ]);
  }
  const content = await client.get(kinds.bucketContent, { name: inputs.content });
  const { uid } = content?.metadata ?? {};
  const isCurrent = found.metadata.ownerReferences?.some((owner) => owner.uid === uid) ?? false;
  if (isCurrent) return;
  await requireRecreatable(client, secretFormat, secretOf(kinds, inputs, uid ?? ""));
  await removeDataObject(client, secretFormat, secretOf(kinds, inputs, ""), found);
}

function belongsToContent(kinds: Kinds, inputs: SourceInputs, secret: KubernetesObject): boolean {
  if (isOwnerlessCopy(secret, objectOf(secretFormat, secretOf(kinds, inputs, "")))) return true;
  const { apiVersion, kind } = kinds.bucketContent;
  return (secret.metadata.ownerReferences ?? []).some(
    (owner) => owner.apiVersion === apiVersion && owner.kind === kind && owner.name === inputs.content,
  );
}

function referenceOf({ namespace, content }: SourceInputs): { namespace: string; name: string } {
  return { namespace, name: content };
}

function secretOf(kinds: Kinds, inputs: SourceInputs, uid: string): DataObjectInputs {
  const { apiVersion, kind } = kinds.bucketContent;
  return {
    kubernetes: inputs.kubernetes,
    ...referenceOf(inputs),
    owner: { apiVersion, kind, name: inputs.content, uid },
    data: inputs.data,
    labels: provisionerLabels(inputs.provisioner),
  };
}

async function driftOf(
  client: KubernetesClient,
  kinds: Kinds,
  props: SourceOutputs,
  secret: KubernetesObject,
): Promise<string[]> {
  const found = await client.get(kinds.bucketContent, { name: props.content });
  const content = found === undefined ? undefined : readContent(found);
  const drift = secretDrift(secretFormat, secret, secretOf(kinds, props, content?.uid ?? ""));
  if (content === undefined || !isOwn(props.bucket, content)) return drift;
  if (content.secretRef?.name !== props.content || content.secretRef.namespace !== props.namespace) {
    drift.push("BucketContent's secretRef does not name the Secret");
  }
  if (!["Ready", "Bound"].includes(content.phase)) {
    drift.push(`BucketContent's phase is ${JSON.stringify(content.phase)}`);
  }
  return drift;
}

function outputsOf(outputs: SourceOutputs): SourceOutputs {
  return storedOutputs(outputs, inputKeys, { data: secretOutput(outputs.data) });
}
