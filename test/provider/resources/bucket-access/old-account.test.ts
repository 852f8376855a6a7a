import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { answers, s3Secrets } from "../../../support/cosi-v1alpha1";
import { errorWith } from "../../../support/errors";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import { bucketAccessProvider as accessProvider } from "../../../support/providers";

const down = { code: status.UNAVAILABLE, message: "down" };

describe("the old account in a rotation", () => {
  const access = new Lifecycle(accessProvider);
  let driver: StoringDriver;
  let old: Properties;

  const inputs = (trigger: number, changes: Properties = {}): Properties => ({
    driver: driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0.2 }),
    logicalName: "photos-rw",
    bucketName: "photos-1",
    bucketId: "b1",
    rotation: { trigger },
    ...changes,
  });

  beforeEach(async () => {
    beginRun();
    driver = await new StoringDriver().start();
    old = (await access.create(inputs(1))).outputs;
    driver.forget();
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  /** Starts the next run, up to the engine's planning decision. */
  const nextRun = async (state: Properties, news: Properties) => {
    beginRun();
    return access.diff(state, (await access.check(state, news)).inputs);
  };
  /** A rotation whose grant has no known outcome. */
  const failedRotation = async (): Promise<Properties> => {
    const back = driver.on("received", () => Promise.resolve(down));
    await nextRun(old, inputs(2));
    const failed = wire((await failedResource(access.create(inputs(2)))).properties);
    back();
    return failed;
  };
  const live = () => [...driver.accounts.keys()];

  describe("while its replacement is not granted, as with --continue-on-error", () => {
    const stays = new RegExp("RotationIncomplete.*-r1-.*pulumi up");

    it("is not revoked until an up completes the grant", async () => {
      const failed = await failedRotation();
      await assert.rejects(access.delete(old), stays);
      assert.deepEqual(live(), [old["accountId"]]);

      await nextRun(failed, inputs(2));
      const created = await access.update(failed, inputs(2));
      await access.delete(old);
      assert.deepEqual(live(), [created["accountId"]]);
    });

    it("is not revoked by a later up that fails before or during the grant", async () => {
      const failed = await failedRotation();
      await nextRun(failed, inputs(2));
      await assert.rejects(access.delete(old), stays);
      const back = driver.on("received", () => Promise.resolve(down));
      await failedResource(access.update(failed, inputs(2)));
      back();
      await assert.rejects(access.delete(old), stays);
      assert.deepEqual(live(), [old["accountId"]]);
    });

    it("is revoked by destroy, with or without a refresh", async () => {
      const failed = await failedRotation();
      beginRun();
      await access.diff((await access.read(failed)).outputs, failed);
      await access.delete(old);
      await access.delete(failed);
      assert.deepEqual(live(), []);
    });

    it("is revoked if its access is removed or another change deletes it first", async () => {
      beginRun();
      await access.delete(old);
      assert.deepEqual(live(), []);
      beginRun();
      old = (await access.create(inputs(1))).outputs;
      const changed = inputs(1, { parameters: { accessMode: "ro" } });
      assert.deepEqual((await nextRun(old, changed)).replaces, ["parameters"]);
      await access.delete(old);
      assert.deepEqual(live(), []);
    });
  });

  describe("with a driver that gives all accounts the same credentials", () => {
    const credentials = { ...s3Secrets(), accessKeyID: "AKSHARED", accessSecretKey: "shared-secret" };
    let stopSharing: () => void;
    beforeEach(async () => {
      stopSharing = driver.on("done", ({ rpc, request }) =>
        Promise.resolve(rpc === "grant" ? answers.granted(request.name, credentials) : undefined),
      );
      beginRun();
      old = (await access.create(inputs(1, { logicalName: "shared" }))).outputs;
      driver.forget();
    });
    const shared = (trigger: number) => inputs(trigger, { logicalName: "shared" });

    it("fails the grant of a new trigger, and revokes nothing", async () => {
      await nextRun(old, shared(2));
      await assert.rejects(access.create(shared(2)), errorWith("KeyStillValid", "-r1-", "was not revoked"));
      assert.deepEqual(driver.rpcs(), ["grant"]);
      assert.deepEqual(await nextRun(old, shared(1)), { changes: false, replaces: [] });
    });

    describe("after the grant of a new trigger has timed out", () => {
      const timedOut = async (state: Properties, news: Properties) => {
        const back = driver.on("received", () => Promise.resolve(down));
        const { replaces = [] } = await nextRun(state, news);
        const attempt = replaces.length > 0 ? access.create(news) : access.update(state, news);
        const failed = wire((await failedResource(attempt)).properties);
        back();
        driver.forget();
        return failed;
      };

      it("fails each retry and a further trigger, and stores no old secret", async () => {
        let failed = await timedOut(await timedOut(old, shared(2)), shared(2));
        failed = (await access.read(failed)).outputs;
        assert.ok(!JSON.stringify(failed).includes(credentials.accessSecretKey));
        for (let retry = 0; retry < 2; retry++) {
          await nextRun(failed, shared(2));
          const error = await failedResource(access.update(failed, shared(2)));
          errorWith("KeyStillValid", "was not revoked", "revert")(error);
          await assert.rejects(access.delete(old), errorWith("RotationIncomplete"));
          failed = wire(error.properties);
        }
        await nextRun(failed, shared(3));
        await assert.rejects(access.create(shared(3)), errorWith("KeyStillValid"));
        assert.ok(!driver.rpcs().includes("revoke"));
      });

      it("passes a revert, which revokes no account that has the key", async () => {
        const failed = await timedOut(old, shared(2));
        await nextRun(failed, shared(1));
        await access.create(shared(1));
        const lines = await printed(() => Promise.all([access.delete(failed), access.delete(old)]));
        assert.match(lines.join(), /same credentials.*-r1-\w+ was retained/);
        assert.ok(!driver.rpcs().includes("revoke"));
      });

      it("passes the removal of a first trigger as its error advises", async () => {
        beginRun();
        const untriggered = { ...shared(0), rotation: undefined };
        const failed = await timedOut((await access.create(untriggered)).outputs, shared(1));
        await nextRun(failed, untriggered);
        await assert.rejects(access.update(failed, untriggered), errorWith("KeyStillValid", "rotation: {}"));
        const advised = { ...untriggered, rotation: {} };
        await nextRun(failed, advised);
        await access.update(failed, advised);
      });

      it("revokes the old account once the driver has another key, and forgets its key", async () => {
        const failed = await timedOut(old, shared(2));
        stopSharing();
        await nextRun(failed, shared(2));
        assert.equal((await access.update(failed, shared(2)))["__keyNotes"], undefined);
        await access.delete(old);
        assert.deepEqual(driver.rpcs(), ["grant", "revoke"]);
      });
    });

    it("is kept with a warning after another change, since revoking could invalidate active keys", async () => {
      const changed = { ...shared(1), parameters: { tier: "fast" } };
      await nextRun(old, changed);
      const created = (await access.create(changed)).outputs;
      const lines = await printed(() => access.delete(old));
      assert.deepEqual(driver.rpcs(), ["grant"]);
      assert.match(
        lines.join("\n"),
        /^warning: access shared-\w+: .*same credentials.*nothing was rotated.*Delete it/m,
      );
      assert.ok(!lines.join("\n").includes("AKSHARED"));

      // Nor by the next run, if this one was killed before saving the state.
      await nextRun(created, changed);
      await printed(() => access.delete(old));
      assert.deepEqual(driver.rpcs(), ["grant"]);
    });

    it("is revoked by a destroy", async () => {
      beginRun();
      await access.delete(old);
      assert.deepEqual(driver.rpcs(), ["revoke"]);
    });
  });

  describe("whose revoke returns NOT_FOUND", () => {
    const gone = { code: status.NOT_FOUND, message: "no such user" };
    const rotated = async (): Promise<Properties> => {
      await nextRun(old, inputs(2));
      return (await access.create(inputs(2))).outputs;
    };

    it("counts as revoked only once the program sets revokeNotFound: ignore, although the state does not", async () => {
      const created = await rotated();
      driver.reject("revoke", gone);
      await assert.rejects(
        access.delete(old),
        errorWith("RevokeNotFound", 'revokeNotFound to "ignore"', "PULUMI_COSI_REVOKE_NOT_FOUND=ignore"),
      );
      await nextRun(created, inputs(2, { revokeNotFound: "ignore" }));
      driver.reject("revoke", gone);
      const lines = await printed(() => access.delete(old));
      assert.match(lines.join("\n"), /NOT_FOUND.*ignored/);
    });

    it("fails again once the program removes the option, although the state has it", async () => {
      const created = await rotated();
      await nextRun(created, inputs(2));
      driver.reject("revoke", gone);
      await assert.rejects(
        access.delete({ ...old, revokeNotFound: "ignore" }),
        errorWith("RevokeNotFound", "no such user"),
      );
    });

    it("gets an error that suggests only the environment variable if its access was removed from the program", async () => {
      beginRun();
      await access.check({}, inputs(1, { logicalName: "another" }));
      driver.reject("revoke", gone);
      await assert.rejects(
        access.delete(old),
        errorWith("RevokeNotFound", "is gone, set PULUMI_COSI_REVOKE_NOT_FOUND=ignore"),
      );
    });
  });
});
