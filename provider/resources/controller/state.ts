import type { Credentials } from "../../contracts/credentials/credentials";
import type { KubernetesTarget } from "../../kubernetes/target";
import type { ReplacingInputs } from "../../keys/replaced-entries";
import type { StoredNotes } from "../../keys/key-notes";
import type { RotationSchedule, WaitingKey } from "../../keys/waiting-key";
import type { DeleteStep, History, Options } from "../../run/steps";

/** Inputs of a claim or access that the cluster's controller provisions. */
export interface ControlledInputs
  extends ReplacingInputs, Pick<Options, "workloadSecret" | "__claimSecret" | "__accessClassName"> {
  mode: "controller";
  kubernetes: KubernetesTarget | null;
  /** `<organization>/<project>/<stack>`. */
  owner: string;
  /** URN of the component, relative to the stack. */
  resource: string;
  namespace: string;
  name: string;
  isDefaultName?: boolean;
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
  spec: Record<string, unknown>;
  adopt?: boolean;
  timeoutSeconds?: number;
  /** Names of the component's own Secret and ConfigMap, for conflict checks. */
  workloadSecretName?: string;
  workloadConfigMapName?: string;
  /** Claims only. */
  protectData?: boolean;
  /** COSI only. An access has the value of its claim. */
  repairStatus?: boolean;
  /** The `reclaimPolicy` of an ObjectBucketClaim's class, if the program declares the class. Used for warnings. */
  classPolicy?: string;
  /** Accesses only. */
  claimUid?: string;
  rotation?: RotationSchedule;
  /** The digest of an access's class, if the program declares the class. Used for warnings; a change is no update. */
  declaredClass?: string;
}

export const inputKeys = [
  "mode",
  "kubernetes",
  "owner",
  "resource",
  "namespace",
  "name",
  "isDefaultName",
  "labels",
  "annotations",
  "spec",
  "adopt",
  "timeoutSeconds",
  "workloadSecretName",
  "workloadConfigMapName",
  "protectData",
  "repairStatus",
  "classPolicy",
  "claimUid",
  "rotation",
] as const satisfies readonly (keyof ControlledInputs)[];

/** The values that the controller produced. Each kind has a subset. */
export interface Provisioned {
  bucketName?: string;
  bucketId?: string;
  /**
   * A BucketClaim's bucket at the store, or `""` if unknown. Permanent once known. Absent in older states.
   * A v1alpha2 access has the name from its Secret.
   */
  storeBucketName?: string;
  objectBucketName?: string;
  driverName?: string | null;
  /** The policy that the controller applies. `null` if it cannot be read, which counts as `Delete`. */
  deletionPolicy?: string | null;
  accountId?: string;
  grantedAt?: string | null;
  secretName?: string;
  configMapData?: Record<string, string>;
  credentials?: Credentials;
  authenticationType?: "Key" | "IAM";
  endpoint?: string | null;
  checksum?: string;
  /** Marks an access whose key is from before the cluster's move to v1alpha2, with the UID that its claim has now. */
  __movedTo?: string;
  /** Marks a moved claim, until a refresh finds none of its accesses from before the move. */
  __isMoving?: true;
}

/** A waiting key in controller mode: an earlier generation of the access. */
export interface WaitingObject extends WaitingKey {
  readonly uid: string;
}

export interface ControlledOutputs extends ControlledInputs, Provisioned, StoredNotes {
  schemaVersion: number;
  /** The API version of a COSI object. Absent for v1alpha1. The `spec` has the same shape in both. */
  servedVersion?: string;
  uid: string;
  /** `name`, with a suffix after a rotation. */
  objectName: string;
  /** Number of rotations so far. */
  generation: number;
  /** Permanent once set. Deleting the resource only releases the object. */
  adopted: boolean;
  /** The controller has provisioned the object at some point. */
  ready: boolean;
  /** The last refresh did not find the claim. */
  lost: boolean;
  /** The digest of an access's class at the time of the grant, if the class was known. */
  grantedClass?: string;
  /** The parameters of that class that define rights, as secret JSON, if the class could be read. */
  __grantedRights?: string;
  /** The digest that the last refresh found, if it differs. */
  editedClass?: string;
  /** The waiting keys, oldest first. Absent if there are none. */
  retiredAccounts?: readonly WaitingObject[];
  drift?: string[];
}

export type ControlledHistory = History<ControlledInputs, ControlledOutputs>;
export type ControlledDelete = DeleteStep<ControlledInputs, ControlledOutputs>;
