// The Secret of an AppBucket. It has no owning object, so annotations prove that it belongs to the stack.
import { setTimeout as pause } from "node:timers/promises";
import { rememberCredentials } from "../../contracts/credentials/masking";
import { backupOf, isAdopted } from "../../kubernetes/adoption";
import type { KubernetesClient } from "../../kubernetes/client";
import { hasNewIdentifier, replacedProviderAdvice } from "../../kubernetes/cluster-move";
import {
  addedKeyIn,
  decoded,
  driftOf,
  secretFormat,
  type DataObjectContent,
} from "../../kubernetes/data-object-format";
import { identityChanges, keepNamed } from "../../kubernetes/identity";
import { isRejection, RejectedError } from "../../kubernetes/kubernetes-error";
import { namespaceProblem, objectNameProblem } from "../../kubernetes/names";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { componentAnnotations, resourceAnnotation } from "../../kubernetes/ownership";
import { keepPriorData, type PriorData } from "../../kubernetes/prior-data";
import { diffResult } from "../../kubernetes/recorded";
import { targetOutput, type KubernetesTarget } from "../../kubernetes/target";
import { removeDataObject, writeDataObject, type DataObjectRecord } from "../../lifecycle/data-object";
import { objectProvider, partialFailure } from "../../lifecycle/object-provider";
import { requireNoReadersSince } from "../../keys/revoke";
import { stateFormatFor } from "../../pulumi/state-format";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { errorDetail } from "../../util/errors";
import { select } from "../../util/select";
import { sameValue, secretOutput } from "../../util/values";
import { requireNoAdministratorEntry } from "./administrator-secret";
import {
  currentRecord,
  editedKeys,
  endAdoption,
  isDispensable,
  isShared,
  managedPart,
  overwrittenSince,
  ownAnnotations,
  prepareAdoptedWrite,
  recordOfForeignSecret,
  withCreationRecord,
  writtenData,
  type SharedContent,
  type Written,
} from "./adopted-secret";
import {
  checksumKeys,
  hasNextChecksum,
  planChecksum,
  writtenChecksum,
  type ChecksumInputs,
} from "./app-secret-checksum";
import { isOwnSecret, withStoredAdoptSecret } from "./app-secret-owner";
import { announceRestart, continueRestart, restartDrift, withPendingRestart } from "./app-secret-restart";
import { foreignSecretError, requireAdoptable } from "./foreign-secret";
import { planDatabaseSecret, databaseSecretKeys, type DatabaseSecretInputs } from "./app-secret-database";

export interface AppSecretInputs
  extends Omit<DataObjectContent, "owner" | "finalizer">, PriorData, ChecksumInputs, DatabaseSecretInputs {
  kubernetes: KubernetesTarget | null;
  /** `<organization>/<project>/<stack>`. */
  stack: string;
  /** URN of the component, relative to the stack. */
  resource: string;
  isDefaultName?: boolean;
  restartWorkloads?: boolean;
  /** Applies from the next write, and causes none. From then on, the Secret itself records the managed entries. */
  adoptSecret?: boolean;
  /** The cluster that the program confirms. */
  clusterUid?: string | null;
}

/** `clusterUid` is the cluster that has the Secret, or `null` if the user may not read its UID. */
type Outputs = AppSecretInputs & DataObjectRecord & { adopted?: boolean };

/** When a removed resource overwrote the Secret. It stays until no Pod has that content, so that a retry checks too. */
const overwrittenAnnotation = "pulumi-cosi/overwritten-at";

const updatedKeys = ["data", "labels", "annotations", "stack", "isDefaultName", "restartWorkloads"] as const;
const inputKeys = [
  "kubernetes",
  "namespace",
  "name",
  "resource",
  "adoptSecret",
  ...updatedKeys,
  ...checksumKeys,
  ...databaseSecretKeys,
] as const;

export function createProvider(ctx: RunContext) {
  /** Connects, and describes the problem if this is not the expected cluster. */
  async function connect(secret: AppSecretInputs, expected: string | null = null) {
    const target = secret.kubernetes ?? {};
    const client = await ctx.clusters.connect(target);
    // A target with a UID comes from an installation, which confirms moves itself.
    const isOther =
      typeof target.clusterUid !== "string" &&
      expected !== null &&
      (client.clusterUid ?? expected) !== expected;
    return { client, otherCluster: isOther ? otherClusterError(secret, client, expected) : undefined };
  }

  async function write(inputs: AppSecretInputs, olds?: Outputs): Promise<Outputs> {
    rememberCredentials(ctx.log, inputs.data);
    const recorded = hasNewIdentifier(olds?.kubernetes, inputs.kubernetes) ? null : olds?.clusterUid;
    const expected = inputs.clusterUid ?? recorded ?? null;
    const { client, otherCluster } = await connect(inputs, expected);
    if (otherCluster !== undefined) throw otherCluster;
    const written = { ...inputs, clusterUid: client.clusterUid ?? expected };
    const content = await withPendingRestart(client, withCreationRecord(contentOf(inputs)));
    let live: KubernetesObject | undefined;
    try {
      live = await writeDataObject(client, secretFormat, content, olds, async (found) => {
        ctx.state.name ??= inputs.stack;
        const isForeign = !(await isOwnSecret(ctx, found, inputs, olds));
        if (isForeign && inputs.adoptSecret !== true) throw foreignSecretError(found);
        if (isForeign) await requireAdoptable(ctx.state, found);
        Object.assign(written, writtenChecksum(olds, inputs, decoded(secretFormat, found)));
        if (!isShared(found, inputs)) return undefined;
        const record = isForeign
          ? await recordOfForeignSecret(client, found, content, olds ?? {})
          : currentRecord(found, content, olds ?? {});
        if (record.created !== true) await requireNoAdministratorEntry(ctx, found, content);
        return prepareAdoptedWrite(ctx.log, client, [found, record], content, olds);
      });
      const access = ctx.accesses.at(inputs.resource);
      await continueRestart(ctx, client, content, live, olds === undefined ? "create" : "update", access);
      return outputsOf({ ...written, ...recordOf(live), drift: [] });
    } catch (error) {
      // An update that wrote nothing keeps the old state. A failed create may have left the Secret.
      if (live === undefined && (olds !== undefined || isRejection(error))) throw error;
      const drift = live === undefined ? ["not written completely"] : restartDrift(live);
      const outs = outputsOf({ ...written, ...recordOf(live), drift });
      throw partialFailure(pathOf(inputs), inputs, outs, error);
    }
  }

  return objectProvider<AppSecretInputs, Outputs>(ctx, {
    type: "Secret",
    inputKeys,

    check(olds, news, failures) {
      const { plan } = ctx.accesses.at(news.resource);
      // Removing `secretName` restores the default name.
      const inputs = keepNamed(
        olds.isDefaultName === true ? olds : select(olds, ["resource"]),
        keepPriorData(olds, planDatabaseSecret(olds, news, plan)),
      );
      failures.validate("namespace", inputs.namespace, namespaceProblem);
      failures.validate("secretName", inputs.name, objectNameProblem);
      for (const flag of ["restartWorkloads", "adoptSecret"] as const) {
        failures.validate<unknown>(flag, inputs[flag], (value) =>
          typeof value === "boolean" ? undefined : "must be true or false.",
        );
      }
      const problem = ctx.objectWriters.problemOf({
        ...inputs,
        kind: secretKind,
        resource: news.resource,
        advice: "Give one of them another secretName",
      });
      if (problem !== undefined) failures.add("", problem, "DuplicateName");
      ctx.accesses.confirmSecret(
        news.resource,
        { ...contentOf(inputs), kubernetes: inputs.kubernetes },
        olds,
      );
      announceRestart(ctx, olds, inputs, plan);
      return { ...inputs, ...planChecksum(olds, inputs, plan) };
    },

    diff(_id, olds, news) {
      const replaces = identityChanges<AppSecretInputs>(olds, news, ["namespace", "name"]);
      const isChanged =
        (news.clusterUid ?? olds.clusterUid) !== olds.clusterUid ||
        hasNextChecksum(olds, news) ||
        updatedKeys.some((key) => !sameValue(olds[key], news[key]));
      // A refresh may not have known of `adoptSecret`.
      const drift = olds.drift?.filter((line) => news.adoptSecret !== true || addedKeyIn(line) === undefined);
      // Workloads switch to the new Secret before the old one is deleted.
      return { ...diffResult({ ...olds, drift }, news, replaces, isChanged), deleteBeforeReplace: false };
    },

    create: async (inputs) => ({ id: pathOf(inputs), outs: await write(inputs) }),

    update: async (_id, olds, news) => ({ outs: await write(news, olds) }),

    async refresh(props) {
      rememberCredentials(ctx.log, props.data);
      const { client, otherCluster } = await connect(props, props.clusterUid);
      if (otherCluster !== undefined) {
        ctx.log.warn("Secret", pathOf(props), otherCluster.message);
        return outputsOf({ ...props, drift: ["the API server belongs to another cluster"] });
      }
      const found = await client.get(secretKind, props);
      if (found === undefined) return undefined;
      if (!(await isOwnSecret(ctx, found, props))) {
        const text =
          "no longer belongs to this stack. Without adoptSecret, the next update will fail without changing it.";
        ctx.log.warn("Secret", pathOf(props), text);
        return undefined;
      }
      const state = await withStoredAdoptSecret(ctx, found, props, false);
      const managed = managedPart(found, state);
      const live = Object.entries(decoded(secretFormat, found)).filter(([key]) => key in props.data);
      return outputsOf({
        ...state,
        data: isShared(found, state) ? writtenData(found, props) : Object.fromEntries(live),
        ...recordOf(found),
        drift: [...driftOf(secretFormat, managed, contentOf(props)), ...restartDrift(found)],
      });
    },

    async delete(_id, props) {
      ctx.accesses.recordSecret(props.resource, { deleted: props, cluster: props.kubernetes ?? {} });
      rememberCredentials(ctx.log, props.data);
      const { client, otherCluster } = await connect(props, props.clusterUid);
      if (otherCluster !== undefined) throw otherCluster;
      const found = await client.get(secretKind, props);
      if (found === undefined) return;
      if (!(await isOwnSecret(ctx, found, props))) {
        ctx.log.warn("Secret", pathOf(props), "was not deleted, because this stack does not own it");
        return;
      }
      // After `--replace`, or a rename without an alias, the program declares the same Secret under another resource.
      const { declared } = ctx.accesses.secretOf(ctx.objectWriters.writerOf({ ...props, kind: secretKind }));
      if (declared !== undefined) return handBack(ctx, client, props, declared, found);
      if ((found.metadata.annotations?.[resourceAnnotation] ?? props.resource) !== props.resource) return;
      const hasOtherValues =
        isShared(found, await withStoredAdoptSecret(ctx, found, props, true)) &&
        !(await isDispensable(client, found, currentRecord(found, props), props.data));
      await (hasOtherValues
        ? release(ctx, client, props, found)
        : removeDataObject(client, secretFormat, props, found));
    },
  });
}

export const provider = createProvider(processContext);

/**
 * Restores the declared content if a failed update overwrote it and was reverted (DATA-016). The declaring resource is
 * unchanged in the state, so Pulumi does not update it.
 */
async function handBack(
  ctx: RunContext,
  client: KubernetesClient,
  removed: Outputs,
  declared: DataObjectContent,
  found: KubernetesObject,
): Promise<void> {
  const { annotations = {} } = found.metadata;
  let since = annotations[overwrittenAnnotation];
  const write = (former: Written, extra = {}) =>
    rewrite(
      ctx,
      client,
      removed,
      { ...declared, annotations: { ...declared.annotations, ...extra } },
      former,
    );
  if (annotations[resourceAnnotation] !== declared.annotations?.[resourceAnnotation]) {
    rememberCredentials(ctx.log, declared.data);
    if (!sameValue(decoded(secretFormat, managedPart(found, declared)), declared.data)) {
      const { writtenAt = 0 } = (await client.getWithWriteTime(secretKind, removed, "data")) ?? {};
      since ??= new Date(writtenAt).toISOString();
    }
    await write(removed, since === undefined ? {} : { [overwrittenAnnotation]: since });
    ctx.log.info(`Restored ${describe(secretKind, removed)}, which a failed update had overwritten.`);
  } else await continueRestart(ctx, client, declared, found, "delete");
  if (since === undefined) return;
  await waitForReaders(ctx, removed, since);
  await write({ annotations: { [overwrittenAnnotation]: since } });
}

/** Removes the component's values from a shared Secret. If that restores the application's earlier key, it is a revert. */
async function release(
  ctx: RunContext,
  client: KubernetesClient,
  removed: Outputs,
  found: KubernetesObject,
): Promise<void> {
  const { namespace, name, data } = removed;
  const record = currentRecord(found, removed);
  const edited = editedKeys(found, record, data);
  const annotations = ownAnnotations(found.metadata.annotations);
  const since = annotations[overwrittenAnnotation] ?? (await overwrittenSince(client, found, record, data));
  // A component that only moves to another Secret keeps its key. After an edit, Pods may have started with any key.
  const isMoved = ctx.accesses.secretOf(removed.resource).declared !== undefined;
  const empty = { namespace, name, data: {}, annotations, adoptSecret: true };
  if (since === undefined || isMoved || edited.length > 0)
    await rewrite(ctx, client, removed, empty, removed);
  else await revertAdoption(ctx, client, removed, found, [empty, since]);
  await endAdoption(client, found);
  const restored = since === undefined ? "" : ", and those that they had overwritten are restored";
  const kept = edited.length === 0 ? "" : ` The edited values of ${edited.join(", ")} are kept.`;
  ctx.log.info(
    `Kept ${describe(secretKind, removed)}, which others use too. The component's values are removed${restored}.${kept}`,
  );
}

/** A failed delete leaves the state as it was, so no later update would notice that the Secret has changed (DATA-016). */
async function revertAdoption(
  ctx: RunContext,
  client: KubernetesClient,
  removed: Outputs,
  found: KubernetesObject,
  [empty, since]: readonly [SharedContent, string],
): Promise<void> {
  const mark = { [overwrittenAnnotation]: since };
  const restored = { ...empty, ...select(removed, ["restartWorkloads"]) };
  const advice =
    `To return them to the earlier values, copy the data of ${describe(secretKind, backupOf(found))} into it, restart ` +
    "them and repeat the command.";
  try {
    await rewrite(
      ctx,
      client,
      removed,
      { ...restored, annotations: { ...empty.annotations, ...mark } },
      removed,
    );
    await waitForReaders(ctx, removed, since, advice);
  } catch (error) {
    const own = { ...contentOf(removed), data: writtenData(found, removed) };
    await rewrite(ctx, client, removed, own, { annotations: mark }).catch((failure: unknown) => {
      if (failure instanceof RejectedError && failure.errorCode === "WorkloadUnavailable") return;
      const text = "may have its earlier values. To keep the component, run `pulumi up --refresh` with it.";
      ctx.log.warn("Secret", pathOf(removed), `${text} ${errorDetail(failure)}`);
    });
    throw error;
  }
}

/** Writes other content to the Secret of a removed resource. */
async function rewrite(
  ctx: RunContext,
  client: KubernetesClient,
  removed: Outputs,
  content: SharedContent,
  former: Written,
): Promise<void> {
  const marked = await withPendingRestart(client, content);
  const written = await writeDataObject(client, secretFormat, marked, former, async (found) => {
    if (!(await isOwnSecret(ctx, found, removed))) throw foreignSecretError(found);
    if (!isShared(found, content)) return undefined;
    const record = currentRecord(found, removed, content);
    return prepareAdoptedWrite(ctx.log, client, [found, record], marked, former);
  });
  // Times have whole seconds, and a Pod that starts in the second of this write counts as holding the removed key.
  if (restartDrift(written).length > 0) await pause(1000);
  await continueRestart(ctx, client, marked, written, "delete");
}

/** The removed key is revoked next. Only this check can tell its Pods from those with the restored key. */
async function waitForReaders(
  ctx: RunContext,
  removed: Outputs,
  since: string,
  advice?: string,
): Promise<void> {
  ctx.accesses.recordSecret(removed.resource, { deleted: undefined });
  await requireNoReadersSince(ctx, removed, Date.parse(since), advice);
}

function recordOf(live: KubernetesObject | undefined): Pick<Outputs, "uid" | "adopted"> {
  return { uid: live?.metadata.uid ?? null, adopted: live !== undefined && isAdopted(live) };
}

function contentOf({ stack, kubernetes, resource, ...content }: AppSecretInputs): DataObjectContent {
  const ownership = componentAnnotations({ owner: stack, kubernetes, resource });
  return { ...content, annotations: { ...content.annotations, ...ownership } };
}

function outputsOf(outputs: Outputs): Outputs & { schemaVersion: number } {
  const { kubernetes, namespace, name, stack, resource, data, clusterUid = null, uid, drift } = outputs;
  return {
    ...(outputs.adopted === true && { adopted: true }),
    ...(outputs.adoptSecret === true && { adoptSecret: true }),
    ...select(outputs, [
      "labels",
      "annotations",
      "isDefaultName",
      "restartWorkloads",
      ...checksumKeys,
      ...databaseSecretKeys,
    ]),
    kubernetes: targetOutput(kubernetes),
    data: secretOutput(data),
    namespace,
    name,
    stack,
    resource,
    clusterUid,
    uid,
    drift,
    // Release 0.4.0 would delete the Secret, and 0.5.0 would overwrite values that others have written.
    schemaVersion: stateFormatFor(outputs.adopted === true || outputs.adoptSecret === true),
  };
}

function otherClusterError(secret: AppSecretInputs, client: KubernetesClient, expected: string) {
  return new RejectedError(
    "ClusterChanged",
    `${describe(secretKind, secret)} belongs in the cluster ${expected}, but the API server ${client.server} is the ` +
      `cluster ${client.clusterUid ?? ""}. Correct kubeconfig or context. To write the Secret to this cluster, set ` +
      `clusterUid: "${client.clusterUid ?? ""}" on the component and run \`pulumi up\`. The data and the credentials are kept. ` +
      replacedProviderAdvice,
  );
}
