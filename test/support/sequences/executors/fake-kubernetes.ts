import { isDeepStrictEqual } from "node:util";
import type { ClusterPool } from "../../../../provider/kubernetes/cluster-pool";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import type { KubernetesKind, KubernetesObject } from "../../../../provider/kubernetes/object";
import { errorText } from "../../../../provider/util/error-text";
import { isRecord } from "../../../../provider/util/values";
import { wire, type Properties } from "../../lifecycle";
import type { ProviderOf } from "./deployment";

/**
 * A fake of `@pulumi/kubernetes` for custom resources. Like the real one, it merges into an existing object, deletes
 * by name, and fails if a finalizer remains. It sends merge patches instead of server-side applies, and a refresh
 * notices only that an object is gone. So is, for both, an object whose version is not served. An explicit provider only returns its settings: objects go to the shell's cluster.
 */
export function fakeKubernetes(clusters: ClusterPool, kubeconfig?: string): ReturnType<ProviderOf> {
  const connect = () => clusters.connect(kubeconfig === undefined ? {} : { kubeconfig });
  async function apply(inputs: Properties, former: unknown): Promise<Properties> {
    if (isProvider(inputs)) return wire({ ...inputs, __inputs: inputs });
    const [client, kind, object] = [await connect(), kindOf(inputs), wire(inputs) as KubernetesObject];
    const live = (await client.get(kind, object.metadata))
      ? await client.patch(kind, object.metadata, withRemovals(former, object))
      : await client.create(kind, object);
    return wire({ ...live, __inputs: inputs });
  }

  return {
    check: (_olds, inputs) => Promise.resolve({ inputs, failures: [] }),
    diff(olds, news) {
      const isMoved = ["name", "namespace"].some(
        (field) => fieldAt(olds, "metadata", field) !== fieldAt(news, "metadata", field),
      );
      const changes = !isDeepStrictEqual(olds["__inputs"], wire(news));
      return Promise.resolve({ changes, replaces: isMoved ? ["metadata"] : [] });
    },
    async create(inputs) {
      if (isProvider(inputs)) return { id: "provider", outputs: await apply(inputs, {}) };
      const { namespace, name } = (inputs as KubernetesObject).metadata;
      return {
        id: namespace === undefined ? name : `${namespace}/${name}`,
        outputs: await apply(inputs, {}),
      };
    },
    update: (_id, olds, news) => apply(news, olds["__inputs"]),
    async read(id, olds) {
      if (isProvider(olds)) return { id, inputs: {}, outputs: olds };
      const live = await (
        await connect()
      )
        .get(kindOf(olds), (olds as KubernetesObject).metadata)
        .catch(unlessUnserved);
      return live && { id, inputs: {}, outputs: wire({ ...live, __inputs: olds["__inputs"] }) };
    },
    async delete(outputs, id = "") {
      if (isProvider(outputs)) return;
      const client = await connect().catch((error: unknown) => {
        if (process.env["PULUMI_K8S_DELETE_UNREACHABLE"] === "true") return undefined;
        throw new Error("The cluster is unreachable. Set PULUMI_K8S_DELETE_UNREACHABLE=true.", {
          cause: error,
        });
      });
      const [kind, { metadata }] = [kindOf(outputs), outputs as KubernetesObject];
      // The server returns a deleted StorageClass like a terminating object.
      const isDeleted = await client?.delete(kind, metadata).catch(unlessUnserved);
      if (isDeleted === false && (await client?.get(kind, metadata)))
        throw new Error(
          `timed out waiting for the deletion of ${id}: finalizers might be preventing deletion`,
        );
    },
  };
}

/** The client is that of the built package, so its error classes differ from those of the sources. */
function unlessUnserved(error: unknown): undefined {
  if (errorText(error).startsWith("[UnusableCrd]")) return undefined;
  throw error;
}

function isProvider(properties: Properties): boolean {
  return !("kind" in properties);
}

function kindOf(object: Properties): KubernetesKind {
  const [apiVersion, kind] = [String(object["apiVersion"]), String(object["kind"])];
  return { apiVersion, kind, plural: kind.toLowerCase() + (kind.endsWith("s") ? "es" : "s") };
}

/** A merge patch that also removes the fields that are no longer declared. */
function withRemovals(former: unknown, declared: unknown): unknown {
  if (!isRecord(former) || !isRecord(declared)) return declared ?? null;
  const keys = Object.keys({ ...former, ...declared });
  return Object.fromEntries(keys.map((key) => [key, withRemovals(former[key], declared[key])]));
}
