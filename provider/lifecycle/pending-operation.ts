import { createHash } from "node:crypto";
import { attemptAll } from "../kubernetes/kubernetes-error";
import { changeMetadata, requireNotTerminating, type MetadataChange } from "../kubernetes/metadata";
import type { KubernetesObject } from "../kubernetes/object";
import { errorText } from "../util/error-text";
import { canonical } from "../util/values";
import type { Preparation } from "./hooks";
import type { CreateRequest } from "./model";
import {
  hasAnnotation,
  hasFinalizer,
  matchesAnnotations,
  missingObject,
  type TrackedObject,
} from "./tracked-object";

// Pulumi saves nothing while a provider method runs. An annotation written just before each RPC lets the run after a
// crash know that the RPC may have taken effect.

/** The bucket may exist in the backend. The value is a hash of the request. */
export const createSentAnnotation = "pulumi-cosi/create-sent";

/** The bucket, or the account that was created with it, may have been deleted. */
export const endSentAnnotation = "pulumi-cosi/end-sent";

/** The account may have been revoked. */
export const revokeSentAnnotation = "pulumi-cosi/revoke-sent";

/**
 * Records a pending delete or revoke. This must be the last step before the RPC.
 *
 * @returns True if an earlier run had recorded it.
 */
export async function recordPending(
  object: TrackedObject,
  annotation: string,
  known?: KubernetesObject,
): Promise<boolean> {
  let wasPending: boolean | undefined;
  try {
    await object.update((found) => {
      const isPending = hasAnnotation(found, annotation);
      // Only the first read counts: a retry after a lost response sees this run's own write.
      wasPending ??= isPending;
      return isPending ? undefined : { annotations: { [annotation]: "true" } };
    }, known);
  } catch (error) {
    // The write may have succeeded, but no RPC follows.
    if (wasPending === false) await attemptAll([() => object.annotate({ [annotation]: null })]);
    throw error;
  }
  return wasPending === true;
}

interface CreateRules {
  /**
   * How to treat the hash of a different request.
   *
   * - `keep`: it belongs to a retained bucket that has the name, whatever the result of this request.
   * - `overwrite`: replace it, and treat this request as the first attempt.
   * - `resume`: replace it, and treat it as an earlier attempt, which may have issued credentials.
   */
  readonly otherRequest: "keep" | "overwrite" | "resume";
  /** A finalizer that a rollback removes with the annotation. */
  readonly finalizer?: string;
  /** True if other resources rely on the object, which prevents a rollback. */
  readonly isInUse?: (object: KubernetesObject) => boolean;
}

interface RecordOptions {
  /** Throws if the object is foreign. Returns {@link Preparation.blocked} if the resource must be stored as failed. */
  readonly validate: (object: KubernetesObject, earlierAttempt: boolean) => string | undefined;
  /** Added in the same write. */
  readonly finalizer?: string;
  /** Set in the same write. */
  readonly annotations?: Record<string, string | null>;
  /** No RPC follows, so nothing is written. */
  readonly validateOnly?: boolean;
  readonly known?: KubernetesObject;
}

/** The {@link createSentAnnotation} of one create request. */
export class PendingCreate {
  /** Stored in the cluster, so the algorithm must not change. */
  readonly hash: string;

  constructor(
    readonly object: TrackedObject,
    { driverName, parameters }: CreateRequest,
    private readonly rules: CreateRules,
  ) {
    this.hash = createHash("sha256")
      .update(canonical([driverName, parameters]))
      .digest("hex")
      .slice(0, 16);
  }

  async record({
    validate,
    finalizer,
    validateOnly = false,
    known,
    ...options
  }: RecordOptions): Promise<Preparation> {
    const { kind, reference } = this.object;
    const { otherRequest } = this.rules;
    let earlierAttempt: boolean | undefined;
    let blocked: string | undefined;
    const change = (found: KubernetesObject): MetadataChange | undefined => {
      const recorded = found.metadata.annotations?.[createSentAnnotation];
      // An equal hash counts only on the first read: a retry after a lost response sees this run's own write.
      if (recorded === this.hash) earlierAttempt ??= true;
      else earlierAttempt = recorded !== undefined && otherRequest === "resume";
      blocked = validate(found, earlierAttempt);
      if (blocked !== undefined) return undefined;
      requireNotTerminating(kind, reference, found);
      if (validateOnly) return undefined;
      const hash = otherRequest === "keep" ? (recorded ?? this.hash) : this.hash;
      const annotations = { [createSentAnnotation]: hash, ...options.annotations };
      if (finalizer !== undefined && !hasFinalizer(found, finalizer)) {
        return { finalizers: [...(found.metadata.finalizers ?? []), finalizer], annotations };
      }
      return matchesAnnotations(found, annotations) ? undefined : { annotations };
    };
    const written = await changeMetadata(await this.object.connect(), kind, reference, change, known);
    if (written === undefined) throw missingObject(kind, reference);
    return { earlierAttempt: earlierAttempt === true, ...(blocked === undefined ? {} : { blocked }) };
  }

  /** Removes the annotation and the finalizer once the bucket is known not to exist. */
  async rollBack(): Promise<void> {
    const { otherRequest, finalizer, isInUse } = this.rules;
    await this.object.update((found) => {
      const { annotations = {}, finalizers = [] } = found.metadata;
      const recorded = annotations[createSentAnnotation];
      const isRecorded = otherRequest === "keep" ? recorded === this.hash : recorded !== undefined;
      const isProtected = finalizer !== undefined && finalizers.includes(finalizer);
      if (!(isRecorded || isProtected) || isInUse?.(found) === true) return undefined;
      return {
        ...(isRecorded ? { annotations: { [createSentAnnotation]: null } } : {}),
        ...(isProtected ? { finalizers: finalizers.filter((entry) => entry !== finalizer) } : {}),
      };
    });
  }
}

/** The message for a create or grant that was not sent, and whose preparation could not be rolled back. */
export function rollbackFailure(object: TrackedObject, cause: unknown): string {
  return (
    `${errorText(cause)} The resource is stored as failed because ${object.description} still has its finalizer. ` +
    "Run `pulumi up` to continue or `pulumi destroy` to remove it."
  );
}
