// verify-credentials.test.ts and adopted-key-trial.test.ts go through the provider.
import assert from "node:assert/strict";
import { mock } from "node:test";
import type { GrantedCredentials } from "../../../../provider/contracts/credentials/reader";
import { bundledDriverName } from "../../../../provider/contracts/driver-name";
import { KeyVerifier } from "../../../../provider/resources/bucket-access/checking/key-verifier";
import type { CheckedInputs } from "../../../../provider/resources/bucket-access/inputs";
import { withEnvironment } from "../../../support/environment";
import { errorWith } from "../../../support/errors";
import { useFakeClock } from "../../../support/fake-clock";
import { printed } from "../../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { useFakeListingStore, type Response } from "../../../support/stores/fake-listing-store";

describe("the trial of a key, with a fake store", () => {
  const store = useFakeListingStore();
  const off = { PULUMI_COSI_VERIFY_CREDENTIALS: "false" };
  const writeOnly = { parameters: { accessMode: "wo" } };
  const patient = { retryBudgetSeconds: 3 };
  const unlimited = { retryBudgetSeconds: undefined };
  let progress: string[];

  function begin(): void {
    beginRun();
    progress = [];
    ctx.log.progress = (line) => void progress.push(line);
  }
  beforeEach(begin);
  afterEach(closeConnections);

  const key = (accessKeyID: Response, accessSecretKey = "secret"): GrantedCredentials => ({
    protocol: "S3",
    secrets: { accessKeyID, accessSecretKey, endpoint: store.endpoint },
  });
  const access = (settings = {}, inputs = {}) =>
    ({
      ...{ name: "web-1", logicalName: "web", bucketId: "photos", authenticationType: "Key" },
      driver: driverReference("unix:///unused.sock", { retryBudgetSeconds: 0, ...settings }),
      ...inputs,
    }) as CheckedInputs;
  function verifier(id: Response, settings = {}, inputs = {}, secret?: string): KeyVerifier {
    const found = KeyVerifier.for(
      ctx,
      access({ verifyCredentials: true, ...settings }, inputs),
      key(id, secret),
    );
    assert.ok(found);
    return found;
  }
  /** The result in a new run, followed by the code of each warning. */
  async function outcome(run: () => Promise<unknown>): Promise<unknown[]> {
    begin();
    let result: unknown;
    const lines = await printed(async () => void (result = await run()));
    return [result, ...lines.map((line) => /access web\b.*?(KeyUnverified|BucketMissing)/.exec(line)?.[1])];
  }
  const inTurn = (...responses: Response[]) => (store.override = () => responses.shift());
  /** The seconds that pass if each response takes ten. */
  async function secondsOf(run: () => Promise<unknown>): Promise<number> {
    useFakeClock();
    const start = Date.now();
    store.override = () => {
      mock.timers.setTime(Date.now() + 10_000);
      return undefined;
    };
    await run();
    return Math.floor((Date.now() - start) / 10_000) * 10;
  }

  describe("is made", () => {
    it("for a new key only with verifyCredentials, and unless the environment turns it off", async () => {
      const isMade = (verifyCredentials?: boolean, granted: GrantedCredentials | null = key("works")) =>
        KeyVerifier.for(ctx, access({ verifyCredentials }), granted) !== undefined;
      assert.deepEqual(
        [isMade(true), isMade(false), isMade(), isMade(true, null)],
        [true, false, false, false],
      );
      assert.equal(await withEnvironment(off, () => Promise.resolve(isMade(true))), false);
    });

    it("for a default check unless the Driver or the environment turns it off", async () => {
      const isMade = (verifyCredentials?: boolean) =>
        KeyVerifier.unlessOff(ctx, access({ verifyCredentials }), key("works")) !== undefined;
      assert.deepEqual([isMade(true), isMade(), isMade(false)], [true, true, false]);
      assert.equal(await withEnvironment(off, () => Promise.resolve(isMade())), false);
    });

    it("at an adopted key's former place only if adopted keys are tried", () => {
      const isMade = (settings: object) =>
        KeyVerifier.atFormerPlace(ctx, access(settings), key("works")) !== undefined;
      assert.deepEqual([{ verifyCredentials: true }, {}].map(isMade), [true, false]);
    });

    it("for an adopted key with a bundled driver on this machine, or with verifyCredentials", async () => {
      const tries = (settings: object) => KeyVerifier.triesAdopted(ctx, access(settings).driver);
      const bundled = { driverName: bundledDriverName };
      for (const settings of [{ s3: {} }, { ...bundled, command: ["driver"] }, { verifyCredentials: true }])
        assert.equal(tries(settings), true, JSON.stringify(settings));
      for (const settings of [{}, bundled, { command: ["vendor"] }, { s3: {}, verifyCredentials: false }])
        assert.equal(tries(settings), false, JSON.stringify(settings));
      assert.equal(await withEnvironment(off, () => Promise.resolve(tries({ s3: {} }))), false);
    });

    it("at an adopted key's own endpoint only with verifyCredentials", async () => {
      const isMade = (settings: object) =>
        KeyVerifier.besideAdopted(ctx, access(settings), key("works")) !== undefined;
      await withEnvironment({ S3_DRIVER_S3_ENDPOINT: store.endpoint }, () => {
        const bundled = { driverName: bundledDriverName, command: ["driver"] };
        assert.deepEqual(
          [bundled, { verifyCredentials: true }, { command: ["vendor"] }, { s3: {} }].map(isMade),
          [true, true, false, false],
        );
        return Promise.resolve();
      });
    });

    it("for status only at the Driver's own address", async () => {
      const result = { outcome: "accepted", detail: "" } as const;
      const tried = (settings: object, granted: GrantedCredentials | null) =>
        KeyVerifier.tryAtDriver(ctx, { ...access(settings), granted }, () => Promise.resolve(result));
      const s3 = { endpoint: store.endpoint };
      assert.deepEqual(
        [await tried({ s3 }, key("works")), await tried({}, key("works")), await tried({ s3 }, null)],
        [result, undefined, undefined],
      );
    });

    it("after a trigger only with a vendor's driver and default settings", async () => {
      const works = (settings = {}, granted: GrantedCredentials | null = key("works")) =>
        KeyVerifier.stillWorks(ctx, { ...access(settings), granted });
      for (const settings of [{ verifyCredentials: true }, { verifyCredentials: false }, { s3: {} }])
        assert.equal(await works(settings), false);
      assert.equal(await withEnvironment(off, works), false);
      assert.deepEqual([await works({}, null), store.requests], [false, []]);
      assert.deepEqual([await works(), await works({}, key("unknown"))], [true, false]);
    });

    it("at the next address only if the first one cannot be reached", async () => {
      const endpointOverride = `${store.endpoint}/first`;
      for (const [first, isRejected] of [
        ["reset", false],
        ["unknown", true],
      ] as const) {
        store.override = (_key, { url = "" }) => (url.startsWith("/first") ? first : undefined);
        assert.equal(await verifier("works", {}, { endpointOverride }).isRejected(), isRejected);
      }
    });

    it("nowhere for a key that needs Signature Version 2, which proves nothing", async () => {
      const signsV2 = { bucketInfo: { protocol: "S3", signatureVersion: "S3V2" } };
      const lines = await printed(() => verifier("unknown", {}, signsV2).isRejected());
      assert.match(lines.join(), /needs an S3 key, an endpoint and Signature Version 4/);
      assert.deepEqual(store.requests, []);
    });
  });

  describe("after a grant", () => {
    const granted = (id: Response, old?: Response, inputs = {}, settings = {}) =>
      outcome(() => verifier(id, settings, inputs).requireWorking(old && verifier(old)));

    it("fails for a rejected key, and for one that has less access than the old one", async () => {
      for (const [id, old] of [
        ["unknown"],
        ["badSignature"],
        ["narrow", "works"],
        ["noBucket", "works"],
      ] as const)
        await assert.rejects(granted(id, old), errorWith("KeyRejected"), id);
    });

    it("only warns if nothing shows that the key is the cause", async () => {
      assert.deepEqual(await granted("narrow"), [undefined, "KeyUnverified"]);
      assert.deepEqual(await granted("narrow", "narrow"), [undefined, "KeyUnverified"]);
      assert.deepEqual(await granted("proxyDown", "works", writeOnly), [undefined, "KeyUnverified"]);
      assert.deepEqual(await granted("proxyDown", "works"), [undefined, "KeyUnverified"]);
      assert.deepEqual(await granted("noBucket"), [undefined, "BucketMissing"]);
    });

    it("passes a write-only key that may not list", async () => {
      assert.deepEqual(await granted("narrow", "works", writeOnly), [undefined]);
      await assert.rejects(granted("narrow", "works", { parameters: { accessMode: "ro" } }));
    });

    it("waits for the key and for its rights, for 30 seconds", async () => {
      inTurn("unknown", "narrow");
      assert.deepEqual(
        [await granted("works", undefined, {}, patient), store.requests.length],
        [[undefined], 3],
      );
      assert.equal(await secondsOf(() => assert.rejects(granted("unknown", undefined, {}, unlimited))), 30);
    });
  });

  describe("after a revoke", () => {
    const revoked = (id: Response, inputs = {}, settings = {}) =>
      outcome(() => verifier(id, settings, inputs).requireRevoked("account"));

    it("fails while the key works, and waits for it to stop", async () => {
      await assert.rejects(revoked("works"), errorWith("KeyStillValid"));
      inTurn("works");
      assert.deepEqual([await revoked("unknown", {}, patient), store.requests.length], [[undefined], 3]);
    });

    it("takes a denial as proof, except for a key that could never list", async () => {
      assert.deepEqual([await revoked("badSignature"), await revoked("narrow")], [[undefined], [undefined]]);
      assert.deepEqual(await revoked("narrow", writeOnly), [undefined, "KeyUnverified"]);
      assert.deepEqual(await revoked("proxyDown"), [undefined, "KeyUnverified"]);
    });
  });

  describe("in a refresh", () => {
    const ago = (seconds: number) => new Date(Date.now() - seconds * 1000).toISOString();

    it("finds a key rejected, working or unknown", async () => {
      const found = (id: Response, inputs = {}) => outcome(() => verifier(id, {}, inputs).isRejected());
      assert.deepEqual(await found("unknown"), [true]);
      assert.deepEqual([await found("works"), await found("narrow", writeOnly)], [[false], [false]]);
      assert.deepEqual(await found("narrow"), [undefined, "KeyUnverified"]);
    });

    it("repeats a rejection only if the grant is recent", async () => {
      for (const [grantedAt, isRejected] of [
        [ago(0), false],
        [ago(60), true],
        [null, true],
      ] as const) {
        inTurn("unknown");
        assert.equal(await verifier("works", patient).isRejected(grantedAt), isRejected);
      }
      store.requests = [];
      assert.deepEqual(
        [await verifier("works", patient).isRejected(ago(0)), store.requests],
        [false, ["works"]],
      );
    });

    it("waits no longer for a grant that a wrong clock has dated later", async () => {
      assert.equal(await secondsOf(() => verifier("unknown", unlimited).isRejected(ago(-100))), 30);
    });
  });

  describe("before an adoption", () => {
    const rejection = (tried: KeyVerifier, old?: Response) =>
      tried.lastingRejection(() => Promise.resolve(old && verifier(old)));

    for (const id of ["unknown", "badSignature", "unknownToR2", "expiredInGarage"] as const) {
      it(`finds the key rejected if it is ${id}, without the old key`, async () => {
        assert.match((await rejection(verifier(id), "works")) ?? "", /returned \w+$/);
        assert.deepEqual(store.requests, [id]);
      });
    }

    it("passes a working or a narrow key at once", async () => {
      for (const id of ["works", "narrow"] as const)
        assert.deepEqual(await outcome(() => rejection(verifier(id, patient), "works")), [undefined]);
      assert.deepEqual([store.requests, progress], [["works", "narrow"], []]);
    });

    it("takes another failure for a rejection only while the old key works", async () => {
      assert.match((await rejection(verifier("noBucket"), "works")) ?? "", /succeeds with the old key/);
      for (const old of ["narrow", undefined] as const)
        assert.deepEqual(await outcome(() => rejection(verifier("noBucket"), old)), [
          undefined,
          "KeyUnverified",
        ]);
    });

    it("warns of a key that it cannot verify only with verifyCredentials", async () => {
      const byDefault = KeyVerifier.besideAdopted(
        ctx,
        access({ s3: { endpoint: store.endpoint } }),
        key("proxyDown"),
      );
      assert.ok(byDefault);
      assert.deepEqual(await outcome(() => rejection(byDefault)), [undefined]);
    });

    it("is shared by the accesses with one key, but not with one whose secret is mistyped", async () => {
      await rejection(verifier("works"));
      store.override = () => "badSignature";
      const elsewhere = { bucketId: "scans", parameters: { prefix: "web/" } };
      assert.equal(await rejection(verifier("works", {}, elsewhere)), undefined);
      assert.match((await rejection(verifier("works", {}, {}, "mistyped"))) ?? "", /SignatureDoesNotMatch/);
    });

    it("waits for the store to activate the key, and says so once", async () => {
      inTurn("unknown", "unknown");
      assert.equal(await rejection(verifier("works", patient)), undefined);
      assert.deepEqual(progress, [
        "access web: waiting up to 3 s for the store to accept the key in existingAccount",
      ]);
      begin();
      inTurn("unknown");
      assert.deepEqual([await rejection(verifier("works", patient)), progress.length], [undefined, 1]);
    });

    it("also waits, with growing pauses, while only the old key works", async () => {
      const times: number[] = [];
      store.override = (id) => (id === "proxyDown" && times.push(Date.now()) > 3 ? "narrow" : undefined);
      const [result] = await outcome(() => rejection(verifier("proxyDown", patient), "works"));
      const [, second = 0, third = 0, fourth = 0] = times;
      assert.deepEqual([result, progress.length, times.length], [undefined, 1, 4]);
      assert.ok(third - second >= 90 && fourth - third >= 190, String(times));
    });

    it("gives up after 90 seconds", async () => {
      assert.equal(await secondsOf(() => rejection(verifier("unknown", unlimited))), 90);
    });
  });

  describe("of an unchanged key on another bucket", () => {
    it("reports a denial only if the former bucket allows the listing", async () => {
      assert.match((await verifier("narrow").lastingDenial(verifier("works"))) ?? "", /AccessDenied/);
      progress = [];
      for (const former of [verifier("narrow"), undefined])
        assert.equal(await verifier("narrow").lastingDenial(former), undefined);
      for (const id of ["works", "proxyDown"] as const)
        assert.equal(await verifier(id).lastingDenial(verifier("works")), undefined);
      assert.deepEqual(progress, []);
    });

    it("waits for the key's new rights, and says so", async () => {
      inTurn("narrow", "works", "narrow");
      assert.equal(await verifier("works", patient).lastingDenial(verifier("works")), undefined);
      assert.deepEqual([store.requests.length, progress.length], [4, 1]);
    });
  });
});
