import type { Permission } from "../../core/backend";
import { type Statement, accessPolicy, bucketArn } from "../access-policy";

/** The writer of an object owns it, and Ceph allows the owner these actions unless they are denied. */
const DENIED = {
  rw: [],
  wo: ["s3:GetObject", "s3:GetObjectVersion", "s3:PutObjectAcl", "s3:PutObjectVersionAcl"],
  // An earlier account of the same name may have written objects.
  ro: ["s3:PutObjectAcl", "s3:PutObjectVersionAcl", "s3:PutObjectTagging", "s3:DeleteObjectTagging"],
};

/** The access policy in Ceph's dialect. */
export function cephPolicy(permissions: readonly Permission[], more: readonly Statement[]): string {
  const add = permissions.flatMap(({ bucket, mode }): Statement[] => [
    // Ceph 16 authorizes DeleteObjects against the bucket's ARN.
    {
      Effect: "Allow",
      Action: mode === "ro" ? [] : ["s3:DeleteObject"],
      Resource: bucketArn(bucket, "aws"),
    },
    { Effect: "Deny", Action: DENIED[mode], Resource: `${bucketArn(bucket, "aws")}/*` },
  ]);
  return accessPolicy(permissions, "aws", { add: [...add, ...more] });
}
