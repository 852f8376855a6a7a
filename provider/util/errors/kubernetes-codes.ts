/** Kubernetes */
export interface KubernetesCodes {
  /** An object with this name exists and this stack does not own it. Choose another name or delete the object. */
  ForeignObject: never;
  /** An object that the resource needs does not exist. Create it, or run `pulumi up --refresh` if the stack manages it. */
  ObjectMissing: never;
  /** The object is being deleted. Finish the deletion, then run `pulumi up`. */
  ObjectTerminating: never;
}
