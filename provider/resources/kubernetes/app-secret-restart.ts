// Makes `restartWorkloads` resumable. The write that changes a Secret's data also marks it, until its workloads are restarted.
import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, secretFormat, type DataObjectContent } from "../../kubernetes/data-object-format";
import { secretKind, type KubernetesObject } from "../../kubernetes/object";
import { requireRestartRights, restartSecretUsers } from "../../keys/restart";
import { isRunning, listSecretUsers } from "../../keys/secret-users";
import type { Logger } from "../../util/logger";
import { sameValue } from "../../util/values";
import { managedPart } from "./adopted-secret";

type Content = DataObjectContent & { readonly restartWorkloads?: boolean };

/** The time with which the workloads are restarted. */
const pendingAnnotation = "pulumi-cosi/restart-pending";

/** Returns the content to write, marked if the write requires a restart. */
export async function withPendingRestart(client: KubernetesClient, content: Content): Promise<Content> {
  if (content.restartWorkloads !== true) return content;
  await requireRestartRights(client, content);
  if (!(await changesData(client, content))) return content;
  return {
    ...content,
    annotations: { ...content.annotations, [pendingAnnotation]: new Date().toISOString() },
  };
}

async function changesData(client: KubernetesClient, content: Content): Promise<boolean> {
  const found = await client.get(secretKind, content);
  if (found !== undefined)
    return !sameValue(decoded(secretFormat, managedPart(found, content)), content.data);
  // Pods that wait for the Secret start by themselves. Running ones have the data of a deleted Secret.
  return (await listSecretUsers(client, content)).some(isRunning);
}

/** Completes the restart that this write or an interrupted one has marked. */
export async function finishRestart(
  log: Logger,
  client: KubernetesClient,
  content: Content,
  written: KubernetesObject,
): Promise<void> {
  const time = written.metadata.annotations?.[pendingAnnotation];
  if (time === undefined) return;
  if (content.restartWorkloads === true) await restartSecretUsers(log, client, content, time);
  // Removing a field keeps the time of the last write, which separates the old Pods from the new ones.
  await client.patch(secretKind, content, { metadata: { annotations: { [pendingAnnotation]: null } } });
}

/** Makes the next update complete a restart, also after a refresh. */
export function restartDrift({ metadata }: KubernetesObject): string[] {
  return metadata.annotations?.[pendingAnnotation] === undefined
    ? []
    : ["its workloads are not restarted yet"];
}
