import { addFinalizers, finalizerDrift } from "../kubernetes/finalizers";
import type { KubernetesObject } from "../kubernetes/object";
import type { RunContext } from "../run/context";
import type { AccessTracking } from "./hooks";

/** Adds, restores and removes the finalizers that a model declares for an access. */
export class AccessFinalizers {
  constructor(
    private readonly ctx: RunContext,
    private readonly tracking: AccessTracking,
  ) {}

  /** @param found The tracked object, just read. */
  add(found: KubernetesObject): Promise<void> {
    const { object, shared } = this.tracking;
    return this.#change(async (finalizer) => {
      await object.protect(finalizer, found);
      await shared?.object.protect(shared.finalizer, await shared.object.cached());
    });
  }

  /** Unlike {@link add}, this accepts a bucket object that was recreated with another UID. */
  restore(): Promise<void> {
    const { object, shared } = this.tracking;
    return this.#change(async (finalizer) => {
      await object.protect(finalizer);
      if (shared === undefined) return;
      const { kind, reference } = shared.object;
      await addFinalizers(await object.connect(), kind, reference, undefined, [shared.finalizer]);
    });
  }

  remove(): Promise<void> {
    const { object, shared } = this.tracking;
    return this.#change(async (finalizer) => {
      await object.release([finalizer]);
      if (shared !== undefined && !(await shared.isInUse())) await shared.object.release([shared.finalizer]);
    });
  }

  /** Describes the differences that {@link restore} repairs. */
  async drift(found: KubernetesObject | undefined): Promise<string[]> {
    const { object, finalizer, shared } = this.tracking;
    if (finalizer === undefined) return [];
    const drift = found === undefined ? [] : finalizerDrift(object.kind.kind, found, finalizer);
    const bucket = await shared?.object.get();
    if (shared === undefined || bucket === undefined) return drift;
    return [...drift, ...finalizerDrift(shared.object.kind.kind, bucket, shared.finalizer)];
  }

  /** Accesses of one bucket take turns, so that one does not remove the shared finalizer while another adds its own. */
  async #change(step: (finalizer: string) => Promise<void>): Promise<void> {
    const { finalizer, shared } = this.tracking;
    if (finalizer === undefined) return;
    if (shared === undefined) await step(finalizer);
    else await this.ctx.objectLocks.run(shared.object.reference.name, () => step(finalizer));
  }
}
