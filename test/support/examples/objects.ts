import { isRecord } from "../../../provider/util/values";
import {
  customResourceDefinitionKind,
  namespaceKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import type { Cluster } from "../kubernetes/cluster";

/** Reads an API model's objects from a cluster for the example tests. */
export class ExampleObjects {
  /** @param kinds The model's kinds, all in one API group. */
  constructor(
    protected readonly cluster: Cluster,
    private readonly kinds: readonly KubernetesKind[],
  ) {}

  /** `<kind> <name>` of each of the model's objects, and of each Secret. */
  async names(): Promise<string[]> {
    const found = await Promise.all(
      [...this.kinds, secretKind].map(async (kind) =>
        (await this.list(kind)).map(({ metadata }) => `${kind.kind} ${metadata.name}`),
      ),
    );
    return found.flat().sort();
  }

  /** Returns the given namespaces that exist. */
  async namespaces(...wanted: readonly string[]): Promise<string[]> {
    const found = await this.list(namespaceKind);
    return found.map(({ metadata }) => metadata.name).filter((name) => wanted.includes(name));
  }

  /** The phase of each object that has one, by kind and name. */
  async phases(): Promise<Record<string, string>> {
    const found = await Promise.all(
      this.kinds
        .filter(({ kind }) => !kind.endsWith("Class"))
        .map(async (kind) =>
          (await this.list(kind)).map((object): [string, string] => [
            `${kind.kind} ${object.metadata.name}`,
            phaseOf(object),
          ]),
        ),
    );
    return Object.fromEntries(found.flat());
  }

  async spec(kind: KubernetesKind, name: string, namespace?: string): Promise<Record<string, unknown>> {
    const { spec } = await this.cluster.get(kind, name, namespace);
    return isRecord(spec) ? spec : {};
  }

  /** The decoded data of a Secret. */
  async secret(namespace: string, name: string): Promise<Readonly<Record<string, string>>> {
    const { data } = await this.cluster.get(secretKind, name, namespace);
    const entries = Object.entries(isRecord(data) ? data : {});
    return Object.fromEntries(
      entries.map(([key, value]) => [key, Buffer.from(String(value), "base64").toString()]),
    );
  }

  /** Names of the CRDs in the model's group. */
  async definitions(): Promise<string[]> {
    const groups = this.kinds.map(({ apiVersion }) => apiVersion.replace(/\/.*/, ""));
    const found = await this.cluster.client.list(customResourceDefinitionKind);
    return found
      .map(({ metadata }) => metadata.name)
      .filter((name) => groups.some((group) => name.endsWith(`.${group}`)));
  }

  protected list(kind: KubernetesKind): Promise<readonly KubernetesObject[]> {
    return this.cluster.client.list(kind);
  }
}

function phaseOf({ status }: KubernetesObject): string {
  return isRecord(status) && typeof status["phase"] === "string" ? status["phase"] : "";
}
