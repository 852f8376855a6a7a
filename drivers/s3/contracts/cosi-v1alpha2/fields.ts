import {
  type AuthenticationType,
  AuthenticationType_Type,
  type BucketInfo,
  type ObjectProtocol,
  ObjectProtocol_Type,
  S3AddressingStyle_Style,
} from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { OwnerGuard } from "../../../common/calls/owner-guard";
import { DriverError } from "../../../common/driver-error";
import type { Driver } from "../../core/driver";
import { accountRoleName, accountUserName } from "../../core/user-names";

/** True if the running call has none of this package's metadata. A delete has no owner, but names those that it expects. */
export function isFromSidecar(): boolean {
  return !OwnerGuard.current().knowsCaller;
}

/** @throws DriverError `invalid-argument` for any protocol but S3. */
export function checkProtocols(field: string, protocols: readonly (ObjectProtocol | undefined)[]): void {
  if (protocols.every((protocol) => protocol?.type === ObjectProtocol_Type.S3)) return;
  throw new DriverError("invalid-argument", `${field} must be S3, the only protocol of this driver`);
}

/** A bucket's ID is its name. */
export function bucketInfo({ endpoint, region, pathStyle }: Driver, bucketName: string): BucketInfo {
  const style = pathStyle ? S3AddressingStyle_Style.PATH : S3AddressingStyle_Style.VIRTUAL;
  return {
    s3: { bucketName, endpoint, region, addressingStyle: { style } },
    azure: undefined,
    gcs: undefined,
  };
}

/** The bucket of a grant or a revoke. Only a grant for one bucket succeeds. */
export function bucketOf({
  buckets,
}: {
  readonly buckets: readonly { readonly bucketId: string }[];
}): string {
  return buckets[0]?.bucketId ?? "";
}

export function isRole(type: AuthenticationType | undefined): boolean {
  return type?.type === AuthenticationType_Type.SERVICE_ACCOUNT;
}

/** The name of an account's user or role, which is its ID in cosi.v1alpha1. */
export function idInStore(
  driver: Pick<Driver, "name">,
  name: string,
  type: AuthenticationType | undefined,
): string {
  return (isRole(type) ? accountRoleName : accountUserName)(driver.name, name);
}
