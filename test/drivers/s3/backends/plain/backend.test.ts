import assert from "node:assert/strict";
import fc from "fast-check";
import { collectWarnings } from "../../../../../drivers/common/calls/call-warnings";
import { createLog } from "../../../../../drivers/common/log";
import { plainBackend } from "../../../../../drivers/s3/backends/plain/backend";
import { Buckets } from "../../../../../drivers/s3/core/buckets";
import { createDriver, type Driver } from "../../../../../drivers/s3/core/driver";
import { Emptyings } from "../../../../../drivers/s3/core/emptyings";
import { RecentWrites } from "../../../../../drivers/s3/core/recent-writes";
import { Settings } from "../../../../../drivers/s3/core/settings/settings";
import { connectStore } from "../../../../../drivers/s3/core/store";
import { KeyedLock } from "../../../../../provider/util/locks";
import { FakeHostedStore } from "../../support/fake-hosted-store";
import {
  type Answer,
  type FakeStore,
  type StoreRequest,
  startFakeStore,
  storeError,
} from "../../support/fake-store";
import { fakeStoreConfig } from "../../support/fake-store-config";
import { asOwner, configure, expiry, outcomeOf } from "../../support/plain-calls";

const NONE = new Map<string, string>();
const EMPTYING = new Map([["emptyOnDelete", "true"]]);
const UNKNOWN_ORIGIN = /^failed-precondition: it already exists, and no ownership record.*existingBucketId/;
/** The driver reports it as unavailable, and the SDK does not retry it. */
const OUTAGE = { status: 404, body: "" };

const isCreate = ({ method, url }: StoreRequest) => method === "PUT" && !url.includes("?");

describe("the s3 backend, on a fake store", () => {
  const log = createLog("error", () => undefined);
  let http: FakeStore;
  let fake: FakeHostedStore;
  let driver: Driver;
  let fault: (request: StoreRequest) => Answer | undefined;

  function restart(): void {
    const config = { ...fakeStoreConfig(http.endpoint), backend: "s3" as const };
    driver = createDriver("s3.test.dev", config, log, new RecentWrites(0));
  }

  function reset(): void {
    fake = new FakeHostedStore();
    fault = () => undefined;
    restart();
  }

  beforeEach(async () => {
    http = await startFakeStore();
    http.answer = (request) => fault(request) ?? fake.answer(request);
    reset();
  });
  afterEach(() => http.stop());

  const create = (parameters = NONE) => outcomeOf(driver.buckets.create("photos", parameters, "aa"));
  const remove = () => outcomeOf(asOwner("aa", "photos", () => driver.buckets.delete("photos")));
  const photos = () => fake.buckets.get("photos") ?? assert.fail("There is no bucket.");
  const createElsewhere = (...keys: string[]) => fake.buckets.set("photos", { isVersioned: false, keys });

  it("rejects a bucket whose create was not confirmed [DATA-003]", async () => {
    fault = (request) => {
      if (!isCreate(request)) return undefined;
      fake.answer(request);
      return OUTAGE;
    };
    assert.match(await create(), /^unavailable/);
    fault = () => undefined;
    assert.match(await create(), UNKNOWN_ORIGIN);
  });

  it("completes a confirmed create when it is retried, but not after a restart", async () => {
    const versioned = new Map([["versioning", "true"]]);
    for (const restarts of [false, true]) {
      reset();
      fault = ({ url }) => (url.includes("versioning") ? OUTAGE : undefined);
      assert.match(await create(versioned), /^unavailable/);
      fault = () => undefined;
      if (restarts) restart();
      assert.match(await create(versioned), restarts ? UNKNOWN_ORIGIN : /^ok$/);
      assert.equal(photos().isVersioned, !restarts);
    }
  });

  it("rejects a bucket with objects that appears just before its CreateBucket", async () => {
    const bucketLifecycle = '{"Rules":[{"Status":"Enabled","Filter":{},"Expiration":{"Days":1}}]}';
    for (const createsTwice of [true, false]) {
      reset();
      fake.traits.createsTwice = createsTwice;
      fault = (request) => {
        if (isCreate(request)) createElsewhere("theirs");
        return undefined;
      };
      assert.match(await create(new Map(Object.entries({ bucketLifecycle }))), UNKNOWN_ORIGIN);
      assert.deepEqual(photos(), { isVersioned: false, keys: ["theirs"] });
    }
  });

  it("sends no CreateBucket unless the store says NoSuchBucket", async () => {
    for (const answer of [storeError(403, "AccessDenied"), OUTAGE, storeError(501, "NotImplemented")]) {
      fault = ({ method }) => (method === "GET" ? answer : undefined);
      assert.notEqual(await create(), "ok");
    }
    assert.ok(!http.requests.some(isCreate));
  });

  it("takes only NotImplemented as proof that the store has no tags [DATA-011]", async () => {
    fake.traits.tags = "kept";
    await driver.buckets.create("photos", NONE, "bb");
    for (const answer of [
      storeError(403, "AccessDenied"),
      storeError(400, "InvalidRequest"),
      { status: 405, body: "<html>Not Allowed</html>" },
      { status: 501, body: "" },
      OUTAGE,
    ]) {
      fault = ({ url }) => (url.includes("tagging") ? answer : undefined);
      assert.notEqual(await remove(), "ok");
      assert.equal(photos().tags?.["cosi-owner"], "bb");
    }
  });

  it("keeps a created bucket in the caller's state if it may not read its tags", async () => {
    fault = ({ url }) => (url.includes("tagging") ? storeError(403, "AccessDenied") : undefined);
    assert.match(await create(), /^internal: it was created but cannot be read.*GetBucketTagging/);
  });

  for (const tags of ["rejected", "dropped"] as const) {
    it(`warns of a record that is ${tags}, and rejects emptyOnDelete then [DATA-012]`, async () => {
      fake.traits.tags = tags;
      assert.match(await create(EMPTYING), /^invalid-argument.*emptyOnDelete.*does not keep bucket tags/);
      assert.equal(fake.buckets.size, 0);
      const warnings: string[] = [];
      assert.equal(await collectWarnings(warnings, () => create()), "ok");
      assert.match(warnings.join(), /no ownership record and the driver will not delete it/);
      assert.match(await remove(), /^failed-precondition/);
    });
  }

  it("neither publishes nor unprotects a bucket that it cannot verify [DATA-011]", async () => {
    const policy = '{"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject"}]}';
    await create();
    await configure(driver, "photos", { versioning: true, policy });
    for (const change of [{ publicRead: true }, { publicRead: false }, { versioning: false }]) {
      const outcome = await outcomeOf(asOwner("aa", "photos", () => configure(driver, "photos", change)));
      assert.match(outcome, /^invalid-argument.*adopt it with existingBucketId "photos"/);
    }
    assert.deepEqual(photos(), { isVersioned: true, keys: [], policy });
  });

  it("never takes, empties or expires the bucket of another, in any sequence [DATA-003] [DATA-011]", async () => {
    const faults = [OUTAGE, storeError(403, "AccessDenied"), { status: 501, body: "" }];
    const step = (...actions: string[]) =>
      fc.record({
        action: fc.constantFrom(...actions),
        owner: fc.constantFrom("aa", "aa", "aa", "bb"),
        empties: fc.boolean(),
        // Most calls end before the request that would fail.
        failure: fc.record({ at: fc.nat(19), answer: fc.constantFrom(...faults), takesEffect: fc.boolean() }),
      });
    const event = step("restart", "replace", "create", "upload");
    const lifetime = fc.tuple(
      step("create", "create", "replace"),
      step("create"),
      event,
      step("upload", "upload", "restart"),
      step("expire"),
      step("delete"),
    );
    const traits = fc.record({
      tags: fc.constantFrom("kept", "kept", "none", "none", "rejected", "dropped"),
      createsTwice: fc.boolean(),
      deletesObjects: fc.boolean(),
    });
    const succeeded = new Set<string>();
    const property = fc.property(
      traits,
      lifetime.map((all) => [...all]),
      async (store, steps) => {
        reset();
        Object.assign(fake.traits, store);
        let creator: string | undefined;
        for (const { action, owner, empties, failure } of steps) {
          const bucket = fake.buckets.get("photos");
          if (action === "upload") bucket?.keys.push("object");
          if (action === "restart" || action === "replace") restart();
          if (action === "replace") {
            createElsewhere();
            creator = "outsider";
          }
          const call = {
            create: () => driver.buckets.create("photos", empties ? EMPTYING : NONE, owner),
            delete: () => asOwner(owner, "photos", () => driver.buckets.delete("photos")),
            expire: () => asOwner(owner, "photos", () => configure(driver, "photos", expiry(1))),
          }[action];
          if (call === undefined) continue;
          const before = structuredClone(bucket);
          let sent = 0;
          fault = (request) => {
            if (isCreate(request) && !fake.buckets.has("photos")) creator = owner;
            if (failure.at !== sent++) return undefined;
            if (failure.takesEffect && failure.answer === OUTAGE) fake.answer(request);
            return failure.answer;
          };
          const isOk = (await outcomeOf(call())) === "ok";
          if (isOk) succeeded.add(`${action}${action === "delete" && before?.keys.length ? " objects" : ""}`);
          if (isOk && action === "create") assert.equal(creator, owner);
          if (creator !== owner || store.tags !== "kept") assert.deepEqual(bucket, before);
          if (creator !== owner && store.tags !== "none") assert.equal(fake.buckets.get("photos"), bucket);
        }
      },
    );
    const undisturbed = ["create", "upload", "expire", "delete"].map((action) => ({
      action,
      owner: "aa" as const,
      empties: true,
      failure: { at: -1, answer: OUTAGE, takesEffect: false },
    }));
    const withTags = { tags: "kept", createsTwice: false, deletesObjects: false } as const;
    await fc.assert(property, {
      seed: 42,
      numRuns: 30,
      plugins: [fc.unbiased()],
      examples: [[withTags, undisturbed]],
    });
    assert.deepEqual([...succeeded].sort(), ["create", "delete", "delete objects", "expire"]);
  });

  describe("with the differences of a hosted store", () => {
    /** The endpoint only selects the differences. Requests go to the fake. */
    function hosted(s3Endpoint: string, region = "eu-test-1") {
      const config = { ...fakeStoreConfig(http.endpoint), region };
      const [lock, store] = [new KeyedLock(), connectStore(config, log)];
      const context = { driver: "s3.test.dev", store, lock, log, recent: new RecentWrites(0) };
      const backend = plainBackend({ ...context, config: { ...config, s3Endpoint } });
      const buckets = new Buckets(backend, new Emptyings(log), lock, context.driver, region, log);
      return { backend, buckets, settings: new Settings(backend, buckets, context.driver) };
    }

    it("sends Content-MD5 without a CRC32, and no tag request", async () => {
      const r2 = hosted("https://account.r2.cloudflarestorage.com");
      await r2.buckets.create("photos", NONE);
      await configure(r2, "photos", expiry(1));
      const put = http.requests.findIndex(({ method, url }) => method === "PUT" && url.includes("lifecycle"));
      const names = Object.keys(http.headers[put] ?? {});
      assert.deepEqual(
        names.filter((name) => /checksum|md5/.test(name)),
        ["content-md5"],
      );
      assert.ok(!http.requests.some(({ url }) => url.includes("tagging")));
    });

    it("lists R2 without a page size, and offers no policy or website there", async () => {
      const r2 = hosted("https://account.r2.cloudflarestorage.com");
      const listing =
        "<ListAllMyBucketsResult><Buckets><Bucket><Name>photos</Name></Bucket></Buckets></ListAllMyBucketsResult>";
      fault = ({ url }) =>
        url.includes("max-buckets") ? storeError(501, "NotImplemented") : { status: 200, body: listing };
      const pages = [];
      for await (const { entries } of r2.backend.listing.buckets()) pages.push(entries);
      assert.deepEqual(pages, [[{ name: "photos" }]]);
      const offered = await r2.settings.capabilities();
      assert.deepEqual(
        offered.filter((name) => /policy|website|corsRules/.test(name)),
        ["corsRules"],
      );
    });

    it("writes publicRead with the partition of an AWS region in China", async () => {
      fake.traits.tags = "kept";
      const china = hosted("https://s3.cn-north-1.amazonaws.com.cn", "cn-north-1");
      await china.buckets.create("photos", NONE);
      fault = ({ url }) =>
        url.includes("publicAccessBlock")
          ? storeError(404, "NoSuchPublicAccessBlockConfiguration")
          : undefined;
      assert.deepEqual(await configure(china, "photos", { publicRead: true }), []);
      assert.match(photos().policy ?? "", /"arn:aws-cn:s3:::photos\/\*"/);
    });

    for (const [endpoint, region, location] of [
      ["https://fsn1.your-objectstorage.com", "fsn1", "fsn1"],
      ["https://storage.googleapis.com", "europe-west1", "europe-west1"],
      ["https://storage.googleapis.com", "auto", undefined],
      ["https://fra1.digitaloceanspaces.com", "fra1", undefined],
    ] as const) {
      it(`sends ${location ?? "no"} location for ${endpoint} in ${region}`, async () => {
        await hosted(endpoint, region).buckets.create("photos", NONE);
        const { body } = http.requests.find(isCreate) ?? assert.fail("No bucket was created.");
        assert.equal(/<LocationConstraint>(.*?)</.exec(body)?.[1], location);
      });
    }

    it("writes an expiry as Backblaze B2's pair of enabled rules, and reads it back as one [DATA-012]", async () => {
      const b2 = hosted("https://s3.eu-central-003.backblazeb2.com");
      await b2.buckets.create("photos", NONE);
      await configure(b2, "photos", expiry(7));
      assert.match(photos().lifecycle ?? "", /<Days>7<.*<ExpiredObjectDeleteMarker>true<.*<Prefix>tmp\/</);
      assert.ok(!http.requests.some(({ body }) => body.includes("Disabled")));
      const { lifecycleRules } = await b2.settings.get("photos", ["lifecycleRules"]);
      assert.deepEqual(
        lifecycleRules.map(({ id, expirationDays }) => [id, expirationDays]),
        [["tmp", 7]],
      );
      const stored = photos().lifecycle;
      const bySize = { lifecycleRules: [{ id: "big", objectSizeGreaterThan: 5, expirationDays: 1 }] };
      assert.match(await outcomeOf(configure(b2, "photos", bySize)), /^invalid-argument.*only enabled rules/);
      assert.equal(photos().lifecycle, stored);
    });
  });
});
