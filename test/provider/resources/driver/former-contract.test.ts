import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import type { ContractName } from "../../../../provider/contracts/contract";
import type { DriverReference } from "../../../../provider/driver/reference";
import { AccessStack } from "../../../support/access-stack";
import { answers, paths as v1Paths } from "../../../support/cosi-v1alpha1";
import { paths, VendorDriver } from "../../../support/cosi-v1alpha2";
import { assertCode, errorWith } from "../../../support/errors";
import { failedResource, Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { useFakeListingStore } from "../../../support/stores/fake-listing-store";

const [v1, v2] = ["cosi.v1alpha1", "cosi.v1alpha2"] as const;

describe("a Driver that changes between cosi.v1alpha1 and cosi.v1alpha2, with a fake vendor and store", () => {
  const buckets = new Lifecycle(bucketProvider);
  const accesses = new Lifecycle(bucketAccessProvider);
  const store = useFakeListingStore();
  let vendor: VendorDriver;

  beforeEach(async () => {
    beginRun();
    vendor = new VendorDriver();
    vendor.s3.endpoint = store.endpoint;
    store.override = (key) => ([...vendor.accounts.values()].includes(key) ? "works" : "unknown");
    await vendor.fake.start();
  });

  afterEach(async () => {
    delete process.env["PULUMI_COSI_VERIFY_CREDENTIALS"];
    await closeConnections();
    vendor.fake.stop();
  });

  const driver = (contract: ContractName, settings: Partial<DriverReference> = {}) =>
    driverReference(vendor.fake.endpoint, { contract, retryBudgetSeconds: 0.05, ...settings });
  const bucket = (contract: ContractName, inputs: Properties = {}) => ({
    ...{ driver: driver(contract), logicalName: "photos", name: "photos", deletionPolicy: "Delete" },
    ...inputs,
  });
  const access = (contract: ContractName) => ({
    driver: driver(contract),
    logicalName: "app",
    bucketName: "photos",
    bucketId: "photos",
  });
  /** Starts a run whose program has the contract. */
  const changeTo = (contract: ContractName) => {
    beginRun();
    ctx.drivers.record(driver(contract));
  };
  const failAt = (failing: string, code: number) => {
    vendor.override = (path) => (path === failing ? { code, message: "rejected" } : undefined);
  };
  async function movedAccess(from: ContractName, to: ContractName, inputs: Properties = {}) {
    const stack = new AccessStack({ ...access(from), ...inputs });
    await stack.up();
    const { granted, accountId } = stack.outputs;
    await stack.up({ driver: driver(to) });
    assert.deepEqual([stack.outputs["granted"], stack.outputs["accountId"]], [granted, accountId]);
    return stack;
  }

  for (const [from, to] of [
    [v1, v2],
    [v2, v1],
  ] as const) {
    describe(`from ${from} to ${to}`, () => {
      it("keeps a bucket, and deletes it by its old ID", async () => {
        vendor.keepsIds = true;
        const { outputs } = await buckets.create(bucket(from));
        changeTo(to);
        const { inputs, failures } = await buckets.check(outputs, bucket(to));
        assert.deepEqual([failures, (await buckets.diff(outputs, inputs)).replaces], [[], []]);
        const updated = await buckets.update(outputs, bucket(to));
        assert.deepEqual(
          [updated["bucketId"], [...vendor.buckets]],
          [outputs["bucketId"], [outputs["bucketId"]]],
        );
        beginRun();
        await buckets.delete(updated);
        assert.equal(vendor.buckets.size, 0);
      });

      it("deletes a bucket that the same update removes through the contract that created it", async () => {
        const { outputs } = await buckets.create(bucket(from));
        changeTo(to);
        await buckets.delete(outputs);
        assert.deepEqual([vendor.buckets.size, vendor.bodies(paths.get)], [0, []]);
      });

      it("revokes each key through the contract that granted it, also after a refresh and an overlap", async () => {
        const stack = await movedAccess(from, to, { rotation: { trigger: 1, overlapHours: 1 } });
        await stack.refresh();
        assert.equal(await stack.hasChanges(), false);
        await stack.up({ rotation: { trigger: 2, overlapHours: 1 } });
        await stack.up({ driver: driver(from) });
        assert.equal(vendor.accounts.size, 2);
        await stack.destroy();
        assert.deepEqual([vendor.accounts.size, stack.warnings, store.requests], [0, [], []]);
      });

      it("finds and ends an unconfirmed bucket and grant through the contract that was asked for them", async () => {
        const old = from === v1 ? v1Paths : paths;
        failAt(old.create, status.UNAVAILABLE);
        const created = await failedResource(buckets.create(bucket(from)));
        failAt(old.grant, status.UNAVAILABLE);
        await printed(async () => {
          const granted = await failedResource(accesses.create(access(from)));
          vendor.override = () => undefined;
          changeTo(to);
          await accesses.delete(granted.properties);
          await buckets.delete(created.properties);
        });
        assert.deepEqual([vendor.buckets.size, vendor.accounts.size], [0, 0]);
        assert.deepEqual(
          vendor.rpcs().filter((rpc) => !rpc.startsWith(`v${from.at(-1) ?? ""}`)),
          [],
        );
      });

      it("keeps a key in the state until it has ended, if the driver has dropped its contract", async () => {
        const stack = await movedAccess(from, to);
        vendor.serves = [to];
        await assert.rejects(
          stack.destroy(),
          errorWith("KeyStillValid", `Delete account ${String(stack.outputs["accountId"])}`),
        );
        vendor.accounts.clear();
        await stack.destroy();
        assert.deepEqual(stack.warnings, []);
      });

      it("revokes through the new contract if the driver has dropped the old one, but kept its IDs", async () => {
        const stack = await movedAccess(from, to);
        Object.assign(vendor, { serves: [to], keepsIds: true });
        await stack.destroy();
        assert.deepEqual([vendor.accounts.size, stack.warnings, store.requests], [0, [], ["VENDORKEY1"]]);
      });
    });
  }

  it("marks an account only while the contract differs from that of its grant", async () => {
    const stack = await movedAccess(v1, v2);
    assert.equal(stack.outputs["__grantedWith"], v1);
    await stack.up({ driver: driver(v1) });
    assert.equal("__grantedWith" in stack.outputs, false);
  });

  it("asks neither the old contract nor the store for a driver that serves the extension", async () => {
    vendor.keepsIds = true;
    const { outputs } = await accesses.create(access(v1));
    changeTo(v2);
    ctx.drivers.learn(driver(v2).seed, { servesExtension: true });
    await accesses.delete(outputs);
    assert.deepEqual([vendor.rpcs().at(-1), store.requests], ["v2 RevokeBucketAccess", []]);
  });

  it("stops the loss of an access mode in the preview, but not a revert or the bundled driver", async () => {
    const limited = (accessMode: string) => ({ parameters: { accessMode } });
    const stack = new AccessStack({ ...access(v2), ...limited("ro") });
    await stack.up();
    await assert.rejects(
      stack.hasChanges({ driver: driver(v1) }),
      errorWith("UnsupportedFeature", "accessMode", `contract to ${v2}`),
    );
    for (const edit of [
      { parameters: { readOnly: "true" } },
      limited("rw"),
      { driver: driver(v1, { driverName: "s3.pulumi-cosi.dev" }) },
    ])
      assert.equal(await stack.hasChanges({ driver: driver(v1), ...edit }), true);
    await (await movedAccess(v1, v2, limited("ro"))).up({ driver: driver(v1) });
  });

  it("tries the key if the old contract has another driver name", async () => {
    const stack = await movedAccess(v1, v2);
    vendor.override = (path) => (path === v1Paths.getInfo ? answers.info("former.example.com") : undefined);
    await assert.rejects(stack.destroy(), errorWith("KeyStillValid"));
  });

  it("does not take a failure of the old contract for its absence", async () => {
    const stack = await movedAccess(v1, v2);
    failAt(v1Paths.getInfo, status.PERMISSION_DENIED);
    await assert.rejects(stack.destroy(), errorWith("DriverCallFailed", "rejected"));
    assert.deepEqual(vendor.bodies(paths.revoke), []);
  });

  it("lets the store decide if the new contract rejects the account's ID", async () => {
    const stack = await movedAccess(v1, v2);
    vendor.serves = [v2];
    failAt(paths.revoke, status.PERMISSION_DENIED);
    await assert.rejects(stack.destroy(), errorWith("DriverCallFailed"));
    for (const code of [status.NOT_FOUND, status.INVALID_ARGUMENT]) {
      failAt(paths.revoke, code);
      await assert.rejects(stack.destroy(), errorWith("KeyStillValid"));
    }
  });

  it("warns of a waiting key that it cannot try, and if the trial is turned off", async () => {
    const stack = await movedAccess(v1, v2, { rotation: { trigger: 1, overlapHours: 1 } });
    const old = String(stack.outputs["accountId"]);
    await stack.up({ rotation: { trigger: 2, overlapHours: 1 } });
    vendor.serves = [v2];
    await stack.destroy();
    assertCode(stack.warnings.join(), "KeyUnverified", `Account ${old} `, "delete it there");
    assert.match(stack.warnings.join(), /^warning: access \S+: \[KeyUnverified/);

    vendor.serves = [v1, v2];
    const other = await movedAccess(v1, v2);
    vendor.serves = [v2];
    process.env["PULUMI_COSI_VERIFY_CREDENTIALS"] = "false";
    await other.destroy();
    assertCode(other.warnings.join(), "KeyUnverified");
    assert.deepEqual(store.requests, []);
  });

  describe("a bucket whose ID cosi.v1alpha2 does not know", () => {
    let created: Properties;

    beforeEach(async () => {
      created = (await buckets.create(bucket(v1, { parameters: { tier: "cold" } }))).outputs;
      changeTo(v2);
    });

    const update = (contract: ContractName, tier = "cold") =>
      buckets.update(created, bucket(contract, { parameters: { tier } }));

    it("stops the update, and a revert passes", async () => {
      const stop = errorWith("BucketNotFound", "v1.photos", `Revert the Driver's contract to ${v1}`);
      await assert.rejects(update(v2), stop);
      assert.match(vendor.bodies(paths.get).join(), /v1\.photos.*tier.*cold/s);
      failAt(paths.get, status.INVALID_ARGUMENT);
      await assert.rejects(update(v2), stop);
      changeTo(v1);
      assert.equal((await update(v1))["bucketId"], "v1.photos");
    });

    it("fails the update if the lookup fails, and only warns if the driver has none", async () => {
      failAt(paths.get, status.UNAVAILABLE);
      await assert.rejects(update(v2), errorWith("DriverCallFailed"));
      failAt(paths.get, status.UNIMPLEMENTED);
      assert.match(
        (await printed(() => update(v2))).join(),
        /^warning: bucket photos: .*cannot confirm .* v1\.photos/,
      );
    });

    it("is not reported as deleted, if the driver has dropped cosi.v1alpha1", async () => {
      vendor.serves = [v2];
      const warnings = await printed(() => buckets.delete(created));
      assertCode(warnings.join(), "BucketNotFound", "bucket photos", "Nothing was deleted", "v1.photos");
      assert.deepEqual(vendor.bodies(paths.delete), []);
      vendor.keepsIds = true;
      assert.deepEqual(await printed(() => buckets.delete(created)), []);
      assert.equal(vendor.buckets.size, 0);
    });

    it("is looked up only in the update that changes the contract", async () => {
      vendor.keepsIds = true;
      created = await update(v2);
      await update(v2);
      assert.equal(vendor.bodies(paths.get).length, 1);
    });
  });
});
