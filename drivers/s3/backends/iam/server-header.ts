import { ListBucketsCommand, type S3Client } from "@aws-sdk/client-s3";

/** The `Server` header of the store's responses, or an empty string if it cannot be read. A proxy can replace it. */
export async function serverHeader(s3: S3Client): Promise<string> {
  let server = "";
  const list = new ListBucketsCommand({ MaxBuckets: 1 });
  list.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      server = (result.response as { headers: Record<string, string> }).headers["server"] ?? "";
      return result;
    },
    { step: "deserialize" },
  );
  await s3.send(list).catch(() => undefined);
  return server;
}
