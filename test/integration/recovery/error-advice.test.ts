import assert from "node:assert/strict";
import { directFetch } from "../../../tools/local/direct-fetch";
import { AppStack } from "../../support/recovery/advice/app-stack";
import { bucket, database, type Kind, type Server } from "../../support/recovery/advice/servers";
import { assertCode } from "../../support/errors";
import { borrowCluster } from "../../support/kubernetes/borrowed-cluster";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { TestCluster } from "../../support/sequences/stores/test-cluster";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const deleted = { deletionPolicy: "Delete" };
const retained = { deletionPolicy: "Retain" };
const unprotected = { protectData: false };
const destroy = { command: "destroy" } as const;
const refresh = { refresh: true };
const shortTimeouts = { driver: { retryBudgetSeconds: 1 } };
const replaceCommand = /pulumi up --replace '?(urn:[^'`]+)/;

describe("following an error's advice, with a simulated engine", function () {
  this.timeout(180_000);
  const stops: (() => Promise<void>)[] = [];
  let executor: Executor, cluster: TestCluster, server: Server, app: AppStack, other: AppStack;
  let rebuiltCluster: TestCluster | undefined;

  async function startCluster(): Promise<TestCluster> {
    const started = await TestCluster.start();
    stops.unshift(() => started.issuer.plane.stop());
    return started;
  }

  async function startServer(kind: Kind): Promise<Server> {
    const started = await kind.start();
    stops.unshift(() => started.stop());
    return started;
  }

  before(async () => {
    const loan = await borrowCluster();
    ({ cluster } = loan);
    stops.unshift(loan.release);
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  function commonErrors(kind: Kind): void {
    const { purged, replacing, existingId } = kind;
    before(async function () {
      server = await skipIfUnavailable(this, kind.type, startServer(kind));
    });
    beforeEach(async () => {
      await cluster.clear();
      for (const id of await server.ids()) await server.delete(id);
      for (const account of await server.accounts()) await server.deleteAccount(account);
      const stack = async (name: string) =>
        new AppStack(kind, await executor.createStack(name), name, server, cluster);
      [app, other] = [await stack("staging"), await stack("production")];
    });

    it("DataProtected: retains the replaced data, which can then be adopted", async () => {
      const id = await app.deploy(purged);
      await app.fails(
        { ...purged, ...replacing },
        "DataProtected",
        /"Retain" and run pulumi up before this change/,
      );
      await app.up({ ...purged, ...retained });
      await app.leaveData({ ...purged, ...retained, ...replacing });
      await app.assertApplication("is empty");
      await app.up({ [existingId]: id });
      await app.assertApplication("has its data");
    });

    it("DataProtected: deletes the replaced data with protectData: false", async () => {
      await app.deploy(purged);
      await app.fails({ ...purged, ...replacing }, "DataProtected", /set protectData to false/);
      await app.up({ ...purged, ...unprotected });
      await app.assertApplication("has its data");
      await app.up({ ...purged, ...unprotected, ...replacing });
      await app.assertApplication("is empty");
      assert.deepEqual(await server.ids(), [await app.id()]);
    });

    for (const [goal, aliases, expected] of [
      ["returns to the data", ["a", "c"], "has its data"],
      ["deletes the data", [], "is empty"],
    ] as const) {
      it(`DataProtected: ${goal} after a reverted rename`, async () => {
        await app.deploy(purged, { name: "a" });
        await app.up(purged, { name: "b", aliases: ["a"] });
        await app.up(purged, { name: "c", aliases: ["b"] });
        await app.fails(
          purged,
          "DataProtected",
          /add aliases: \[{ name: "c" }\].*remove the existing aliases/,
          { name: "b", aliases: ["a"] },
        );
        await app.up(purged, { name: "b", aliases });
        await app.assertApplication(expected);
        assert.deepEqual(await server.ids(), [await app.id()]);
      });
    }

    it("DataProtected: keeps the Secret and the key of named data after a reverted rename", async () => {
      const named = { [kind.nameInput]: "named" };
      await app.deploy(named, { name: "a" });
      const secrets = await cluster.secrets();
      await app.up(named, { name: "b", aliases: ["a"] });
      await app.up(named, { name: "c", aliases: ["b"] });
      await app.fails(named, "DataProtected", /add aliases: \[{ name: "c" }\]/, {
        name: "b",
        aliases: ["a"],
      });
      await app.up(named, { name: "b", aliases: ["a", "c"] });
      await app.assertApplication("has its data");
      assert.deepEqual(await cluster.secrets(), secrets);
    });

    describe("DriverCallFailed for data that is not empty", () => {
      const { purging } = kind;
      const cause = String.raw`\] ${kind.noun} "\S+" (?:is not empty|holds tables)[^;]*\. `;
      const steps = `To keep the data, set deletionPolicy to "Retain". To delete the data, set ${purging.input} to true. Apply that with pulumi up,`;
      /** The whole message, if it has this advice and none of these words. */
      const advice = (text: string, absent: string) => new RegExp(`(?![^]*(?:${absent}))${cause}${text}`);
      const ofOtherCases = "replace|refresh|rename|deployment ";
      const afterRemoval = advice(`Declare it again in the program. ${steps}`, ofOtherCases);
      const afterDestroy = advice(
        `If you removed it from the program, declare it again. ${steps}`,
        ofOtherCases,
      );
      const afterReplacement = advice(
        `A new ${kind.noun} has replaced it.*set deletionPolicy to "Retain" and run pulumi up. To delete the data, ${purging.byHand}`,
        "eclare it again|refresh|deployment ",
      );
      const replaced = { ...deleted, ...unprotected, ...replacing };
      const renamed = { name: "store", aliases: ["shop"] };

      it("is deleted after a removal, once it is declared again with the setting", async () => {
        await app.deploy(deleted);
        await app.fails(null, "DriverCallFailed", afterRemoval);
        await app.up({ ...deleted, ...purging.args });
        await app.assertApplication("has its data");
        await app.up(null);
        await app.assertRemoved();
      });

      it("is kept by a destroy after an update with Retain, which issues a new key", async () => {
        const id = await app.deploy(deleted);
        await app.fails(null, "DriverCallFailed", afterDestroy, destroy);
        await app.up(retained);
        await app.assertApplication("has its data");
        await app.up(null, destroy);
        await app.assertRemoved(id);
      });

      it("needs a refresh if only the state has the setting", async () => {
        const args = { ...deleted, ...purging.args };
        await app.deploy(args);
        const restore = app.engine.backUp();
        await app.up(deleted);
        await restore();
        await app.fails(null, "DriverCallFailed", /Apply that with pulumi up --refresh,/);
        await app.up(args, refresh);
        await app.up(null);
        await app.assertRemoved();
      });

      it("returns to its workload after a rename without an alias", async () => {
        const id = await app.deploy(deleted);
        await app.fails(
          deleted,
          "DriverCallFailed",
          /revert the rename, run pulumi up, and then rename it with/,
          {
            name: "store",
          },
        );
        await app.up(deleted);
        await app.up(deleted, { name: "store", aliases: ["shop"] });
        await app.assertApplication("has its data");
        assert.deepEqual(await server.ids(), [id]);
      });

      it("is kept after a replacement with Retain", async () => {
        const id = await app.deploy({ ...deleted, ...unprotected });
        await app.fails(replaced, "DriverCallFailed", afterReplacement);
        await app.up({ ...replaced, ...retained });
        await app.up({ [existingId]: id });
        await app.assertApplication("has its data");
      });

      it("gets no advice to edit the program if it was renamed before its replacement", async () => {
        const id = await app.deploy({ ...deleted, ...unprotected });
        await app.up({ ...deleted, ...unprotected }, renamed);
        const copy = advice(
          `A new ${kind.noun} has replaced it. To keep the data, copy it first`,
          "eclare it again|Retain",
        );
        // Only the first run matches the old entry with its successor.
        await app.fails(replaced, "DriverCallFailed", copy, renamed);
        await app.fails(replaced, "DriverCallFailed", copy, renamed);
        await server.empty(id);
        await app.up(replaced, renamed);
        assert.deepEqual(await server.ids(), [await app.id()]);
      });

      it("is deleted after a replacement, once it is emptied", async () => {
        const id = await app.deploy({ ...deleted, ...unprotected });
        await app.fails(replaced, "DriverCallFailed", afterReplacement);
        await kind.write(await app.secret());
        await server.empty(id);
        await app.up(replaced);
        await app.assertApplication("has its data");
        assert.deepEqual(await server.ids(), [await app.id()]);
      });
    });

    it("BucketMissing: starts empty with --replace", async () => {
      await server.delete(await app.deploy(purged));
      const replace = await app.fails(purged, "BucketMissing", replaceCommand, refresh);
      await app.up(purged, { replace });
      await app.assertApplication("is empty");
      await kind.write(await app.secret());
    });

    it("BucketMissing: uses the restored data, and can rotate its key", async () => {
      const restore = await server.lose(await app.deploy({}));
      await app.fails({}, "BucketMissing", /Restore it in the store/, refresh);
      await restore();
      await app.up({});
      await app.assertApplication("has its data");
      await app.up({ rotation: { trigger: "2" } });
      await app.assertApplication("has its data");
    });

    it("DriverCallFailed: starts empty after a rotation has found the data missing", async () => {
      await server.delete(await app.deploy({}));
      const rotated = { rotation: { trigger: "2" } };
      await app.fails(rotated, "DriverCallFailed", /--replace <URN of the (bucket|deployment|database)>/);
      await app.up(rotated, { replace: kind.dataUrn });
      await app.assertApplication("is empty");
    });

    it("RetainedAtStore: deletes the data that an older state could not", async () => {
      const id = await app.deploy(purged);
      const restore = app.engine.backUp();
      await app.up({ ...purged, ...retained });
      await restore();
      assertCode(await app.up(null), "RetainedAtStore", "protectData: false, then remove it");
      await app.assertRemoved(id);
      await app.up({ ...purged, ...unprotected });
      await app.assertApplication("has its data");
      await app.up(null);
      await app.assertRemoved();
    });

    it("GrantUnconfirmed: finishes a destroy after the account is deleted in the store and in the state", async () => {
      const id = await app.deploy({}, shortTimeouts);
      await app.up(null, shortTimeouts);
      const adopted = { [existingId]: id };
      await app.fails(adopted, "DriverCallFailed", /Grant/, {
        ...shortTimeouts,
        outage: { at: 1, losesReply: true },
      });
      const outage = { at: 1, losesReply: false };
      await app.fails(
        null,
        "GrantUnconfirmed",
        /delete the account in the store and run pulumi state delete/,
        { ...destroy, outage },
      );
      const [account = assert.fail("the grant has created no account")] = await server.accounts();
      await server.deleteAccount(account);
      app.engine.deleteFromState?.("Access::shop");
      await app.up(null, destroy);
      await app.assertRemoved(id);
      await app.up(adopted);
      await app.assertApplication("has its data");
    });

    it("UnconfirmedCreate: finishes a destroy after a clean-up in the store and in the state", async () => {
      await app.fails(deleted, "DriverCallFailed", /Create/, {
        ...shortTimeouts,
        outage: { at: 1, losesReply: true },
      });
      const outage = { at: 1, losesReply: false };
      await app.fails(null, "UnconfirmedCreate", /run pulumi state delete/, { ...destroy, outage });
      const [id = assert.fail("nothing was created")] = await server.ids();
      await server.delete(id);
      app.engine.deleteFromState?.(kind.dataUrn);
      await app.up(null, destroy);
      await app.assertRemoved();
    });

    it("WrongDriver: rotates again once the bundled driver has its name back", async () => {
      await app.deploy(purged);
      const environment = { S3_DRIVER_NAME: "new.example.com", POSTGRES_DRIVER_NAME: "new.example.com" };
      await app.fails(purged, "WrongDriver", /restore its name/, { driver: { environment } });
      await app.up({ ...purged, rotation: { trigger: "2" } });
      await app.assertApplication("has its data");
    });

    it("a revoke without a response: gets a working key with --replace", async () => {
      await app.deploy({}, shortTimeouts);
      const outage = { at: 1, losesReply: true };
      await app.fails(
        null,
        "DriverCallFailed",
        /--replace <URN of the access>` with PULUMI_COSI_POD_WAIT_SECONDS=0/,
        { ...destroy, outage },
      );
      assert.deepEqual(await server.accounts(), []);
      await app.up({}, { replace: "Access::shop", variables: { PULUMI_COSI_POD_WAIT_SECONDS: "0" } });
      await app.assertApplication("has its data");
    });

    it("ClusterChanged: writes the same Secret to the confirmed cluster", async () => {
      await app.deploy(purged);
      const before = await app.secret();
      app.cluster = rebuiltCluster ??= await startCluster();
      await rebuiltCluster.clear();
      const edited = { ...purged, secretLabels: { team: "web" } };
      const clusterUid = await app.fails(edited, "ClusterChanged", /clusterUid: "([^"]+)" on the component/);
      await app.up({ ...edited, clusterUid });
      assert.deepEqual(await app.secret(), before);
      await app.assertApplication("has its data");
    });

    it("WrongStore and StoreGone: starts afresh in an accepted store, and is destroyed without it", async () => {
      await app.deploy(purged, shortTimeouts);
      const before = await app.secret();
      app.server = await startServer(kind);
      const accepted = await app.fails(purged, "WrongStore", /PULUMI_COSI_ACCEPT_STORE=(\w+)/, {
        ...shortTimeouts,
        ...refresh,
      });
      const options = { ...shortTimeouts, variables: { PULUMI_COSI_ACCEPT_STORE: accepted } };
      const replace = await app.fails(purged, "BucketMissing", replaceCommand, options);
      assert.deepEqual(await app.secret(), before);
      assertCode(await app.up(purged, { ...options, replace }), "WrongStore", "Delete the account there");
      await app.assertApplication("is empty");

      await app.server.stop();
      const gone = await app.fails(null, "DriverCallFailed", /PULUMI_COSI_STORE_GONE=(\w+)/, destroy);
      assertCode(
        await app.up(null, { ...destroy, variables: { PULUMI_COSI_STORE_GONE: gone } }),
        "StoreGone",
      );
      assert.deepEqual([await app.engine.state(), (await cluster.secrets()).size], [[], 0]);
      assert.ok(await kind.hasData(before));
    });
  }

  describe("AppDatabase", () => {
    commonErrors(database);
  });

  describe("AppBucket", () => {
    commonErrors(bucket);
    const { purged, replacing } = bucket;
    const named = { bucketName: "photos" };
    const adopted = { existingBucketId: "photos" };

    it("BucketNameInUse: adopts the bucket instead of replacing it", async () => {
      await app.deploy(named);
      const parameters = { objectLock: "false" };
      const existingBucketId = await app.fails(
        { ...named, parameters },
        "BucketNameInUse",
        /existingBucketId "(\w+)"/,
      );
      await app.up({ existingBucketId, parameters });
      await app.assertApplication("has its data");
    });

    it("OtherOwner: starts again under another name, and leaves the other stack's bucket", async () => {
      await server.delete(await app.deploy({ ...purged, ...named }));
      await other.deploy({ ...purged, ...named });
      await app.fails(
        { ...purged, ...named, rotation: { trigger: "2" } },
        "OtherOwner",
        /Remove it from the program and run pulumi up/,
      );
      await app.up(null);
      await app.up({ ...purged, ...replacing });
      await app.assertApplication("is empty");
      await other.assertApplication("has its data");
    });

    it("OwnershipNotTaken: takes a bucket, which its previous owner then cannot delete", async () => {
      await other.deploy({ ...purged, ...named });
      const args = { ...adopted, ...deleted };
      await app.fails(args, "InvalidArgument", /To own it, set takeOwnershipFrom/);
      const owner = await app.fails(
        { ...args, takeOwnershipFrom: "none" },
        "OwnershipNotTaken",
        /\b([0-9a-f]{32})\b/,
      );
      await app.up({ ...args, takeOwnershipFrom: owner });
      await other.assertApplication("has its data");
      await other.up(null, destroy);
      await app.assertApplication("has its data");
    });

    // MinIO takes a new Deny statement only if it limits public access.
    const upload = { Principal: "*", Action: "s3:PutObject", Resource: "arn:aws:s3:::photos/uploads/*" };
    const Statement = ["Allow", "Deny"].map((Effect) => ({ Effect, ...upload }));
    const policy = JSON.stringify({ Version: "2012-10-17", Statement });
    for (const [title, settings, advice] of [
      ["another stack's bucket", {}, /stack that owns the bucket, or set protectData to false/],
      ["a bucket with a Deny statement", { policy }, /existing protection too, or set protectData to false/],
    ] as const) {
      it(`DataProtected: publishes ${title} with protectData: false, but never deletes it`, async () => {
        await other.deploy({ ...named, settings });
        const url = `${(await other.secret())["S3_ENDPOINT_URL"] ?? ""}/photos/orders`;
        const args = { ...adopted, settings: { publicRead: true } };
        await app.fails(args, "DataProtected", advice);
        assert.equal((await directFetch(url)).status, 403);
        await app.up({ ...args, ...unprotected });
        assert.equal((await directFetch(url)).status, 200);
        await app.assertApplication("has its data");
        await app.up(null, destroy);
        await other.assertApplication("has its data");
      });
    }
  });
});
