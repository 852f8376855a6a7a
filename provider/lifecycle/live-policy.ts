import { isRecord } from "../util/values";
import type { KubernetesObject } from "../kubernetes/object";
import type { CreateRequest } from "./model";
import type { RunContext } from "../run/context";
import { decideDeletion, observedPolicy, type DeletionFacts } from "../deletion/decision";

/**
 * Compares a bucket's policy in the state with the policy field of its Kubernetes object. An administrator can protect a
 * bucket by setting the field to `Retain`. Only a policy change in the program overwrites that value.
 */
export class LivePolicy {
  /** @param field The policy's name in `spec`. */
  constructor(
    private readonly ctx: RunContext,
    private readonly kind: string,
    private readonly field: string,
    private readonly state: Pick<CreateRequest, "deletionPolicy" | "overwritesPolicy">,
  ) {}

  /** Completes the decision with the object's policy. Warns if only that policy retains the data. */
  decide(facts: DeletionFacts, object: KubernetesObject | undefined) {
    const live = object === undefined ? [] : [observedPolicy(this.#valueOf(object))];
    const { action, reason } = decideDeletion({ ...facts, live });
    if (object !== undefined && reason === "live") {
      const text = `spec.${this.field} is "Retain" in the cluster and "Delete" in the state. "Retain" wins`;
      this.ctx.log.warn(
        this.kind,
        object.metadata.name,
        `${text}: the data is not deleted with the resource.`,
      );
    }
    return { backend: action === "delete", live, reason };
  }

  /** True if the object has `Retain` and the state has `Delete`. Warns in that case. */
  retains(object: KubernetesObject | undefined): boolean {
    const { deletionPolicy = "Retain", overwritesPolicy = false } = this.state;
    return (
      !overwritesPolicy && this.decide({ state: observedPolicy(deletionPolicy) }, object).reason === "live"
    );
  }

  /** The patch of `spec` that restores the policy, or `undefined` if none is needed. */
  patch(object: KubernetesObject): Record<string, string> | undefined {
    const { deletionPolicy } = this.state;
    if (deletionPolicy === undefined || this.#valueOf(object) === deletionPolicy) return undefined;
    return this.retains(object) ? undefined : { [this.field]: deletionPolicy };
  }

  /** The patch of `spec` for a recreated object, which starts with the policy that the claim was first created with. */
  reset(): Record<string, string> {
    const { deletionPolicy } = this.state;
    return deletionPolicy === undefined ? {} : { [this.field]: deletionPolicy };
  }

  /** Describes the difference that {@link patch} restores. */
  drift(object: KubernetesObject): string[] {
    return this.patch(object) === undefined ? [] : [`${this.kind}'s spec.${this.field} was changed`];
  }

  #valueOf({ spec }: KubernetesObject): unknown {
    return isRecord(spec) ? spec[this.field] : undefined;
  }
}
