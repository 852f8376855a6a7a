import assert from "node:assert/strict";
import { mock } from "node:test";
import { collectWarnings } from "../../../../drivers/common/calls/call-warnings";
import { DriverError } from "../../../../drivers/common/driver-error";
import { AccountKeptError, requireRevoked } from "../../../../drivers/s3/core/read-back";

describe("reading a revoked account back", () => {
  const outage = new DriverError("unavailable", "the store is down");
  const denial = new DriverError("permission-denied", "the read was denied");
  let reads: number;
  afterEach(() => {
    mock.restoreAll();
  });

  /** Each read gives the next result. Returns the warnings. */
  async function readBack(
    results: readonly (boolean | Error)[],
    pauses?: readonly number[],
  ): Promise<string[]> {
    reads = 0;
    const canLogIn = () => {
      const result = results[reads++] ?? assert.fail("There is one read too many.");
      return result instanceof Error ? Promise.reject(result) : Promise.resolve(result);
    };
    const warnings: string[] = [];
    await collectWarnings(warnings, () => requireRevoked("app", canLogIn, pauses));
    return warnings;
  }
  const threeReads = [0, 0, 0];

  it("ends as soon as the account is gone", async () => {
    assert.deepEqual([await readBack([true, false]), reads], [[], 2]);
    assert.deepEqual([await readBack([outage, true, false], threeReads), reads], [[], 3]);
  });

  it("fails if the last read that succeeds finds the account", async () => {
    for (const results of [
      [true, true, true],
      [true, outage, outage],
      [true, denial],
    ]) {
      await assert.rejects(readBack(results, threeReads), (error) => {
        assert.ok(error instanceof AccountKeptError);
        assert.equal(error.kind, "failed-precondition");
        assert.match(error.message, /"app" can still log in.*disks.*run the command again/);
        return true;
      });
    }
  });

  it("only warns if no read succeeds, and does not repeat a denied one", async () => {
    assert.match(
      (await readBack([outage, outage, outage], threeReads)).join(),
      /"app" .*not be read back: .*is down/,
    );
    assert.match((await readBack([denial], threeReads)).join(), /was denied/);
    assert.equal(reads, 1);
  });

  it("gives up on failing reads after ten seconds", async () => {
    mock.method(performance, "now", () => 50_000 + reads * 5000);
    await readBack([outage, outage, outage, false], [0, 0, 0, 0]);
    assert.equal(reads, 3);
  });
});
