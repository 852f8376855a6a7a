import { KubernetesError } from "../../../../provider/kubernetes/kubernetes-error";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { bucketClaimKind } from "../../../../provider/models/objectstorage-v1alpha2/kinds";
import type { Operation } from "../../../../provider/resources/controller/kind";
import { Warnings } from "../../../../provider/resources/controller/warnings";
import { RunContext } from "../../../../provider/run/context";

export const forbidden = new KubernetesError({
  verb: "list",
  kind: bucketClaimKind,
  reference: { name: "*" },
  code: 403,
  reason: "Forbidden",
  detail: "denied",
});

/** An operation on the claim `shop/photos`, with a fake client that has only the given methods. */
export function fakeOperation(methods: Partial<KubernetesClient> = {}): Operation & { lines: string[] } {
  const [ctx, lines] = [new RunContext(), [] as string[]];
  ctx.log.redirect((line) => lines.push(line));
  const warnings = new Warnings(ctx.log, bucketClaimKind, { namespace: "shop", name: "photos" });
  return { ctx, client: methods as KubernetesClient, warnings, deadline: 0, repairsStatus: false, lines };
}
