import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";

import { freePorts, withFreePorts } from "../../../tools/local/free-ports";

describe("free ports", () => {
  it("are unique across concurrent callers and can be bound", async () => {
    const lists = await Promise.all(Array.from({ length: 200 }, () => freePorts(5)));
    const ports = lists.flat();
    assert.equal(new Set(ports).size, 1000);
    const server = createServer().listen(ports[0], "127.0.0.1");
    await once(server, "listening");
    server.close();
  });

  it("are reallocated if a server finds one in use", async () => {
    const tried: number[] = [];
    const result = await withFreePorts(1, ([port = 0]) => {
      tried.push(port);
      if (tried.length === 1)
        return Promise.reject(new Error("etcd ended: listen tcp: bind: address already in use"));
      return Promise.resolve("up");
    });
    assert.equal(result, "up");
    assert.equal(new Set(tried).size, 2);
  });

  it("are not retried for other errors or indefinitely", async () => {
    let tries = 0;
    const failing = (message: string) => () => {
      tries += 1;
      return Promise.reject(new Error(message));
    };
    await assert.rejects(withFreePorts(1, failing("no space left on device")), /no space left/);
    assert.equal(tries, 1);
    await assert.rejects(withFreePorts(1, failing("address already in use")), /already in use/);
    assert.equal(tries, 4);
  });
});
