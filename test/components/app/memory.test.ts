import assert from "node:assert/strict";
import { mock } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../..";
import { setMocks } from "../../../testing";

describe("the memory of an AppBucket", () => {
  afterEach(() => pulumi.runtime.disconnect());

  for (const [command, limit] of [
    ["a preview", 120],
    ["an update", 98],
  ] as const) {
    it(`is at most ${limit} outputs in ${command}`, async () => {
      await setMocks({}, "project", "stack", command === "a preview");
      const driver = new cosi.Driver("store", { endpoint: "unix:///run/cosi.sock" });
      // The first one also creates the outputs that all share.
      new cosi.AppBucket("first", { namespace: "shop", driver });
      // The SDK wraps each output in a proxy.
      const proxies = mock.method(globalThis, "Proxy");
      try {
        new cosi.AppBucket("photos", { namespace: "shop", driver });
        const targets = proxies.mock.calls.map((call) => (call.arguments as unknown[])[0]);
        const { length } = targets.filter((target) => pulumi.Output.isInstance(target));
        assert.ok(length > 0 && length <= limit, `${length} outputs`);
      } finally {
        proxies.mock.restore();
      }
    });
  }
});
