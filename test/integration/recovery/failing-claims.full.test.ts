import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { bucketAccessKind, bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { Cluster } from "../../support/kubernetes/cluster";
import { errors, hasStackTrace } from "../../support/programs/output";
import { quickProgram } from "../../support/programs/program";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { assertCode } from "../../support/errors";
import type { Answer } from "../../support/fake-driver";
import { Stack } from "../../support/stack";

const namespace = "shop";
const claims = 50;

/** The CLAIMS and ACCESSES environment variables set the counts. */
const program = (endpoint: string): string => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", {
  endpoint: ${JSON.stringify(endpoint)}, retryBudgetSeconds: 2, firstRetryDelayMilliseconds: 20,
});
const gold = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
const keys = new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
for (let number = 1; number <= Number(process.env["CLAIMS"]); number += 1) {
  const bucketClaim = new cosi.objectstorage.BucketClaim(\`c\${number}\`, {
    namespace: "${namespace}", bucketClass: gold, protocols: ["S3"],
  });
  if (number > Number(process.env["ACCESSES"])) continue;
  new cosi.objectstorage.BucketAccess(\`c\${number}-rw\`, {
    namespace: "${namespace}", bucketClaim, bucketAccessClass: keys, credentialsSecretName: \`c\${number}-creds\`,
  });
}
`;

/** The contents of the store behind the driver. */
class Backend {
  readonly buckets = new Set<string>();
  readonly accounts = new Set<string>();

  /** Applies the calls for which the driver returned OK. */
  apply(events: readonly string[]): void {
    for (const event of events) {
      const [what, rpc, bucket = "", account = ""] = event.split(" ");
      if (what !== "answered") continue;
      if (rpc === "create") this.buckets.add(bucket);
      if (rpc === "delete") this.buckets.delete(bucket);
      if (rpc === "grant") this.accounts.add(account);
      if (rpc === "revoke") this.accounts.delete(account);
    }
  }
}

/** The outcomes of ten creates in a run, in order of arrival. */
const badCreates: readonly { readonly answer: Answer; readonly isCreated: boolean }[] = [
  ...Array.from({ length: 4 }, () => ({
    answer: { code: status.PERMISSION_DENIED, message: "not today" },
    isCreated: false,
  })),
  ...Array.from({ length: 2 }, () => ({
    answer: { code: status.RESOURCE_EXHAUSTED, message: "full" },
    isCreated: false,
  })),
  // The bucket is created, but the caller is not informed.
  ...Array.from({ length: 3 }, () => ({
    answer: { code: status.UNKNOWN, message: "reply lost" },
    isCreated: true,
  })),
  { answer: Buffer.alloc(0), isCreated: true },
];

describe("claims and accesses whose calls fail, on a real API server", function () {
  this.timeout(900_000);
  let cluster: Cluster;
  let driver: WatchedDriver;
  let stack: Stack;
  const backend = new Backend();
  /** The account of the access that the driver rejects. */
  let refusedAccount: string;

  const calls = (rpc: string): number =>
    driver.events.filter((event) => event.startsWith(`received ${rpc} `)).length;
  const accessesInState = async (): Promise<unknown[]> =>
    (await stack.state()).resources
      .filter(({ type }) => type === "pulumi-nodejs:dynamic/cosi:BucketAccess")
      .map(({ outputs }) => outputs?.["accountId"]);

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
    await cluster.createNamespace(namespace);
    driver = await new WatchedDriver().start();
    stack = await Stack.create(
      { source: program(driver.fake.endpoint) },
      { ...cluster.variables, ...quickProgram },
    );
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
    await cluster.stop();
  });
  afterEach(() => {
    backend.apply(driver.events);
    driver.forget();
  });

  describe("in a run that stops at the first failure", () => {
    it("fail one grant with ALREADY_EXISTS, and save the two that are in flight [OS1-061] [CASE-C04]", async () => {
      let refused = false;
      driver.duringCall = async ({ rpc, account = "" }) => {
        if (rpc !== "grant") return undefined;
        if (calls("grant") === 3) {
          // The next run begins with the buckets of all five claims.
          await until(
            () => driver.events.filter((event) => event.startsWith("answered create ")).length === 5,
          );
          refusedAccount = account;
          refused = true;
          return { code: status.ALREADY_EXISTS, message: "it is there" };
        }
        await until(() => refused);
        await sleep(1_000);
        return undefined;
      };
      const printed = await stack.fail(["up", "--yes", "--skip-preview"], { CLAIMS: "5", ACCESSES: "3" });
      const [error = "", ...others] = errors(printed);
      assert.deepEqual(others, [], printed);
      assertCode(
        error,
        "DriverCallFailed",
        /it is there.*\n *DriverGrantBucketAccess: ALREADY_EXISTS \[/,
        "cannot be read again",
      );
      assert.ok(!hasStackTrace(printed) && !/unhandled/i.test(printed), printed);
      assert.equal(calls("grant"), 3);
      const granted = driver.events
        .filter((event) => event.startsWith("answered grant "))
        .map((event) => event.split(" ")[3]);
      assert.equal(granted.length, 2);
      assert.deepEqual((await accessesInState()).sort(), granted.sort());
    });
  });

  describe("in a run of fifty claims, ten of whose creates fail", () => {
    let printed: string;
    let events: string[];

    before(async () => {
      // This run also creates the resources that the previous run did not reach.
      const faults = new Map<string, (typeof badCreates)[number]>();
      const grants = new Set<string>();
      driver.duringCall = ({ rpc, bucket, account = "" }) => {
        if (rpc === "create") {
          const fault = faults.get(bucket) ?? badCreates[faults.size];
          if (fault === undefined) return Promise.resolve(undefined);
          faults.set(bucket, fault);
          if (fault.isCreated) backend.buckets.add(bucket);
          return Promise.resolve(fault.answer);
        }
        if (account === refusedAccount) {
          return Promise.resolve({ code: status.ALREADY_EXISTS, message: "it is there" });
        }
        if (grants.has(account)) return Promise.resolve(undefined);
        grants.add(account);
        return Promise.resolve(
          grants.size === 1
            ? { code: status.DEADLINE_EXCEEDED, message: "too slow" }
            : grants.size === 2
              ? Buffer.alloc(0)
              : undefined,
        );
      };
      const args = ["up", "--yes", "--skip-preview", "--continue-on-error"];
      printed = await stack.fail(args, { CLAIMS: String(claims), ACCESSES: "5" });
      events = [...driver.events];
      assert.equal(faults.size, badCreates.length);
    });

    it("are reported individually, including an OK without an id [OS1-062]", () => {
      const countMatches = (words: RegExp): number => printed.match(new RegExp(words, "gm"))?.length ?? 0;
      assert.equal(
        countMatches(
          /^ {4}error: \[DriverCallFailed\] .*not today.*\n *DriverCreateBucket: PERMISSION_DENIED /,
        ),
        4,
        printed,
      );
      assert.equal(
        countMatches(
          /^ {4}error: \[DriverCallFailed\] full\. .*\n *DriverCreateBucket: RESOURCE_EXHAUSTED \(\d+ attempts in /,
        ),
        2,
      );
      assert.equal(
        countMatches(
          /^ {4}error: \[DriverCallFailed\] .*reply lost.*\n *DriverCreateBucket: UNKNOWN \(3 attempts in /,
        ),
        3,
      );
      assert.equal(
        countMatches(/^ {4}error: \[InvalidCreateResponse\] .* no bucket_id .*DriverCreateBucket/),
        1,
      );
      assert.equal(
        countMatches(
          /^ {4}error: \[UnusableCredentials\] .* without account_id .*DriverGrantBucketAccess.*may exist/,
        ),
        1,
      );
    });

    it("do not affect other resources, including the siblings of a rejected access [OS1-061]", () => {
      const createdCount = events.filter((event) => event.startsWith("answered create ")).length;
      assert.ok(createdCount >= claims - 5 - badCreates.length, `${createdCount} buckets were made`);
      assert.match(printed, /it is there.*\n *\w+: ALREADY_EXISTS/);
      assert.equal(events.filter((event) => event.startsWith("answered grant ")).length, 1);
    });

    it("warn, with the account, of a grant that was repeated after an unknown outcome [OS1-064]", () => {
      const [granted = ""] = events.filter((event) => event.startsWith("answered grant "));
      const account = granted.split(" ")[3] ?? "";
      const warning = `warning: access ${account}: an earlier attempt got no response: credentials may exist`;
      assert.ok(printed.includes(warning), printed);
    });
  });

  describe("in later runs", () => {
    it("have one bucket per claim, and one account per access, after the next up [OS1-064] [OS1-065] [CASE-C36]", async () => {
      driver.duringCall = () => Promise.resolve(undefined);
      await stack.up({ CLAIMS: String(claims), ACCESSES: "5" });
      // Two accesses were not granted before; no other grant is repeated.
      assert.equal(calls("grant"), 2);
      backend.apply(driver.events);
      const names = (await cluster.client.list(bucketClaimKind)).map(
        ({ status: found }) => (found as { bucketName?: string } | undefined)?.bucketName,
      );
      assert.equal(names.length, claims);
      assert.deepEqual([...backend.buckets].sort(), names.sort());
      const accounts = (await cluster.client.list(bucketAccessKind)).map(
        ({ status: found }) => (found as { accountID?: string } | undefined)?.accountID,
      );
      assert.equal(accounts.length, 5);
      assert.deepEqual([...backend.accounts].sort(), accounts.sort());
    });

    it("leave no bucket, no account and no object after destroy [OS1-065]", async () => {
      await stack.destroy();
      backend.apply(driver.events);
      assert.deepEqual([...backend.buckets], []);
      assert.deepEqual([...backend.accounts], []);
      assert.deepEqual(await cluster.objects(namespace), []);
      assert.deepEqual((await stack.state()).resources, []);
    });
  });
});

/** Waits while the test's commands run. Only the test's timeout limits the wait. */
async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await sleep(50);
}
