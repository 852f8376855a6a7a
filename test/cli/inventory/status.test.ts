import assert from "node:assert/strict";
import { States } from "../../../cli/inventory/states";
import { classifyAccount, classifyBucket } from "../../../cli/inventory/status";
import { renderTable } from "../../../cli/inventory/table";
import { fromTagEntries } from "../../../drivers/s3/core/tags";
import { ownerOf } from "../../../provider/contracts/metadata";
import { Fixtures } from "../../compat/support/fixtures";

const secret = (value: object) => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  ...value,
});
const resource = (type: string, id: string, outputs: object) => ({
  urn: `urn:pulumi:prod::shop::pulumi-nodejs:dynamic/cosi:${type}::${id}`,
  id,
  outputs,
});
const ownedBy = (seed: string) => ({ "cosi-driver": "s3.pulumi-cosi.dev", "cosi-owner": ownerOf({ seed }) });

function statesOf(...documents: object[]): States {
  const states = new States();
  for (const document of documents) states.add(JSON.stringify(document, undefined, 2), "state.json");
  return states;
}

const exported = (...resources: object[]) => ({ version: 3, deployment: { resources } });

describe("inventory statuses", () => {
  const driver = { seed: "ours" };
  const statusOf = (states: States, record: Record<string, string>) =>
    classifyBucket({ name: "photos", record }, states).status;

  for (const name of ["complete", "interrupted"] as const) {
    const { state, store } = new Fixtures("0.1.0").read(name);
    const classifyAll = (states: States) =>
      [
        ...Object.entries(store.buckets).map(([name, tags]) =>
          classifyBucket({ name, record: fromTagEntries(tags) }, states),
        ),
        ...Object.entries(store.users).map(([name, { tags }]) =>
          classifyAccount({ name, record: fromTagEntries(tags) }, states),
        ),
      ].filter(({ name, owner }) => owner !== undefined && !name.startsWith("cosi-intent-"));
    const withoutStatus = (states: States, expected: string) => {
      const all = classifyAll(states);
      assert.notEqual(all.length, 0);
      return all.filter(({ status }) => status !== expected).map(({ name, status }) => `${name} ${status}`);
    };

    it(`finds everything that the ${name} state of the release manages, in every API model`, () => {
      const states = statesOf(state);
      assert.deepEqual([withoutStatus(states, "managed"), states.warnings], [[], []]);
    });

    it(`reports all of it as orphaned once only the drivers and CRDs of the ${name} state are left`, () => {
      const left = state.deployment.resources.filter(({ urn }) =>
        /:(Driver|CustomResourceDefinitions)::/.test(urn),
      );
      assert.deepEqual(withoutStatus(statesOf(exported(...left)), "orphaned"), []);
    });
  }

  it("does not count a bucket as managed if the state created its namesake and another stack owns it", () => {
    const states = statesOf(exported(resource("Bucket", "photos", { driver, bucketId: "photos" })));
    assert.deepEqual(
      [ownedBy("ours"), ownedBy("theirs")].map((record) => statusOf(states, record)),
      ["managed", "other-stack"],
    );
  });

  it("counts an adopted bucket as managed, whoever created it", () => {
    const states = statesOf(exported(resource("Bucket", "photos", { driver, existingBucketId: "photos" })));
    assert.deepEqual([statusOf(states, ownedBy("theirs")), statusOf(states, {})], ["managed", "managed"]);
  });

  it("counts a bucket of an interrupted update as managed", () => {
    const pending = { urn: resource("Bucket", "x", {}).urn, inputs: { driver, name: "photos" } };
    const states = statesOf({
      deployment: { pending_operations: [{ resource: pending, type: "creating" }] },
    });
    assert.equal(statusOf(states, ownedBy("ours")), "managed");
  });

  it("counts an old account as managed while it waits for the end of its overlap", () => {
    const since = "2026-01-01T00:00:00.000Z";
    const retiredAccounts = [
      { name: "rw-1", accountId: "user-1", since, terms: secret({ ciphertext: "v1:x" }) },
    ];
    const rowsWith = (outputs: object) => {
      const access = resource("BucketAccess", "rw", { driver, accountId: "user-2", ...outputs });
      const states = statesOf(exported(access));
      const entries = ["user-1", "user-2"].map((name) =>
        classifyAccount({ name, record: ownedBy("ours") }, states),
      );
      return renderTable("account", entries).replace(/ +/g, " ").split("\n").slice(1);
    };
    assert.deepEqual(rowsWith({ retiredAccounts }).slice(0, 2), [
      `user-1 managed - waiting key of rw in shop/prod, replaced at ${since}`,
      "user-2 managed - rw in shop/prod",
    ]);
    assert.match(rowsWith({ retiredAccounts }).join(), /set rotation.overlapHours to 0/);
    assert.doesNotMatch(rowsWith({}).join(), /waiting key/);
    assert.match(rowsWith({})[0] ?? "", /^user-1 orphaned/);
  });

  it("combines several states, and reads a backend's checkpoint file", () => {
    const checkpoint = { checkpoint: { latest: { resources: [resource("Driver", "store", driver)] } } };
    const states = statesOf(exported(resource("Driver", "store", { seed: "dev" })), checkpoint);
    assert.deepEqual(
      ["dev", "ours", "theirs"].map((seed) => statusOf(states, ownedBy(seed))),
      ["orphaned", "orphaned", "other-stack"],
    );
  });

  it("warns of an encrypted driver, and reads the output of --show-secrets", () => {
    const withDriver = (value: object) =>
      statesOf(exported(resource("Bucket", "logs", { driver: secret(value) })));
    assert.match(withDriver({ ciphertext: "v1:x" }).warnings.join(), /--show-secrets/);
    const shown = withDriver({ plaintext: JSON.stringify(driver) });
    assert.deepEqual([shown.warnings, statusOf(shown, ownedBy("ours"))], [[], "orphaned"]);
  });

  it("warns of waiting keys that a refresh has encrypted", () => {
    const outputs = { driver, accountId: "user-2", retiredAccounts: secret({ ciphertext: "v1:x" }) };
    const { warnings } = statesOf(exported(resource("BucketAccess", "rw", outputs)));
    assert.match(warnings.join(), /waiting key.*--show-secrets/);
  });

  it("warns that the state of a destroyed stack identifies nothing", () => {
    assert.match(statesOf({ version: 3, deployment: {} }).warnings.join(), /destroyed stack/);
  });

  for (const [kind, document] of Object.entries({
    "a preview, which omits unchanged resources": { steps: [] },
    "stack outputs": { bucket: "photos" },
    "a damaged resource list": { deployment: { resources: [null] } },
  })) {
    it(`rejects ${kind}`, () => {
      assert.throws(() => statesOf(document), /state\.json is not the state of a Pulumi stack/);
    });
  }

  it("fits 80 columns without cutting a name", () => {
    const name = `bucket-${"0123456789".repeat(5)}`;
    const entries = [
      {
        name,
        status: "orphaned",
        owner: "f".repeat(32),
        origin: { name: "photos", project: "shop", stack: "production" },
      },
      { name: "legacy", status: "foreign" },
    ] as const;
    assert.deepEqual(renderTable("bucket", entries, { columns: 80, hasColour: false }).split("\n"), [
      `${"BUCKET".padEnd(name.length)}  STATUS`,
      `${name}  orphaned`,
      `  owner ${"f".repeat(32)}; created as photos in shop/production`,
      `${"legacy".padEnd(name.length)}  foreign`,
      "2 buckets: 1 orphaned, 1 foreign",
      "",
    ]);
    assert.equal(
      renderTable("bucket", entries, { columns: 160, hasColour: false }),
      renderTable("bucket", entries),
    );
  });

  it("prints orphans first, and keeps a name with control characters in its row", () => {
    const table = renderTable("account", [
      { name: "a\nb\u001b[2J", status: "foreign" },
      { name: "app", status: "orphaned", bucket: "photos", stack: "shop/prod" },
    ]);
    assert.deepEqual(table.split("\n"), [
      "ACCOUNT           STATUS    BUCKET  DETAILS",
      "app               orphaned  photos  created by shop/prod",
      "a\\u{a}b\\u{1b}[2J  foreign   -       -",
      "2 accounts: 1 orphaned, 1 foreign",
      "",
    ]);
  });
});
