import assert from "node:assert/strict";
import { reportText } from "../../../cli/conformance/report-text";
import { TestedDriver } from "./support/tested-driver";

describe("a conformance run that tests credentials against a store", function () {
  this.timeout(120_000);

  it("waits at most --timeout for a response, and cleans up [GRPC-130]", async () => {
    const tested = await TestedDriver.start();
    tested.store.isSilent = () => true;
    try {
      const report = await tested.run({ checkCredentials: true, timeoutSeconds: 1 });
      assert.match(reportText(report), /the store did not answer for account .*: no answer within 1 s/);
      assert.deepEqual([...tested.driver.state.buckets.keys()], []);
      assert.deepEqual([...tested.driver.state.accounts.keys()], []);
    } finally {
      await tested.stop();
    }
  });

  it("stops immediately if interrupted while the store is unresponsive, and cleans up [GRPC-130]", async () => {
    const interrupt = new AbortController();
    const tested = await TestedDriver.start();
    tested.store.isSilent = () => {
      setTimeout(() => {
        interrupt.abort();
      }, 50);
      return true;
    };
    const start = Date.now();
    try {
      const report = await tested.run(
        { checkCredentials: true, timeoutSeconds: 60 },
        { signal: interrupt.signal },
      );
      assert.equal(report.incomplete, "the run was interrupted");
      assert.ok(Date.now() - start < 30_000);
      assert.deepEqual([...tested.driver.state.accounts.keys()], []);
      assert.deepEqual([...tested.driver.state.buckets.keys()], []);
      assert.deepEqual(report.leftovers, []);
    } finally {
      await tested.stop();
    }
  });

  it("deletes its objects even if interrupted [GRPC-130]", async () => {
    const interrupt = new AbortController();
    const tested = await TestedDriver.start();
    tested.store.isSilent = (method) => {
      if (method !== "GET" || tested.store.objects.size === 0) return false;
      interrupt.abort();
      return true;
    };
    try {
      const report = await tested.run(
        { checkCredentials: true, timeoutSeconds: 60 },
        { signal: interrupt.signal },
      );
      assert.equal(interrupt.signal.aborted, true);
      assert.deepEqual([...tested.store.objects], []);
      assert.deepEqual(report.leftovers, []);
    } finally {
      await tested.stop();
    }
  });

  it("deletes its object versions in a versioned bucket [GRPC-130]", async () => {
    const tested = await TestedDriver.start();
    tested.store.keepsVersions = true;
    try {
      const report = await tested.run({ checkCredentials: true });
      assert.ok(report.lines.some(({ id, status }) => id === "GRPC-095" && status === "pass"));
      assert.deepEqual([...tested.driver.state.buckets.keys()], []);
      assert.deepEqual(report.leftovers, []);
    } finally {
      await tested.stop();
    }
  });

  it("puts only one object if the keys cannot delete its version, and reports the bucket [GRPC-130]", async () => {
    const tested = await TestedDriver.start();
    Object.assign(tested.store, { keepsVersions: true, allowsDeleteVersions: false });
    try {
      const report = await tested.run({ checkCredentials: true });
      assert.equal(report.leftovers.length, 1);
      assert.deepEqual(
        report.leftovers.map(({ name }) => name),
        [...tested.driver.state.buckets.keys()],
      );
      const line = report.lines.find(({ id }) => id === "GRPC-095");
      assert.equal(line?.status, "skipped");
      assert.match(
        line.reason ?? "",
        /the store keeps versions of objects, which the granted keys may not remove/,
      );
    } finally {
      await tested.stop();
    }
  });

  it("masks granted keys that the store quotes [GRPC-130]", async () => {
    const tested = await TestedDriver.start();
    const quoted = new Set<string>();
    tested.store.createBucketResponse = (keyId) => {
      quoted.add(keyId);
      return `access key ${keyId} may not use this call here`;
    };
    try {
      const report = await tested.run({ checkCredentials: true });
      const texts = reportText(report) + JSON.stringify(report);
      assert.match(texts, /access key \[secret\] may not use this call here/);
      assert.ok(quoted.size > 0);
      for (const keyId of quoted) assert.equal(texts.includes(keyId), false);
    } finally {
      await tested.stop();
    }
  });
});
