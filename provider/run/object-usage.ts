import { containsUnknown, digest } from "../util/values";
import type { KubernetesTarget } from "../kubernetes/target";

/** The Kubernetes objects of a bucket or an access. */
interface Objects {
  readonly model: string;
  readonly kubernetes: KubernetesTarget;
  readonly bucket: object;
  readonly claim: object | null;
  readonly access?: { readonly uid: string };
}

/**
 * Tracks which Kubernetes objects are in use. After `--replace` or a rename without an alias, the old and the
 * new resource share them, so deleting the old one must not release them.
 */
export class ObjectUsage {
  readonly #used = new Set<string>();
  /** The program and state names of the resources that declare the objects. */
  readonly #declared = new Map<string, Set<string>>();
  /** UIDs of access objects. */
  readonly #replaced = new Set<string>();

  /** Records that a resource was created or kept with these objects. */
  use(objects: Objects | undefined): void {
    if (objects !== undefined) this.#used.add(keyOf(objects));
  }

  /** Records that the program declares the objects. @param names The resource's program and state names. */
  declare(objects: Objects | undefined, names: readonly string[]): void {
    if (objects === undefined || containsUnknown(objects)) return;
    const key = keyOf(objects);
    this.#declared.set(key, new Set([...(this.#declared.get(key) ?? []), ...names]));
  }

  /**
   * True if there is nothing to release: another resource uses the objects, or there are none.
   *
   * @param resource State name of the resource being deleted.
   */
  isUsed(objects: Objects | undefined, resource: string): boolean {
    if (objects === undefined) return true;
    const key = keyOf(objects);
    return this.#used.has(key) || this.#declared.get(key)?.has(resource) === false;
  }

  /** Records that an access is being replaced, so its dependents are deleted in this run too. */
  replace(objects: Required<Objects> | undefined): void {
    if (objects !== undefined && objects.access.uid !== "") this.#replaced.add(objects.access.uid);
  }

  isReplaced(uid: string): boolean {
    return this.#replaced.has(uid);
  }
}

/** A bucket's key includes its claim, because the bucket object may not have a UID yet. */
function keyOf(objects: Objects): string {
  const { model, kubernetes, claim } = objects;
  const scope = [model, kubernetes.clusterUid ?? null];
  if ("access" in objects) return digest([...scope, objects.access]);
  return digest([...scope, objects.bucket, claim]);
}
