// Decides whether a component may adopt a Secret that the stack does not own (DATA-007).
import { isImmutable } from "../../kubernetes/data-object-format";
import { isJoinedView } from "../../kubernetes/joined-secret";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { ownerAnnotation, stackIdOf } from "../../kubernetes/ownership";
import type { StackState } from "../../run/stack-state";
import { withCode, revert, step, type Action, type Message } from "../../util/errors";
import type { Logger } from "../../util/logger";

/** The labels and annotations of controllers that rewrite or prune a Secret without an ownerReference. */
const controllerMarks = {
  "reconcile.external-secrets.io/data-hash": "External Secrets",
  "argocd.argoproj.io/tracking-id": "Argo CD",
  "kustomize.toolkit.fluxcd.io/name": "Flux",
  "reflector.v1.k8s.emberstack.com/reflects": "Reflector",
  "cert-manager.io/certificate-name": "cert-manager",
  "kubernetes.io/service-account.name": "Kubernetes",
};

/** These marks only cause a warning: their controller may be set to write a Secret once, or other tools set them too. */
const possibleControllerMarks = {
  "generate.kyverno.io/policy-name": "Kyverno",
  "replicator.v1.mittwald.de/replicate-from": "kubernetes-replicator",
  "replicator.v1.mittwald.de/replicated-at": "kubernetes-replicator",
  "kubed.appscode.com/origin": "Config Syncer",
  "objectset.rio.cattle.io/hash": "Rancher or Fleet",
  "kapp.k14s.io/app": "kapp",
  "argocd.argoproj.io/instance": "Argo CD",
  // Argo CD's default before version 3.
  "app.kubernetes.io/instance": "Argo CD",
};

export function otherSecretName({ name }: { readonly name: string }): Action {
  return { do: "chooseName", of: secretKind.kind, name };
}

const retainFirst = "revert this change, set retainOnDelete: true on that resource and run `pulumi up`";

/** @throws RejectedError if anything else would rewrite or delete the Secret. */
export async function requireAdoptable(state: StackState, found: KubernetesObject): Promise<void> {
  if (obstacleOf(found) !== undefined) throw foreignSecretError(found);
  const { metadata } = found;
  const exported = await state.read();
  const rejection = (reason: string) =>
    new RejectedError(
      "ForeignObject",
      `${describe(secretKind, metadata)} was not adopted, because ${reason}`,
    );
  if (exported === undefined) {
    throw rejection(
      `${state.failure}, so it is unknown whether another resource would delete it. Run that command to see why, ` +
        "fix the cause and update again.",
    );
  }
  const deleter = exported.deleterOfSecret(metadata);
  if (deleter === undefined) return;
  throw rejection(
    `Pulumi would delete it with the resource ${deleter}. First ${retainFirst}. Then remove ` +
      "that resource and adopt the Secret.",
  );
}

/** A label or an annotation that may mean that a controller manages the Secret, and that controller's name. */
export function possibleControllerOf({ metadata }: KubernetesObject): [string, string] | undefined {
  const present = { ...metadata.labels, ...metadata.annotations };
  return Object.entries(possibleControllerMarks).find(([key]) => key in present);
}

export function warnOfPossibleController(log: Logger, found: KubernetesObject): void {
  const [mark, controller] = possibleControllerOf(found) ?? [];
  if (mark === undefined || controller === undefined) return;
  const text =
    `${controller} may manage this Secret, which has ${mark}. If so, it may restore the old key or delete the ` +
    `Secret. Make ${controller} stop managing the Secret without deleting it, or set another secretName.`;
  log.warn("Secret", pathOf(found.metadata), withCode("SecretManaged", text));
}

export function foreignSecretError(found: KubernetesObject): RejectedError {
  const advice = obstacleOf(found) ?? [
    "To use it, set adoptSecret: true on the component.",
    step("To leave it as it is, set another secretName.", otherSecretName(found.metadata)),
    "Do not delete it.",
    revert(
      `If a Pulumi resource declared it, first ${retainFirst}. Then remove that resource and adopt the Secret.`,
    ),
  ];
  return new RejectedError("ForeignObject", [
    `${describe(secretKind, found.metadata)} exists and does not belong to this stack.`,
    advice,
  ]);
}

/** Why the Secret cannot be adopted, and what to do. */
function obstacleOf(found: KubernetesObject): Message | undefined {
  const { reason, remedy = "" } = adoptionObstacle(found) ?? {};
  if (reason === undefined) return undefined;
  return [
    `It cannot be adopted, because ${reason}.`,
    step(`Set another secretName${remedy && `, or ${remedy}`}.`, otherSecretName(found.metadata)),
  ];
}

/** Two clauses: why the Secret cannot be adopted, and how to change that. The second is empty if nothing can. */
export function adoptionObstacle(found: KubernetesObject): { reason: string; remedy: string } | undefined {
  const { labels, annotations = {}, ownerReferences: [owner] = [], deletionTimestamp } = found.metadata;
  const cannot = (reason: string, remedy = "") => ({ reason, remedy });
  if (owner !== undefined) return cannot(`${owner.kind} ${owner.name} owns it`);
  const stack = annotations[ownerAnnotation] ?? stackIdOf(found);
  if (stack !== undefined) {
    return cannot(
      `it was written by ${stack}, with another state or Driver`,
      isJoinedView(found)
        ? "if no stack manages those entries any more, remove its joined.pulumi-cosi/ annotations"
        : "if no stack manages it any more, remove its pulumi-cosi/ annotations and set adoptSecret: true",
    );
  }
  if (deletionTimestamp !== undefined) return cannot("it is being deleted");
  if (isImmutable(found)) return cannot("it is immutable");
  for (const [mark, controller] of Object.entries(controllerMarks)) {
    if (mark in { ...labels, ...annotations })
      return cannot(`${controller} manages it`, `if that has ended, remove ${mark} from its metadata`);
  }
  const release = annotations["meta.helm.sh/release-name"];
  if (release === undefined || annotations["helm.sh/resource-policy"] === "keep") return undefined;
  return cannot(
    `the Helm release ${release} would delete it`,
    "annotate it with helm.sh/resource-policy=keep and then remove it from the release",
  );
}
