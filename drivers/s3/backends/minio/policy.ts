import { warnCaller } from "../../../common/calls/call-warnings";
import type { Permission } from "../../core/backend";
import { type Statement, accessPolicy, bucketArn } from "../access-policy";

/** The servers that have MinIO's admin API. The driver does not distinguish Silo, a fork, from MinIO. */
export type MinioServer = "MinIO" | "RustFS";

/** Silo checks this action when a user changes its own secret. MinIO and RustFS check `admin:CreateUser`. */
export const CHANGE_OWN_SECRET = "admin:ChangeMyPassword";

/** Warns about the limits of an access that the server does not enforce. */
export function warnOfUnenforcedLimits(server: MinioServer, permissions: readonly Permission[]): void {
  // MinIO accepts the header x-amz-bypass-governance-retention from any key that may set retention.
  if (server === "MinIO" && permissions.some(({ allowRetention }) => allowRetention)) {
    warnCaller(
      "on MinIO, a key with allowRetention can also shorten GOVERNANCE retention, although it cannot delete a version; use the mode COMPLIANCE",
    );
  }
  // Both accept the request header Prefix in the condition s3:prefix, and no policy can tell it from the query.
  if (
    permissions.some(
      ({ prefix, mode, allowBucketListing }) => prefix !== "" && mode !== "wo" && !allowBucketListing,
    )
  ) {
    warnCaller(
      `on ${server}, an account with a prefix can still list the names of other objects, although it cannot read or change them; use a separate bucket if the names are confidential`,
    );
  }
}

/** The access policy in MinIO's dialect. @param omit - actions that this server rejects. */
export function minioPolicy(
  permissions: readonly Permission[],
  add: readonly Statement[],
  omit: readonly string[] = [],
): string {
  const selfService = ["admin:CreateServiceAccount", "admin:CreateUser", CHANGE_OWN_SECRET];
  return accessPolicy(permissions, "aws", {
    omit: ["s3:GetObjectAcl", "s3:PutObjectAcl", ...omit],
    add: [
      ...add,
      // Unless they are denied, MinIO lets users create service accounts, change their secret and delete versions.
      { Effect: "Deny", Action: selfService.filter((action) => !omit.includes(action)) },
      {
        Effect: "Deny",
        Action: ["s3:DeleteObjectVersion"],
        Resource: permissions.map(({ bucket }) => `${bucketArn(bucket, "aws")}/*`),
      },
    ],
  });
}
