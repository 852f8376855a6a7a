import { containsUnknown, digest } from "../util/values";
import type { KubernetesTarget } from "../kubernetes/target";
import type { ResourceId } from "./resource-id";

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
  /** The resources that declare the objects, under their program and stored IDs, or `used` once one has them. */
  readonly #users = new Map<string, readonly ResourceId[] | "used">();

  /** Records that a resource was created or kept with these objects, or in controller mode with this UID. */
  use(objects: Objects | string | undefined): void {
    if (objects !== undefined) this.#users.set(keyOf(objects), "used");
  }

  /** Records that the program declares the objects. */
  declare(objects: Objects | undefined, ids: readonly ResourceId[]): void {
    if (objects === undefined || containsUnknown(objects)) return;
    const known = this.#users.get(keyOf(objects)) ?? [];
    if (known !== "used") this.#users.set(keyOf(objects), [...known, ...ids]);
  }

  /** True if there is nothing to release: a resource other than the deleted one uses the objects, or there are none. */
  isUsed(objects: Objects | string | undefined, deleted?: ResourceId): boolean {
    const users = objects === undefined ? "used" : this.#users.get(keyOf(objects));
    return users === "used" || users?.some((id) => id === deleted) === false;
  }
}

/** A bucket's key includes its claim, because the bucket object may not have a UID yet. */
function keyOf(objects: Objects | string): string {
  if (typeof objects === "string") return objects;
  const { model, kubernetes, claim } = objects;
  const scope = [model, kubernetes.clusterUid ?? null];
  if ("access" in objects) return digest([...scope, objects.access]);
  return digest([...scope, objects.bucket, claim]);
}
