// The provider of an app component's Secret, such as that of an AppBucket or an AppDatabase. No Kubernetes object owns
// this Secret, so annotations prove that it belongs to the stack.
import { decideCluster, isNewConfirmation } from "../../cluster/decision";
import { reportingOldKeys } from "../../keys/failed-rotation";
import { isAdopted } from "../../kubernetes/adoption";
import type { KubernetesClient } from "../../kubernetes/client";
import {
  hasNewIdentifier,
  hasNewSource,
  secretMoveAdvice,
  uncheckedMove,
} from "../../cluster/facts/cluster-move";
import {
  addedKeyIn,
  decoded,
  driftOf,
  secretFormat,
  type DataObjectContent,
} from "../../kubernetes/data-object-format";
import { identityChanges, keepResource } from "../../kubernetes/identity";
import { isRejection } from "../../kubernetes/kubernetes-error";
import { namespaceProblem, objectNameProblem, sharingAdvice } from "../../kubernetes/names";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { keepPriorData, type PriorData } from "../../kubernetes/prior-data";
import { diffResult } from "../../kubernetes/recorded";
import { isAcceptedServer } from "../../cluster/facts/server-facts";
import { settingsOf, targetOutput, type KubernetesTarget } from "../../kubernetes/target";
import { writeDataObject, type DataObjectRecord } from "../../lifecycle/data-object";
import { objectProviderWithSteps, partialFailure } from "../../lifecycle/object-provider";
import { stateFormat } from "../../pulumi/state-format";
import type { AccessRecord } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { identifyChild } from "../../run/resource-id";
import type { History } from "../../run/steps";
import { select } from "../../util/select";
import { isUnknown, sameValue, secretOutput } from "../../util/values";
import { recoverSecretName } from "../../moves/restored-secret";
import { otherClusterError, requireStacksCluster } from "../../cluster/secret-target";
import { isExclusive, managedPart, withCreationRecord, writtenData } from "./adopted-secret";
import {
  checksumKeys,
  hasNextChecksum,
  planChecksum,
  writtenChecksum,
  type ChecksumInputs,
} from "./app-secret-checksum";
import { keepEntriesProblem, rememberEntries, type EntryInputs } from "./app-secret-entries";
import { contentOf, isOwnSecret } from "./app-secret-owner";
import { removeSecret } from "./app-secret-removal";
import { announceRestart, continueRestart, restartDrift, withPendingRestart } from "./app-secret-restart";
import { joinChangeProblem, sharingProblem } from "./app-secret-sharing";
import { prepareWrite } from "./app-secret-write";
import { earlierKeysAfterWrite, hasOtherDriver, laterWriteOf, type EarlierKeysOutput } from "./disabled-key";
import { hasOutdatedKeyTimes, keyAnnotationRecord, withKeyTimes } from "./key-annotations";
import {
  existingRoleOutput,
  hasOtherRole,
  planDatabaseSecret,
  planExistingRole,
  rolesAfterWrite,
  databaseSecretKeys,
  type DatabaseSecretInputs,
} from "./app-secret-database";

export interface AppSecretInputs
  extends
    Omit<DataObjectContent, "owner" | "finalizer">,
    PriorData,
    ChecksumInputs,
    DatabaseSecretInputs,
    Omit<EntryInputs, "data"> {
  kubernetes: KubernetesTarget | null;
  /** `<organization>/<project>/<stack>`. */
  stack: string;
  /** URN of the component, relative to the stack. */
  resource: string;
  isDefaultName?: boolean;
  restartWorkloads?: boolean;
  /**
   * Allows a write to a Secret that others own, or share. After that write, the Secret's own annotation lists the
   * component's entries, so the Secret stays shared even if this input is removed.
   */
  adoptSecret?: boolean;
  /** The component is the second of two that share the Secret. `kubernetes` has the same flag, and `adoptSecret` is set too. */
  joinSecret?: boolean;
  /** The Secrets that the component had before this one. `check` adds it when the Secret moves, and it causes no diff. */
  __formerSecrets?: string | undefined;
  /** The UID of the cluster that the user wants the Secret in. It overrides the cluster that the state has recorded. */
  clusterUid?: string | null;
}

/** `clusterUid` is the cluster that has the Secret. If the user may not read its UID, it is `null` or a confirmed `serverId`. */
export type AppSecretOutputs = AppSecretInputs &
  DataObjectRecord &
  EarlierKeysOutput & {
    adopted?: boolean;
    /**
     * The last write was without `adoptSecret`, so the component owns the whole Secret. Release 0.5.0 did not record
     * that.
     */
    __exclusive?: boolean;
  };

type SecretHistory = History<AppSecretInputs, AppSecretOutputs>;

const updatedKeys = [
  "data",
  "labels",
  "annotations",
  "stack",
  "isDefaultName",
  "restartWorkloads",
  "keepEntries",
  "__standardData",
] as const;
const inputKeys = [
  "kubernetes",
  "namespace",
  "name",
  "resource",
  "adoptSecret",
  "joinSecret",
  "__formerSecrets",
  "__customEntries",
  "__existingRole",
  ...updatedKeys,
  ...checksumKeys,
  ...databaseSecretKeys,
] as const;

export function createProvider(ctx: RunContext) {
  /**
   * Connects to the Secret's cluster. If that is not the confirmed or else the recorded one, also returns an error, which
   * the caller throws or prints as a warning.
   */
  async function connect(secret: AppSecretInputs, recorded?: string | null) {
    const target = secret.kubernetes ?? {};
    const client = await ctx.clusters.connect(target);
    const decision = decideCluster({ recorded, confirmed: secret.clusterUid, reached: client });
    // With a class as the source, the target comes from the stack's CRD resource and already has a cluster UID. That
    // resource checks the cluster and confirms a move itself, so the check is not repeated here.
    const otherCluster =
      typeof target.clusterUid !== "string" && decision.verdict === "other"
        ? otherClusterError(describe(secretKind, secret), client, decision.expected)
        : undefined;
    return { client, otherCluster };
  }

  function write(inputs: AppSecretInputs, history: SecretHistory, olds?: AppSecretOutputs) {
    // After a rename, `inputs` has the stored URN, but the access is recorded under the URN in the program.
    const access = ctx.accesses.at((history.inputs ?? inputs).resource);
    return reportingOldKeys(access, () => writeAndRestart(inputs, access, history, olds));
  }

  async function writeAndRestart(
    inputs: AppSecretInputs,
    access: AccessRecord,
    history: SecretHistory,
    olds?: AppSecretOutputs,
  ): Promise<AppSecretOutputs> {
    rememberEntries(ctx.log, inputs);
    const recorded = hasNewIdentifier(olds?.kubernetes, inputs.kubernetes) ? null : olds?.clusterUid;
    const { client, otherCluster } = await connect(inputs, recorded);
    if (otherCluster !== undefined) throw otherCluster;
    if (client.clusterUid === null) warnOfUncheckedMove(olds, inputs);
    ctx.state.name ??= inputs.stack;
    if (olds === undefined && typeof inputs.kubernetes?.clusterUid !== "string")
      await requireStacksCluster(ctx, client, inputs.resource, inputs.kubernetes ?? {}, inputs.clusterUid);
    const content = await withPendingRestart(
      client,
      withKeyTimes(ctx, withCreationRecord(contentOf(inputs))),
      { access },
    );
    const written = {
      ...inputs,
      ...keyAnnotationRecord(content, olds),
      ...rolesAfterWrite(ctx, olds, inputs),
      ...select({ ...olds }, ["__earlierKeys"]),
      clusterUid: clusterUidOf(inputs, client) ?? recorded ?? null,
      __exclusive: inputs.adoptSecret !== true,
    };
    let live: KubernetesObject | undefined;
    let takesOver = false;
    try {
      live = await writeDataObject(client, secretFormat, content, olds, async (found) => {
        takesOver = olds === undefined && isAdopted(found);
        Object.assign(written, writtenChecksum(olds, inputs, decoded(secretFormat, found)));
        const lastWritten = olds && { ...olds, ...(await laterWriteOf(client, found, olds)) };
        Object.assign(written, select({ ...lastWritten }, ["__earlierKeys"]));
        const write = {
          inputs,
          content,
          olds: lastWritten,
          access,
          hasStateEntry: history.stored !== undefined,
        };
        return prepareWrite(ctx, client, found, write);
      });
      const facts = { access, takesOver, former: olds };
      Object.assign(written, await earlierKeysAfterWrite(ctx, client, live, written, facts));
      await continueRestart(ctx, client, content, live, olds === undefined ? "create" : "update", access);
      return outputsOf({ ...written, ...recordOf(live), drift: [] });
    } catch (error) {
      // If the write itself failed in an update, or the API server rejected a create, the state is still right and
      // stays as it is. In the other cases the Secret exists or may exist. It is then stored with `drift`, so that the
      // next update completes it and a `destroy` deletes it.
      if (live === undefined && (olds !== undefined || isRejection(error))) throw error;
      const drift = live === undefined ? ["not written completely"] : restartDrift(live);
      const outs = outputsOf({ ...written, ...recordOf(live), drift });
      throw partialFailure(pathOf(inputs), inputs, outs, error);
    }
  }

  /** With a class as the source, the stack's CRD resource warns. Only its target has the key `clusterUid`. */
  function warnOfUncheckedMove(olds: AppSecretOutputs | undefined, news: AppSecretInputs): void {
    if (olds && news.kubernetes?.clusterUid === undefined && hasNewSource(olds.kubernetes, news.kubernetes))
      ctx.log.warn("Secret", pathOf(olds), uncheckedMove(secretMoveAdvice()));
  }

  return objectProviderWithSteps<AppSecretInputs, AppSecretOutputs>(ctx, {
    type: "Secret",
    objectKind: secretKind,
    identify: (secret) => identifyChild("app Secret", secret),
    inputKeys,

    async check(olds, news, failures, history) {
      const name = await nameOf(ctx, news, history);
      const { plan } = ctx.accesses.at(news.resource);
      const inputs = {
        ...keepResource(olds, keepPriorData(olds, planDatabaseSecret(olds, news, plan))),
        ...planExistingRole(ctx, olds, news),
        name,
        ...formerSecretsOf(history.stored, { namespace: news.namespace, name }),
      };
      failures.validate("namespace", inputs.namespace, namespaceProblem);
      failures.validate("secretName", inputs.name, objectNameProblem);
      for (const flag of ["restartWorkloads", "adoptSecret"] as const) {
        failures.validate<unknown>(flag, inputs[flag], (value) =>
          typeof value === "boolean" ? undefined : "must be true or false.",
        );
      }
      failures.validate<unknown>("keepEntries", inputs.keepEntries, (names) =>
        keepEntriesProblem(names, inputs),
      );
      const problem =
        ctx.objectWriters.problemOf({
          ...inputs,
          kind: secretKind,
          resource: news.resource,
          advice: sharingAdvice,
        }) ?? sharingProblem(ctx, inputs);
      const joinChange = joinChangeProblem(history.stored ?? olds, inputs);
      if (joinChange !== undefined) failures.add("joinSecret", joinChange);
      if (problem !== undefined) failures.add("", problem, "DuplicateName");
      ctx.accesses.confirmSecret(
        news.resource,
        { ...contentOf(inputs), kubernetes: inputs.kubernetes },
        olds,
      );
      announceRestart(ctx, olds, inputs, ctx.accesses.at(news.resource));
      return { ...inputs, ...planChecksum(olds, inputs, plan) };
    },

    diff(_id, olds, news) {
      if (olds.clusterUid === null) warnOfUncheckedMove(olds, news);
      const replaces = identityChanges<AppSecretInputs>(olds, news, ["namespace", "name"]);
      const isChanged =
        isNewConfirmation(olds.clusterUid, news.clusterUid) ||
        (olds.__exclusive === true && Boolean(news.adoptSecret)) ||
        hasNextChecksum(olds, news) ||
        hasOtherRole(olds, news) ||
        (olds.__earlierKeys !== undefined && hasOtherDriver(olds, ctx.accesses.at(news.resource))) ||
        hasOutdatedKeyTimes(ctx, olds) ||
        updatedKeys.some((key) => !sameValue(olds[key], news[key]));
      // A refresh runs without the program, so it reports the keys of others as drift if the state has no
      // `adoptSecret`. If the program now sets it, those keys are allowed and need no update.
      const drift = olds.drift?.filter((line) => news.adoptSecret !== true || addedKeyIn(line) === undefined);
      // A Secret that moves is created first, so that the workloads can switch to it before the old one is deleted.
      return { ...diffResult({ ...olds, drift }, news, replaces, isChanged), deleteBeforeReplace: false };
    },

    create: async (inputs, history) => ({ id: pathOf(inputs), outs: await write(inputs, history) }),

    update: async (_id, olds, news, history) => ({ outs: await write(news, history, olds) }),

    async refresh(props) {
      rememberEntries(ctx.log, props);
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
      const managed = managedPart(found, props);
      const liveEntries = Object.entries(decoded(secretFormat, found)).filter(([key]) => key in props.data);
      return outputsOf({
        ...props,
        ...(await laterWriteOf(client, found, props)),
        // The values that others have written to a shared Secret are theirs, and must not be copied into the state.
        data: isExclusive(found, props) ? Object.fromEntries(liveEntries) : writtenData(found, props),
        ...recordOf(found),
        drift: [...driftOf(secretFormat, managed, contentOf(props)), ...restartDrift(found)],
      });
    },

    async delete(_id, props, step) {
      ctx.accesses.recordSecret(props.resource, { deleted: props, cluster: props.kubernetes ?? {} });
      rememberEntries(ctx.log, props);
      const { client, otherCluster } = await connect(props, props.clusterUid);
      if (otherCluster !== undefined) throw otherCluster;
      await removeSecret(ctx, client, props, step);
    },
  });
}

export const provider = createProvider(processContext);

/**
 * The name that the Secret gets. A default name stays when an alias renames the component, because workloads may refer to
 * it literally. That must also hold when the Secret is replaced, as in a move to another namespace, although Pulumi
 * passes no state to the `check` that decides the inputs of a replacement.
 */
async function nameOf(ctx: RunContext, news: AppSecretInputs, { stored }: SecretHistory): Promise<string> {
  if (news.isDefaultName !== true) return news.name;
  if (stored === undefined) return (await recoverSecretName(ctx, news.resource)) ?? news.name;
  // If the program has just removed `secretName`, the Secret takes the component's current name.
  return stored.isDefaultName === true ? stored.name : news.name;
}

/**
 * Moving the Secret does not update the access, and running Pods keep the key under the old name. So the new Secret lists
 * all earlier ones, and a later rotation or removal looks for their Pods too.
 */
function formerSecretsOf(
  stored: AppSecretInputs | undefined,
  next: Pick<AppSecretInputs, "namespace" | "name">,
): Pick<AppSecretInputs, "__formerSecrets"> {
  if (stored === undefined) return {};
  // A saved plan can be applied only if the update computes the value that its preview showed, or the value was unknown.
  const unknown = [next.namespace, next.name].find(isUnknown);
  if (unknown !== undefined) return { __formerSecrets: unknown };
  // A Secret to which the component returns stays in the list, because Pods from its first use may hold the key too.
  const paths = new Set(stored.__formerSecrets?.split(","));
  if (pathOf(stored) !== pathOf(next)) paths.add(pathOf(stored));
  return paths.size === 0 ? {} : { __formerSecrets: [...paths].join() };
}

/** The cluster of a write, if it is known. A Secret that the environment has let move must not keep its former UID. */
function clusterUidOf(inputs: AppSecretInputs, { clusterUid, serverId = "" }: KubernetesClient) {
  return inputs.clusterUid ?? clusterUid ?? (isAcceptedServer(serverId) ? serverId : undefined);
}

function recordOf(live: KubernetesObject | undefined): Pick<AppSecretOutputs, "uid" | "adopted"> {
  return { uid: live?.metadata.uid ?? null, adopted: live !== undefined && isAdopted(live) };
}

function outputsOf(outputs: AppSecretOutputs): AppSecretOutputs & { schemaVersion: number } {
  const { kubernetes, namespace, name, stack, resource, data, clusterUid = null, uid, drift } = outputs;
  return {
    ...(outputs.adopted === true ? { adopted: true } : outputs.__exclusive === true && { __exclusive: true }),
    ...(outputs.adoptSecret === true && { adoptSecret: true }),
    ...select(outputs, [
      "labels",
      "annotations",
      "isDefaultName",
      "restartWorkloads",
      "keepEntries",
      "joinSecret",
      "__nextRotation",
      "__formerSecrets",
      "__customEntries",
      ...checksumKeys,
      ...databaseSecretKeys,
    ]),
    kubernetes: targetOutput(kubernetes),
    ...(typeof kubernetes?.kubeconfig === "string" && { __clusterSettings: settingsOf(kubernetes) }),
    data: secretOutput(data),
    ...(outputs.__standardData !== undefined && { __standardData: secretOutput(outputs.__standardData) }),
    ...existingRoleOutput(outputs),
    ...(outputs.__earlierKeys !== undefined && { __earlierKeys: secretOutput(outputs.__earlierKeys) }),
    namespace,
    name,
    stack,
    resource,
    clusterUid,
    uid,
    drift,
    schemaVersion: stateFormat,
  };
}
