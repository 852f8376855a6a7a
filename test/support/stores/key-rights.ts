import type { StoreAccess } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { allowed } from "./probes";

/** What a key can do with the objects below `folder`. The administrator's client prepares and verifies each request. */
export async function folderRights(
  key: StoreAccess,
  administrator: StoreAccess,
  Bucket: string,
  folder: string,
): Promise<string[]> {
  const [s3, admin] = [s3Client(key), s3Client(administrator)];
  const object = (name: string) => ({ Bucket, Key: folder + name });
  for (const name of ["seed", "single", "batch"]) await admin.putObject({ ...object(name), Body: "seed" });
  const answered = await allowed({
    list: () => s3.listObjectsV2({ Bucket, Prefix: folder }),
    listV1: () => s3.listObjects({ Bucket, Prefix: folder, Delimiter: "/" }),
    listVersions: () => s3.listObjectVersions({ Bucket, Prefix: folder }),
    get: async () => (await s3.getObject(object("seed"))).Body?.transformToString(),
    put: () => s3.putObject({ ...object("new"), Body: "new" }),
    multipart: async () => {
      const { UploadId } = await s3.createMultipartUpload(object("large"));
      const { ETag } = await s3.uploadPart({ ...object("large"), UploadId, PartNumber: 1, Body: "part" });
      const MultipartUpload = { Parts: [{ ETag, PartNumber: 1 }] };
      await s3.completeMultipartUpload({ ...object("large"), UploadId, MultipartUpload });
    },
    abort: async () => {
      const { UploadId } = await s3.createMultipartUpload(object("aborted"));
      await s3.abortMultipartUpload({ ...object("aborted"), UploadId });
    },
  });
  // DeleteObjects returns 200 even if it denies every key, so the bucket decides.
  await allowed({
    single: () => s3.deleteObject(object("single")),
    batch: () => s3.deleteObjects({ Bucket, Delete: { Objects: [{ Key: `${folder}batch` }] } }),
  });
  const { Contents = [] } = await admin.listObjectsV2({ Bucket, Prefix: folder });
  const isDeleted = (name: string) => !Contents.some(({ Key }) => Key === folder + name);
  return [
    ...answered,
    ...(isDeleted("single") ? ["delete"] : []),
    ...(isDeleted("batch") ? ["deleteBatch"] : []),
  ];
}
