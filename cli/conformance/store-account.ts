import { addAbortSignal, Readable } from "node:stream";
import {
  CreateBucketCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  NoSuchKey,
  PutObjectCommand,
  S3Client,
} from "@aws-sdk/client-s3";
import { pickCredentials, readCredentials } from "../../provider/contracts/credentials/reader";
import { errorText } from "../../provider/util/error-text";
import { signOnlyRequiredHeaders } from "../../provider/util/signed-headers";
import { readRecord } from "../../provider/util/values";
import type { Context } from "./context";
import type { AccessResult, BucketNaming, CredentialProbe } from "./credential-probe";
import { InconclusiveError } from "./inconclusive";
import type { Granted } from "./ledger";

const bucketName = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const forbidden = new Set([401, 403]);
/** Cleanup ignores interruptions. */
const noInterrupt = new AbortController().signal;

/** An S3 client that uses granted credentials. */
export class StoreAccount implements CredentialProbe {
  readonly #client: S3Client;
  /** Objects that this account may have written, with their version IDs. */
  readonly #versions = new Map<string, string[]>();
  /** Candidate names of the account's bucket. */
  readonly #buckets: Readonly<Record<BucketNaming, string>>;
  readonly #accountId: string;
  readonly name: string;
  readonly by = "the store";

  /** @throws InconclusiveError if the grant has no S3 credentials with an endpoint. */
  constructor(
    granted: Granted,
    bucketSentName: string,
    private readonly run: Pick<Context, "timeoutMs" | "interrupt" | "mask" | "backend">,
  ) {
    this.name = granted.name;
    this.#accountId = granted.accountId;
    const secrets = new Map(
      [...granted.reply.credentials].map(([entry, details]) => [entry, details.secrets]),
    );
    const s3 = readS3(secrets);
    const reportedName = secrets.get("s3")?.get("bucketName");
    const looksLikeName = bucketName.test(granted.bucketId);
    this.#buckets = {
      "by id": reportedName ?? (looksLikeName ? granted.bucketId : bucketSentName),
      "by sent name": reportedName ?? bucketSentName,
    };
    this.#client = new S3Client({
      endpoint: s3.endpoint,
      region: s3.region,
      credentials: { accessKeyId: s3.accessKeyId, secretAccessKey: s3.accessSecretKey },
      forcePathStyle: true,
      maxAttempts: 2,
    });
    signOnlyRequiredHeaders(this.#client);
  }

  get bucket(): string {
    return this.#buckets[this.run.backend.bucketNaming ?? "by id"];
  }

  get what(): string {
    return `ListObjectsV2 on bucket ${this.bucket} with the key of account ${this.#accountId}`;
  }

  attempt(): Promise<AccessResult> {
    return this.list();
  }

  list(bucket: string = this.bucket): Promise<AccessResult> {
    return this.#answer(bucket, (Bucket, abortSignal) =>
      this.#client.send(new ListObjectsV2Command({ Bucket, MaxKeys: 1 }), { abortSignal }),
    );
  }

  /** @throws InconclusiveError if the object could not be deleted afterwards. */
  async put(key: string, bucket: string = this.bucket): Promise<AccessResult> {
    if (this.run.backend.retainsVersions) {
      throw new InconclusiveError(
        "the store keeps versions of objects, which the granted keys may not remove, so no more are written",
      );
    }
    return this.#answer(bucket, async (Bucket, abortSignal) => {
      const versions = this.#versions.getOrInsert(objectPath(Bucket, key), []);
      const request = new PutObjectCommand({ Bucket, Key: key, Body: key });
      const { VersionId } = await this.#client.send(request, { abortSignal });
      if (VersionId !== undefined) versions.push(VersionId);
    });
  }

  get(key: string, bucket: string = this.bucket): Promise<AccessResult> {
    return this.#answer(bucket, (name, abortSignal) => this.#read(key, name, abortSignal));
  }

  /** Like `get`, but a missing object counts as refused. */
  has(key: string): Promise<AccessResult> {
    return this.#answer(this.bucket, (name, abortSignal) => this.#read(key, name, abortSignal), "refused");
  }

  /** Deletes an object and the versions that this account wrote. @returns false if it may still exist. */
  async discard(key: string, bucket: string = this.bucket): Promise<boolean> {
    try {
      const known = this.#versions.get(objectPath(bucket, key));
      // Deleting an object that was never written would create a delete marker.
      if (known === undefined) return true;
      if (known.length === 0) known.push(...(await this.#deleteObject(key, bucket)));
      for (const version of known) await this.#deleteObject(key, bucket, version);
      this.#versions.delete(objectPath(bucket, key));
      return true;
    } catch {
      this.run.backend.retainsVersions ||= (this.#versions.get(objectPath(bucket, key)) ?? []).length > 0;
      return false;
    }
  }

  /** Call {@link removeBucket} afterwards, even if this fails. */
  createBucket(name: string): Promise<AccessResult> {
    return this.#answer(name, (Bucket, abortSignal) =>
      this.#client.send(new CreateBucketCommand({ Bucket }), { abortSignal }),
    );
  }

  /** @returns the failure, or `undefined` if the bucket no longer exists. */
  async removeBucket(name: string): Promise<string | undefined> {
    try {
      await this.#withTimeout(
        (abortSignal) => this.#client.send(new DeleteBucketCommand({ Bucket: name }), { abortSignal }),
        noInterrupt,
      );
      return undefined;
    } catch (error) {
      if (error instanceof Error && error.name === "NoSuchBucket") return undefined;
      return `DeleteBucket with the key of account ${this.name}: ${this.run.mask.apply(errorText(error))}`;
    }
  }

  async #read(key: string, bucket: string, abortSignal: AbortSignal): Promise<void> {
    const request = new GetObjectCommand({ Bucket: bucket, Key: key });
    const { Body } = await this.#client.send(request, { abortSignal });
    if (Body instanceof Readable) addAbortSignal(abortSignal, Body);
    // An unread body would keep the connection and the process alive.
    await Body?.transformToByteArray();
  }

  /** @returns the version of the delete marker, if the store created one. */
  async #deleteObject(key: string, bucket: string, version?: string): Promise<string[]> {
    const request = new DeleteObjectCommand({
      Bucket: bucket,
      Key: key,
      ...(version === undefined ? {} : { VersionId: version }),
    });
    const { DeleteMarker, VersionId } = await this.#withTimeout(
      (abortSignal) => this.#client.send(request, { abortSignal }),
      noInterrupt,
    );
    return DeleteMarker === true && VersionId !== undefined ? [VersionId] : [];
  }

  async #withTimeout<Result>(
    request: (abortSignal: AbortSignal) => Promise<Result>,
    interrupt: AbortSignal = this.run.interrupt,
  ): Promise<Result> {
    const { timeoutMs } = this.run;
    const late = AbortSignal.timeout(timeoutMs);
    try {
      return await request(AbortSignal.any([late, interrupt]));
    } catch (error) {
      if (interrupt.aborted) throw new InconclusiveError("the run was interrupted");
      if (late.aborted) throw new Error(`no answer within ${timeoutMs / 1000} s`, { cause: error });
      throw error;
    }
  }

  /**
   * An ID such as a UUID can look like a bucket name without being one. Until a request has succeeded, a failed one is
   * repeated with the requested name.
   *
   * @param missing The result for NoSuchKey, which stores only return to authorized callers.
   */
  async #answer(
    bucket: string,
    request: StoreRequest,
    missing: AccessResult = "allowed",
  ): Promise<AccessResult> {
    const outcome = await this.#outcome(bucket, request, missing);
    const { "by id": id, "by sent name": sent } = this.#buckets;
    if (this.run.backend.bucketNaming === undefined && bucket === id && id !== sent) {
      if (outcome === "allowed") this.run.backend.bucketNaming = "by id";
      else if (hasResponse(outcome) && (await this.#outcome(sent, request, missing)) === "allowed") {
        this.run.backend.bucketNaming = "by sent name";
        return "allowed";
      }
    }
    if (!isFailure(outcome)) return outcome;
    if (outcome.error instanceof InconclusiveError) throw outcome.error;
    const result = hasResponse(outcome) ? "returned an error" : "did not answer";
    const why = this.run.mask.apply(errorText(outcome.error));
    throw new InconclusiveError(`the store ${result} for account ${this.name}: ${why}`);
  }

  async #outcome(bucket: string, request: StoreRequest, missing: AccessResult): Promise<Outcome> {
    try {
      await this.#withTimeout((abortSignal) => request(bucket, abortSignal));
      return "allowed";
    } catch (error) {
      const httpStatus = httpStatusOf(error);
      // A proxy's denial has no error code, and does not show that the key is revoked.
      const isFromStore = typeof readRecord(error)["Code"] === "string";
      if (isFromStore && httpStatus !== undefined && forbidden.has(httpStatus)) return "refused";
      return error instanceof NoSuchKey ? missing : { error };
    }
  }
}

interface Failure {
  readonly error: unknown;
}

type Outcome = AccessResult | Failure;

type StoreRequest = (bucket: string, abortSignal: AbortSignal) => Promise<unknown>;

function isFailure(outcome: Outcome): outcome is Failure {
  return typeof outcome === "object";
}

function hasResponse(outcome: Outcome): boolean {
  return !isFailure(outcome) || httpStatusOf(outcome.error) !== undefined;
}

function objectPath(bucket: string, key: string): string {
  return `${bucket}/${key}`;
}

function httpStatusOf(error: unknown): number | undefined {
  const status = readRecord(readRecord(error)["$metadata"])["httpStatusCode"];
  return typeof status === "number" ? status : undefined;
}

function readS3(secrets: ReadonlyMap<string, ReadonlyMap<string, string>>): {
  readonly endpoint: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly accessSecretKey: string;
} {
  if (!secrets.has("s3")) throw new InconclusiveError("the driver grants no S3 credentials");
  const { endpoint, region, accessKeyId, accessSecretKey } = readCredentials(
    pickCredentials(secrets, "S3"),
    "IAM",
    {},
  );
  if (endpoint === null || accessKeyId === null || accessSecretKey === null) {
    throw new InconclusiveError("the driver's S3 credentials lack endpoint, accessKeyID or accessSecretKey");
  }
  return { endpoint, region: region ?? "us-east-1", accessKeyId, accessSecretKey };
}
