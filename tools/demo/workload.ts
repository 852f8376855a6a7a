import { setTimeout as sleep } from "node:timers/promises";
import {
  GetObjectCommand,
  PutObjectCommand,
  S3Client,
  S3ServiceException,
  type S3ClientConfig,
} from "@aws-sdk/client-s3";

type SecretData = Readonly<Record<string, string>>;

/** The `BucketInfo` key of the Secret. */
interface BucketInfo {
  readonly spec: {
    readonly bucketID: string;
    readonly secretS3: {
      readonly endpoint: string;
      readonly region: string;
      readonly accessKeyID: string;
      readonly accessSecretKey: string;
    };
  };
}

function isDenied(error: unknown): error is S3ServiceException {
  return error instanceof S3ServiceException && error.$metadata.httpStatusCode === 403;
}

/** An application configured only by its Secret. */
export class Workload {
  readonly #s3: S3Client;

  private constructor(
    readonly bucket: string,
    config: S3ClientConfig,
  ) {
    this.#s3 = new S3Client(config);
  }

  /** Reads the variables that `envFrom` sets from the Secret of an AppBucket. */
  static fromEnvironment(variables: SecretData): Workload {
    const read = (name: string): string => {
      const value = variables[name];
      if (value === undefined) throw new Error(`The Secret has no ${name}.`);
      return value;
    };
    return new Workload(read("BUCKET_NAME"), {
      endpoint: read("AWS_ENDPOINT_URL_S3"),
      region: read("AWS_REGION"),
      forcePathStyle: read("S3_FORCE_PATH_STYLE") === "true",
      credentials: { accessKeyId: read("AWS_ACCESS_KEY_ID"), secretAccessKey: read("AWS_SECRET_ACCESS_KEY") },
    });
  }

  /** Reads the Secret of a COSI BucketAccess. */
  static fromBucketInfo(secret: SecretData): Workload {
    const { spec } = JSON.parse(secret["BucketInfo"] ?? "") as BucketInfo;
    const { endpoint, region, accessKeyID, accessSecretKey } = spec.secretS3;
    return new Workload(spec.bucketID, {
      endpoint,
      region,
      forcePathStyle: true,
      credentials: { accessKeyId: accessKeyID, secretAccessKey: accessSecretKey },
    });
  }

  async write(key: string, text: string): Promise<void> {
    await this.#s3.send(new PutObjectCommand({ Bucket: this.bucket, Key: key, Body: text }));
  }

  async read(key: string): Promise<string> {
    const { Body } = await this.#s3.send(new GetObjectCommand({ Bucket: this.bucket, Key: key }));
    return (await Body?.transformToString()) ?? "";
  }

  async delete(key: string): Promise<void> {
    const { DeleteObjectCommand } = await import("@aws-sdk/client-s3");
    await this.#s3.send(new DeleteObjectCommand({ Bucket: this.bucket, Key: key }));
  }

  /** Writes to another bucket and returns the store's error code. @throws Error if the write succeeds. */
  async expectDenied(bucket: string): Promise<string> {
    try {
      await this.#s3.send(new PutObjectCommand({ Bucket: bucket, Key: "intruder", Body: "x" }));
    } catch (error) {
      if (isDenied(error)) return error.name;
      throw error;
    }
    throw new Error(`The credentials for bucket ${this.bucket} can also write to bucket ${bucket}.`);
  }

  /** Reads until the store rejects the key, and returns its error code. @throws Error if the key stays valid. */
  async expectRevoked(key: string): Promise<string> {
    // Some stores cache keys for a few seconds.
    const deadline = Date.now() + 30_000;
    while (Date.now() < deadline) {
      try {
        await this.read(key);
      } catch (error) {
        if (isDenied(error)) return error.name;
        throw error;
      }
      await sleep(250);
    }
    throw new Error(`The old key can still read bucket ${this.bucket}.`);
  }

  close(): void {
    this.#s3.destroy();
  }
}
