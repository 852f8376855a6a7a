import * as pulumi from "@pulumi/pulumi";
import type { BucketInfo } from "../../contracts/contract";
import { componentAnnotations } from "../../kubernetes/ownership";
import { warnIfAccessDiffers, withSecretCopy } from "../../lifecycle/class-edits";
import { type ArgsOf, partialFailure, objectProvider } from "../../lifecycle/object-provider";
import { errorText } from "../../util/error-text";
import { BoundObject } from "../../lifecycle/bound-object";
import { DynamicResource } from "../../pulumi/resource";
import { containsUnknown, isRecord, isUnknown, sameValue, readRecord } from "../../util/values";
import type { KubernetesClient } from "../../kubernetes/client";
import { createOrGet, releaseAndDelete } from "../../kubernetes/finalizers";
import { getOwnedObject } from "../../kubernetes/foreign-object";
import { identityChanges, isRecreated, keepResource } from "../../kubernetes/identity";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { changeMetadata, requireNotTerminating } from "../../kubernetes/metadata";
import { describe, type KubernetesObject, identityString } from "../../kubernetes/object";
import { relink } from "../../kubernetes/relink";
import { diffResult } from "../../kubernetes/recorded";
import { untrackedMessage } from "../../lifecycle/untracked";
import { setProvisionerLabel, isProtected, provisionerLabels, finalizer } from "../cosi-proposals/objects";
import { chooseAccessClass, chooseAccessedBucket, chooseBucketRequest } from "./access-choice";
import {
  accessRequestInputKeys,
  accessRequestOutputs,
  type AccessRequestInputs,
  type AccessRequestOutputs,
} from "./access-request-state";
import { accessRequestAnnotation, type Kinds, kindsOfModel } from "./kinds";
import { accessNameOf } from "./names";
import { bucketInfoOf } from "./protocol-data";
import type { AccessClassCopy } from "./specs";
import { setPhase } from "./status";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

/**
 * Adds the BucketAccessRequest's finalizer, resolves its class, Bucket and BucketRequest, and creates the
 * BucketAccess. It is created before the grant, so it removes the BucketAccess and the finalizer after the revoke.
 *
 * Its id is the UID of the BucketAccess, because an id is known in the preview of an update and an output is not.
 */
export class AccessRequestBinding extends DynamicResource {
  declare readonly accessClass: pulumi.Output<AccessClassCopy>;
  declare readonly bucketRequest: pulumi.Output<{ namespace: string; name: string }>;
  declare readonly bucketId: pulumi.Output<string>;
  declare readonly bucketInfo: pulumi.Output<BucketInfo | null>;
  declare readonly protocolFields: pulumi.Output<Record<string, string>>;
  /** UID of the BucketAccess. Differs from the id once the object was recreated. */
  declare readonly accessUid: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/cosi20200708:AccessRequestBinding";

  constructor(name: string, args: ArgsOf<AccessRequestInputs>, opts?: pulumi.CustomResourceOptions) {
    const outputs = {
      accessClass: undefined,
      bucketRequest: undefined,
      bucketId: undefined,
      bucketInfo: undefined,
      protocolFields: undefined,
      accessUid: undefined,
    };
    const file = "models/cosi-2020-07/access-request-binding";
    const options = pulumi.mergeOptions({ deleteBeforeReplace: true }, opts);
    super("cosi/cosi20200708", "AccessRequestBinding", file, name, { ...outputs, ...args }, options);
  }
}

export function createProvider(ctx: RunContext) {
  return objectProvider<AccessRequestInputs, AccessRequestOutputs>(ctx, {
    type: "AccessRequestBinding",
    inputKeys: accessRequestInputKeys,
    references: ["request"],

    check(olds, news) {
      const { accessClass } = news;
      // K07-078: editing or recreating a class does not affect existing accesses.
      const useStored =
        isRecord(olds.accessClass) && isRecord(accessClass) && olds.accessClass.name === accessClass.name;
      if (useStored) {
        const access = `${olds.request.namespace}/${olds.request.name}`;
        const when = "when the BucketAccessRequest is replaced, for example under a new name";
        warnIfAccessDiffers(
          ctx,
          { access, className: accessClass.name, when },
          olds.accessClass ?? {},
          accessClass,
        );
      }
      return {
        ...keepResource(olds, news),
        accessClass: withSecretCopy((useStored ? olds.accessClass : accessClass) ?? null),
      };
    },

    diff(_id, olds, news) {
      const replaces: string[] = identityChanges(olds, news, ["request", "bucketInstance", "bucketResource"]);
      const named = isRecord(news.bucketRequest) && !containsUnknown(news.bucketRequest);
      if (named && !sameValue(olds.bucketRequest, news.bucketRequest)) replaces.push("bucketRequest");
      const [before, after] = [classNameOf(olds), classNameOf(news)];
      // The whole class is unknown if Pulumi deletes the source of one field first.
      if (!isUnknown(news.accessClass) && !isUnknown(after) && before !== after) replaces.push("accessClass");
      // A create that failed before the BucketAccess existed has a placeholder id, and an update cannot change an
      // id.
      if (olds.accessUid === "" && !replaces.includes("request")) replaces.push("request");
      if (
        !isUnknown(news.serviceAccountName) &&
        !sameValue(olds.serviceAccountName, news.serviceAccountName)
      ) {
        replaces.push("serviceAccountName");
      }
      const isChanged =
        isRecreated(olds.request, news.request) ||
        !sameValue(olds.owner, news.owner) ||
        !sameValue(olds.accessSecretName, news.accessSecretName);
      return diffResult(olds, news, replaces, isChanged);
    },

    async create(inputs) {
      const outs = await reconcile(ctx, inputs);
      return { id: outs.accessUid, outs };
    },

    async update(_id, olds, news) {
      const { kinds, client, bound } = await open(ctx, news);
      // The Bucket and class were validated at creation. Later changes to them do not affect the grant.
      const { bucketId, bucketInfo, protocolFields, accessUid } = olds;
      const known = {
        ...news,
        bucketRequest: news.bucketRequest ?? olds.bucketRequest ?? null,
        accessClass: news.accessClass ?? olds.accessClass ?? null,
      };
      const { request } = known;
      const found = await getOwnedObject(client, kinds.bucketAccessRequest, request, known, olds.request.uid);
      requireNotTerminating(kinds.bucketAccessRequest, request, found);
      await bound.protect();
      if ((olds.drift ?? []).length > 0) await restoreAnnotation(client, kinds, olds);
      const resolved = { bucketId, bucketInfo, protocolFields, accessUid, drift: [] };
      if (isRecreated(olds.request, request) && known.accessClass !== null) {
        await setProvisionerLabel(client, kinds.bucketAccessRequest, request, known.accessClass.provisioner);
        await relink(client, kinds.bucketAccess, { name: accessNameOf(request) }, [news, olds], {
          metadata: { annotations: { [accessRequestAnnotation]: identityString(request) } },
        });
        resolved.accessUid = await writeAccess(client, kinds, known, known.accessClass);
      }
      return { outs: accessRequestOutputs({ ...known, ...resolved }) };
    },

    async refresh(props) {
      const { kinds, client, bound } = await open(ctx, props);
      const { found, drift } = await bound.read();
      if (found === undefined) return accessRequestOutputs({ ...props, drift });
      const access = await client.get(kinds.bucketAccess, { name: accessNameOf(props.request) });
      // A recreated BucketAccess has a new UID, which the Secret's ownerReference needs.
      if (access?.metadata.uid !== props.accessUid) return undefined;
      if (lacksAnnotation(access, props))
        drift.push(`BucketAccess's annotation ${accessRequestAnnotation} is missing`);
      return accessRequestOutputs({ ...props, drift });
    },

    async delete(_id, props) {
      const { kinds, client, bound } = await open(ctx, props);
      await bound.release(props, () => removeAccess(client, kinds, props));
    },
  });
}

export const provider = createProvider(processContext);

async function open(ctx: RunContext, { model, kubernetes, request }: AccessRequestInputs) {
  const kinds = kindsOfModel(model);
  const client = await ctx.clusters.connect(kubernetes ?? {});
  return {
    kinds,
    client,
    bound: new BoundObject(ctx, client, kinds.bucketAccessRequest, request, finalizer),
  };
}

function classNameOf({ accessClass, accessClassName }: AccessRequestInputs): string | null | undefined {
  return isRecord(accessClass) ? accessClass.name : accessClassName;
}

async function reconcile(ctx: RunContext, inputs: AccessRequestInputs): Promise<AccessRequestOutputs> {
  const { kinds, client, bound } = await open(ctx, inputs);
  const { request } = inputs;
  const kind = kinds.bucketAccessRequest;
  const found = await getOwnedObject(client, kind, request, inputs, null);
  return bound.bind(found, {
    async bind() {
      if (!isProtected(found)) await setPhase(client, kind, request, { phase: "Pending" });
      const bucket = await chooseAccessedBucket(client, kinds, inputs);
      const accessClass = await chooseAccessClass(client, kinds, inputs, bucket);
      const bucketRequest = await chooseBucketRequest(client, kinds, inputs, bucket);
      await setProvisionerLabel(client, kind, request, accessClass.provisioner);
      const accessUid = await writeAccess(client, kinds, inputs, accessClass);
      const { bucketName: bucketId, protocolFields } = bucket;
      const resolved = { bucketId, bucketInfo: bucketInfoOf(bucket), protocolFields, accessUid, drift: [] };
      return accessRequestOutputs({ ...inputs, accessClass, bucketRequest, ...resolved });
    },
    report: (error) => setPhase(client, kind, request, { phase: "Failed", message: errorText(error) }),
    failure(error) {
      const empty = { bucketId: "", bucketInfo: null, protocolFields: {}, accessUid: "" };
      const outputs = accessRequestOutputs({ ...inputs, ...empty, drift: ["not bound"] });
      return partialFailure(accessNameOf(request), inputs, outputs, error);
    },
  });
}

/** K07-070: creates the BucketAccess, or adopts the existing one of this request. Returns its UID. */
async function writeAccess(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: AccessRequestInputs,
  { provisioner, parameters }: AccessClassCopy,
): Promise<string> {
  const { request, serviceAccountName = null } = inputs;
  const name = accessNameOf(request);
  const object = {
    metadata: {
      name,
      labels: provisionerLabels(provisioner),
      annotations: { ...componentAnnotations(inputs), [accessRequestAnnotation]: identityString(request) },
    },
    spec: {
      bucketAccessRequestName: request.name,
      bucketAccessRequestNamespace: request.namespace,
      ...(serviceAccountName === null ? { accessSecretName: name } : { serviceAccountName }),
      provisioner,
      parameters,
    },
  };
  const existing = await client.get(kinds.bucketAccess, { name });
  if (existing !== undefined) return adoptAccess(client, kinds, inputs, existing, object.spec);
  const { found, existed } = await createOrGet(client, kinds.bucketAccess, object);
  return existed ? adoptAccess(client, kinds, inputs, found, object.spec) : uidOf(found);
}

/** Deletes the BucketAccess. Runs after its account was revoked. */
async function removeAccess(
  client: KubernetesClient,
  kinds: Kinds,
  props: AccessRequestOutputs,
): Promise<void> {
  const object = await client.get(kinds.bucketAccess, { name: accessNameOf(props.request) });
  const isOwned = object !== undefined && belongsToRequest(object, props);
  if (isOwned && isProtected(object)) {
    // Its entry in the Bucket's bindings would block the Bucket's deletion forever.
    throw new RejectedError(
      "UntrackedResource",
      untrackedMessage(kinds.bucketAccess, object, [finalizer], "an account", false),
    );
  }
  await setPhase(client, kinds.bucketAccessRequest, props.request, { phase: "Deleting" });
  if (isOwned) await releaseAndDelete(client, kinds.bucketAccess, object, [finalizer]);
}

/** Matches by annotation, or by UID if the annotation was removed. */
function belongsToRequest(access: KubernetesObject, props: AccessRequestOutputs): boolean {
  const annotation = access.metadata.annotations?.[accessRequestAnnotation];
  return annotation === identityString(props.request) || lacksAnnotation(access, props);
}

function lacksAnnotation({ metadata }: KubernetesObject, { accessUid }: AccessRequestOutputs): boolean {
  return metadata.uid === accessUid && metadata.annotations?.[accessRequestAnnotation] === undefined;
}

async function restoreAnnotation(
  client: KubernetesClient,
  kinds: Kinds,
  props: AccessRequestOutputs,
): Promise<void> {
  const { request } = props;
  await changeMetadata(client, kinds.bucketAccess, { name: accessNameOf(request) }, (access) =>
    lacksAnnotation(access, props)
      ? { annotations: { [accessRequestAnnotation]: identityString(request) } }
      : undefined,
  );
}

/** Validates and annotates an existing BucketAccess. Returns its UID. */
async function adoptAccess(
  client: KubernetesClient,
  kinds: Kinds,
  inputs: AccessRequestInputs,
  found: KubernetesObject,
  spec: object,
): Promise<string> {
  const uid = requireOwn(kinds, inputs, found, spec);
  const annotation = identityString(inputs.request);
  await changeMetadata(client, kinds.bucketAccess, { name: found.metadata.name }, ({ metadata }) =>
    metadata.annotations?.[accessRequestAnnotation] === annotation
      ? undefined
      : { annotations: { [accessRequestAnnotation]: annotation } },
  );
  return uid;
}

function requireOwn(
  kinds: Kinds,
  { request }: AccessRequestInputs,
  found: KubernetesObject,
  desired: object,
): string {
  const spec = readRecord(found["spec"]);
  const annotation = found.metadata.annotations?.[accessRequestAnnotation];
  const named =
    spec["bucketAccessRequestName"] === request.name &&
    spec["bucketAccessRequestNamespace"] === request.namespace;
  const isOwned =
    annotation === undefined ? sameValue(spec, desired) : annotation === identityString(request);
  if (named && isOwned) {
    requireNotTerminating(kinds.bucketAccess, { name: found.metadata.name }, found);
    return uidOf(found);
  }
  throw new RejectedError(
    "ForeignObject",
    `${describe(kinds.bucketAccess, { name: found.metadata.name })} exists and belongs to BucketAccessRequest ` +
      `${String(spec["bucketAccessRequestNamespace"])}/${String(spec["bucketAccessRequestName"])}` +
      `${named ? " with another UID or spec" : ""}. Rename ${describe(kinds.bucketAccessRequest, request)}.`,
  );
}

function uidOf({ metadata }: KubernetesObject): string {
  return metadata.uid ?? "";
}
