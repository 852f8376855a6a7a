import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import * as v2 from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import type { CallTarget, DriverClient } from "../../../../provider/contracts/contract";
import { accountFields } from "../../../../provider/contracts/cosi-v1alpha2/requests";
import { withDialectCheck } from "../../../../provider/driver/call/dialect";
import { FailedResourceError } from "../../../../provider/pulumi/failed";
import { AccessStack } from "../../../support/access-stack";
import { encoded, paths, VendorDriver } from "../../../support/cosi-v1alpha2";
import { assertCode, errorWith } from "../../../support/errors";
import type { Answer } from "../../../support/fake-driver";
import { failedResource, Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { message } from "../../../support/protobuf";
import { bucketAccessProvider, bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";

describe("cosi.v1alpha2, with a fake of a vendor's driver", () => {
  const buckets = new Lifecycle(bucketProvider);
  const accesses = new Lifecycle(bucketAccessProvider);
  const appBucket = "urn:pulumi:dev::shop::cosi:index:AppBucket::photos";
  let vendor: VendorDriver;

  beforeEach(async () => {
    beginRun();
    vendor = new VendorDriver();
    await vendor.fake.start();
  });

  afterEach(async () => {
    delete process.env["PULUMI_COSI_TRACE"];
    await closeConnections();
    vendor.fake.stop();
  });

  const driver = () =>
    driverReference(vendor.fake.endpoint, { contract: "cosi.v1alpha2", retryBudgetSeconds: 0.05 });
  const bucket = (inputs: Properties = {}) => ({
    driver: driver(),
    logicalName: "photos",
    deletionPolicy: "Delete",
    ...inputs,
  });
  const access = (inputs: Properties = {}) => ({
    ...{ driver: driver(), logicalName: "app", name: "app", bucketName: "photos", bucketId: "v2.photos" },
    ...inputs,
  });
  const respond = (path: string, answer: Answer) => {
    vendor.override = (called) => (called === path ? answer : undefined);
  };
  /** The only field of an enum's wrapper. */
  const wrapped = (value: number) => message([1, value]);
  const leavesNoEntry = (check: (error: unknown) => true) => (error: unknown) =>
    !(error instanceof FailedResourceError) && check(error);

  describe("a bucket", () => {
    it("is created and deleted by its generated ID [OS2-001] [OS2-008]", async () => {
      const parameters = { tier: "cold" };
      const { outputs } = await buckets.create(bucket({ name: "photos", parameters }));
      assert.deepEqual([outputs["bucketId"], outputs["schemaVersion"]], ["v2.photos", 3]);
      assert.deepEqual(outputs["bucketInfo"], { protocol: "S3", region: "", signatureVersion: null });
      beginRun();
      await buckets.delete(outputs);
      const fields = [
        [2, wrapped(1)],
        [4, parameters],
      ] as const;
      assert.deepEqual(vendor.bodies(paths.bucketId), [message([1, "photos"], ...fields)]);
      assert.deepEqual(vendor.bodies(paths.create), [message([1, "v2.photos"], ...fields)]);
      assert.deepEqual(vendor.bodies(paths.delete), [message([1, "v2.photos"], [4, parameters])]);
      assert.equal(vendor.buckets.size, 0);
    });

    const { S3, AZURE, GCS } = v2.ObjectProtocol_Type;
    for (const [served, type] of [
      [[GCS, AZURE, S3], S3],
      [[GCS], GCS],
    ] as const) {
      it(`asks for ${v2.ObjectProtocol_Type[type]} in all three calls, of ${served.length} protocols [OS2-062]`, async () => {
        vendor.protocols = [...served];
        await buckets.create(bucket({ name: "photos" }));
        await buckets.create(
          bucket({ logicalName: "user", existingBucketId: "v2.photos", deletionPolicy: "Retain" }),
        );
        for (const path of [paths.bucketId, paths.create, paths.get])
          assert.deepEqual(
            v2.DriverCreateBucketRequest.decode(vendor.bodies(path).at(-1) ?? assert.fail(path)).protocols,
            [{ type }],
          );
      });
    }

    it("fails the preview with a name over 253 characters or a map over 4 KiB [OS2-005]", async () => {
      const failuresOf = async (inputs: Properties) =>
        (await buckets.check({}, bucket(inputs))).failures.join();
      assert.equal(await failuresOf({ parameters: { key: "x".repeat(4093) } }), "");
      assert.match(await failuresOf({ parameters: { key: "x".repeat(4094) } }), /parameters.*4096/);
      assertCode(await failuresOf({ name: "x".repeat(254) }), "InvalidArgument", "name");
    });

    it("has the protocol that its parameters select, if a driver with several accepts an empty list", async () => {
      vendor.protocols = [S3, AZURE];
      vendor.override = (path) => {
        if (![paths.bucketId, paths.create].some((one) => one === path)) return undefined;
        const { protocols } = v2.DriverCreateBucketRequest.decode(
          vendor.bodies(path).at(-1) ?? assert.fail(),
        );
        if (protocols.some(({ type }) => type !== AZURE)) return { code: status.INVALID_ARGUMENT };
        return path === paths.create
          ? encoded(v2.DriverCreateBucketResponse, { bucketInfo: { azure: {} } })
          : encoded(v2.DriverGenerateBucketIdResponse, { bucketId: "v2.photos" });
      };
      const { outputs } = await buckets.create(bucket({ name: "photos", parameters: { kind: "blob" } }));
      assert.partialDeepStrictEqual(outputs["bucketInfo"], { protocol: "Azure" });
    });

    it("leaves no entry if only the generation of its ID has failed [OS2-006]", async () => {
      respond(paths.bucketId, { code: status.UNAVAILABLE, message: "down" });
      await assert.rejects(buckets.create(bucket()), leavesNoEntry(errorWith("DriverCallFailed", "down")));
      respond(paths.bucketId, new Uint8Array());
      await assert.rejects(
        buckets.create(bucket({ nameAsId: true })),
        leavesNoEntry(errorWith("EmptyDriverId")),
      );
      assert.deepEqual(vendor.bodies(paths.create), []);
    });

    it("keeps its generated ID if a lost response is followed by ALREADY_EXISTS", async () => {
      vendor.override = (path, earlier) =>
        path === paths.create ? { code: earlier === 0 ? status.INTERNAL : status.ALREADY_EXISTS } : undefined;
      await printed(async () => {
        const { id, outputs } = await buckets.create(
          bucket({ driver: { ...driver(), retryBudgetSeconds: 10 } }),
        );
        assert.equal(outputs["bucketId"], `v2.${id}`);
      });
    });

    it("is adopted only if GetBucket finds it [OS2-007]", async () => {
      vendor.buckets.add("v2.photos");
      const adopting = (existingBucketId: string) =>
        buckets.create(bucket({ existingBucketId, deletionPolicy: "Retain" }));
      await assert.rejects(
        adopting("v2.fotos"),
        errorWith("BucketNotFound", "v2.fotos", "Correct existingBucketId"),
      );
      const { outputs } = await adopting("v2.photos");
      assert.deepEqual(outputs["bucketInfo"], { protocol: "S3", region: "eu-1", signatureVersion: null });
      assert.deepEqual(vendor.rpcs(), ["v2 GetBucket", "v2 GetBucket"]);
    });

    it("is adopted with a warning if GetBucket fails in another way", async () => {
      respond(paths.get, { code: status.PERMISSION_DENIED });
      const warnings = await printed(() =>
        buckets.create(bucket({ existingBucketId: "a", deletionPolicy: "Retain" })),
      );
      assert.match(warnings.join(), /adopted without verifying that it exists/);
    });
  });

  describe("an access", () => {
    for (const [accessMode, number] of [
      [undefined, 2],
      ["rw", 2],
      ["ro", 3],
      ["wo", 4],
    ] as const) {
      it(`requests the mode ${accessMode ?? "rw by default"} in every category, and never ANY [OS2-001] [OS2-010]`, async () => {
        const { outputs } = await accesses.create(access({ parameters: { tier: "cold", accessMode } }));
        beginRun();
        await accesses.delete(outputs);
        const shared = [
          [2, wrapped(1)],
          [3, wrapped(1)],
          [5, { tier: "cold" }],
        ] as const;
        const requested = message(
          [1, "v2.photos"],
          [2, wrapped(number)],
          [3, wrapped(number)],
          [4, wrapped(3)],
        );
        assert.deepEqual(vendor.bodies(paths.accountId), [message([1, "app"], ...shared, [6, requested])]);
        assert.deepEqual(vendor.bodies(paths.grant), [message([1, "v2.app"], ...shared, [6, requested])]);
        assert.deepEqual(vendor.bodies(paths.revoke), [
          message([1, "v2.app"], ...shared, [6, message([1, "v2.photos"])]),
        ]);
        assert.equal(vendor.accounts.size, 0);
      });
    }

    it("rejects a mode that it cannot request, in the preview and before a grant", async () => {
      const { inputs, failures } = await accesses.check(
        {},
        access({ parameters: { accessMode: "readonly" } }),
      );
      assertCode(failures.join(), "InvalidArgument", 'Use "ro", "wo" or "rw"');
      await assert.rejects(
        bucketAccessProvider.create(inputs as never),
        errorWith("InvalidArgument", "parameters has an accessMode"),
      );
      assert.deepEqual(vendor.rpcs(), []);
    });

    it("limits an AppBucket's key by its mode, but rejects a prefix that the driver would ignore", async () => {
      await accesses.create(access({ parent: appBucket, parameters: { accessMode: "ro" } }));
      const narrow = {
        parent: appBucket,
        name: "narrow",
        logicalName: "narrow",
        parameters: { prefix: "a/" },
        typedParameters: ["prefix"],
      };
      await assert.rejects(accesses.create(access(narrow)), errorWith("UnsupportedFeature", "prefix"));
      assert.deepEqual([...vendor.accounts.keys()], ["v2.app"]);
    });

    it("names its ServiceAccount in the grant and the revoke [OS2-040]", async () => {
      assertCode(
        (await accesses.check({}, access({ authenticationType: "IAM" }))).failures.join(),
        "InvalidArgument",
        "serviceAccount is required",
      );
      const serviceAccount = { namespace: "shop", name: "web" };
      const { outputs } = await accesses.create(access({ authenticationType: "IAM", serviceAccount }));
      beginRun();
      await accesses.delete(outputs);
      const start = message([1, "v2.app"], [2, wrapped(1)], [3, wrapped(2)], [4, "web"]).toString("hex");
      for (const path of [paths.grant, paths.revoke])
        assert.match(vendor.bodies(path)[0]?.toString("hex") ?? "", new RegExp(`^${start}32`));
      assert.equal(outputs["accessKeyId"], null);
    });

    it("revokes an account without a key whose state has no ServiceAccount", () => {
      assert.equal(accountFields({ authenticationType: "IAM" }, {}).serviceAccountName, "");
    });

    it("passes on the bucket's name, the addressing style and the CA [OS2-009]", async () => {
      vendor.s3.addressingStyle = { style: v2.S3AddressingStyle_Style.VIRTUAL };
      vendor.certificateAuthority = "-----BEGIN CERTIFICATE-----".padEnd(5000, "A");
      const secretKeys = {
        BUCKET: "bucketName",
        PATH: "pathStyle",
        KEY: "accessKeyId",
        CA: "extra.certificateAuthority",
      };
      const stack = new AccessStack(access({ secretKeys }));
      await stack.up();
      assert.deepEqual(stack.warnings, []);
      assert.deepEqual(stack.outputs["secretData"], {
        BUCKET: "photos",
        PATH: "false",
        KEY: "VENDORKEY1",
        CA: vendor.certificateAuthority,
      });
      await stack.up({ pathStyle: true });
      assert.equal((stack.outputs["secretData"] as Properties)["PATH"], "true");
    });

    it("reads the credentials of Azure and GCS [OS2-001]", async () => {
      const grant = async (protocol: string, field: number, info: Buffer, credentials: Buffer) => {
        beginRun();
        const granted = message([1, "v2.photos"], [2, message([field, info])]);
        respond(paths.grant, message([2, granted], [3, message([field, credentials])]));
        const { outputs } = await accesses.create(access({ protocol }));
        assert.equal(
          v2.DriverGrantBucketAccessRequest.decode(vendor.bodies(paths.grant).at(-1) ?? Buffer.of()).protocol
            ?.type,
          field,
        );
        return (outputs["granted"] as Properties)["secrets"];
      };
      assert.deepEqual(
        await grant("Azure", 2, message([1, "acme"]), message([1, "sig=token"], [2, "2099-01-01T00:00:00Z"])),
        {
          accessToken: "sig=token",
          expiryTs: "2099-01-01T00:00:00Z",
          storageAccount: "acme",
        },
      );
      assert.deepEqual(
        await grant(
          "GCS",
          3,
          message([1, "acme"], [2, "photos"]),
          message([1, "GOOG1ID"], [2, "hmac-secret"]),
        ),
        {
          accessId: "GOOG1ID",
          accessSecret: "hmac-secret",
          projectId: "acme",
          bucketName: "photos",
        },
      );
    });

    it("is revoked if the driver has granted other buckets than the requested one [OS2-009]", async () => {
      const credentials = { s3: { accessKeyId: "VENDORKEY", accessSecretKey: "a-secret-key" } };
      for (const ids of [[], ["v2.other"], ["v2.photos", "v2.other"]]) {
        respond(
          paths.grant,
          encoded(v2.DriverGrantBucketAccessResponse, {
            buckets: ids.map((bucketId) => ({ bucketId })),
            credentials,
          }),
        );
        await assert.rejects(
          accesses.create(access()),
          errorWith("UnusableCredentials", "exactly the bucket v2.photos", "was revoked"),
        );
      }
      assert.equal(vendor.bodies(paths.revoke).length, 3);
    });

    it("keeps its key and bucket info out of the trace and of later errors [OS2-011]", async () => {
      process.env["PULUMI_COSI_TRACE"] = "1";
      respond(paths.revoke, { code: status.PERMISSION_DENIED, message: "denied for secret/of+VENDORKEY1" });
      const lines = await printed(async () => {
        const { outputs } = await accesses.create(access());
        beginRun();
        await assert.rejects(accesses.delete(outputs), errorWith("DriverCallFailed", "denied for [secret]"));
      });
      assert.match(
        lines.join("\n"),
        /DriverGrantBucketAccess OK .*"bucketInfo":"\[secret\]".*"s3":"\[secret\]"/,
      );
      assert.doesNotMatch(lines.join("\n"), /VENDORKEY|eu-1/);
    });
  });

  describe("the check for an untagged dialect [OS2-012]", () => {
    const untagged = () => {
      respond(paths.accountId, { code: status.UNIMPLEMENTED, message: "unknown method" });
    };
    const stop = leavesNoEntry(errorWith("WrongDriver", "untagged draft", "v0.3.0-rc1"));

    it("is one complete request, before the first of several creates", async () => {
      await Promise.all(["a", "b"].map((logicalName) => buckets.create(bucket({ logicalName }))));
      assert.equal(vendor.rpcs()[0], "v2 GenerateBucketAccessId");
      const requests = vendor
        .bodies(paths.accountId)
        .map((body) => v2.DriverGenerateBucketAccessIdRequest.decode(body));
      assert.deepEqual(
        requests.map(({ buckets: { length }, protocol }) => [length, protocol?.type]),
        [[1, 1]],
      );
    });

    it("names no bucket, and is skipped for a contract without dialects", async () => {
      const calls: string[] = [];
      const createBucket = () => Promise.resolve(calls.push("create"));
      const checkDialect = ({ bucket: name }: CallTarget) => Promise.resolve(calls.push(`check "${name}"`));
      const target = { driverName: "vendor", bucket: "photos", subject: "bucket photos" };
      for (const client of [{ createBucket }, { createBucket, checkDialect }])
        await withDialectCheck(client as unknown as DriverClient).createBucket(
          { name: "photos", parameters: {} },
          target,
        );
      assert.deepEqual(calls, ["create", 'check ""', "create"]);
    });

    it("stops a create and a grant before they reach the store [CASE-C33]", async () => {
      untagged();
      await assert.rejects(buckets.create(bucket()), stop);
      await assert.rejects(accesses.create(access()), stop);
      assert.deepEqual(vendor.rpcs(), ["v2 GenerateBucketAccessId", "v2 GenerateBucketAccessId"]);
    });

    it("passes if the driver rejects the request in another way", async () => {
      for (const code of [status.INVALID_ARGUMENT, status.NOT_FOUND, status.INTERNAL]) {
        beginRun();
        respond(paths.accountId, { code });
        await buckets.create(bucket({ name: `photos-${code}` }));
      }
      assert.equal(vendor.buckets.size, 3);
    });

    it("creates nothing without a response, and asks again for the next bucket", async () => {
      for (const code of [status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.CANCELLED]) {
        respond(paths.accountId, { code });
        await assert.rejects(buckets.create(bucket()), leavesNoEntry(errorWith("DriverCallFailed")));
      }
      untagged();
      await assert.rejects(buckets.create(bucket()), stop);
      assert.equal(vendor.buckets.size, 0);
    });

    it("does not count a check that it could not send", async () => {
      const settings = { driver: { ...driver(), connectTimeoutSeconds: 1 } };
      respond(paths.getInfo, { code: status.PERMISSION_DENIED });
      await assert.rejects(buckets.create(bucket(settings)), errorWith("DriverCallFailed"));
      untagged();
      await assert.rejects(buckets.create(bucket(settings)), stop);
    });

    it("never stops a delete or a revoke, even of a bucket whose create is unconfirmed", async () => {
      const { outputs } = await buckets.create(bucket({ name: "photos" }));
      const key = await accesses.create(access());
      respond(paths.create, { code: status.UNAVAILABLE });
      const { properties } = await failedResource(
        buckets.create(bucket({ logicalName: "lost", name: "lost" })),
      );
      vendor.buckets.add("v2.lost");
      untagged();
      beginRun();
      await accesses.delete(key.outputs);
      for (const state of [outputs, properties]) await buckets.delete(state);
      assert.deepEqual([vendor.buckets.size, vendor.accounts.size], [0, 0]);
    });
  });
});
