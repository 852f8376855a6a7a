/** Kubernetes */
export interface KubernetesCodes {
  /** An object with this name exists and this stack does not own it. Choose another name or delete the object. */
  ForeignObject: never;
  /** An object that the resource needs does not exist. Create it, or run `pulumi up --refresh` if the stack manages it. */
  ObjectMissing: never;
  /** The object is being deleted. Finish the deletion, then run `pulumi up`. */
  ObjectTerminating: never;
  /** The current state of an object does not allow the operation. The message names the object and the fix. */
  ObjectConflict: never;
  /** A finalizer keeps a deleted object in the cluster. Have its owner remove it, then run the command again. */
  DeletionBlocked: never;
  /** An admission policy removed an annotation, finalizer or ownerReference that pulumi-cosi needs. Exempt them from the policy. */
  MetadataRemoved: never;
  /** No kubeconfig was found, or it lacks the context, cluster or user. Check it with `kubectl config view --minify`. */
  InvalidKubeconfig: never;
  /** The kubeconfig's credentials are missing or expired. Log in again. If the stack stores the kubeconfig, `destroy` and `refresh` need `--run-program` to use a new one. */
  KubernetesAuthFailed: never;
  /** The API server is unreachable or failing, or another server responded. Check its address and any proxy. */
  KubernetesUnavailable: never;
  /** The API server rejected a request. Fix the permission, admission policy, quota or field that the message names. */
  KubernetesRejected: never;
  /** The kubeconfig points to a different cluster than the state records. Select the original cluster, or confirm a rebuilt one with `install({ clusterUid })`. */
  ClusterChanged: never;
  /** `install({ resourceName })`, or its default, changed in an existing stack. Restore the name, or confirm the rename with `stackId`. */
  InstallationRenamed: never;
  /** A controller, sidecar or operator would act on the same objects. Set `mode: "controller"` or stop it. */
  ControllerConflict: never;
  /** An installed CRD has the wrong scope, version or schema, or is not established. Install the required version or use another cluster. */
  UnusableCrd: never;
}
