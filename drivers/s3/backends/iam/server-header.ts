import { ListBucketsCommand, type S3Client } from "@aws-sdk/client-s3";
import { isRejection } from "../../core/store-error";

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
