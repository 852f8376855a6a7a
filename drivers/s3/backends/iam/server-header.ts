import { ListUserTagsCommand } from "@aws-sdk/client-iam";
import { ListBucketsCommand, type S3Client } from "@aws-sdk/client-s3";
import type { Store } from "../../core/store";
import { isRejection, unlessGone } from "../../core/store-error";
import { intentUserName } from "../../core/user-names";

/** Why {@link isOldSeaweedfs} has no result. */
export const UNKNOWN_VERSION =
  "the store's version is unknown (make the proxy in front of it pass on the Server header)";

/**
 * True for SeaweedFS 4.18 and earlier. If a proxy has replaced the `Server` header, user tags still rule those out.
 *
 * @returns undefined if the store has neither that header nor user tags.
 */
export async function isOldSeaweedfs({ s3, iam }: Store, driver: string): Promise<boolean | undefined> {
  const server = await serverHeader(s3);
  if (/^SeaweedFS .*\b(3\.\d+|4\.(0\d|1[0-8]))$/.test(server)) return true;
  if (/^(SeaweedFS .*\b\d+\.\d+|versitygw)/i.test(server)) return false;
  try {
    // This user never exists.
    await unlessGone(iam.send(new ListUserTagsCommand({ UserName: intentUserName(driver, "") })));
    return false;
  } catch (error) {
    if (!isRejection(error)) throw error;
    return undefined;
  }
}

/**
 * The `Server` header of the store's responses, or an empty string if there is none. A proxy can replace it.
 * A rejection has the header too, so this needs no permission.
 *
 * @throws the SDK's error if the request fails in another way.
 */
export async function serverHeader(s3: S3Client): Promise<string> {
  let server = "";
  const list = new ListBucketsCommand({ MaxBuckets: 1 });
  list.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      server = (result.response as { headers: Record<string, string> }).headers["server"] ?? "";
      return result;
    },
    // The low priority sees the response before the SDK turns it into an error.
    { step: "deserialize", priority: "low" },
  );
  await s3.send(list).catch((error: unknown) => {
    if (!isRejection(error)) throw error;
  });
  return server;
}
