import { digest } from "../util/digest";
import { containsUnknown } from "../util/values";
import { describe, pathOf, type KubernetesKind } from "./object";
import type { KubernetesTarget } from "./target";
import type { ClusterPool } from "./cluster-pool";

/** An object of the program, and the component that writes it. */
export interface ObjectWrite {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  readonly kind: KubernetesKind;
  readonly namespace?: string | null | undefined;
  readonly name: string;
  /** URN of the component below the stack. */
  readonly resource: string;
  /** How to resolve a conflict, if an input other than `name` decides the name. */
  readonly advice?: string;
}

/**
 * Which component writes an object in this run. Two of one program would both take it for their own, and whoever goes
 * first deletes it under the other.
 */
export class ObjectWriters {
  readonly #writers = new Map<string, string>();

  constructor(private readonly clusters: ClusterPool) {}

  /**
   * Notes the component. One that is asked about again, as for its replacement, is no other.
   *
   * @param server The API server, once it is known; before that the same words stand for the same one.
   * @returns What is wrong if another component of the program writes the object, else `undefined`.
   */
  problemOf(
    { kubernetes, kind, namespace, name, resource, advice }: ObjectWrite,
    server?: string,
  ): string | undefined {
    const reference = { namespace: namespace ?? undefined, name };
    const { kubeconfig, context } = this.clusters.resolve(kubernetes ?? {});
    const where = server === undefined ? [kubeconfig, context] : [server];
    if (containsUnknown([where, reference, resource])) return undefined;
    const key = digest([where, groupKind(kind), pathOf(reference)]);
    const known = this.#writers.get(key);
    if (known === undefined || known === resource) {
      this.#writers.set(key, resource);
      return undefined;
    }
    return (
      `${describe(kind, reference)} is written by the resource ${JSON.stringify(known)} of this program, so ` +
      `${JSON.stringify(resource)} cannot write it too: ${advice ?? "choose another name for one of them"}`
    );
  }

  /** True if this component of the program writes this object, by what the program says of the cluster. */
  writes({ resource, ...object }: ObjectWrite): boolean {
    return this.writerOf(object) === resource;
  }

  /** The component of the program that writes this object, by what the program says of the cluster. */
  writerOf({ kubernetes, kind, namespace, name }: Omit<ObjectWrite, "resource">): string | undefined {
    const { kubeconfig, context } = this.clusters.resolve(kubernetes ?? {});
    const reference = { namespace: namespace ?? undefined, name };
    return this.#writers.get(digest([[kubeconfig, context], groupKind(kind), pathOf(reference)]));
  }
}

/** All versions of a group serve the same objects. */
function groupKind({ apiVersion, kind }: KubernetesKind): string {
  return apiVersion.replace(/[^/]*$/, "") + kind;
}
