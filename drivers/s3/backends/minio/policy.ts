import { rightsWarnings } from "../../../../provider/contracts/extension/store-warnings";
import { warnCaller } from "../../../common/calls/call-warnings";
import type { Permission } from "../../core/backend";
import { type Statement, accessPolicy, bucketArn } from "../access-policy";

/** The servers that have MinIO's admin API. Silo is a fork of MinIO. */
export type MinioServer = "MinIO" | "Silo" | "RustFS";

/** Silo checks this action when a user changes its own secret. MinIO and RustFS check `admin:CreateUser`. */
export const CHANGE_OWN_SECRET = "admin:ChangeMyPassword";

/** An account's policy has the name of its user. If a policy without a record has that name, this is appended. */
export const SPARE_SUFFIX = "-spare";

/** Warns about the limits of an access that the server does not enforce. */
export function warnOfUnenforcedLimits(server: MinioServer, permissions: readonly Permission[]): void {
  warnCaller(...rightsWarnings(server, permissions));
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
