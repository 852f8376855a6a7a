import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { fieldAt, stringsAt } from "../../../../provider/kubernetes/fields";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import type { ApiRequest } from "../../../../provider/kubernetes/transport";
import { isRecord, mapValues } from "../../../../provider/util/values";
import type { Cluster, Secrets } from "../stores/test-cluster";

interface Reply {
  readonly status: number;
  readonly body: object;
}

const failure = (status: number, reason: string): Reply => ({
  status,
  body: { kind: "Status", reason, message: reason },
});

const route =
  /^\/(?:api|apis\/([^/]+))\/[^/]+(?:\/namespaces\/([^/]+))?(?:\/([^/]+))?(?:\/([^/]+))?(\/status)?$/;

/** A time as the API server reports it, in whole seconds. */
export function timestamp(time = Date.now()): string {
  return new Date(time).toISOString().replace(/\.\d+/, "");
}

/**
 * A fake API server that has every namespace. It implements finalizers, the status subresource and field selectors,
 * but no schemas, admission, watches or garbage collector.
 */
export class FakeApiServer implements Cluster {
  readonly variables = {};
  failsPodLists = false;
  /** By `<plural>/<namespace>/<name>`. */
  #objects = new Map<string, KubernetesObject>();
  #version = 0;

  secrets(): Promise<Secrets> {
    const decoded = (secret: KubernetesObject) =>
      Object.fromEntries(Object.entries(stringsAt(secret, "data")).map(([key, value]) => [key, atob(value)]));
    const pathOf = ({ metadata: { namespace = "", name } }: KubernetesObject) => `${namespace}/${name}`;
    return Promise.resolve(new Map(this.list("secrets/").map((secret) => [pathOf(secret), decoded(secret)])));
  }

  createSecret(namespace: string, name: string, data: Readonly<Record<string, string>>): Promise<void> {
    const encoded = Object.fromEntries(Object.entries(data).map(([key, value]) => [key, btoa(value)]));
    this.put("secrets", { metadata: { namespace, name, uid: randomUUID() }, data: encoded });
    return Promise.resolve();
  }

  editSecret(namespace: string, name: string, data: Readonly<Record<string, string>>): Promise<void> {
    const path = `/api/v1/namespaces/${namespace}/secrets/${name}`;
    this.answer({ method: "PATCH", path, body: { data: mapValues(data, (value) => btoa(value)) } });
    return Promise.resolve();
  }

  request(method: "PATCH" | "DELETE", path: string, patch?: object): Promise<void> {
    this.answer({ method, path, body: patch ?? {} });
    return Promise.resolve();
  }

  clear(): Promise<void> {
    this.#objects.clear();
    this.failsPodLists = false;
    return Promise.resolve();
  }

  snapshot(): () => void {
    const objects = new Map(this.#objects);
    return () => {
      this.#objects = objects;
    };
  }

  get(plural: string, namespace: string, name: string): KubernetesObject | undefined {
    return this.#objects.get(`${plural}/${namespace}/${name}`);
  }

  /** Writes a whole object with its status, as a fake controller needs to. */
  put(plural: string, object: object): void {
    const { namespace = "", name } = (object as KubernetesObject).metadata;
    this.#objects.set(
      `${plural}/${namespace}/${name}`,
      withChangesNoted(this.get(plural, namespace, name), object as KubernetesObject),
    );
  }

  remove(plural: string, namespace: string, name: string): void {
    this.#objects.delete(`${plural}/${namespace}/${name}`);
  }

  answer({ method, path, query, body }: Omit<ApiRequest, "about">): Reply {
    // Every group has only the version that the package uses.
    const [, discovered] = /^\/apis\/([^/]+)$/.exec(path) ?? [];
    if (discovered !== undefined)
      return { status: 200, body: { versions: [{ groupVersion: `${discovered}/v1alpha1` }] } };
    const [matched, group = "", namespace = "", plural, name, subresource] = route.exec(path) ?? [];
    if (matched === undefined) throw new Error(`The fake API server cannot ${method} ${path}.`);
    if (plural === undefined) return { status: 200, body: { metadata: { name: namespace, uid: namespace } } };
    if (plural === "pods" && this.failsPodLists) return failure(503, "ServiceUnavailable");
    const isCustom = group === "objectstorage.k8s.io";
    if (isCustom && !this.#objects.has(`customresourcedefinitions//${plural}.${group}`))
      return failure(404, "NotFound");
    if (method === "GET" && name === undefined) {
      const all = this.list(namespace === "" ? `${plural}/` : `${plural}/${namespace}/`);
      return {
        status: 200,
        body: { items: all.filter((each) => isSelected(each, query?.["fieldSelector"])) },
      };
    }

    const { status, ...given } = JSON.parse(JSON.stringify(body ?? {})) as Partial<KubernetesObject>;
    const key = `${plural}/${namespace}/${name ?? given.metadata?.name ?? ""}`;
    const found = this.#objects.get(key);
    const isDryRun = query?.["dryRun"] !== undefined;
    const save = (object: unknown, metadata: object = {}): Reply => {
      const resourceVersion = String(++this.#version);
      const saved = withChangesNoted(
        found,
        merged(object, { metadata: { ...metadata, resourceVersion } }) as KubernetesObject,
      );
      const { deletionTimestamp, finalizers = [] } = saved.metadata;
      const isGone = deletionTimestamp !== undefined && finalizers.length === 0;
      if (!isDryRun && isGone) this.#objects.delete(key);
      else if (!isDryRun) this.#objects.set(key, saved);
      return { status: 200, body: isGone && method === "DELETE" ? { kind: "Status" } : saved };
    };
    if (method === "POST") {
      if (found !== undefined) return failure(409, "AlreadyExists");
      const conditions = [{ type: "Established", status: "True" }];
      const created = plural === "customresourcedefinitions" ? { ...given, status: { conditions } } : given;
      return save(created, { uid: randomUUID(), creationTimestamp: timestamp() });
    }
    if (found === undefined) return failure(404, "NotFound");
    for (const field of ["uid", "resourceVersion"] as const) {
      const expected = fieldAt(given["preconditions"] ?? given.metadata, field);
      if ((expected ?? found.metadata[field]) !== found.metadata[field]) return failure(409, "Conflict");
    }
    if (method === "GET") return { status: 200, body: found };
    const { deletionTimestamp, finalizers = [] } = found.metadata;
    if (method === "DELETE")
      return save(found, { deletionTimestamp: deletionTimestamp ?? new Date().toISOString() });
    if (
      deletionTimestamp !== undefined &&
      given.metadata?.finalizers?.some((each) => !finalizers.includes(each))
    )
      return failure(422, "Invalid");
    return save(merged(found, subresource === undefined ? given : { status }));
  }

  list(prefix: string): KubernetesObject[] {
    return [...this.#objects].flatMap(([key, object]) => (key.startsWith(prefix) ? [object] : []));
  }
}

/** Counts the generations of `spec`, and dates the last write to `data`. */
function withChangesNoted(old: KubernetesObject | undefined, object: KubernetesObject): KubernetesObject {
  const hasChanged = (field: string) => !isDeepStrictEqual(old?.[field], object[field]);
  const generation = Number(fieldAt(old, "metadata", "generation") ?? 0) + Number(hasChanged("spec"));
  const managedFields = [{ time: timestamp(), fieldsV1: { "f:data": {} } }];
  const metadata = {
    ...object.metadata,
    ...(generation > 0 && { generation }),
    ...(hasChanged("data") && { managedFields }),
  };
  return { ...object, metadata };
}

function isSelected(object: KubernetesObject, selector = ""): boolean {
  return [...selector.matchAll(/([\w.]+)(!?)=([^,]*)/g)].every(
    ([, path = "", negation, value]) =>
      ((fieldAt(object, ...path.split(".")) ?? "") === value) === (negation === ""),
  );
}

/** Applies a JSON merge patch. */
function merged(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch;
  const base = isRecord(target) ? target : {};
  const changed = Object.entries(patch).map(([key, value]) => [key, merged(base[key], value)] as const);
  return Object.fromEntries(
    Object.entries({ ...base, ...Object.fromEntries(changed) }).filter(([, value]) => value !== null),
  );
}
