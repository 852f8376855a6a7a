import type { BucketInfo, InputAdvice, IssuedCredential, Protocol } from "../contracts/contract";
import type { CredentialProtocol } from "../contracts/credentials/credentials";
import type { CustomResourceDefinition } from "../kubernetes/crd";
import { RejectedError } from "../kubernetes/kubernetes-error";
import type { KubernetesTarget } from "../kubernetes/target";
import type { RunContext } from "../run/context";
import type { AccessHooks, BucketHooks, SecretHooks } from "./hooks";
import type { DeletionFacts, ObservedPolicy } from "../deletion/decision";

/** An API model: one set of Kubernetes kinds. */
export interface Model {
  /** The kinds that request a bucket and an account, such as `BucketClaim` and `BucketAccess`. */
  readonly requests: { readonly bucket: string; readonly access: string };
  /** Classes name their driver, and existing buckets keep that name. */
  readonly namesProvisioners: boolean;
  /** Whether the model needs a contract whose create also issues credentials. */
  readonly grantsAtCreate: boolean | "either";
  /** Advice on retaining the data when a replacement is rejected. */
  readonly retentionAdvice: string;
  /** The edit with which a claim that gets another namespace or name keeps this bucket. It works during and after the move. */
  readonly moveAdvice?: (id: string, name: string) => string;
  /** Names the inputs that replace a claim's object, and whose change none of this package's providers can see. */
  readonly otherClaimChanges?: string;
  readonly advice: InputAdvice;
  readonly crds: readonly CustomResourceDefinition[];
  /** All finalizers that this package sets in the model. */
  readonly finalizers: readonly string[];
  /**
   * True if the program gives a claim the name that this bucket has, so that a replacement would request it again.
   *
   * @param resource The URN of the bucket's component, below the stack.
   */
  requestsName?(ctx: RunContext, objects: BucketObjects, resource: string): boolean;
  bucket(ctx: RunContext, objects: BucketObjects, request: CreateRequest): BucketHooks;
  access?(ctx: RunContext, objects: AccessObjects): AccessHooks;
  secret?(ctx: RunContext, objects: SecretObjects): SecretHooks;
}

interface ModelObjects {
  /** The model's name, such as `objectstorage.k8s.io/v1alpha1`. */
  model: string;
  kubernetes: KubernetesTarget;
  /** The owning stack: `<organization>/<project>/<stack>`. */
  owner?: string | null;
  /** The UID is `""` if the object is identified through its claim. */
  bucket: { name: string; uid: string };
  /** The driver of an ObjectBucketClaim reads a COSI Bucket object. @default depends on the driver's name */
  bucketMirror?: boolean | null;
}

/** References to the Kubernetes objects of a bucket. Stored in the state. */
export interface BucketObjects extends ModelObjects {
  /** `null` for a static bucket. */
  claim: { namespace: string; name: string; uid: string } | null;
  /** A Secret in the claim's namespace with store credentials for the driver. */
  secretName?: string | null;
}

/** References to the Kubernetes objects of an access. Stored in the state. */
export interface AccessObjects extends ModelObjects {
  access: { namespace: string; name: string; uid: string };
  claim: { namespace: string; name: string };
  /** The Secret that receives the credentials. */
  secretName: string;
  /** Which bucket name the Secret contains. @default "object" */
  bucketInfoName?: "object" | "id" | null;
  /** Protocols that the Secret's layout supports. @default all */
  secretProtocols?: CredentialProtocol[] | null;
  /** The ServiceAccount that gets access with `IAM` authentication. */
  serviceAccountName?: string | null;
  /** The bucket is static, so no RPC has verified its id. */
  staticBucket?: boolean | null;
  /** The Deployment of a controller that must not be running when the access is created. */
  conflictingDeployment?: string | null;
  /** The account and its objects were adopted and are not modified. */
  adopted?: boolean | null;
  /** The cluster-scoped object of the account, in models where `access` is only a request. */
  account?: { name: string; uid: string } | null;
}

/** References the owner of a credentials Secret. */
export interface SecretObjects {
  model: string;
  kubernetes: KubernetesTarget;
  owner: { namespace: string; name: string; uid: string; apiVersion: string; kind: string };
  /** The stack that owns that object, if the state records it. */
  stack?: string | null | undefined;
}

/** The inputs of a bucket that its Kubernetes objects depend on. */
export interface CreateRequest {
  driverName: string;
  parameters?: Record<string, string> | undefined;
  /** The create also issues an account, which is deleted with the bucket. */
  grantsAtCreate?: boolean;
  deletionPolicy?: string | undefined;
  /** The policy is set on the claim and overrides the class. */
  ownPolicy?: boolean;
  /** The policy is new, so it replaces a `Retain` on the live object. */
  overwritesPolicy?: boolean;
  /** False for an existing bucket, which needs no RPC. @default true */
  isSent?: boolean;
}

/** The result of comparing the objects with the state. */
export interface DriftReport {
  /** Differences that the next update repairs. */
  drift: string[];
  /** Warnings about differences that it cannot repair. */
  notes: { kind: string; name: string; text: string }[];
  /** Describes the bucket's claim if it no longer exists. */
  lostClaim?: string;
}

export interface BucketResult {
  bucketId: string;
  bucketInfo?: BucketInfo | null;
  /** The account that the create issued, if any. */
  issued?: IssuedCredential | null;
}

/** A failed create or grant. */
export interface FailedCall {
  /** The backend object may exist, so the resource remains in the state and the finalizers remain set. */
  mayExist: boolean;
  /** A retry would fail in the same way. */
  isFinal: boolean;
  /** The error message, with secrets masked. */
  reason: string;
}

/** A failed delete or revoke. */
export interface FailedDelete {
  /** This or an earlier attempt may have taken effect. */
  outcomeUnknown: boolean;
  /** The error message, with secrets masked. */
  reason: string;
}

export interface BucketToDelete {
  /** The name that was sent to the driver. */
  name: string;
  /** `null` if the outcome of the create is unknown. */
  bucketId: string | null;
  driverName: string;
  /** False if the bucket was certainly never created. */
  mayExist: boolean;
  /** Everything except the live policies, which the model reads. */
  facts: DeletionFacts;
}

export interface DeletePlan {
  /** False skips the delete call, even if the stored policy is `Delete`. */
  backend: boolean;
  /** The policies that the model read from its objects. */
  live?: readonly ObservedPolicy[];
  /** The model has released the object, or left that to the last resource that uses it. */
  skipsRelease?: boolean;
  /** Pending-operation annotations to set when the finalizers are removed. `null` removes one. */
  annotations?: Record<string, string | null>;
  /** An earlier run may have sent the RPC. */
  earlierAttempt?: boolean;
}

/** A shared bucket whose deletion waited for its last access. */
export interface AbandonedBucket {
  /** The name of its Kubernetes object. */
  name: string;
  bucketId: string;
  protocol: Protocol;
  parameters: Record<string, string>;
  bucketInfo: BucketInfo | null;
  /** Store credentials for the driver. */
  secrets: Record<string, string>;
  /** The facts that the Kubernetes object records. */
  facts: DeletionFacts;
  /** Releases the objects. Call it after the bucket has been deleted or retained. */
  release(data: "deleted" | "retained"): Promise<void>;
}

export interface RequestedAccount {
  /** The name that is sent to the driver. */
  name: string;
  /** The access uses rotation, so its object records its accounts. */
  rotates: boolean;
  adopted?: boolean;
  /** The name of the account in the state that this one replaces. */
  inState?: string | undefined;
  /** The account that this rotation replaces. */
  replaced?: { name: string; accountId: string | null; adopted?: boolean } | undefined;
}

/** The bucket was deleted during a grant, so the new account must be revoked. */
export class UnwantedGrantError extends RejectedError {}

/** Tests whether the values of a Secret contain the credentials of one account. */
export type CredentialDetector = (values: readonly string[]) => boolean;
