/** The parts of a Claim resource's id. */
export interface ClaimId {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** True if the bucket existed before the claim. */
  readonly isExisting: boolean;
  /** The name of a new bucket, or the id of an existing one. */
  readonly bucket: string;
}

const [created, existing] = ["new", "existing"];

/**
 * Formats `<namespace>/<name>/<uid>/new/<bucket>`. Unlike outputs, an id is known in the preview of an update,
 * where an unknown name or UID would replace the dependents.
 */
export function claimIdOf({ namespace, name, uid, isExisting, bucket }: ClaimId): string {
  return [namespace, name, uid, isExisting ? existing : created, bucket].join("/");
}

/** The bucket id may contain slashes. */
export function readClaimId(id: string): ClaimId {
  const [namespace = "", name = "", uid = "", origin = "", ...bucket] = id.split("/");
  return { namespace, name, uid, isExisting: origin === existing, bucket: bucket.join("/") };
}
