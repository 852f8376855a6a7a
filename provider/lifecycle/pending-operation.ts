import { finalizerDrift, withFinalizer, withoutFinalizer } from "../kubernetes/finalizers";
import { attemptAll } from "../kubernetes/kubernetes-error";
import {
  changeMetadata,
  requireNotTerminating,
  type MetadataChange,
  missingObject,
} from "../kubernetes/metadata";
import { type KubernetesObject, hasAnnotation, hasFinalizer } from "../kubernetes/object";
import { errorText } from "../util/error-text";
import { canonical, sha256 } from "../util/values";
import type { Preparation } from "./hooks";
import type { LivePolicy } from "./live-policy";
import type { CreateRequest } from "./model";
import { matchesAnnotations, type TrackedObject } from "./tracked-object";

// Pulumi saves nothing while a provider method runs. An annotation written just before each RPC lets the run after a
// crash know that the RPC may have taken effect.

/** The bucket may exist in the backend. The value is a hash of the request. */
export const createSentAnnotation = "pulumi-cosi/create-sent";

/** The bucket, or the account that was created with it, may have been deleted. */
export const deleteSentAnnotation = "pulumi-cosi/end-sent";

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
  /** Protects the object while the bucket may exist. */
  readonly finalizer?: string;
  /** A finalizer that accesses add to the object. It is removed with the bucket, in case one of them left it. */
  readonly accessFinalizer?: string;
  /** A rollback leaves the finalizer, because the resource that created the object removes it. */
  readonly keepsFinalizer?: boolean;
  /** The bucket existed before, so no create is sent or recorded. */
  readonly isExisting?: boolean;
  /** True if other resources rely on the object, which prevents a rollback or release. */
  readonly isInUse?: (object: KubernetesObject) => boolean;
}

interface RecordOptions {
  /** Throws if the object is foreign. Returns {@link Preparation.blocked} if the resource must be stored as failed. */
  readonly validate: (object: KubernetesObject, earlierAttempt: boolean) => string | undefined;
  /** Set in the same write. */
  readonly annotations?: Record<string, string | null>;
  readonly known?: KubernetesObject;
}

interface RestoreOptions {
  /** Throws if the object must not be restored. */
  readonly validate?: (object: KubernetesObject) => unknown;
  /** True if the status shows no bucket. */
  readonly isBlank: (object: KubernetesObject) => boolean;
  readonly policy: LivePolicy;
  /** Set with the hash. */
  readonly annotations?: Record<string, string | null>;
}

/**
 * The {@link createSentAnnotation} of one create request, and the finalizer that accompanies it.
 *
 * An annotation with this request's hash shows an earlier attempt. The hash of a different request is preserved: that
 * request may have created a bucket with the name, which this one must not adopt. If the create also issues
 * credentials, any hash counts as an earlier attempt and is replaced, because those credentials may still be valid.
 */
export class PendingCreate {
  /** Stored in the cluster, so the algorithm must not change. */
  readonly hash: string;
  readonly #resumesAnyRequest: boolean;

  constructor(
    readonly object: TrackedObject,
    { driverName, parameters, grantsAtCreate = false }: CreateRequest,
    private readonly rules: CreateRules,
  ) {
    this.#resumesAnyRequest = grantsAtCreate;
    this.hash = sha256(canonical([driverName, parameters]), 16);
  }

  /** Writes the annotation and the finalizer before the RPC. */
  async record({ validate, known, ...options }: RecordOptions): Promise<Preparation> {
    const { kind, reference } = this.object;
    const { finalizer, isExisting = false } = this.rules;
    let earlierAttempt: boolean | undefined;
    let blocked: string | undefined;
    const change = (found: KubernetesObject): MetadataChange | undefined => {
      const recorded = found.metadata.annotations?.[createSentAnnotation];
      // An equal hash counts only on the first read: a retry after a lost response sees this run's own write.
      if (recorded === this.hash) earlierAttempt ??= true;
      else earlierAttempt = recorded !== undefined && this.#resumesAnyRequest;
      blocked = validate(found, earlierAttempt);
      if (blocked !== undefined) return undefined;
      requireNotTerminating(kind, reference, found);
      if (isExisting) return undefined;
      const hash = this.#resumesAnyRequest ? this.hash : (recorded ?? this.hash);
      const annotations = { [createSentAnnotation]: hash, ...options.annotations };
      if (finalizer !== undefined && !hasFinalizer(found, finalizer)) {
        return { finalizers: withFinalizer(found, finalizer), annotations };
      }
      return matchesAnnotations(found, annotations) ? undefined : { annotations };
    };
    const written = await changeMetadata(await this.object.connect(), kind, reference, change, known);
    if (written === undefined) throw missingObject(kind, reference);
    return { earlierAttempt: earlierAttempt === true, ...(blocked === undefined ? {} : { blocked }) };
  }

  lacksAnnotation(found: KubernetesObject): boolean {
    return this.rules.isExisting !== true && !hasAnnotation(found, createSentAnnotation);
  }

  /** Describes the differences that {@link restore} repairs. */
  drift(found: KubernetesObject, subject = this.object.kind.kind): string[] {
    const { finalizer } = this.rules;
    const drift = finalizer === undefined ? [] : finalizerDrift(subject, found, finalizer);
    if (this.lacksAnnotation(found)) drift.push(`${subject}'s annotation ${createSentAnnotation} is missing`);
    return drift;
  }

  /** Restores the annotation and the finalizer for a bucket that exists. */
  async restore({ validate, isBlank, policy, annotations = {} }: RestoreOptions): Promise<void> {
    const { finalizer } = this.rules;
    await this.object.change((found) => {
      validate?.(found);
      if (this.drift(found).length === 0 && matchesAnnotations(found, annotations)) return undefined;
      requireNotTerminating(this.object.kind, this.object.reference, found);
      const lacksAnnotation = this.lacksAnnotation(found);
      const hash = lacksAnnotation || this.#resumesAnyRequest ? { [createSentAnnotation]: this.hash } : {};
      const metadata = {
        ...(finalizer === undefined ? {} : { finalizers: withFinalizer(found, finalizer) }),
        annotations: { ...hash, ...annotations },
      };
      // Only a recreated object gets the state's policy. One from a backup keeps a `Retain` that was set on it.
      return lacksAnnotation && isBlank(found) ? { metadata, spec: policy.reset() } : { metadata };
    });
  }

  /** Removes the annotation and the finalizer once the bucket is known not to exist. */
  async rollBack(): Promise<void> {
    const { finalizer, keepsFinalizer = false, isInUse } = this.rules;
    await this.object.update((found) => {
      const recorded = found.metadata.annotations?.[createSentAnnotation];
      const isRecorded = this.#resumesAnyRequest ? recorded !== undefined : recorded === this.hash;
      const isProtected = finalizer !== undefined && !keepsFinalizer && hasFinalizer(found, finalizer);
      if (!(isRecorded || isProtected) || isInUse?.(found) === true) return undefined;
      return {
        ...(isRecorded ? { annotations: { [createSentAnnotation]: null } } : {}),
        ...(isProtected ? { finalizers: withoutFinalizer(found, finalizer) } : {}),
      };
    });
  }

  /** Removes the finalizers after the bucket was deleted or retained. */
  async release(annotations?: Record<string, string | null>): Promise<void> {
    const { finalizer, accessFinalizer, isInUse } = this.rules;
    const finalizers = [finalizer, accessFinalizer].filter((name) => name !== undefined);
    await this.object.release(finalizers, annotations, isInUse);
  }
}

/** The message for a create or grant that was not sent, and whose preparation could not be rolled back. */
export function rollbackFailure(object: TrackedObject, cause: unknown): string {
  return (
    `${errorText(cause)} The resource is stored as failed because ${object.description} still has its finalizer. ` +
    "Run `pulumi up` to continue or `pulumi destroy` to remove it."
  );
}
