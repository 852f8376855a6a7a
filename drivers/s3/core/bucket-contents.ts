import { unescape } from "node:querystring";
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  ListMultipartUploadsCommand,
  type ListMultipartUploadsOutput,
  type ListMultipartUploadsRequest,
  ListObjectVersionsCommand,
  type ListObjectVersionsOutput,
  type ListObjectVersionsRequest,
  ListObjectsV2Command,
  type MultipartUpload,
  type ObjectIdentifier,
  type S3Client,
} from "@aws-sdk/client-s3";
import { DriverError } from "../../common/driver-error";
import { isUnsupported, kindOfCode } from "./store-error";
import { quote, shorten } from "../../common/text";

/** The second pass deletes objects written during the first. More passes would not outrun an active writer. */
const PASSES = 2;

/** The interval at which the identity of a bucket is verified while it is emptied. */
const CONFIRM_MS = 5_000;

/** The maximum length of a store's error message for one object. */
const MAX_REASON = 200;

/** XML cannot represent these keys, or parsers change them. */
const UNSAFE_IN_XML = /[\p{Cc}\ufffe\uffff]|^\s|\s$/u;

/**
 * Describes the contents of a bucket, or returns undefined if it is empty. DeleteBucket is no safe test: some stores
 * delete objects with the bucket, and most delete unfinished uploads.
 */
export async function contentsOf(s3: S3Client, bucket: string): Promise<string | undefined> {
  const { Versions = [], DeleteMarkers = [] } = await listVersions(s3, { Bucket: bucket, MaxKeys: 1 });
  const { Uploads = [] } =
    Versions.length + DeleteMarkers.length > 0
      ? {}
      : await s3.send(new ListMultipartUploadsCommand({ Bucket: bucket, MaxUploads: 1 }));
  for (const [what, found] of [
    ["objects", Versions],
    ["delete markers of versioned objects", DeleteMarkers],
    ["unfinished multipart uploads", Uploads],
  ] as const) {
    const [first] = found;
    if (first !== undefined) {
      return `${what}, such as ${quote(first.Key ?? "")}`;
    }
  }
  return undefined;
}

/**
 * Deletes all object versions and unfinished uploads, one page at a time. Repeat it after an interruption.
 *
 * @param removed - receives the number of items that each request deleted. Throw to stop.
 * @param confirm - called periodically before deleting. Throw to stop. The caller performs the first check.
 * @throws DriverError naming the first object that cannot be deleted. Later pages are not processed.
 */
export async function emptyBucket(
  s3: S3Client,
  bucket: string,
  removed: (count: number) => void = () => undefined,
  confirm: () => Promise<void> = () => Promise.resolve(),
): Promise<void> {
  let confirmed = performance.now();
  const confirmSometimes = async () => {
    if (performance.now() - confirmed < CONFIRM_MS) return;
    await confirm();
    confirmed = performance.now();
  };
  for (let pass = 1, found = true; found && pass <= PASSES; pass++) {
    found = false;
    for await (const objects of pagesOfVersions(s3, bucket)) {
      if (objects.length > 0) {
        found = true;
        await confirmSometimes();
        await deleteObjects(s3, bucket, objects);
        removed(objects.length);
      }
    }
    for await (const upload of uploadsOf(s3, bucket)) {
      found = true;
      await confirmSometimes();
      await abortUpload(s3, bucket, upload);
      removed(1);
    }
    // Objects that remain after a full pass may belong to a new bucket with the same name.
    confirmed = Number.NEGATIVE_INFINITY;
  }
}

async function deleteObjects(s3: S3Client, bucket: string, all: ObjectIdentifier[]): Promise<void> {
  const objects: ObjectIdentifier[] = [];
  for (const object of all) {
    if (!UNSAFE_IN_XML.test(object.Key ?? "")) objects.push(object);
    else await s3.send(new DeleteObjectCommand({ Bucket: bucket, ...object }));
  }
  if (objects.length === 0) return;
  const { Errors = [] } = await s3.send(
    new DeleteObjectsCommand({ Bucket: bucket, Delete: { Objects: objects, Quiet: true } }),
  );
  const [first, ...others] = Errors.filter(({ Code }) => Code !== "NoSuchKey" && Code !== "NoSuchVersion");
  if (first !== undefined) {
    const { Key = "", VersionId, Code = "refused", Message = "" } = first;
    const version = VersionId === undefined || VersionId === "null" ? "" : ` (version ${VersionId})`;
    const more = others.length > 0 ? `, and ${others.length} more like it` : "";
    throw new DriverError(
      kindOfCode(Code) ?? "failed-precondition",
      `it cannot be emptied: the store did not delete object ${quote(Key)}${version}: ` +
        `${shorten(`${Code}: ${Message}`, MAX_REASON)}${more}`,
      { reason: "ObjectsRemain", advice: "remove the object or its protection, then delete again" },
    );
  }
}

async function abortUpload(s3: S3Client, bucket: string, { Key, UploadId }: MultipartUpload): Promise<void> {
  try {
    await s3.send(new AbortMultipartUploadCommand({ Bucket: bucket, Key, UploadId }));
  } catch (error) {
    if (!(error instanceof Error && error.name === "NoSuchUpload")) {
      throw error;
    }
  }
}

/** One page of versions, or of objects if the store has no versioning (Garage). */
async function listVersions(
  s3: S3Client,
  request: ListObjectVersionsRequest,
): Promise<ListObjectVersionsOutput> {
  try {
    const page = await s3.send(new ListObjectVersionsCommand({ ...request, EncodingType: "url" }));
    const { key, entries } = decoderOf(page);
    const [Versions, DeleteMarkers] = [entries(page.Versions), entries(page.DeleteMarkers)];
    // Ceph 16 does not encode the marker.
    const isPlain = [...Versions, ...DeleteMarkers].some(({ Key }) => Key === page.NextKeyMarker);
    return {
      ...page,
      Versions,
      DeleteMarkers,
      NextKeyMarker: isPlain ? page.NextKeyMarker : key(page.NextKeyMarker),
    };
  } catch (error) {
    if (!isUnsupported(error)) throw error;
  }
  const { Bucket, MaxKeys, KeyMarker: StartAfter } = request;
  const page = await s3.send(new ListObjectsV2Command({ Bucket, MaxKeys, StartAfter, EncodingType: "url" }));
  const Versions = decoderOf(page).entries(page.Contents?.map(({ Key }) => ({ Key })));
  return { Versions, IsTruncated: page.IsTruncated, NextKeyMarker: Versions.at(-1)?.Key };
}

/** Asks for encoded keys only if the store has replaced a character, because Ceph encodes these without confirming it. */
async function listUploads(
  s3: S3Client,
  request: ListMultipartUploadsRequest,
): Promise<ListMultipartUploadsOutput> {
  const plain = await s3.send(new ListMultipartUploadsCommand(request));
  if (!plain.Uploads?.some(({ Key }) => Key?.includes("\ufffd"))) return plain;
  const page = await s3.send(new ListMultipartUploadsCommand({ ...request, EncodingType: "url" }));
  if (page.EncodingType !== "url") return plain;
  const { key, entries } = decoderOf(page);
  return { ...page, Uploads: entries(page.Uploads), NextKeyMarker: key(page.NextKeyMarker) };
}

/** Decodes the keys of a listing, if the store confirms that it has URL-encoded them. */
function decoderOf({ EncodingType }: { readonly EncodingType?: string | undefined }) {
  const key = (text: string | undefined) =>
    text !== undefined && EncodingType === "url" ? unescape(text.replaceAll("+", " ")) : text;
  const entries = <Entry extends { Key?: string | undefined }>(listed: readonly Entry[] = []) =>
    listed.map((entry) => ({ ...entry, Key: key(entry.Key) }));
  return { key, entries };
}

/** Versions and delete markers in pages of up to 1000, the limit of one delete request. */
async function* pagesOfVersions(s3: S3Client, bucket: string): AsyncGenerator<ObjectIdentifier[]> {
  let next: { KeyMarker: string | undefined; VersionIdMarker: string | undefined } | undefined;
  do {
    const page = await listVersions(s3, { Bucket: bucket, ...next });
    const listed = [...(page.Versions ?? []), ...(page.DeleteMarkers ?? [])];
    yield listed.flatMap(({ Key, VersionId }) => (Key === undefined ? [] : [{ Key, VersionId }]));
    next = page.IsTruncated
      ? { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker }
      : undefined;
  } while (next?.KeyMarker);
}

async function* uploadsOf(s3: S3Client, bucket: string): AsyncGenerator<MultipartUpload> {
  let next: { KeyMarker: string | undefined; UploadIdMarker: string | undefined } | undefined;
  do {
    const page = await listUploads(s3, { Bucket: bucket, ...next });
    yield* page.Uploads ?? [];
    next = page.IsTruncated
      ? { KeyMarker: page.NextKeyMarker, UploadIdMarker: page.NextUploadIdMarker }
      : undefined;
  } while (next?.KeyMarker);
}
