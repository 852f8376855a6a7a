/** Plans for controller-mode objects. Pulumi does not tell `create` or `delete` that a call is part of a replacement. */
export class ControllerObjects {
  /** UIDs of the objects that the program still uses. They are never deleted. */
  readonly inUse = new Set<string>();
  /** UIDs of the claims that are being replaced under `protectData`. */
  readonly protectedClaims = new Set<string>();
  /** The `protectData` of the claims that were checked without a state, by component, until their create starts. */
  readonly awaitingCreate = new Map<string, boolean>();
  /** The claims whose replacement `diff` has accepted. */
  readonly replacedClaims = new Set<string>();
  /** The ObjectBucketClaims that this run creates with an explicit bucket name, by cluster and that name. */
  readonly requestedBuckets = new Map<string, readonly { holder: string; storageClassName: string }[]>();
  /** Checks that must pass before a replacement deletes an object or its accesses, by UID. */
  readonly preconditions = new Map<string, () => Promise<unknown>>();
}
