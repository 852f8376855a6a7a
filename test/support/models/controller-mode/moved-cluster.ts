import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { KubernetesError } from "../../../../provider/kubernetes/kubernetes-error";
import type {
  KubernetesKind,
  KubernetesObject,
  ObjectReference,
} from "../../../../provider/kubernetes/object";
import { ownershipAnnotations } from "../../../../provider/kubernetes/ownership";
import { UnservedVersionError } from "../../../../provider/kubernetes/unserved-version";
import { bucketClaimKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { apiVersion } from "../../../../provider/models/objectstorage-v1alpha2/kinds";
import { movedFromAnnotation } from "../../../../provider/models/objectstorage-v1alpha2/moved";
import type { ControlledOutputs } from "../../../../provider/resources/controller/state";
import { RunContext } from "../../../../provider/run/context";

export const namespace = "shop";

export const upgraded = new UnservedVersionError(bucketClaimKind, { name: "*" }, [apiVersion]);

/** The state of a claim from before the move. */
export const oldClaim: ControlledOutputs = {
  mode: "controller",
  kubernetes: { stackId: "stack" },
  owner: "organization/shop/prod",
  resource: "cosi:objectstorage:BucketClaim::photos",
  namespace,
  name: "photos",
  objectName: "photos",
  spec: {},
  schemaVersion: 2,
  uid: "old-claim",
  generation: 0,
  adopted: false,
  ready: true,
  lost: false,
  bucketName: "bucket",
  bucketId: "id",
};

export const oldAccess: ControlledOutputs = {
  ...oldClaim,
  resource: "cosi:objectstorage:BucketAccess::web",
  name: "web",
  objectName: "web",
  spec: { bucketClaimName: "photos", credentialsSecretName: "web-cosi" },
  uid: "old-access",
  claimUid: "old-claim",
  accountId: "account",
};

/** The metadata of the object that continues an entry. */
export function movedMetadata(entry: ControlledOutputs) {
  const annotations = { ...ownershipAnnotations(entry), [movedFromAnnotation]: entry.uid };
  return { namespace, name: entry.objectName, uid: entry.uid.replace("old", "new"), annotations };
}

/**
 * A run whose cluster is a fake that has only these objects, and serves COSI in v1alpha2.
 *
 * @param objects By `<kind> <name>`. A kind or an object that is `"forbidden"` may not be read.
 */
export function movedCluster(objects: Record<string, KubernetesObject | "forbidden">) {
  const [ctx, warnings, deleted] = [new RunContext(), [] as string[], [] as string[]];
  const read = (kind: KubernetesKind, reference: ObjectReference) => {
    const found = objects[kind.kind] ?? objects[`${kind.kind} ${reference.name}`];
    const failure = { verb: "get", kind, reference, code: 403, reason: "Forbidden", detail: "" };
    if (found === "forbidden") return Promise.reject(new KubernetesError(failure));
    return Promise.resolve(
      found?.metadata.namespace === (reference.namespace ?? undefined) ? found : undefined,
    );
  };
  const fake: Partial<KubernetesClient> = {
    get: read,
    async list(kind, { namespace } = {}) {
      await read(kind, { name: "*" });
      const names = Object.keys(objects).flatMap((key) => key.split(`${kind.kind} `).slice(1));
      const found = await Promise.all(names.map((name) => read(kind, { namespace, name })));
      return found.filter((one) => one !== undefined);
    },
    delete(kind, { name }, preconditions) {
      deleted.push(`${kind.kind} ${name} ${preconditions?.uid ?? ""}`);
      return Promise.resolve(true);
    },
    requireVersion: () => Promise.reject(upgraded),
  };
  const client = fake as KubernetesClient;
  ctx.log.redirect((line) => warnings.push(line));
  Object.assign(ctx.clusters, {
    connect: ({ stackId }: { stackId?: string }) =>
      stackId === "stack" ? Promise.resolve(client) : Promise.reject(new Error("another cluster")),
  });
  return { ctx, client, warnings, deleted };
}
