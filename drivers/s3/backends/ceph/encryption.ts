import {
  AbortMultipartUploadCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  type ServerSideEncryption,
} from "@aws-sdk/client-s3";
import { DriverError } from "../../../common/driver-error";
import { ACCESSORS, type OpenBucket, type StoreSettings } from "../../core/settings/accessors";
import { isUnsupported, kindOf, reasonOf, rejectionReason } from "../../core/store-error";
import type { CephApi } from "./api";

/** The key of the upload that tests the encryption. It never becomes an object. */
const TEST_KEY = "cosi-encryption-test";

/** Explains why this Ceph has no bucket encryption. It came with Ceph 17, like the admin API's `info`. */
export async function encryptionProblem(api: CephApi): Promise<string | undefined> {
  try {
    await api.call("GET", "info");
  } catch (error) {
    if (isUnsupported(error)) return "bucket encryption needs Ceph 17 or later";
    // The administrator needs no capability for it.
    if (kindOf(error) !== "permission-denied") throw error;
  }
  return undefined;
}

/** Ceph stores any encryption setting, and rejects every upload afterwards if it cannot get the key. */
export function cephEncryption(api: CephApi): typeof ACCESSORS.encryption {
  return {
    read: (bucket) => ACCESSORS.encryption.read(bucket),
    async write(bucket, settings) {
      const problem = (await encryptionProblem(api)) ?? (await uploadProblem(bucket, settings));
      if (problem !== undefined)
        throw new DriverError("invalid-argument", `setting "encryption": ${problem}`);
      return ACCESSORS.encryption.write(bucket, settings);
    },
  };
}

async function uploadProblem(
  { s3, Bucket }: OpenBucket,
  { encryption }: StoreSettings,
): Promise<string | undefined> {
  if (encryption === undefined) return undefined;
  const upload = { Bucket, Key: TEST_KEY };
  try {
    await s3.send(
      new CreateMultipartUploadCommand({
        ...upload,
        ServerSideEncryption: encryption.algorithm as ServerSideEncryption,
        SSEKMSKeyId: encryption.kmsKeyId || undefined,
      }),
    );
  } catch (error) {
    if (rejectionReason(error) === undefined) throw error;
    return (
      `Ceph cannot encrypt an upload with it: ${reasonOf(error)}; ` +
      "check the key, the gateway's key service (rgw_crypt_*) and that the endpoint uses TLS"
    );
  }
  // An interrupted call may have left another one.
  const { Uploads = [] } = await s3.send(new ListMultipartUploadsCommand({ Bucket, Prefix: TEST_KEY }));
  for (const { UploadId } of Uploads.filter(({ Key }) => Key === TEST_KEY))
    await s3.send(new AbortMultipartUploadCommand({ ...upload, UploadId }));
  return undefined;
}
