import type { Permission } from "../../core/backend";
import { type Statement, accessPolicy, bucketArn } from "../access-policy";

/** The access policy in MinIO's dialect. */
export function minioPolicy(permissions: readonly Permission[], add: readonly Statement[]): string {
  return accessPolicy(permissions, "aws", {
    omit: ["s3:GetObjectAcl", "s3:PutObjectAcl"],
    add: [
      ...add,
      // Unless they are denied, MinIO lets users create service accounts, change their secret and delete versions.
      { Effect: "Deny", Action: ["admin:CreateServiceAccount", "admin:CreateUser"] },
      {
        Effect: "Deny",
        Action: ["s3:DeleteObjectVersion"],
        Resource: permissions.map(({ bucket }) => `${bucketArn(bucket, "aws")}/*`),
      },
    ],
  });
}
