import assert from "node:assert/strict";
import { mock } from "node:test";
import timers from "node:timers/promises";
import { createLog } from "../../../../../drivers/common/log";
import { type Driver, createDriver } from "../../../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../../../drivers/s3/core/recent-writes";
import { toWire } from "../../../../../provider/contracts/extension/convert";
import type { SettingField } from "../../../../../provider/contracts/extension/fields";
import type { Settings } from "../../../../../provider/contracts/extension/settings";
import { type Answer, type FakeStore, startFakeStore, storeError } from "../../support/fake-store";
import { fakeStoreConfig } from "../../support/fake-store-config";
import { SmallStore } from "../../support/small-store";

const OLD =
  "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter>" +
  "<Expiration><Days>90</Days></Expiration></Rule></LifecycleConfiguration>";
const ALL_VERSIONS = OLD.replace(
  "</Days>",
  "</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions>",
);

describe("the settings pipeline, on a fake store that drops or rewrites what it is sent", () => {
  let store: FakeStore, driver: Driver;
  let documents: Record<string, string | undefined>;
  /** Every document that the store has held. */
  let history: string[];
  let rewrite: (document: string) => string;
  let fault: (request: string) => Answer | undefined;

  const create = (parameters: Record<string, string> = {}) =>
    driver.buckets.create("photos", new Map(Object.entries(parameters)));
  const update = (field: SettingField, settings: Settings) =>
    driver.settings.update("photos", [field], toWire(settings, "photos"));
  const lifecycle = (rule: object) => ({
    bucketLifecycle: JSON.stringify({ Rules: [{ Status: "Enabled", Expiration: { Days: 1 }, ...rule }] }),
  });
  const dropping = (name: string) => (xml: string) => xml.replace(new RegExp(`<${name}>.*?</${name}>`), "");
  const enabled = () => history.filter((xml) => xml.includes("Enabled"));

  before(async () => {
    store = await startFakeStore();
  });
  after(() => store.stop());
  afterEach(() => {
    mock.restoreAll();
  });
  beforeEach(async () => {
    mock.method(timers, "setTimeout", () => Promise.resolve());
    const small = new SmallStore();
    [documents, history, rewrite, fault] = [{}, [], (document) => document, () => undefined];
    store.answer = (request) => {
      const [, name] = /\?(lifecycle|policy|encryption)/.exec(request.url) ?? [];
      if (name === undefined) return small.answer(request);
      const failure = fault(`${request.method} ${name}`);
      if (failure !== undefined) return failure;
      if (request.method === "PUT") history.push((documents[name] = rewrite(request.body)));
      if (request.method === "DELETE") documents[name] = undefined;
      const body = request.method === "GET" ? documents[name] : "";
      return body === undefined ? storeError(404, "NoSuchBucketConfiguration") : { status: 200, body };
    };
    const log = createLog("error", () => undefined);
    driver = createDriver("s3.test.dev", fakeStoreConfig(store.endpoint), log, new RecentWrites(0));
    await create();
  });

  it("sends the prefix of a setting and of a parameter inside the filter [DATA-012]", async () => {
    await update("lifecycleRules", { lifecycleRules: [{ id: "a", prefix: "tmp/", expirationDays: 1 }] });
    await create(lifecycle({ Prefix: "cache/" }));
    assert.deepEqual(
      enabled().map((xml) => /<Filter><Prefix>(.*?)<\/Prefix><\/Filter>/.exec(xml)?.[1]),
      ["tmp/", "cache/"],
    );
  });

  for (const [element, path, rule] of [
    ["Prefix", "Filter.Prefix", { Filter: { Prefix: "tmp/" } }],
    ["Tag", "Filter.Tags", { Filter: { Tag: { Key: "keep", Value: "no" } } }],
    ["Tag", "Filter.Tags", { Filter: { And: { Prefix: "a/", Tags: [{ Key: "keep", Value: "" }] } } }],
    ["ObjectSizeLessThan", "Filter.ObjectSizeLessThan", { Filter: { ObjectSizeLessThan: 0 } }],
    [
      "NewerNoncurrentVersions",
      "NoncurrentVersionExpiration.NewerNoncurrentVersions",
      { Filter: {}, NoncurrentVersionExpiration: { NoncurrentDays: 1, NewerNoncurrentVersions: 5 } },
    ],
  ] as const) {
    it(`never enables a rule that loses ${element} in ${JSON.stringify(rule)} [DATA-012]`, async () => {
      documents["lifecycle"] = ALL_VERSIONS;
      rewrite = (xml) => (xml === ALL_VERSIONS ? xml : dropping(element)(xml));
      const message = new RegExp(`"bucketLifecycle": .*dropped ${path}, so the earlier value was restored`);
      await assert.rejects(create(lifecycle(rule)), { kind: "failed-precondition", message });
      assert.deepEqual([enabled(), documents["lifecycle"]], [[ALL_VERSIONS], ALL_VERSIONS]);
    });
  }

  it("restores the earlier rules if the store rejects only their enabled form", async () => {
    documents["lifecycle"] = OLD;
    let puts = 0;
    fault = (request) =>
      request === "PUT lifecycle" && ++puts === 2 ? storeError(400, "InvalidRequest") : undefined;
    await assert.rejects(create(lifecycle({ Filter: {} })), /InvalidRequest/);
    assert.equal(documents["lifecycle"], OLD);
  });

  it("leaves the outcome unknown if the earlier value cannot be restored", async () => {
    rewrite = dropping("Prefix");
    fault = (request) => (request === "DELETE lifecycle" ? storeError(403, "AccessDenied") : undefined);
    await assert.rejects(create(lifecycle({ Prefix: "tmp/" })), {
      kind: "internal",
      message: /not be restored/,
    });
    assert.deepEqual(enabled(), []);
  });

  it("only writes the store's document back if it has the rule in another form and with an ID of its own", async () => {
    documents["lifecycle"] = OLD;
    await create(lifecycle({ Prefix: "logs/", Expiration: { Days: 90 } }));
    assert.deepEqual(history, [OLD]);
  });

  for (const [element, isOther] of [
    ["<ExpiredObjectAllVersions>true</ExpiredObjectAllVersions>", true],
    ["<DelMarkerExpiration><Days>90</Days></DelMarkerExpiration>", true],
    ["<ExpiredObjectAllVersions>false</ExpiredObjectAllVersions><Unknown/>", false],
  ] as const) {
    it(`${isOther ? "reports and removes" : "ignores"} ${element}`, async () => {
      documents["lifecycle"] = OLD.replace("</Rule>", `${element}</Rule>`);
      const { lifecycleRules } = await driver.settings.get("photos", ["lifecycleRules"]);
      assert.equal(lifecycleRules[0]?.hasOtherFields, isOther);
      await update("lifecycleRules", {
        lifecycleRules: [{ id: "old", prefix: "logs/", expirationDays: 90 }],
      });
      assert.equal(documents["lifecycle"].includes(element), !isOther);
    });
  }

  describe("with a policy", () => {
    const statement = {
      Effect: "Allow",
      Principal: "*",
      Action: "s3:GetObject",
      Resource: "arn:aws:s3:::photos/*",
    };
    const Condition = { IpAddress: { "aws:SourceIp": "10.0.0.1" } };
    const policy = JSON.stringify({ Statement: [{ ...statement, Condition }] });

    it("removes it again if the store drops its condition [DATA-012]", async () => {
      rewrite = () => JSON.stringify({ Statement: [statement] });
      await assert.rejects(update("policy", { policy }), { kind: "invalid-argument", message: /restored/ });
      await assert.rejects(create({ bucketPolicy: policy }), /"bucketPolicy".*restored/);
      assert.equal(documents["policy"], undefined);
    });

    it("accepts an equivalent value, and warns of any other rewritten one", async () => {
      rewrite = (text) => text.replace("10.0.0.1", "10.0.0.1/32");
      assert.deepEqual(await update("policy", { policy }), []);
      rewrite = (text) => text.replace("10.0.0.2", "::ffff:10.0.0.2");
      assert.match((await update("policy", { policy: policy.replace("0.1", "0.2") })).join(), /other values/);
    });

    it("replaces ${bucket} in the parameter, also in a repeated create", async () => {
      for (const address of ["10.0.0.1", "10.0.0.2"]) {
        const expected = policy.replace("10.0.0.1", address);
        await create({ bucketPolicy: expected.replace("photos", "${bucket}") });
        assert.equal(documents["policy"], expected);
      }
    });

    it("applies the parameter without the permission to read policies", async () => {
      fault = (request) => (request === "GET policy" ? storeError(403, "AccessDenied") : undefined);
      await create({ bucketPolicy: policy });
      assert.equal(documents["policy"], policy);
    });
  });

  it("keeps the encryption options that the setting does not have", async () => {
    const blocked = "<BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes>";
    documents["encryption"] =
      `<ServerSideEncryptionConfiguration><Rule><BucketKeyEnabled>true</BucketKeyEnabled>${blocked}</Rule></ServerSideEncryptionConfiguration>`;
    await update("encryption", { encryption: { algorithm: "aws:kms" } });
    assert.match(history.join(), new RegExp(`aws:kms.*<BucketKeyEnabled>true.*${blocked}`));
  });
});
