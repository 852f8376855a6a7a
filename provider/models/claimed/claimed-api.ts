import type { BucketInfo } from "../../contracts/contract";
import type { KubernetesKind, KubernetesObject } from "../../kubernetes/object";
import type { AccessObjects } from "../../lifecycle/model";

/**
 * Describes a model that is shaped like COSI: a claim binds a cluster-scoped Bucket, and an access gets an account
 * and a Secret. The shared code uses these terms whatever the model calls its kinds.
 */
export interface ClaimedApi {
  readonly kinds: {
    readonly claim: KubernetesKind;
    readonly bucket: KubernetesKind;
    readonly access: KubernetesKind;
  };
  readonly finalizers: {
    /** On a claim, while its Bucket exists. */
    readonly claim: string;
    /** On a Bucket, until the backend bucket is deleted or retained. */
    readonly bucket: string;
    /** On a Bucket, while an access uses it. Must differ from `bucket`. */
    readonly bucketInUse: string;
    /** On an access, until it is revoked. */
    readonly access: string;
    /** On a credentials Secret, which is deleted before the revoke. */
    readonly secret: string;
  };
  readonly fields: {
    /** Bucket `spec`: the claim's `namespace`, `name` and `uid`. */
    readonly claim: string;
    /** Bucket `spec`. */
    readonly className: string;
    /** Claim `spec`: the name of a static Bucket. */
    readonly existing: string;
    /** Access `spec`. */
    readonly claimName: string;
    /** Bucket and claim `status`. */
    readonly ready: string;
    /** Bucket `status`. */
    readonly bucketId: string;
    /** Claim `status`. */
    readonly bucketName: string;
  };
  /** Terms for messages. */
  readonly terms: { readonly claim: string; readonly bucket: string };
  /** The claim's input that names its bucket, if it has one. */
  readonly nameInput?: string;
  /** Returns a warning if the driver's response does not match the Bucket object. */
  readonly bucketProblem?: (
    bucket: KubernetesObject,
    info: BucketInfo | null | undefined,
  ) => string | undefined;
  /** Warnings to log after a grant. */
  readonly grantWarnings?: (objects: AccessObjects, bucketId: string) => readonly string[];
}
