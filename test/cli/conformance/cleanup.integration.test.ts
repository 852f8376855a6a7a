import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import {
  DriverCreateBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { reportText } from "../../../cli/conformance/report-text";
import { paths } from "../../support/cosi-v1alpha1";
import { Rejection, type Fault } from "./support/memory-driver";
import { TestedDriver } from "./support/tested-driver";

const foreign = "somebody-elses";
const faults: readonly Fault[] = [
  "ALREADY_EXISTS on an equal create",
  "NOT_FOUND on a repeated delete",
  "shared credentials",
  "over-limit ids",
  "every type is granted",
];

describe("conformance cleanup", function () {
  this.timeout(120_000);

  for (const fault of [undefined, ...faults]) {
    it(`removes all test resources and preserves existing ones, with driver fault: ${fault ?? "no fault"} [GRPC-130]`, async () => {
      const tested = await TestedDriver.start(fault === undefined ? [] : [fault]);
      tested.driver.state.buckets.set(foreign, "[]");
      try {
        const report = await tested.run();
        const { buckets, accounts } = tested.driver.state;
        assert.equal(buckets.get(foreign), "[]");
        buckets.delete(foreign);
        // On a busy machine the deliberately abandoned call gets no response in time, and this driver then never
        // returns the ID.
        if (fault !== "ALREADY_EXISTS on an equal create") assert.deepEqual([...buckets.keys()], []);
        assert.deepEqual([...accounts.keys()], []);
        assert.deepEqual(
          report.leftovers.map(({ name }) => name),
          [...buckets.keys()],
        );
      } finally {
        await tested.stop();
      }
    });
  }

  it("removes resources whose responses were lost [GRPC-130]", async () => {
    let calls = 0;
    const tested: TestedDriver = await TestedDriver.start([], (path, body) => {
      const dropsReply = (path === paths.create || path === paths.grant) && ++calls % 7 === 0;
      if (!dropsReply) return undefined;
      try {
        tested.driver.answer(path, body);
      } catch {
        // A rejected call creates nothing.
      }
      return "silence";
    });
    try {
      const report = await tested.run({ timeoutSeconds: 1 });
      assert.ok(report.lines.some(({ id, status }) => id === "GRPC-058" && status === "fail"));
      assert.deepEqual([...tested.driver.state.buckets.keys()], []);
      assert.deepEqual([...tested.driver.state.accounts.keys()], []);
      assert.deepEqual(report.leftovers, []);
    } finally {
      await tested.stop();
    }
  });

  it("lists an abandoned create if the driver rejects the retry that would return its ID [GRPC-130]", async () => {
    const tested = await TestedDriver.start([], async (path) => {
      if (path === paths.create) await sleep(40);
      return undefined;
    });
    try {
      const onCheck = (id: string): void => {
        if (id === "GRPC-057") tested.driver.faults = new Set(["ALREADY_EXISTS on an equal create"]);
      };
      const report = await tested.run({}, { onCheck });
      const there = [...tested.driver.state.buckets.keys()];
      assert.equal(there.length, 1);
      assert.deepEqual(
        report.leftovers.map(({ name }) => name),
        there,
      );
      assert.match(
        report.leftovers[0]?.reason ?? "",
        /^a create may have created it: .*ALREADY_EXISTS \(6\)/,
      );
    } finally {
      await tested.stop();
    }
  });

  it("removes everything when the user interrupts a check [GRPC-130]", async () => {
    const interrupt = new AbortController();
    const tested = await TestedDriver.start([], (path) => {
      if (path === paths.grant && tested.driver.state.accounts.size > 0) interrupt.abort();
      return undefined;
    });
    try {
      const report = await tested.run({}, { signal: interrupt.signal });
      assert.equal(report.incomplete, "the run was interrupted");
      assert.equal(report.compliant, false);
      assert.deepEqual([...tested.driver.state.buckets.keys()], []);
      assert.deepEqual([...tested.driver.state.accounts.keys()], []);
    } finally {
      await tested.stop();
    }
  });

  it("lists a resource that the driver rejected but later reports as existing [GRPC-130]", async () => {
    const tested: TestedDriver = await TestedDriver.start([], (path, body) => {
      if (path !== paths.create && path !== paths.grant) return undefined;
      const isBucket = path === paths.create;
      const request = isBucket
        ? DriverCreateBucketRequest.decode(body)
        : DriverGrantBucketAccessRequest.decode(body);
      const { name, parameters } = request;
      const { buckets, accounts } = tested.driver.state;
      const created = `made although refused ${name}`;
      const unknown = [...parameters.keys()].find((key) => key.startsWith("cosi-conformance-"));
      if (unknown === undefined) {
        if (!refused.has(created)) return undefined;
        return new Rejection(status.ALREADY_EXISTS, `${name} exists with other parameters`);
      }
      refused.add(created);
      const key = { id: "AKofNobody", secret: "secret-of-nobody" };
      if (isBucket) buckets.set(name, "half made");
      else accounts.set(name, { bucketId: "", parameters: "half made", key });
      return new Rejection(status.INVALID_ARGUMENT, `the key ${unknown} is not known`);
    });
    const refused = new Set<string>();
    try {
      const report = await tested.run();
      const there = [...tested.driver.state.buckets.keys(), ...tested.driver.state.accounts.keys()];
      assert.ok(there.length > 0);
      // An account requested for two buckets may belong to either.
      assert.deepEqual([...new Set(report.leftovers.map(({ name }) => name))].sort(), there.sort());
      assert.match(report.leftovers[0]?.reason ?? "", /may have created it: .*ALREADY_EXISTS \(6\)/);
    } finally {
      await tested.stop();
    }
  });

  it("does not list resources requested after the driver stopped accepting connections [GRPC-130]", async () => {
    const tested = await TestedDriver.start();
    try {
      const report = await tested.run(
        { timeoutSeconds: 1 },
        {
          onCheck: (id) => {
            if (id === "GRPC-043") void tested.stop();
          },
        },
      );
      const { buckets, accounts } = tested.driver.state;
      const there = [...buckets.keys(), ...accounts.keys()];
      assert.deepEqual(report.leftovers.map(({ name }) => name).sort(), there.sort());
    } finally {
      await tested.stop().catch(() => undefined);
    }
  });

  it("lists each bucket by ID if the driver does not delete it [GRPC-130]", async () => {
    const tested = await TestedDriver.start(["failed delete"]);
    try {
      const report = await tested.run();
      const listed = report.leftovers.map(({ kind, id }) => `${kind} ${id ?? ""}`).sort();
      const there = [...tested.driver.state.buckets.keys()].map((name) => `bucket ${name}`).sort();
      assert.ok(there.length > 0);
      assert.deepEqual(listed, there);
      assert.match(
        reportText(report),
        /NOT REMOVED \(\d+\): delete these manually in the store\n {2}bucket cosi-conformance-/,
      );
    } finally {
      await tested.stop();
    }
  });

  it("removes everything if revokes fail at first and need their bucket [GRPC-130]", async () => {
    const tried = new Set<string>();
    const tested = await TestedDriver.start(["NOT_FOUND on a revoke without its bucket"], (path, body) => {
      if (path !== paths.revoke) return undefined;
      const { accountId } = DriverRevokeBucketAccessRequest.decode(body);
      if (accountId === "" || tried.has(accountId)) return undefined;
      tried.add(accountId);
      return new Rejection(status.UNAVAILABLE, `account ${accountId}: the store is busy`);
    });
    try {
      const report = await tested.run();
      assert.deepEqual([...tested.driver.state.accounts.keys()], []);
      assert.deepEqual([...tested.driver.state.buckets.keys()], []);
      assert.deepEqual(report.leftovers, []);
    } finally {
      await tested.stop();
    }
  });

  it("deletes the buckets and lists the accounts if revokes always fail [GRPC-130]", async () => {
    const tested = await TestedDriver.start([], (path, body) =>
      path === paths.revoke && DriverRevokeBucketAccessRequest.decode(body).accountId !== ""
        ? new Rejection(status.PERMISSION_DENIED, "accounts are locked")
        : undefined,
    );
    try {
      const report = await tested.run();
      assert.deepEqual([...tested.driver.state.buckets.keys()], []);
      assert.ok(tested.driver.state.accounts.size > 0);
      assert.deepEqual(
        report.leftovers.map(({ kind, id }) => `${kind} ${id ?? ""}`).sort(),
        [...tested.driver.state.accounts.keys()].map((name) => `account ${name}`).sort(),
      );
    } finally {
      await tested.stop();
    }
  });

  it("keeps a key until the store has deleted the bucket created with it [GRPC-130]", async () => {
    const tested = await TestedDriver.start();
    const busyRemovals = 2;
    Object.assign(tested.store, { allowsCreateBucket: true, allowsDeleteBucket: true, busyRemovals });
    try {
      const report = await tested.run({ checkCredentials: true });
      assert.equal(tested.store.busyRemovals, 0);
      assert.deepEqual([...tested.store.created], []);
      assert.deepEqual([...tested.driver.state.accounts.keys()], []);
      assert.deepEqual(report.leftovers, []);
    } finally {
      await tested.stop();
    }
  });

  for (const losesResponses of [false, true]) {
    const how = losesResponses ? "without an answer " : "";
    it(`leaves nothing if a key can create a bucket ${how}in the store and delete it [GRPC-130]`, async () => {
      const tested = await TestedDriver.start();
      Object.assign(tested.store, { allowsCreateBucket: true, allowsDeleteBucket: true, losesResponses });
      try {
        const report = await tested.run({ checkCredentials: true });
        assert.deepEqual([...tested.store.created], []);
        assert.deepEqual(report.leftovers, []);
        const line = report.lines.find(({ id }) => id === "GRPC-095");
        assert.equal(line?.status, losesResponses ? "skipped" : "warning");
      } finally {
        await tested.stop();
      }
    });

    it(`lists a bucket that a key can create ${how}in the store but cannot delete [GRPC-129] [GRPC-130]`, async () => {
      const tested = await TestedDriver.start();
      Object.assign(tested.store, { allowsCreateBucket: true, losesResponses });
      try {
        const report = await tested.run({ checkCredentials: true });
        assert.equal(tested.store.created.size, 1);
        assert.deepEqual(
          report.leftovers.map(({ kind, id, name }) => ({ kind, id, name })),
          [...tested.store.created].map((name) => ({ kind: "bucket", id: null, name })),
        );
        assert.match(report.leftovers[0]?.reason ?? "", /CreateBucket .*DeleteBucket .*AccessDenied/);
        assert.deepEqual([...tested.driver.state.buckets.keys()], []);
        assert.deepEqual([...tested.driver.state.accounts.keys()], []);
        const line = report.lines.find(({ id }) => id === "GRPC-095");
        assert.equal(line?.status, losesResponses ? "skipped" : "warning");
        if (!losesResponses) assert.match(line.problems[0]?.sent ?? "", /^CreateBucket /);
      } finally {
        await tested.stop();
      }
    });
  }

  it("applies to names that start with the prefix and have at most 63 characters [GRPC-130]", async () => {
    const names = new Set<string>();
    const prefix = "p".repeat(40);
    const tested = await TestedDriver.start();
    tested.driver.onChange = () => {
      for (const name of tested.driver.state.buckets.keys()) names.add(name);
      for (const name of tested.driver.state.accounts.keys()) names.add(name);
    };
    try {
      await tested.run({ prefix });
      assert.ok(names.size > 10);
      for (const name of names) assert.match(name, /^p{40}-[a-z0-9-]{1,22}$/);
    } finally {
      await tested.stop();
    }
  });
});

describe("the report of a conformance run", function () {
  this.timeout(120_000);

  it("masks credentials and parameter values in driver messages [GRPC-130]", async () => {
    const issued = new Set<string>();
    const token = "parameter-value-that-is-secret";
    const tested = await TestedDriver.start(["ALREADY_EXISTS on an equal create", "shared credentials"]);
    tested.driver.onChange = () => {
      for (const { key } of tested.driver.state.accounts.values()) issued.add(key.secret).add(key.id);
    };
    const parameters = new Map([["token", token]]);
    try {
      const report = await tested.run({ parameters, accessParameters: parameters });
      const texts = reportText(report) + JSON.stringify(report);
      assert.ok(issued.size > 0);
      for (const secret of [...issued, token]) assert.equal(texts.includes(secret), false);
      assert.match(texts, /"credentials":"\[secret\]"|\["token"\]/);
    } finally {
      await tested.stop();
    }
  });

  it("masks a short quoted parameter value and keeps the rest of the message [GRPC-130]", async () => {
    const tested = await TestedDriver.start([], (path, body) => {
      if (path !== paths.create) return undefined;
      const { name, parameters } = DriverCreateBucketRequest.decode(body);
      if (![...parameters.keys()].some((key) => key.startsWith("cosi-"))) return undefined;
      const token = parameters.get("token") ?? "";
      return new Rejection(
        status.INVALID_ARGUMENT,
        `bucket ${name}: the token "${token}" is not good for this`,
      );
    });
    try {
      const report = await tested.run({ parameters: new Map([["token", "hunter2"]]) });
      const texts = reportText(report) + JSON.stringify(report);
      assert.doesNotMatch(texts, /hunter2/);
      assert.match(texts, /the token "\[secret\]" is not good for this/);
    } finally {
      await tested.stop();
    }
  });
});
