import { isRecord, isUnknown } from "../util/values";
import type { KubernetesObject } from "./object";
import { isOwnedByStack, type StackOwner } from "./ownership";

/** Evidence from other resources of the run that an object belongs to this stack. */
export class StackIdentity {
  readonly #stacks = new Map<string, StackOwner>();
  readonly #uids = new Set<string>();

  /**
   * Records the stack's current name and id. After `pulumi stack rename` or `pulumi state move`, a resource that the
   * next update deletes still has the old name in its state, while its object already has the new one.
   */
  recordInputs(inputs: object): void {
    const { owner, kubernetes, objects } = inputs as Readonly<Record<string, unknown>>;
    if (isRecord(objects)) this.recordInputs(objects);
    if (typeof owner !== "string" || !isRecord(kubernetes)) return;
    const { stackId } = kubernetes;
    if (isUnknown(owner) || isUnknown(stackId) || typeof stackId !== "string" || stackId === "") return;
    this.#stacks.set(`${owner} ${stackId}`, { owner, kubernetes: { stackId } });
  }

  /**
   * Records the UIDs in a refreshed state, for name guards, which are created before their object has one. Arrays are
   * skipped, because they list objects of other owners.
   */
  recordState(state: unknown): void {
    if (!isRecord(state)) return;
    const { name, uid } = state;
    if (typeof name === "string" && typeof uid === "string" && uid !== "") this.#uids.add(uid);
    for (const value of Object.values(state)) this.recordState(value);
  }

  /** True if the object is annotated with the stack's current name and id. */
  owns(object: KubernetesObject): boolean {
    return [...this.#stacks.values()].some((stack) => isOwnedByStack(object, stack));
  }

  hasUid(uid: string | undefined): boolean {
    return uid !== undefined && this.#uids.has(uid);
  }
}
