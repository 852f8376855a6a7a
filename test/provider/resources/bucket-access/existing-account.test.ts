import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import * as pulumi from "@pulumi/pulumi";
import { s3Variables } from "../../../../provider/driver/s3-settings";
import { runStatus } from "../../../support/cli/status";
import { answers, alwaysOkDriver, paths, s3Secrets } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { startSmallStoreDriver } from "../../../support/stores/small-store-driver";
import { bucketAccessProvider as accessProvider } from "../../../support/providers";

const unknown = pulumi.runtime.unknownValue;
const existingAccount = {
  accountId: "made-by-hand",
  accessKeyId: "AKIAEXISTING",
  accessSecretKey: "secret-of-the-existing-account",
};

describe("an access with an existing account", () => {
  const access = new Lifecycle(accessProvider);
  let driver: FakeDriver;
  let inputs: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkDriver().start();
    const reference = driverReference(driver.endpoint);
    inputs = (changes = {}) => ({
      driver: reference,
      logicalName: "photos-rw",
      bucketName: "photos-1",
      bucketId: "b1",
      existingAccount,
      ...changes,
    });
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  it("strips the line ends of a new key, and only warns of those of a stored one", async () => {
    const withLineEnds = { ...existingAccount, accessSecretKey: `${existingAccount.accessSecretKey}\n` };
    const program = inputs({ existingAccount: withLineEnds });
    const { outputs } = await access.create(program);
    assert.equal(outputs["accessSecretKey"], existingAccount.accessSecretKey);
    const recheck = async (stored: Properties) => {
      beginRun();
      let checked: Properties = {};
      const lines = await printed(async () => ({ inputs: checked } = await access.check(stored, program)));
      return [checked["existingAccount"], lines.join().includes("line break")];
    };
    const stored = (await access.check({}, program)).inputs;
    assert.deepEqual(await recheck(stored), [existingAccount, false]);
    assert.deepEqual(await recheck({ ...stored, existingAccount: withLineEnds }), [withLineEnds, true]);
  });

  it("keeps the line ends of free-form credentials", async () => {
    const free = { accountId: "reader", credentials: { postgres: { caBundle: "PEM\n" } } };
    assert.deepEqual(
      (await access.check({}, inputs({ existingAccount: free }))).inputs["existingAccount"],
      free,
    );
  });

  it("is required in the preview of the s3 backend, which issues no keys", async () => {
    const failuresOf = async (settings: object, changes: Properties) => {
      beginRun();
      const plain = {
        seed: "seed",
        contract: "cosi.v1alpha1",
        driverName: "s3.pulumi-cosi.dev",
        ...settings,
      };
      return (await access.check({}, inputs({ driver: plain, ...changes }))).failures.join();
    };
    for (const settings of [
      { s3: { backend: "s3", endpoint: "https://s3.example.org", credentialsFromEnv: "STORE" } },
      { command: ["cosi-driver-s3"], environment: { S3_DRIVER_BACKEND: "s3" } },
    ]) {
      assert.equal(await failuresOf(settings, {}), "");
      assert.equal(await failuresOf(settings, { existingAccount: unknown }), "");
      const newKey = await failuresOf(settings, { existingAccount: undefined });
      assert.match(newKey, /UnsupportedFeature.*pass it as existingAccount/);
      assert.equal(await failuresOf(settings, { rotation: { waitSeconds: 600 } }), "");
      for (const [name, value] of Object.entries({
        everyDays: 30,
        trigger: 1,
        overlapHours: 1,
        whenInUse: "keep",
      })) {
        const rotation = { [name]: value, waitSeconds: 600 };
        assert.ok((await failuresOf(settings, { rotation })).includes(`Remove rotation.${name}. `), name);
      }
    }
  });

  it("gets the address of the store from the bundled driver, and keeps it while that is down [DATA-014]", async () => {
    const bundled = await startSmallStoreDriver();
    const reference = { ...bundled.reference, retryBudgetSeconds: 1 };
    const nextRun = () => {
      beginRun();
      ctx.drivers.learn(reference.seed, { servesExtension: true });
    };
    nextRun();
    const addressOf = ({ endpoint, region }: Properties) => [endpoint, region];
    let outputs: Properties;
    try {
      ({ outputs } = await access.create(inputs({ driver: reference })));
      nextRun();
      const own = { driver: reference, defaultEndpoint: "https://own.example.org" };
      const declared = await access.update(outputs, inputs(own));
      assert.deepEqual(addressOf(declared), ["https://own.example.org", "eu-test-1"]);
    } finally {
      await bundled.stop();
    }
    assert.match(addressOf(outputs).join(), /^http:\/\/127\.0\.0\.1:\d+,eu-test-1$/);
    nextRun();
    const warnings = await printed(async () => {
      const renewed = { driver: reference, existingAccount: { ...existingAccount, accessSecretKey: "new" } };
      assert.deepEqual(addressOf(await access.update(outputs, inputs(renewed))), addressOf(outputs));
    });
    assert.match(warnings.join(), /did not report the address/);
  });

  it("is tried at the Driver's address, or else at its endpoint, and is unchecked if that does not respond", async () => {
    const requests: string[] = [];
    const server = createServer((socket) => {
      socket.once("data", (request) => {
        requests.push(String(request).split("/")[1] ?? "");
        socket.destroy();
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { outputs } = await access.create(inputs({ defaultEndpoint: `${address}/state` }));
    async function tryWith(environment: object) {
      beginRun();
      const stored = { ...outputs, driver: { ...driverReference(driver.endpoint), environment } };
      const urn = "urn:pulumi:dev::shop::pulumi-nodejs:dynamic/cosi:BucketAccess::photos-rw";
      const { code, out } = await runStatus([{ urn, outputs: stored }]);
      assert.match(out, /Failed to check key:/);
      return [code, ...requests.splice(0)];
    }
    try {
      assert.deepEqual(await tryWith({}), [3, "state"]);
      assert.deepEqual(await tryWith({ [s3Variables.endpoint]: `${address}/driver` }), [3, "driver"]);
    } finally {
      server.close();
    }
  });

  it("warns that waitForPods finds no Pods of a core access", async () => {
    const program = inputs({ existingAccount: { ...existingAccount, waitForPods: true } });
    const warnings = await printed(() => access.check({}, program));
    assertCode(warnings.join(), "PodsUnchecked", "AppBucketAccess");
  });

  it("replaces a key with waitForPods before it deletes the old entry, also under a fixed name", async () => {
    const program = (key: unknown) => inputs({ name: "fixed", existingAccount: key, waitForPods: true });
    let outputs: Properties = {};
    await printed(async () => ({ outputs } = await access.create(program(existingAccount))));
    for (const key of [unknown, { ...existingAccount, accessSecretKey: "another-secret" }]) {
      beginRun();
      const diff = await access.diff(outputs, (await access.check(outputs, program(key))).inputs);
      assert.deepEqual(diff, { changes: true, replaces: ["existingAccount"], deleteBeforeReplace: false });
    }
  });

  it("accepts secretAccessKey as another name for accessSecretKey, but not both", async () => {
    const { accessSecretKey: secretAccessKey, ...others } = existingAccount;
    const renamed = inputs({ existingAccount: { ...others, secretAccessKey } });
    const { outputs } = await access.create(renamed);
    assert.equal(outputs["accessSecretKey"], secretAccessKey);
    assert.deepEqual(outputs["existingAccount"], existingAccount);
    for (const program of [renamed, inputs()]) {
      beginRun();
      const news = (await access.check(outputs, program)).inputs;
      assert.deepEqual(await access.diff(outputs, news), { changes: false, replaces: [] });
    }
    beginRun();
    const both = await access.check({}, inputs({ existingAccount: { ...existingAccount, secretAccessKey } }));
    assert.match(both.failures.join(), /both secretAccessKey and accessSecretKey/);
    assert.ok(!both.failures.join().includes(secretAccessKey));
  });

  it("outputs its credentials as secrets and never calls the driver", async () => {
    const { outputs, raw } = await access.create(inputs());
    assert.equal(outputs["accountId"], "made-by-hand");
    assert.equal(outputs["accessKeyId"], "AKIAEXISTING");
    assert.equal(outputs["accessSecretKey"], existingAccount.accessSecretKey);
    const plain = JSON.stringify(raw, (_, value: unknown) =>
      typeof value === "object" &&
      value !== null &&
      Object.values(value).includes("1b47061264138c4ac30d75fd1eb44270")
        ? "[secret]"
        : value,
    );
    assert.ok(!plain.includes(existingAccount.accessSecretKey), "every place of the secret is marked");
    beginRun();
    const news = (await access.check(outputs, inputs())).inputs;
    assert.deepEqual(await access.diff(outputs, news), { changes: false, replaces: [] });
    const renewed = { ...existingAccount, accessSecretKey: "renewed-by-hand" };
    const updated = await access.update(outputs, inputs({ existingAccount: renewed }));
    assert.equal(updated["accessSecretKey"], "renewed-by-hand");
    assert.notEqual(updated["checksum"], outputs["checksum"]);
    beginRun();
    const warnings = await printed(() => access.delete(updated));
    assert.match(warnings.join(), /made-by-hand, and does not revoke it/);
    assert.deepEqual(driver.calls, []);
  });

  it("rotates to a driver-issued account without revoking the existing one", async () => {
    const old = (await access.create(inputs({ rotation: { trigger: 1 } }))).outputs;
    beginRun();
    const rotated = inputs({ rotation: { trigger: 2 } });
    const diff = await access.diff(old, (await access.check(old, rotated)).inputs);
    assert.deepEqual(diff, { changes: true, replaces: ["rotation"], deleteBeforeReplace: false });
    const { outputs } = await access.create(rotated);
    assert.notEqual(outputs["accountId"], "made-by-hand");
    await printed(() => access.delete(old));
    assert.deepEqual(driver.paths(), ["DriverGetInfo", "DriverGrantBucketAccess"]);
    beginRun();
    await access.delete(outputs);
    assert.ok(driver.paths().includes("DriverRevokeBucketAccess"));
  });

  describe("after rotating to a driver-issued account", () => {
    const grants = (): number => driver.bodies("DriverGrantBucketAccess").length;
    let rotated: Properties;

    beforeEach(async () => {
      const old = (await access.create(inputs({ rotation: { trigger: 1 } }))).outputs;
      beginRun();
      const news = inputs({ rotation: { trigger: 2 } });
      await access.diff(old, (await access.check(old, news)).inputs);
      rotated = (await access.create(news)).outputs;
      await printed(() => access.delete(old));
      assert.equal(grants(), 1);
      beginRun();
    });

    /** Simulates the engine's diff of the bucket's dependents, which uses the stored inputs. */
    const askedWithBucket = async (olds: Properties) => {
      const { replaces } = await access.diff(olds, { ...olds, bucketName: unknown, bucketId: unknown });
      assert.deepEqual(replaces, ["bucketName"]);
    };
    const ofNewBucket = { bucketName: "photos-2", bucketId: "b2" };

    for (const [what, rotation] of [
      ["with the same trigger", { trigger: 2 }],
      ["without a rotation any more", undefined],
    ] as const) {
      it(`does not revert when replaced with its bucket, ${what}`, async () => {
        await askedWithBucket(rotated);
        await access.delete(rotated);
        const { outputs } = await access.create(inputs({ ...ofNewBucket, rotation }));
        assert.notEqual(outputs["accountId"], "made-by-hand");
        assert.equal((outputs["rotation"] as Properties)["generation"], 1);
        assert.equal(grants(), 2);
      });

      it(`does not revert when replaced by diff or --replace, ${what}`, async () => {
        for (const [changes, isAsked] of [
          [{ parameters: { mode: "ro" } }, true],
          [{}, false],
        ] as const) {
          beginRun();
          const news = inputs({ rotation, ...changes });
          const { inputs: checked } = await access.check(rotated, news);
          if (isAsked) assert.deepEqual((await access.diff(rotated, checked)).replaces, ["parameters"]);
          const { inputs: again } = await access.check({}, news);
          assert.equal((again["rotation"] as Properties)["generation"], 1);
        }
      });
    }

    it("rotates again if the trigger and the bucket both change", async () => {
      await askedWithBucket(rotated);
      const { inputs: news } = await access.check({}, inputs({ ...ofNewBucket, rotation: { trigger: 3 } }));
      assert.equal((news["rotation"] as Properties)["generation"], 2);
    });

    it("rotates if its first trigger is set together with a new bucket", async () => {
      const { outputs } = await access.create(inputs({ logicalName: "other" }));
      beginRun();
      await askedWithBucket(outputs);
      const news = inputs({ logicalName: "other", ...ofNewBucket, rotation: { trigger: 1 } });
      assert.notEqual((await access.create(news)).outputs["accountId"], "made-by-hand");
    });

    it("does not affect another access that uses the existing account", async () => {
      await askedWithBucket(rotated);
      const { outputs } = await access.create(inputs({ logicalName: "other", rotation: { trigger: 1 } }));
      assert.equal(outputs["accountId"], "made-by-hand");
    });
  });

  describe("that the driver granted to it before", () => {
    beforeEach(() => {
      driver.on(paths.grant, (_, earlier) =>
        answers.granted(`account-${earlier}`, { ...s3Secrets(), accessKeyID: `AK-${earlier}` }),
      );
    });

    const revokes = (): number => driver.bodies("DriverRevokeBucketAccess").length;
    const granted = async (changes: Properties = {}): Promise<Properties> =>
      (await access.create(inputs({ existingAccount: undefined, ...changes }))).outputs;
    const taken = ({ accountId }: Properties): Properties => ({
      existingAccount: { ...existingAccount, accountId },
    });

    it("keeps the account working", async () => {
      const olds = await granted();
      beginRun();
      const news = inputs(taken(olds));
      const { inputs: checked } = await access.check(olds, news);
      assert.deepEqual((await access.diff(olds, checked)).replaces, ["existingAccount"]);
      await access.check({}, news);
      await printed(() => access.delete(olds));
      const { outputs } = await access.create(news);
      beginRun();
      await printed(() => access.delete(outputs));
      assert.equal(revokes(), 0);
    });

    it("does not revoke the account when rotating in the same update", async () => {
      const olds = await granted({ rotation: { trigger: 1 } });
      beginRun();
      const news = inputs({ ...taken(olds), rotation: { trigger: 2 } });
      const { inputs: checked } = await access.check(olds, news);
      assert.deepEqual((await access.diff(olds, checked)).replaces, ["rotation"]);
      await access.check({}, news);
      await access.create(news);
      await printed(() => access.delete(olds));
      assert.equal(revokes(), 0);
    });

    it("does not revoke an account that came from a rotation", async () => {
      const first = await granted({ rotation: { trigger: 1 } });
      beginRun();
      const rotating = inputs({ existingAccount: undefined, rotation: { trigger: 2 } });
      await access.diff(first, (await access.check(first, rotating)).inputs);
      const second = (await access.create(rotating)).outputs;
      beginRun();
      const updated = await access.update(second, { ...rotating, ...taken(second) });
      beginRun();
      await printed(() => access.delete(updated));
      assert.equal(revokes(), 0);
    });
  });

  it("does not block the revoke of another access's account with the same name", async () => {
    const old = (await access.create(inputs({ existingAccount: undefined, name: "app" }))).outputs;
    beginRun();
    await access.check({}, inputs({ logicalName: "taking", name: "app" }));
    const news = inputs({ existingAccount: undefined, name: "app-2" });
    await access.diff(old, (await access.check(old, news)).inputs);
    await access.delete(old);
    assert.equal(driver.bodies("DriverRevokeBucketAccess").length, 1);
  });

  it("is replaced when the existing account is changed or removed", async () => {
    const { outputs } = await access.create(inputs());
    for (const other of [{ ...existingAccount, accountId: "another" }, undefined]) {
      beginRun();
      const news = (await access.check(outputs, inputs({ existingAccount: other }))).inputs;
      const { replaces } = await access.diff(outputs, news);
      assert.deepEqual(replaces, ["existingAccount"]);
    }
    for (const other of [unknown, { ...existingAccount, accountId: unknown }]) {
      const { inputs: news, failures } = await access.check(outputs, inputs({ existingAccount: other }));
      assert.deepEqual(failures, []);
      assert.deepEqual((await access.diff(outputs, news)).replaces, []);
    }
  });

  it("rejects a missing ID, missing or mixed keys and a wrong protocol in the preview, without exposing keys", async () => {
    const { accountId, accessKeyId, accessSecretKey } = existingAccount;
    const wrong: [Properties, RegExp][] = [
      [{ existingAccount: { ...existingAccount, accountId: "" } }, /empty accountId/],
      [
        { existingAccount: { accountId, accessKeyId } },
        /needs either .*accessKeyId.*secretAccessKey.*accessToken/,
      ],
      [{ existingAccount: { ...existingAccount, accessToken: "sv=1" } }, /needs either/],
      [{ existingAccount: { accountId } }, /needs either/],
      [{ protocol: "Azure" }, /S3 .* "Azure"/],
      [{ authenticationType: "IAM" }, /authenticationType IAM/],
    ];
    for (const [changes, reason] of wrong) {
      const failures = (await access.check({}, inputs(changes))).failures.join();
      assertCode(failures, "InvalidArgument", reason);
      assert.ok(!failures.includes(accessSecretKey));
    }
  });

  it("accepts an Azure token", async () => {
    const token = { accountId: "sas-1", accessToken: "sv=2024&sig=abc" };
    const { outputs } = await access.create(inputs({ existingAccount: token }));
    assert.equal(outputs["accessToken"], token.accessToken);
    assert.equal(outputs["accessKeyId"], null);
  });
});
