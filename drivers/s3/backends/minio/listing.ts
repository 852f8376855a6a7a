import type { Listing } from "../../core/listing";
import { isObject } from "../../core/settings/json-object";
import type { Store } from "../../core/store";
import { isDriversUserName } from "../../core/user-names";
import type { AdminApi } from "../admin-api";
import { listS3Buckets } from "../listed-buckets";
import { decodeRecord } from "../record-text";

/** The driver's accounts are found by their policies, which hold the records. */
export function minioListing({ s3 }: Store, api: AdminApi): Listing {
  return {
    buckets: () => listS3Buckets(s3),
    async *users() {
      const policies = await api.call({ method: "GET", path: "/minio/admin/v3/list-canned-policies" });
      yield {
        entries: Object.entries(isObject(policies) ? policies : {})
          .filter(([name]) => isDriversUserName(name))
          .map(([name, policy]) => ({ name, record: decodeRecord(JSON.stringify(policy)) })),
      };
    },
  };
}
