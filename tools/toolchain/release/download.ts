import { spawn } from "node:child_process";
import { once } from "node:events";
import { createWriteStream } from "node:fs";
import { readFile, rm, stat, writeFile } from "node:fs/promises";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { rootCertificates } from "node:tls";

import { DownloadError, HostError } from "./download-error";

const ATTEMPTS = 4;

// Exit codes of curl.
const UNREACHABLE = new Set([5, 6, 7, 60]);
const INTERRUPTED = new Set([18, 28, 35, 52, 55, 56, 92]);
const CANNOT_RESUME = new Set([33, 36]);

export interface DownloadOptions {
  /** Supplies the proxy variables and `NODE_EXTRA_CA_CERTS`. */
  readonly environment: Readonly<NodeJS.ProcessEnv>;
  /** @default 2000 */
  readonly retryDelayMs?: number;
}

/** A URL for messages, without credentials or query. */
export function shownUrl(url: URL): string {
  return `${url.protocol}//${url.host}${url.pathname}`;
}

/**
 * Downloads a URL with curl. If `path` exists, the download resumes at its end; the caller verifies the checksum.
 *
 * @throws HostError if the host is unreachable or keeps failing, DownloadError for any other failure.
 */
export async function download(url: URL, path: string, options: DownloadOptions): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const { code, stderr } = await curl(url, path, options.environment);
    if (code === 0) return;
    const message = `cannot download ${shownUrl(url)}: ${stderr.split("\n")[0] ?? ""}`;
    if (UNREACHABLE.has(code) || attempt === ATTEMPTS) {
      throw new HostError(
        message,
        "check HTTPS_PROXY and NODE_EXTRA_CA_CERTS, or set PULUMI_COSI_TOOLS_MIRROR",
      );
    }
    if (CANNOT_RESUME.has(code)) await rm(path);
    else if (!INTERRUPTED.has(code) && !/error: (408|429|5\d\d)/.test(stderr))
      throw new DownloadError(message);
    await sleep(options.retryDelayMs ?? 2000);
  }
}

async function curl(url: URL, path: string, environment: Readonly<NodeJS.ProcessEnv>) {
  const offset = (await stat(path).catch(() => undefined))?.size ?? 0;
  // curl reads this one variable in lower case only.
  const env: NodeJS.ProcessEnv = { http_proxy: environment["HTTP_PROXY"], ...environment };
  const authorities = `${path}.pem`;
  const extra = environment["NODE_EXTRA_CA_CERTS"];
  if (extra) {
    await writeFile(authorities, [...rootCertificates, await readFile(extra, "utf8")].join("\n"));
    env["CURL_CA_BUNDLE"] = authorities;
  }
  const args = [
    ["--disable", "--silent", "--no-buffer", "--show-error", "--fail", "--globoff"],
    ["--location", "--proto-redir", url.protocol === "https:" ? "=https" : "=http,https"],
    ["--connect-timeout", "5", "--speed-time", "30", "--continue-at", String(offset)],
    // The URL of a mirror may hold a password, so it is not an argument.
    ["--config", "-"],
  ];
  const child = spawn("curl", args.flat(), { env });
  child.stdin.on("error", () => undefined).end(`url = ${JSON.stringify(url.href)}\n`);
  try {
    const [stderr] = await Promise.all([
      text(child.stderr),
      // Through a pipe, so that curl cannot keep writing the file after this process is killed.
      pipeline(child.stdout, createWriteStream(path, { flags: "a" })),
      once(child, "close").catch((cause: unknown) => {
        throw new HostError("cannot start curl", "install curl", { cause });
      }),
    ]);
    return { code: child.exitCode ?? -1, stderr };
  } finally {
    await rm(authorities, { force: true });
  }
}
