import { type S3Client, paginateListBuckets } from "@aws-sdk/client-s3";
import type { ListedPage } from "../core/listing";

const PAGE_SIZE = 1000;

/** The buckets that the S3 API shows to the administrator. A store without paging returns all of them at once. */
export async function* listS3Buckets(client: S3Client): AsyncIterable<ListedPage> {
  for await (const { Buckets = [] } of paginateListBuckets({ client, pageSize: PAGE_SIZE }, {})) {
    yield { entries: Buckets.flatMap(({ Name: name }) => (name === undefined ? [] : { name })) };
  }
}
