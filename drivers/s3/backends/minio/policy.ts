import { warnCaller } from "../../../common/calls/call-warnings";
import type { Permission } from "../../core/backend";
import { type Statement, accessPolicy, bucketArn } from "../access-policy";

/** The access policy in MinIO's dialect. @param omit - actions that this version of MinIO rejects. */
export function minioPolicy(
  permissions: readonly Permission[],
  add: readonly Statement[],
  omit: readonly string[] = [],
): string {
  // MinIO accepts the header x-amz-bypass-governance-retention from any key that may set retention.
  if (permissions.some(({ allowRetention }) => allowRetention)) {
    warnCaller(
      "on MinIO, a key with allowRetention can also shorten GOVERNANCE retention, although it cannot delete a version; use the mode COMPLIANCE",
    );
  }
  return accessPolicy(permissions, "aws", {
    omit: ["s3:GetObjectAcl", "s3:PutObjectAcl", ...omit],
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
