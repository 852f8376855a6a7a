import type { CreateBucketCommand, S3Client } from "@aws-sdk/client-s3";

/**
 * Removes the CRC32 headers that the SDK adds to configuration requests. Cloudflare R2 lists them as not implemented,
 * and every store accepts Content-MD5 instead.
 */
export function sendOnlyContentMd5(s3: S3Client): void {
  s3.middlewareStack.add(
    (next) => (args) => {
      const { headers } = args.request as { headers: Record<string, string> };
      // FIPS mode has no MD5.
      const redundant = "content-md5" in headers ? Object.keys(headers).filter(isChecksumHeader) : [];
      for (const name of redundant) Reflect.deleteProperty(headers, name);
      return next(args);
    },
    // After the checksums are computed, and before the request is signed.
    { step: "build", priority: "low", name: "onlyContentMd5", override: true },
  );
}

function isChecksumHeader(name: string): boolean {
  return /^x-amz-(sdk-)?checksum-/i.test(name);
}

/** Removes the location constraint that the SDK derives from the region. */
export function omitLocation(command: CreateBucketCommand): void {
  command.middlewareStack.add(
    (next) => (args) => next({ ...args, input: { ...args.input, CreateBucketConfiguration: undefined } }),
    { step: "serialize", priority: "high" },
  );
}
