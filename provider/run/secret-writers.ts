import { containsUnknown, digest } from "../util/values";
import type { KubernetesTarget } from "../kubernetes/target";
import { describeResource } from "../util/type-token";

interface SecretOfResource {
  readonly kubernetes: KubernetesTarget | null | undefined;
  readonly namespace: string;
  readonly secretName: string;
  /** The resource's name in the program. */
  readonly resource: string;
}

/** Tracks which resource writes each Secret. */
export class SecretWriters {
  readonly #writers = new Map<string, string>();
  readonly #written = new Set<string>();

  /**
   * Reports a Secret that two accesses share, before the second account is granted. Unknown values are checked
   * during the update.
   */
  problem(
    {
      kubernetes,
      access,
      secretName,
    }: Pick<SecretOfResource, "kubernetes" | "secretName"> & {
      readonly access: { readonly namespace: string };
    },
    { logicalName, parent }: { readonly logicalName: string; readonly parent?: string },
  ): string | undefined {
    if (containsUnknown(parent)) return undefined;
    const { namespace } = access;
    const resource = describeResource(logicalName, parent);
    const other = this.#otherWriter({ kubernetes, namespace, secretName, resource });
    return other === undefined
      ? undefined
      : `Secret ${namespace}/${secretName} is also written by the access ${other}. Use a separate Secret for ` +
          `each access.`;
  }

  /** Like {@link problem}, for other resources that write a Secret. */
  problemOf(secret: SecretOfResource): string | undefined {
    const other = this.#otherWriter(secret);
    return other === undefined
      ? undefined
      : `Secret ${secret.namespace}/${secret.secretName} is also written by ${other}. Use a separate Secret for ` +
          `each resource.`;
  }

  #otherWriter({ kubernetes, namespace, secretName, resource }: SecretOfResource): string | undefined {
    const secret = [kubernetes, namespace, secretName];
    if (secretName === "" || containsUnknown([secret, resource])) return undefined;
    const key = digest(secret);
    const other = this.#writers.get(key) ?? resource;
    this.#writers.set(key, other);
    return other === resource ? undefined : other;
  }

  /** Records a created or unchanged Secret or ConfigMap, so that deleting another entry for it leaves it in place. */
  recordWritten(kind: string, object: WrittenObject): void {
    this.#written.add(keyOf(kind, object));
  }

  isWritten(kind: string, object: WrittenObject): boolean {
    return this.#written.has(keyOf(kind, object));
  }
}

interface WrittenObject {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  readonly namespace: string;
  readonly name: string;
  readonly owner: { readonly uid: string };
}

function keyOf(kind: string, { kubernetes, namespace, name, owner }: WrittenObject): string {
  return digest([kind, kubernetes?.clusterUid, namespace, name, owner.uid]);
}
