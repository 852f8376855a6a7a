import {
  type AccessMode as WireMode,
  AccessMode_Mode,
  type AccessRequestedBucket,
} from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { DriverError } from "../../../common/driver-error";
import { type AccessMode, type Parameters, permissionOf } from "../../core/parameters";

const MODES = new Map<AccessMode_Mode | undefined, AccessMode | "any">([
  [AccessMode_Mode.ANY, "any"],
  [AccessMode_Mode.READ_WRITE, "rw"],
  [AccessMode_Mode.READ_ONLY, "ro"],
  [AccessMode_Mode.WRITE_ONLY, "wo"],
]);

const NAMES = { rw: "ReadWrite", ro: "ReadOnly", wo: "WriteOnly" } as const;

/**
 * The parameters of a grant, with the `accessMode` that both the class and the request allow. A team chooses its own
 * modes, so the class's is an upper limit.
 *
 * @param parameters - already validated.
 * @throws DriverError `invalid-argument` if no right is left, or the key would have rights that the request excludes.
 */
export function withRequestedMode(parameters: Parameters, bucket: AccessRequestedBucket): Parameters {
  const objects = modeOf("object_data_access_mode", bucket.objectDataAccessMode);
  const metadata = modeOf("object_metadata_access_mode", bucket.objectMetadataAccessMode);
  modeOf("bucket_metadata_access_mode", bucket.bucketMetadataAccessMode);
  // OS2-039: no class can disallow an absent category, so it must not grant anything.
  if (objects === "any")
    throw rejection("the request has no mode for objects, so nothing was granted", "accessModes.objectData");
  const limit = permissionOf(bucket.bucketId, parameters).mode;
  const mode = limit === "rw" ? objects : limit;
  if (!includes(objects, mode)) {
    const problem = `the class allows only ${NAMES[limit]}, and the request is for ${NAMES[objects]}, so nothing was granted`;
    throw rejection(problem, `objectData: ${NAMES[limit]}, or another class`);
  }
  if (metadata !== "any" && !includes(metadata, mode)) {
    const problem = `a key that is ${NAMES[mode]} for objects cannot be ${NAMES[metadata]} for their metadata`;
    throw rejection(problem, `objectMetadata: ${NAMES[mode]}`);
  }
  // Unchanged parameters give the same record as in cosi.v1alpha1.
  return mode === limit ? parameters : new Map([...parameters, ["accessMode", mode]]);
}

function includes(wider: AccessMode, mode: AccessMode): boolean {
  return wider === "rw" || wider === mode;
}

function modeOf(field: string, given: WireMode | undefined): AccessMode | "any" {
  const mode = MODES.get(given?.mode);
  if (mode !== undefined) return mode;
  throw new DriverError("invalid-argument", `buckets.${field} is missing or unknown`);
}

function rejection(problem: string, fields: string): DriverError {
  return new DriverError("invalid-argument", problem, { advice: `create a new BucketAccess with ${fields}` });
}
