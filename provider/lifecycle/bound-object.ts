import type { KubernetesClient } from "../kubernetes/client";
import { addFinalizers, finalizerDrift, removeFinalizers } from "../kubernetes/finalizers";
import { ownedBy, requireOwnedForDelete, type Writer } from "../kubernetes/foreign-object";
import { isRejection, RejectedError } from "../kubernetes/kubernetes-error";
import { requireNotTerminating } from "../kubernetes/metadata";
import {
  hasFinalizer,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectIdentity,
} from "../kubernetes/object";
import { FailedResourceError } from "../pulumi/failed";
import type { RunContext } from "../run/context";
import { errorDetail } from "../util/errors";
import { blockedDeletion, warnIfTerminating } from "./terminating";

interface BindingSteps<Outputs> {
  /** Checks that must pass before anything is written. */
  validate?(): Promise<void>;
  /** Must throw the {@link failure} once it has written something that only a delete removes. */
  bind(): Promise<Outputs>;
  /** Writes a failure to the object's status. */
  report?(error: unknown): Promise<void>;
  /** The error that keeps the resource in the state, so that `destroy` removes the finalizer. */
  failure(error: unknown): FailedResourceError;
}

/**
 * A claim or request that `@pulumi/kubernetes` writes and a binding resource protects. The binding is created before
 * the driver call and deleted after it, so the object has the finalizer for as long as its bucket or account may exist.
 */
export class BoundObject {
  constructor(
    private readonly ctx: RunContext,
    private readonly client: KubernetesClient,
    private readonly kind: KubernetesKind,
    private readonly reference: ObjectIdentity,
    private readonly finalizer: string,
  ) {}

  /** Adds the finalizer and binds the object. Removes the finalizer again if the binding is rejected. */
  async bind<Outputs>(found: KubernetesObject, steps: BindingSteps<Outputs>): Promise<Outputs> {
    const { client, kind, reference, finalizer } = this;
    const blocked = blockedDeletion(kind, found, finalizer);
    if (blocked !== undefined)
      throw steps.failure(new RejectedError("ObjectTerminating", errorDetail(blocked)));
    requireNotTerminating(kind, reference, found);
    await steps.validate?.();
    try {
      await addFinalizers(client, kind, reference, reference.uid, [finalizer], found);
      return await steps.bind();
    } catch (error) {
      if (error instanceof FailedResourceError) throw error;
      const canRollBack = !hasFinalizer(found, finalizer) && isRejection(error);
      try {
        await steps.report?.(error);
        if (canRollBack) await removeFinalizers(client, kind, reference, reference.uid, [finalizer]);
      } catch {
        throw steps.failure(error);
      }
      throw canRollBack ? error : steps.failure(error);
    }
  }

  /** Restores the finalizer. @throws RejectedError if the object is missing, has another UID or is terminating. */
  async protect(): Promise<void> {
    await addFinalizers(this.client, this.kind, this.reference, this.reference.uid, [this.finalizer]);
  }

  /**
   * Reads the object for a refresh. A binding that lost its object stays in the state: its update binds the recreated
   * object to the same bucket or account.
   *
   * @returns `found` is absent if the object is missing or was recreated.
   */
  async read(): Promise<{ found?: KubernetesObject; drift: string[] }> {
    const { kind, reference } = this;
    const found = await this.client.get(kind, reference);
    if (found?.metadata.uid !== reference.uid) {
      return { drift: [`the ${kind.kind} ${found === undefined ? "is missing" : "was recreated"}`] };
    }
    warnIfTerminating(this.ctx, kind, found);
    return { found, drift: finalizerDrift(kind.kind, found, this.finalizer) };
  }

  /**
   * Checks ownership, runs `unbind` and removes the finalizer. That includes a copy from a backup, which has another
   * UID, because `@pulumi/kubernetes` deletes by name.
   */
  async release(
    writer: Writer,
    unbind: (found: KubernetesObject | undefined) => Promise<void>,
  ): Promise<void> {
    const { ctx, client, kind, reference } = this;
    const found = await client.get(kind, reference);
    requireOwnedForDelete(ctx.identity, kind, reference, found, reference.uid, writer);
    await unbind(found);
    if (found === undefined) return;
    const isOwn = ownedBy(ctx.identity, reference.uid, writer);
    const known = client.lastWritten(kind, reference) ?? found;
    await removeFinalizers(client, kind, reference, isOwn, [this.finalizer], known);
  }
}
