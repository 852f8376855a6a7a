import assert from "node:assert/strict";
import { Retries } from "../../../cli/inventory/retries";
import { InterruptedError } from "../../../cli/run-pulumi";
import { DriverError, type ErrorKind } from "../../../drivers/common/driver-error";

describe("the retries of inventory", () => {
  let retries: Retries, interrupt: AbortController, warnings: string[], attempts: number;
  const failing =
    (kind: ErrorKind, times = Infinity) =>
    () =>
      ++attempts > times ? Promise.resolve("read") : Promise.reject(new DriverError(kind, "it failed"));
  async function attemptsOf(request: () => Promise<unknown>): Promise<number> {
    attempts = 0;
    await assert.rejects(retries.run(request), /it failed/);
    return attempts;
  }

  beforeEach(() => {
    [interrupt, warnings, attempts] = [new AbortController(), [], 0];
    retries = new Retries(interrupt.signal, (text) => warnings.push(text), { minTimeout: 0 });
  });

  for (const [kind, expected] of [
    ["unavailable", 6],
    ["aborted", 6],
    ["resource-exhausted", 9],
    ["permission-denied", 1],
    ["unauthenticated", 1],
  ] as const) {
    it(`make ${expected} attempt(s) for ${kind}`, async () => {
      assert.equal(await attemptsOf(failing(kind)), expected);
      assert.equal(warnings.length, expected > 1 ? 1 : 0);
    });
  }

  it("wait once for a store that is down, and again after it has responded", async () => {
    assert.deepEqual(
      [await attemptsOf(failing("unavailable")), await attemptsOf(failing("unavailable"))],
      [6, 1],
    );
    await retries.run(() => Promise.resolve());
    assert.equal(await attemptsOf(failing("unavailable")), 6);
  });

  it("do not multiply in a read that contains another", async () => {
    const recovering = () =>
      retries.run(failing("unavailable")).finally(() => retries.run(() => Promise.resolve()));
    assert.equal(await attemptsOf(recovering), 6);
  });

  it("end on Ctrl-C", async () => {
    const request = () => {
      interrupt.abort();
      return failing("unavailable")();
    };
    await assert.rejects(retries.run(request), InterruptedError);
    assert.equal(attempts, 1);
  });

  it("repeat a shared read once for all callers", async () => {
    const shared = retries.shared();
    const results = await Promise.all([1, 2, 3].map(() => shared("users", failing("unavailable", 2))));
    assert.deepEqual([results, attempts], [["read", "read", "read"], 3]);
  });
});
