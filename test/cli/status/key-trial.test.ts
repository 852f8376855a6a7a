import assert from "node:assert/strict";
import { isClusterName } from "../../../cli/status/key-trial";

describe("the endpoints at which status tries a key", () => {
  it("tells the names of Services from other hosts", () => {
    const inside = [
      "https://minio",
      "http://garage.storage:3900",
      "https://rgw.rook.svc",
      "https://rgw.rook.svc.cluster.local.",
      "https://rgw.rook.svc.prod.example",
      "http://10-0-0-1.shop.pod.cluster.local",
    ];
    const outside = [
      "https://example.com",
      "http://s3.example.com",
      "https://s3.svc.example.com",
      "http://nas.lan:9000",
      "http://localhost:9000",
      "http://192.0.2.1",
      "http://[::1]:9000",
    ];
    assert.deepEqual([...inside, ...outside].filter(isClusterName), inside);
  });
});
