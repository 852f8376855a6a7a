import { attemptAll } from "../kubernetes/kubernetes-error";
import type { RunContext } from "../run/context";
import { errorText } from "../util/error-text";
import type { BucketHooks, Preparation } from "./hooks";
import type {
  BucketResult,
  BucketToDelete,
  CreateRequest,
  DeletePlan,
  DriftReport,
  FailedCall,
  FailedDelete,
} from "./model";
import { deleteSentAnnotation, recordPending, rollbackFailure } from "./pending-operation";
import { deletesData } from "../deletion/decision";

/**
 * Updates the Kubernetes objects of a bucket around its RPCs, for every API model.
 *
 * Create: `beforeCreate`, the RPC, then `created` or `failed`. Delete: `beforeDelete`, the RPC, then `deleted` or
 * `deleteFailed`. Methods that report a failure never throw, because that would hide the driver's error.
 */
export class BucketLifecycle {
  /** Background status writes, which must finish before the final status is written. */
  #progress = Promise.resolve();

  constructor(
    private readonly ctx: RunContext,
    private readonly hooks: BucketHooks,
    private readonly request: CreateRequest,
  ) {}

  async beforeCreate(): Promise<Preparation & { earlierAttempt: boolean }> {
    const { protect, wasProtected = false, ...prepared } = await this.hooks.prepare();
    try {
      return { earlierAttempt: false, ...prepared, ...(await protect?.()) };
    } catch (error) {
      const reason = this.ctx.log.secrets.apply(errorText(error));
      if (wasProtected || (await this.failed({ mayExist: false, isFinal: false, reason }))) throw error;
      return { earlierAttempt: false, blocked: rollbackFailure(this.hooks.pendingCreate.object, error) };
    }
  }

  async created(result: BucketResult): Promise<void> {
    await this.#progress;
    await this.hooks.writeStatus({ ...result, type: "created" });
  }

  /** @returns True if the preparation was rolled back. Otherwise the resource must remain in the state. */
  async failed(call: FailedCall): Promise<boolean> {
    await this.#progress;
    let rolledBack = false;
    const rollBack = async (): Promise<void> => {
      await this.hooks.pendingCreate.rollBack();
      rolledBack = true;
    };
    await attemptAll([
      ...(call.mayExist ? [] : [rollBack]),
      () => this.hooks.writeStatus({ ...call, type: "createFailed" }),
    ]);
    return rolledBack;
  }

  readonly retrying = (reason: string): void => {
    this.#progress = this.#progress.then(() =>
      attemptAll([() => this.hooks.writeStatus({ type: "retrying", reason })]),
    );
  };

  updateFailed(reason: string): Promise<void> {
    return attemptAll([() => this.hooks.writeStatus({ type: "updateFailed", reason })]);
  }

  /** @returns `undefined` if the state alone decides whether the data is deleted. */
  async beforeDelete(bucket: BucketToDelete): Promise<DeletePlan | undefined> {
    const plan = await this.hooks.planDelete(bucket);
    // Otherwise the next grant reveals a deleted bucket, and no annotation is needed.
    if (this.request.grantsAtCreate !== true) return plan;
    const earlierAttempt =
      bucket.mayExist && (await recordPending(this.hooks.pendingCreate.object, deleteSentAnnotation));
    return { backend: deletesData(bucket.facts), ...plan, earlierAttempt };
  }

  async deleteFailed(call: FailedDelete): Promise<void> {
    await this.#progress;
    const clear = () => this.hooks.pendingCreate.object.annotate({ [deleteSentAnnotation]: null });
    await attemptAll([
      ...(this.request.grantsAtCreate === true && !call.outcomeUnknown ? [clear] : []),
      () => this.hooks.writeStatus({ ...call, type: "deleteFailed" }),
    ]);
  }

  /** Releases the objects after the bucket was deleted or retained. */
  async deleted(plan?: DeletePlan): Promise<void> {
    await this.#progress;
    if (plan?.skipsRelease === true) return;
    await this.hooks.writeStatus({ type: "deleted", plan });
    await this.hooks.pendingCreate.release(plan?.annotations);
  }

  read({ bucketId }: BucketResult): Promise<DriftReport> {
    return this.hooks.detectDrift(bucketId);
  }

  restore(expected: BucketResult): Promise<void> {
    return this.hooks.repair(expected);
  }

  async driverSecrets(verb: "create" | "delete"): Promise<Record<string, string> | undefined> {
    return this.hooks.driverSecrets?.(verb);
  }
}
