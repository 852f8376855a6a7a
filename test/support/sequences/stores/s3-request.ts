import { createHmac, hash } from "node:crypto";
import * as http from "node:http";
import * as https from "node:https";
import { text } from "node:stream/consumers";
import type { StoreAccess } from "../../../../tools/local/store-access";

export interface S3Response {
  readonly status: number;
  readonly body: string;
}

/**
 * Sends a signed S3 request. A step makes about a hundred of them, and the AWS SDK would triple its duration.
 *
 * @param target The path and at most one query parameter. Neither may need escaping.
 */
export function s3Request(
  { endpoint, region, accessKeyId, secretAccessKey }: StoreAccess,
  method: string,
  target: string,
  body = "",
  extraHeaders: Readonly<Record<string, string>> = {},
): Promise<S3Response> {
  const url = new URL(target, endpoint);
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const scope = [time.slice(0, 8), region, "s3", "aws4_request"];
  const bodyHash = hash("sha256", body);
  const given = { host: url.host, "x-amz-content-sha256": bodyHash, "x-amz-date": time, ...extraHeaders };
  const signed = Object.fromEntries(Object.entries(given).sort(([one], [other]) => one.localeCompare(other)));
  const names = Object.keys(signed).join(";");
  const lines = Object.entries(signed).map(([name, value]) => `${name}:${value}`);
  const canonical = [method, url.pathname, url.searchParams.toString(), ...lines, "", names, bodyHash];
  const message = ["AWS4-HMAC-SHA256", time, scope.join("/"), hash("sha256", canonical.join("\n"))].join(
    "\n",
  );
  const signature = [...scope, message]
    .reduce(
      (key, part) => createHmac("sha256", key).update(part).digest(),
      Buffer.from(`AWS4${secretAccessKey}`),
    )
    .toString("hex");
  const headers = {
    ...signed,
    "content-length": Buffer.byteLength(body),
    "content-md5": hash("md5", body, "base64"),
    authorization: `AWS4-HMAC-SHA256 Credential=${accessKeyId}/${scope.join("/")}, SignedHeaders=${names}, Signature=${signature}`,
  };
  const { request } = url.protocol === "https:" ? https : http;
  const send = (): Promise<S3Response> =>
    new Promise((resolve, reject) => {
      const sent = request(url, { method, headers }, (response) => {
        resolve(text(response).then((body) => ({ status: response.statusCode ?? 0, body })));
      });
      // A store closes its connection after it rejects a request with a body.
      sent.on("error", (error) => {
        if (sent.reusedSocket) resolve(send());
        else reject(error);
      });
      sent.end(body);
    });
  return send();
}
