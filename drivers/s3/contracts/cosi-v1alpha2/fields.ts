import {
  type BucketInfo,
  type ObjectProtocol,
  ObjectProtocol_Type,
  S3AddressingStyle_Style,
} from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { OwnerGuard } from "../../../common/calls/owner-guard";
import { DriverError } from "../../../common/driver-error";
import type { Driver } from "../../core/driver";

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
