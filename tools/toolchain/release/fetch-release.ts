import { readFile, rm } from "node:fs/promises";
import { basename, join } from "node:path";

import { versionOf } from "../user-source";
import { checksumOf, checksumOfFile } from "./checksums";
import { DownloadError } from "./download-error";
import { download, shownUrl, type DownloadOptions } from "./download";
import { addressOf } from "./mirror";
import type { Release } from "./release";
import { unpack } from "./unpack";

/** Options for {@link fetchRelease}. */
export interface ReleaseFetch extends DownloadOptions {
  readonly release: Release;
  readonly mirror: string | undefined;
  /** The output folder. */
  readonly folder: string;
  /** The path of the partial download, which the next run can resume. */
  readonly scratch: string;
}

/**
 * Downloads a release, verifies its checksum, extracts the programs and checks their version.
 *
 * @throws DownloadError if a step fails. A download with a wrong checksum or wrong contents is deleted.
 */
export async function fetchRelease(fetch: ReleaseFetch): Promise<void> {
  const { release, mirror, folder, scratch } = fetch;
  const url = addressOf(release.url, mirror);
  const expected = await expectedChecksum(fetch);
  const file = `${scratch}.partial`;
  await download(url, file, fetch);
  try {
    const actual = await checksumOfFile(file, release.checksums.algorithm);
    if (actual !== expected) {
      throw new DownloadError(
        `${shownUrl(url)} is damaged: its ${release.checksums.algorithm} sum is ${actual}, but the release says ${expected}`,
        "run the same command again; if the checksum is wrong again, check your proxy or mirror",
      );
    }
    await unpack(file, release, folder);
    await checkVersion(release, folder, url);
  } finally {
    await rm(file, { force: true });
  }
}

async function expectedChecksum(fetch: ReleaseFetch): Promise<string> {
  const { release, mirror, folder } = fetch;
  const { algorithm } = release.checksums;
  const url = addressOf(release.checksums.url, mirror);
  const name = basename(new URL(release.url).pathname);
  const file = join(folder, "checksums");
  await download(url, file, fetch);
  const sum = checksumOf(await readFile(file, "utf8"), name, algorithm);
  await rm(file);
  if (sum === undefined) throw new DownloadError(`${shownUrl(url)} has no ${algorithm} sum of ${name}`);
  return sum;
}

async function checkVersion({ version, versionCheck }: Release, folder: string, url: URL): Promise<void> {
  if (versionCheck === undefined) return;
  const { program } = versionCheck;
  const found = await versionOf(join(folder, program), versionCheck.arguments);
  if (found === version) return;
  throw new DownloadError(
    found === undefined
      ? `${program} of ${shownUrl(url)} does not run here`
      : `${program} of ${shownUrl(url)} is ${found}, not ${version}`,
  );
}
