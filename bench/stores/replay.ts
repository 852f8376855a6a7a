import { createHash, randomBytes } from "node:crypto";
import { encryptBody } from "../../drivers/s3/backends/minio/encryption";
import type { StoreRequest } from "../../test/drivers/s3/support/fake-store";
import { directFetch } from "../../tools/local/direct-fetch";
import type { LocalStore } from "../../tools/local/store-access";
import { s3Client } from "../../tools/local/stores/clients";

const GARAGE_KEY_ID = /GK[0-9a-f]{24}/;
const GARAGE_BUCKET_ID = /"[0-9a-f]{64}"/;

/**
 * Returns a function that sends the driver's recorded requests again for another name, using only `fetch` and a signer.
 *
 * @param recordedName - The name of the bucket and the account in the recording.
 */
export function replayer(
  store: LocalStore,
  requests: readonly StoreRequest[],
  recordedName: string,
): (name: string) => Promise<void> {
  const signer = s3Client(store).config.signer();

  async function send({ method, action }: StoreRequest, url: URL, text: string): Promise<Response> {
    // The recording holds bodies as text, which does not preserve this encrypted one.
    const body = url.pathname.endsWith("/add-user")
      ? await encryptBody(
          store.secretAccessKey,
          JSON.stringify({ secretKey: randomBytes(20).toString("hex"), status: "enabled" }),
        )
      : Buffer.from(text);
    const init = { method, body: body.length === 0 ? null : body };
    if (store.admin !== undefined)
      return directFetch(url, { ...init, headers: { authorization: `Bearer ${store.admin.token}` } });
    const { protocol, hostname, host, pathname: path, searchParams } = url;
    const content =
      action === undefined
        ? { "content-md5": createHash("md5").update(body).digest("base64") }
        : { "content-type": "application/x-www-form-urlencoded" };
    const { headers } = await (
      await signer
    ).sign(
      {
        method,
        protocol,
        hostname,
        path,
        query: Object.fromEntries(searchParams),
        headers: { host, ...content },
        body,
      },
      { signingService: action === undefined ? "s3" : "iam" },
    );
    return directFetch(url, { ...init, headers });
  }

  return async (name) => {
    const replacements = new Map([[new RegExp(recordedName, "g"), name]]);
    const adapt = (text: string) =>
      [...replacements].reduce((result, [from, to]) => result.replace(from, to), text);
    for (const request of requests) {
      const ownPort = request.action === undefined ? store.admin?.endpoint : store.iamEndpoint;
      const url = new URL(adapt(request.url), ownPort ?? store.endpoint);
      const response = await send(request, url, adapt(request.body));
      const text = await response.text();
      const operation = request.action ?? `${request.method} ${url.pathname}${url.search}`;
      // The driver also reads the lifecycle rules of a store that implements none.
      const isUnsupported = url.searchParams.has("lifecycle") && text.includes("<Code>NotImplemented</Code>");
      const isAbsent = (response.status === 404 || isUnsupported) && /^(get|head|list)/i.test(operation);
      // SeaweedFS 4.18 and MinIO reject the driver's first policy; a simpler one follows in the recording.
      if (!response.ok && !isAbsent && !/not a valid action|unsupported admin action/.test(text)) {
        throw new Error(`Replaying ${operation} failed with status ${response.status}: ${text}`);
      }
      if (!url.pathname.startsWith("/v2/Create")) continue;
      const id = url.pathname.endsWith("Key") ? GARAGE_KEY_ID : GARAGE_BUCKET_ID;
      replacements.set(id, id.exec(text)?.[0] ?? "");
    }
  };
}
