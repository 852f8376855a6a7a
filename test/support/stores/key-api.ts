import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { Store } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient } from "../../../tools/local/stores/clients";

/** Source code that declares the `issueKey` of docs/hosted-stores.md. */
export const issueKeySource = `const { issueKey } = require(${JSON.stringify(join(__dirname, "hosted-key.cjs"))});`;

/** A fake of a hosted store's API for keys, which hosted-key.cjs calls. Each key is a user of a real MinIO. */
export async function startKeyApi(store: Store) {
  async function respond(method: string | undefined, name: string): Promise<unknown> {
    if (method === "POST")
      return administratorOf(store).createUser(`hosted-${randomUUID().slice(0, 8)}`, name);
    return adminClient(store, "minio")("DELETE", "remove-user", { accessKey: name });
  }
  const server = createServer(({ method, url = "" }, response) => {
    respond(method, url.slice(1)).then(
      (result) => response.end(JSON.stringify(result)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    variables: { HOSTED_KEY_API: `http://127.0.0.1:${(server.address() as AddressInfo).port}` },
    stop: () => once(server.close(), "close"),
  };
}
