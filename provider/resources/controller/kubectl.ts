import { shellWord } from "../../../gen/libraries";
import { withoutFinalizer } from "../../kubernetes/finalizers";
import type { KubernetesKind, KubernetesObject } from "../../kubernetes/object";

/** The `kubectl patch` command of a diagnosis. A patch of `status` goes to that subresource. */
export function patchCommand(
  { kind }: KubernetesKind,
  { namespace, name }: KubernetesObject["metadata"],
  patch: { readonly metadata: object } | { readonly status: object },
): string {
  return [
    `kubectl patch ${kind.toLowerCase()} ${name}`,
    ...(namespace === undefined ? [] : [`-n ${namespace}`]),
    ...("status" in patch ? ["--subresource=status"] : []),
    `--type=merge -p ${shellWord(JSON.stringify(patch))}`,
  ].join(" ");
}

/** The command that removes one finalizer, and keeps those of others. */
export function releaseCommand(kind: KubernetesKind, object: KubernetesObject, finalizer: string): string {
  return patchCommand(kind, object.metadata, {
    metadata: { finalizers: withoutFinalizer(object, finalizer) },
  });
}
