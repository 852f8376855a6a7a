import assert from "node:assert/strict";
import { mock } from "node:test";
import timers from "node:timers/promises";
import type { Backend } from "../../../drivers/s3/core/backend";
import type { Buckets } from "../../../drivers/s3/core/buckets";
import { Settings } from "../../../drivers/s3/core/settings/settings";
import { toWire } from "../../../provider/contracts/extension/convert";

describe("a setting that a fake store accepts but does not return", () => {
  afterEach(() => {
    mock.restoreAll();
  });

  it("fails with an error that leaves the outcome unknown", async () => {
    mock.method(timers, "setTimeout", () => Promise.resolve());
    const passing = (value: object) => (_id: string, task: (value: object) => unknown) => task(value);
    const backend = {
      unsupported: {},
      buckets: { withClient: passing({ send: () => Promise.resolve({}) }) },
    };
    const buckets = { whileExists: passing({}) };
    const settings = new Settings(backend as unknown as Backend, buckets as unknown as Buckets, "driver");
    await assert.rejects(settings.update("logs", ["versioning"], toWire({ versioning: true }, "logs")), {
      kind: "internal",
      message: /"versioning"/,
    });
  });
});
