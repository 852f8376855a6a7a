import type { DataObjectContent } from "../kubernetes/data-object-format";
import type { KubernetesTarget } from "../kubernetes/target";

/** The Secret from which Pods read a key. */
export interface WorkloadSecret {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  readonly namespace: string;
  readonly name: string;
  /** Its name in the state, which running Pods still use if this update renames it. */
  readonly formerName?: string | undefined;
  /** A change of the Secret restarts the workloads that use it. */
  readonly restartWorkloads?: boolean | undefined;
}

/** The Secrets of AppBuckets. Their accesses do not store them, so that moving a Secret never touches the key. */
export class WorkloadSecrets {
  readonly #components = new Map<string, string>();
  readonly #contents = new Map<string, DataObjectContent>();
  readonly #secrets = new Map<string, WorkloadSecret>();

  /**
   * Records the Secret that the program declares for an access.
   *
   * @param lineage Identifies the access across its accounts.
   * @param component URN below the stack.
   */
  declare(lineage: string, component: string, secret: WorkloadSecret): void {
    this.#components.set(lineage, component);
    this.#secrets.set(component, secret);
  }

  /** Records the checked Secret, which keeps its default name when the component is renamed. */
  confirm(component: string, secret: WorkloadSecret, content: DataObjectContent): void {
    this.#contents.set(component, content);
    // The second check of a replacement has no state.
    const formerName = secret.formerName ?? this.#secrets.get(component)?.formerName;
    this.#secrets.set(component, { ...secret, formerName });
  }

  /** The content that the program declares for a component's Secret. */
  contentOf(component = ""): DataObjectContent | undefined {
    return this.#contents.get(component);
  }

  of(lineage: string): WorkloadSecret | undefined {
    return this.#secrets.get(this.#components.get(lineage) ?? "");
  }
}
