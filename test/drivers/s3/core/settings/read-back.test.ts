import assert from "node:assert/strict";
import { mock } from "node:test";
import timers from "node:timers/promises";
import type { Backend } from "../../../../../drivers/s3/core/backend";
import type { Buckets } from "../../../../../drivers/s3/core/buckets";
import { Settings } from "../../../../../drivers/s3/core/settings/settings";
import { toWire } from "../../../../../provider/contracts/extension/convert";

describe("a setting that a fake store accepts but does not return", () => {
  afterEach(() => {
    mock.restoreAll();
  });

  /** The first two requests read and write the setting. `readBack` handles the later ones. */
  function enableVersioning(readBack: () => Promise<object>): Promise<unknown> {
    mock.method(timers, "setTimeout", () => Promise.resolve());
    let requests = 0;
    const send = () => (++requests > 2 ? readBack() : Promise.resolve({}));
    const passing = (value: object) => (_id: string, task: (value: object) => unknown) => task(value);
    const backend = { unsupported: {}, buckets: { withClient: passing({ send }) } };
    const buckets = { whileExists: passing({}) };
    const settings = new Settings(backend as unknown as Backend, buckets as unknown as Buckets, "driver");
    return settings.update("logs", ["versioning"], toWire({ versioning: true }, "logs"));
  }

  it("leaves the outcome unknown, because the store may be late [DATA-017]", async () => {
    await assert.rejects(
      enableVersioning(() => Promise.resolve({})),
      { kind: "unavailable", message: /"versioning" was written.*still returns the earlier value/ },
    );
  });

  for (const [name, kind] of Object.entries({
    AccessDenied: "internal",
    NotImplemented: "internal",
    SlowDown: "unavailable",
  })) {
    it(`leaves the outcome unknown if reading it back fails with ${name}`, async () => {
      const error = Object.assign(new Error(name), { name });
      await assert.rejects(
        enableVersioning(() => Promise.reject(error)),
        { kind, message: new RegExp(`"versioning" was written.*${name}`) },
      );
    });
  }
});
