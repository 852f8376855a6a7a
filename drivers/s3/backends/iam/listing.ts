import { paginateListUsers } from "@aws-sdk/client-iam";
import type { Listing } from "../../core/listing";
import type { Store } from "../../core/store";
import { listS3Buckets } from "../listed-buckets";

/** Lists buckets through S3 and users through IAM. */
export function iamListing({ s3, iam }: Store): Listing {
  return {
    buckets: () => listS3Buckets(s3),
    async *users() {
      for await (const { Users = [] } of paginateListUsers({ client: iam, pageSize: 1000 }, {})) {
        yield { entries: Users.flatMap(({ UserName: name }) => (name === undefined ? [] : { name })) };
      }
    },
  };
}
