import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { status } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { DriverCreateBucketRequest } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { ownedBucket } from "../../../provider/resources/bucket/state";
import type { DriverReference } from "../../../provider/driver/reference";
import { withEnvironment } from "../../support/environment";
import { contractsUnderTest, forEachContract } from "../../support/contracts-under-test";
import { answers, paths } from "../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../support/errors";
import { failedResource, printed, wire, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../support/run";
import { lostResponse, type Script, type StrictDriver } from "../../support/strict-driver";
import { identifyBucket, resourceId } from "../../../provider/run/resource-id";

const unknown = pulumi.runtime.unknownValue;
const rejected: Script = [{ code: status.PERMISSION_DENIED, message: "not now" }];
const deleting = { deletionPolicy: "Delete", protectData: false };
const otherSeed = "ab".repeat(16);

forEachContract("what a run owns", (contract) => {
  const { bucket, access, endpointVariable, strictDriver, driverReference, translate: say, ids } = contract;
  let driver: StrictDriver;
  let reference: DriverReference;
  let ofBucket: (changes?: Properties) => Properties;
  let ofAccess: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await strictDriver().start();
    // One attempt per call, so a lost response leaves the outcome unknown.
    reference = driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0.001 });
    ofBucket = (changes = {}) => ({
      driver: reference,
      logicalName: "old",
      name: "photos",
      ...deleting,
      ...changes,
    });
    const bucketRef = { bucketName: "b1", bucketId: "b1" };
    ofAccess = (changes = {}) => ({
      driver: reference,
      logicalName: "old",
      name: "reader",
      ...bucketRef,
      ...changes,
    });
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
    Reflect.deleteProperty(process.env, endpointVariable);
  });

  /**
   * The state of a bucket whose create took effect but lost its response, with a driver whose IDs differ from names.
   */
  async function failedBucket(changes: Properties = {}): Promise<Properties> {
    driver.fake.on(paths.create, (body, earlier) =>
      earlier === 0 ? lostResponse : answers.created(`eu/${DriverCreateBucketRequest.decode(body).name}`),
    );
    const failed = await failedResource(bucket.create(ofBucket(changes)));
    beginRun();
    return wire(failed.properties);
  }

  for (const [what, logicalName, name] of [
    ["in its place", "old", "pictures"],
    ["by another resource", "taken", "videos"],
  ] as const) {
    it(`includes a failed bucket adopted by ID ${what}: no Delete for the recovered ID ${ids("[GRPC-016]", "[DEP-018]")}`, async () => {
      const olds = await failedBucket({ name });
      const news = { driver: reference, logicalName, existingBucketId: `eu/${name}` };
      await bucket.check({}, news);
      const lines = await printed(() => bucket.delete(olds));
      assert.equal((await bucket.create(news)).outputs["bucketId"], `eu/${name}`);
      if (logicalName === olds["logicalName"]) {
        // The same resource now says Retain, so its id does not have to be learned.
        assert.deepEqual(driver.rpcs(), ["Create"]);
        assert.match(lines.join(), /"Retain" wins/);
        return;
      }
      assert.deepEqual(driver.rpcs(), ["Create", "Create"]);
      assert.match(lines.join(), say(/^warning: bucket \w+: .*another resource/));
    });
  }

  it("excludes a failed bucket whose recovered ID differs, which is deleted", async () => {
    const olds = await failedBucket();
    await bucket.check({}, { driver: reference, logicalName: "taken", existingBucketId: "eu/other" });
    driver.answer("delete", answers.deleted());
    await bucket.delete(olds);
    assert.deepEqual(driver.rpcs(), ["Create", "Create", "Delete"]);
  });

  it(`is protected in a replacement of a bucket that may exist, until protectData is false in the state ${ids("[GRPC-016]", "[DEP-018]")}`, async () => {
    const news = { driver: reference, logicalName: "old", existingBucketId: "eu/photos" };
    const olds = await failedBucket({ protectData: true });
    const { inputs } = await bucket.check(olds, news);
    await assert.rejects(
      bucket.diff(olds, inputs),
      errorWith(
        "DataProtected",
        say("bucket photos "),
        "may exist",
        say("because of existingBucketId"),
        "protectData to false",
      ),
    );
    const { replaces } = await bucket.diff({ ...olds, protectData: false }, inputs);
    assert.deepEqual(replaces, ["existingBucketId"]);
  });

  it(`includes a failed access's recovered account that another access uses: no Revoke ${ids("[GRPC-016]", "[DEP-018]")}`, async () => {
    driver.answer("grant", answers.granted("shared"), lostResponse, answers.granted("shared"));
    const kept = (await access.create(ofAccess({ logicalName: "kept", name: "kept" }))).outputs;
    const gone = wire((await failedResource(access.create(ofAccess()))).properties);
    beginRun();
    const { inputs } = await access.check(kept, ofAccess({ logicalName: "kept", name: "kept" }));
    await access.diff(kept, inputs);
    const lines = await printed(() => access.delete(gone));
    assert.deepEqual(driver.rpcs(), ["Grant", "Grant", "Grant"]);
    assert.match(lines.at(-1) ?? "", /^warning: access reader: .*another resource/);
  });

  it("includes an account returned twice, once with unusable credentials: no Revoke", async () => {
    driver.answer("grant", answers.granted("shared"), answers.granted("shared", {}));
    await access.create(ofAccess({ logicalName: "kept", name: "kept" }));
    await assert.rejects(
      access.create(ofAccess()),
      errorWith("UnusableCredentials", "account shared ", "another access"),
    );
    assert.deepEqual(driver.rpcs(), ["Grant", "Grant"]);
  });

  for (const [what, script, name, isRejected] of [
    ["has no known outcome", [lostResponse], "doubted", false],
    ["is definitely rejected", rejected, "refused", true],
  ] as const) {
    it(`includes the name that a renamed resource requests if its call ${what}: no Delete or Revoke ${ids("[GRPC-016]", "[DEP-018]")}`, async () => {
      const oldBucket = (await bucket.create(ofBucket({ name }))).outputs;
      const oldAccess = (await access.create(ofAccess({ name }))).outputs;
      beginRun();
      driver.answer("create", ...script);
      driver.answer("grant", ...script);
      await assert.rejects(bucket.create(ofBucket({ name, logicalName: "new" })));
      await assert.rejects(access.create(ofAccess({ name, logicalName: "new" })));
      const deletes = [() => access.delete(oldAccess), () => bucket.delete(oldBucket)];
      const lines = await printed(async () => {
        for (const go of deletes) {
          if (!isRejected) await go();
          // The new one is not in the state, so the old entry stays there.
          else
            await assert.rejects(go(), /\[OwnershipUnclear\] .*refused .*(revoked|deleted): new requested/);
        }
      });
      assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Create", "Grant"]);
      assert.deepEqual([...driver.buckets.keys()], [name]);
      assert.deepEqual([...driver.accounts.keys()], [name]);
      const dropped = lines.filter((line) => line.includes("another resource now uses"));
      assert.equal(dropped.length, isRejected ? 0 : 2);
    });
  }

  describe("when a name is reused with different settings", () => {
    const other = { parameters: { tier: "2" } };
    let oldBucket: Properties;
    let oldAccess: Properties;

    beforeEach(async () => {
      oldBucket = (await bucket.create(ofBucket({ parameters: { tier: "1" } }))).outputs;
      oldAccess = (await access.create(ofAccess({ parameters: { tier: "1" } }))).outputs;
      beginRun();
    });

    /** Simulates the engine's calls for a resource that releases its name. */
    const giveUp = async (): Promise<void> => {
      for (const [resource, olds, news] of [
        [access, oldAccess, ofAccess({ name: "reader-1", parameters: { tier: "1" } })],
        [bucket, oldBucket, ofBucket({ name: "photos-1", parameters: { tier: "1" } })],
      ] as const) {
        const { inputs } = await resource.check(olds, news);
        assert.deepEqual((await resource.diff(olds, inputs)).replaces, ["name"]);
        await resource.check({}, news);
        await resource.delete(olds);
        await resource.create(news);
      }
    };

    for (const [order, isFirst] of [
      ["is wanted", false],
      ["was asked for in vain", true],
    ] as const) {
      it(`deletes the old resource if the new one ${order} ${ids("[GRPC-015]", "[DEP-018]")}`, async () => {
        const [newBucket, newAccess] = [ofBucket, ofAccess].map((of) => of({ logicalName: "new", ...other }));
        assert.ok(newBucket !== undefined && newAccess !== undefined);
        await bucket.check({}, newBucket);
        await access.check({}, newAccess);
        if (isFirst) {
          await assert.rejects(bucket.create(newBucket), errorWith("BucketAlreadyExists", "ALREADY_EXISTS"));
          await assert.rejects(access.create(newAccess), errorWith("DriverCallFailed", "ALREADY_EXISTS"));
        }
        const [gap = "", ...others] = await printed(giveUp);
        assert.match(gap, /\[AccessInterrupted\]/);
        assert.deepEqual(others, []);
        if (isFirst) beginRun();
        await bucket.create(newBucket);
        await access.create(newAccess);
        assert.deepEqual([...driver.buckets.keys()], ["photos-1", "photos"]);
        assert.deepEqual([...driver.accounts.keys()], ["reader-1", "reader"]);
      });
    }

    it(`retains an old resource removed from the program, and names the new one ${ids("[GRPC-015]", "[DEP-018]")}`, async () => {
      await assert.rejects(
        access.create(ofAccess({ logicalName: "new", ...other })),
        errorWith("DriverCallFailed", "ALREADY_EXISTS"),
      );
      await assert.rejects(
        bucket.create(ofBucket({ logicalName: "new", ...other })),
        errorWith("BucketAlreadyExists", "ALREADY_EXISTS"),
      );
      await assert.rejects(
        access.delete(oldAccess),
        errorWith("OwnershipUnclear", "access reader ", "not revoked: new requested"),
      );
      await assert.rejects(
        bucket.delete(oldBucket),
        errorWith("OwnershipUnclear", say("bucket photos "), "not deleted: new ", "another name"),
      );
      assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Grant", "Create"]);
    });
  });

  it("includes an account adopted by ID by the same or another resource: no Revoke", async () => {
    for (const logicalName of ["old", "new"]) {
      const { outputs } = await access.create(ofAccess({ name: logicalName }));
      const id = outputs["accountId"];
      beginRun();
      const { inputs: kept } = await access.check(outputs, ofAccess({ name: `${logicalName}-2` }));
      assert.deepEqual((await access.diff(outputs, kept)).replaces, ["name"]);
      const credentials = { s3: { accessKeyID: "AK", accessSecretKey: "secret-of-it" } };
      const keys = contract.credentialsAreFree
        ? { credentials }
        : { accessKeyId: "AK", accessSecretKey: "secret-of-it" };
      const taking = ofAccess({ logicalName, name: "taking", existingAccount: { accountId: id, ...keys } });
      assert.deepEqual((await access.check({}, taking)).failures, []);
      const before = driver.rpcs().length;
      const lines = await printed(async () => {
        await access.delete(outputs);
        await access.create(taking);
      });
      assert.deepEqual(driver.rpcs().slice(before), []);
      assert.match(lines.join(), /^warning: access \w+: .*another resource/);
      beginRun();
    }
  });

  for (const [what, changes] of [
    ["of another server name", { tls: { serverName: "b" } }],
    ["of another name", { driverName: "other.example.com" }],
  ] as const) {
    it(`excludes resources on a driver ${what} at the same address ${ids("[GRPC-015]", "[DEP-018]")}`, async () => {
      const here = { ...reference, tls: { serverName: "a" } };
      const there = { ...here, seed: otherSeed, ...changes };
      const oldBucket = (await bucket.create(ofBucket({ driver: here }))).outputs;
      const oldAccess = (await access.create(ofAccess({ driver: here }))).outputs;
      beginRun();
      // The program declares only the other driver's resources.
      for (const [resource, olds, news] of [
        [access, oldAccess, ofAccess({ driver: there, logicalName: "there" })],
        [bucket, oldBucket, ofBucket({ driver: there, logicalName: "there" })],
      ] as const) {
        const state = { ...olds, driver: there, logicalName: "there" };
        const { inputs } = await resource.check(state, news);
        assert.deepEqual((await resource.diff(state, inputs)).replaces, []);
        assert.deepEqual(await printed(() => resource.delete(olds)), []);
      }
      assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Revoke", "Delete"]);
    });
  }

  it(`is the same through a socket and its symlink ${ids("[GRPC-016]", "[DEP-018]")}`, async () => {
    const link = path.join(path.dirname(driver.fake.socket), "link.sock");
    fs.symlinkSync(driver.fake.socket, link);
    const { outputs } = await bucket.create(ofBucket());
    beginRun();
    const linked = { ...reference, endpoint: `unix://${link}`, seed: otherSeed };
    await bucket.create(ofBucket({ logicalName: "new", driver: linked }));
    await printed(() => bucket.delete(outputs));
    assert.deepEqual(driver.rpcs(), ["Create", "Create"]);
  });

  it("is ambiguous for the same ID and driver name at another address: one error names both", async () => {
    const { outputs } = await bucket.create(ofBucket());
    beginRun();
    const moved = { ...reference, endpoint: "dns:///store.example.com:443", seed: otherSeed };
    ctx.buckets.recordCreated(
      ownedBucket({ driver: moved, name: "photos" }, "photos"),
      resourceId("bucket", "pictures"),
    );
    await assert.rejects(
      bucket.delete(outputs),
      errorWith(
        "OwnershipUnclear",
        say("bucket photos "),
        "not deleted",
        /pictures has the same id .* at dns:\S+ .*cosi\.sock/,
      ),
    );
    // DATA-016: a retry has the same doubt.
    beginRun();
    ctx.buckets.keep(
      ownedBucket({ driver: moved, name: "photos" }, "photos"),
      resourceId("bucket", "pictures"),
    );
    await assert.rejects(
      bucket.delete(outputs),
      errorWith("OwnershipUnclear", "PULUMI_COSI_DISTINCT_IDS=photos"),
    );
    assert.deepEqual(driver.rpcs(), ["Create"]);
    await withEnvironment({ PULUMI_COSI_DISTINCT_IDS: "photos" }, () => bucket.delete(outputs));
    assert.deepEqual(driver.rpcs(), ["Create", "Delete"]);
  });

  it("excludes a resource that replaceOnChanges recreates, although diff reports no replacement", async () => {
    const { outputs } = await bucket.create(ofBucket());
    beginRun();
    const news = ofBucket({ nameAsId: true });
    const { inputs } = await bucket.check(outputs, news);
    assert.deepEqual((await bucket.diff(outputs, inputs)).replaces, []);
    await bucket.check({}, news);
    assert.deepEqual(await printed(() => bucket.delete(outputs)), []);
    await bucket.create(news);
    assert.deepEqual(driver.rpcs(), ["Create", "Delete", "Create"]);
  });

  it(`excludes the old instance of a replaced resource, with or without an alias ${ids("[GRPC-016]", "[DEP-018]")}`, async () => {
    for (const logicalName of ["old", "new"]) {
      const before = driver.rpcs().length;
      const oldBucket = (await bucket.create(ofBucket())).outputs;
      const oldAccess = (await access.create(ofAccess())).outputs;
      beginRun();
      for (const [resource, olds, news] of [
        [access, oldAccess, ofAccess({ logicalName })],
        [bucket, oldBucket, ofBucket({ logicalName })],
      ] as const) {
        await resource.check(olds, news);
        await resource.check({}, news);
        await resource.delete(olds);
      }
      assert.deepEqual(driver.rpcs().slice(before), ["Create", "Grant", "Revoke", "Delete"]);
      beginRun();
    }
  });

  it(`is the same whether the endpoint is explicit or from the environment ${ids("[GRPC-016]", "[DEP-018]")}`, async () => {
    process.env[endpointVariable] = driver.fake.endpoint;
    const inherited: Properties = { ...reference };
    delete inherited["endpoint"];
    const { outputs } = await bucket.create(ofBucket({ driver: inherited }));
    beginRun();
    await bucket.create(ofBucket({ logicalName: "new", driver: { ...reference, seed: otherSeed } }));
    await printed(() => bucket.delete(outputs));
    assert.deepEqual(driver.rpcs(), ["Create", "Create"]);
  });

  for (const [what, first, second] of [
    ["in the first preview, which knows no Driver yet", unknown, unknown],
    ["by two Drivers on one socket", "00".repeat(16), otherSeed],
  ] as const) {
    it(`allows one resource per name: a duplicate is an error ${what} ${ids("[GRPC-029]", "[DEP-029]")}`, async () => {
      for (const [resource, kind, inputs] of [
        [bucket, "bucket", ofBucket],
        [access, "access", ofAccess],
      ] as const) {
        const of = (seed: string, logicalName: string) => {
          const driverName = seed === unknown ? unknown : reference.driverName;
          return inputs({ driver: { ...reference, seed, driverName }, logicalName });
        };
        assert.deepEqual((await resource.check({}, of(first, "one"))).failures, []);
        assert.deepEqual((await resource.check({}, of(first, "one"))).failures, [], "the same, asked again");
        const { failures } = await resource.check({}, of(second, "two"));
        assertCode(failures.join(), "DuplicateName", "also sent to", say(`${kind} one`));
        assert.ok(!failures.join().includes(unknown));
      }
      assert.deepEqual(driver.rpcs(), []);
    });
  }

  it("allows the same name per store at one address, and per Driver with an unknown endpoint", async () => {
    const at = (tls: Properties) => ({ ...reference, tls });
    assert.deepEqual((await bucket.check({}, ofBucket({ driver: at({ serverName: "a" }) }))).failures, []);
    const other = { ...at({ serverName: "b" }), seed: otherSeed };
    assert.deepEqual((await bucket.check({}, ofBucket({ driver: other, logicalName: "b" }))).failures, []);
    beginRun();
    for (const logicalName of ["one", "two"]) {
      const nowhere = { ...reference, endpoint: unknown, seed: unknown, driverName: unknown };
      assert.deepEqual((await bucket.check({}, ofBucket({ driver: nowhere, logicalName }))).failures, []);
    }
  });
});

describe("a process that serves buckets and deployments at one socket", () => {
  const { cosi, deployment } = contractsUnderTest;

  it("tracks a bucket and a deployment with the same name separately", async () => {
    beginRun();
    const endpoint = "unix:///run/cosi/both.sock";
    for (const { bucket, driverReference } of [cosi, deployment]) {
      const driver = driverReference(endpoint, { seed: unknown });
      const { failures } = await bucket.check({}, { driver, logicalName: "orders", name: "orders" });
      assert.deepEqual(failures, []);
    }
    const [one, two] = [cosi, deployment].map(({ driverReference }) => driverReference(endpoint));
    assert.ok(one !== undefined && two !== undefined);
    const orders = (driver: typeof one) => identifyBucket({ driver, logicalName: "orders" }).id;
    ctx.buckets.keep(ownedBucket({ driver: one, name: "kept" }, "kept"), orders(one));
    ctx.buckets.release(orders(two));
    assert.ok(
      ctx.buckets.isInUse(ownedBucket({ driver: one, name: "kept" }, "kept"), resourceId("bucket", "old")),
    );
    assert.ok(
      !ctx.buckets.isInUse(ownedBucket({ driver: two, name: "kept" }, "kept"), resourceId("bucket", "old")),
    );
  });
});
