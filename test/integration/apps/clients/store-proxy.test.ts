import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request, type IncomingMessage } from "node:http";
import { startStoreProxy } from "../../../support/apps/clients/store-proxy";
import { listen } from "../../../support/echo-server";

describe("the proxy of the application suite", () => {
  it("forwards requests for the store, and refuses and records every other host", async () => {
    const paths: unknown[] = [];
    const fakeStore = createServer(({ url }, response) => {
      paths.push(url);
      response.end();
    });
    const direct = `127.0.0.1:${await listen(fakeStore)}`;
    const proxy = await startStoreProxy(`http://${direct}`);
    const { host } = new URL(proxy.endpoint);
    const statusOf = async (method: string, path: string, headers = {}) => {
      const sent = request(proxy.url, { method, path, headers, agent: false }).end();
      const [reply] = (await once(sent, method === "CONNECT" ? "connect" : "response")) as [IncomingMessage];
      reply.socket.destroy();
      return reply.statusCode;
    };
    try {
      assert.equal(await statusOf("GET", `${proxy.endpoint}/photos/a`), 200);
      assert.equal(await statusOf("GET", "/photos/b", { host }), 200);
      assert.equal(await statusOf("GET", `http://${direct}/photos/c`), 403);
      assert.equal(await statusOf("GET", "/d", { host: `photos.${host}` }), 403);
      assert.equal(await statusOf("CONNECT", direct), 403);
      assert.deepEqual(paths, ["/photos/a", "/photos/b"]);
      assert.deepEqual(proxy.refused, [direct, `photos.${host}`, direct]);
    } finally {
      proxy.stop();
      fakeStore.close();
    }
  });
});
