import type { KubernetesObject } from "../kubernetes/object";
import type {
  AbandonedBucket,
  BucketResult,
  BucketToDelete,
  DeletePlan,
  DriftReport,
  FailedCall,
  FailedDelete,
} from "./model";
import type { PendingCreate } from "./pending-operation";
import type { TrackedObject } from "./tracked-object";

/**
 * The part of a bucket's lifecycle that differs between API models. `BucketLifecycle` calls these hooks and handles
 * pending operations, finalizers and rollback. Every hook must be idempotent.
 */
export interface BucketHooks {
  readonly pendingCreate: PendingCreate;
  /** Validates the objects and records the pending create. */
  prepare(): Promise<BucketPlan>;
  /** Decides whether the data is deleted. Throws if the bucket is in use or its objects cannot be deleted. */
  planDelete(bucket: BucketToDelete): Promise<DeletePlan | undefined>;
  writeStatus(event: BucketEvent): Promise<void>;
  detectDrift(bucketId: string): Promise<DriftReport>;
  repair(expected: BucketResult): Promise<void>;
  /** Store credentials to send with an RPC, if the model's objects reference any. */
  driverSecrets?(verb: "create" | "delete"): Promise<Record<string, string>>;
}

/** The same hooks for an access. `AccessLifecycle` calls them and also maintains the rotation records. */
export interface AccessHooks {
  readonly tracking: AccessTracking;
  /**
   * Validates the objects. `found` is the tracked object: the lifecycle adds the finalizers and checks whether it names
   * an account that the state lacks. A model that omits it must add the finalizers itself.
   */
  prepare(): Promise<Plan & { found?: KubernetesObject }>;
  /** Reverts the model's own records of a grant that created nothing. Returns false if only a delete can do that. */
  rollBack?(): Promise<boolean>;
  /**
   * Prepares the revoke of the current account.
   *
   * @param deletesObjects True if the objects are deleted too.
   * @returns The tracked object if it exists, and whether the revoke has already succeeded.
   */
  planDelete(
    request: KubernetesObject | undefined,
    deletesObjects: boolean,
  ): Promise<{ found: KubernetesObject | undefined; done?: boolean }>;
  /** @throws UnwantedGrantError on `granted` if the bucket is being deleted. */
  writeStatus(event: AccessEvent): Promise<void>;
  /** Removes a revoked account from the objects. Returns a bucket whose deletion waited for this access. */
  release(account: RevokedAccount): Promise<AbandonedBucket | undefined>;
  /** @param isReplaced True if a rotation has replaced the account. */
  detectDrift(
    found: KubernetesObject | undefined,
    accountId: string,
    isReplaced: boolean,
  ): Promise<DriftReport> | DriftReport;
  repair?(accountId: string): Promise<void>;
  driverSecrets?(parameters: Readonly<Record<string, string>>): Promise<Record<string, string>>;
}

/** Hooks for the object that owns a credentials Secret. */
export interface SecretHooks {
  /** Throws if the credentials may have been revoked. */
  prepare(): Promise<void>;
  writeStatus?(event: "written" | "deleting"): Promise<void>;
  detectDrift?(): Promise<string[]>;
}

/** Where a model records an account. */
export interface AccessTracking {
  /** Carries the pending-operation annotation and the rotation records. */
  readonly object: TrackedObject;
  /** Protects `object` while an account may exist. */
  readonly finalizer?: string;
  /** A finalizer that the accesses of a bucket share. It is removed with the last of them. */
  readonly shared?: {
    readonly object: TrackedObject;
    readonly finalizer: string;
    /** True if another access still has its own finalizer. */
    isInUse(): Promise<boolean>;
  };
  /** The object that the user declared. @default object */
  readonly request?: TrackedObject;
  /** Lists the credentials already revoked, for contracts that revoke them one by one. */
  readonly revokedCredentialsAnnotation?: string;
  /** The id of the current account, or `""`. */
  readonly accountId?: (object: KubernetesObject) => string;
  /** True if the model's own fields show that the account was revoked. */
  readonly isRevoked?: (object: KubernetesObject, accountId: string | null) => boolean;
  /** True if workloads have received the current account's credentials. */
  readonly isPublished?: (object: KubernetesObject) => Promise<boolean> | boolean;
}

/** The result of preparing a create or grant. */
export interface Preparation {
  /** An earlier run may have sent the RPC. */
  earlierAttempt?: boolean;
  /** An error message. No RPC is sent, and the resource is stored as failed so that its delete removes the finalizer. */
  blocked?: string;
}

export interface Plan extends Preparation {
  /** An earlier run protected the object, so this one must not roll back. */
  wasProtected?: boolean;
}

export interface BucketPlan extends Plan {
  /** Further writes before the RPC. If they fail, the lifecycle rolls back. */
  protect?: () => Promise<Preparation>;
}

export type BucketEvent =
  | ({ type: "created" } & BucketResult)
  | ({ type: "createFailed" } & FailedCall)
  /** The bucket was deleted or retained, as `planDelete` decided. */
  | { type: "deleted"; plan: DeletePlan | undefined }
  | ({ type: "deleteFailed" } & FailedDelete)
  | { type: "retrying" | "updateFailed"; reason: string };

export type AccessEvent =
  | { type: "granted"; accountId: string; bucketId: string }
  /** `isRotating`: the previous account still works. */
  | ({ type: "grantFailed"; isRotating: boolean } & FailedCall)
  /** The previous account is the current one again. */
  | { type: "rotationCancelled"; accountId: string }
  /** The previous account was revoked. */
  | { type: "rotationFinished" }
  /** The new account has the same credentials, so the Secret is not rewritten. */
  | { type: "secretUnchanged" }
  /** The account is about to be revoked and granted again. Throw to prevent that. */
  | { type: "reissuing" }
  | { type: "retrying" | "revokeFailed"; reason: string };

export interface RevokedAccount {
  /** The tracked object, if it exists. */
  found: KubernetesObject | undefined;
  accountId: string | null;
  /** The access has no other account. */
  isLast: boolean;
}
