import assert from "node:assert/strict";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { assertCode, errorWith } from "../../support/errors";
import type { Properties } from "../../support/lifecycle";
import { bucketAccessProvider } from "../../support/providers";
import { ReplacedResource } from "../../support/replaced-resource";
import { closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { swapRights } from "../../support/stores/account-changes";
import { assertDenied, assertWorks, keyOf } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

describe("a waiting key on MinIO [DATA-015]", function () {
  this.timeout(120_000);
  const cleanup: (() => Promise<unknown>)[] = [];
  let store: LocalStore;
  let server: StoreDriver;
  let access: ReplacedResource;
  let old: ReturnType<typeof keyOf>;

  const program = (trigger: number, buckets: string[], { overlapHours = 24, seed = "first" } = {}) => ({
    driver: driverReference(server.endpoint, {
      seed,
      driverName: "s3.pulumi-cosi.dev",
      callTimeoutSeconds: 60,
    }),
    logicalName: "app",
    bucketName: "photos",
    bucketId: "photos",
    additionalBuckets: buckets.map((id) => ({ bucketName: id, bucketId: id })),
    rotation: { trigger, overlapHours },
  });

  before(async function () {
    store = await startStoreOrSkip(this, "minio");
    cleanup.unshift(() => store.stop());
    server = await startStoreDriver(store);
    cleanup.unshift(closeConnections, () => server.stop());
    for (const Bucket of ["photos", "logs", "rules", "audit"]) await s3Client(store).createBucket({ Bucket });
  });
  beforeEach(async () => {
    access = new ReplacedResource(bucketAccessProvider);
    await access.up(program(1, ["logs", "rules"]));
    old = keyOf(access.outputs);
  });
  afterEach(() => access.destroy());
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  for (const [title, earlier, trigger] of [
    ["its rotation", 1, 2],
    ["a later update", 2, 2],
    ["a later rotation", 2, 3],
  ] as const) {
    it(`loses an additional bucket that ${title} removes, and gains none`, async () => {
      await access.up(program(earlier, ["logs", "rules"]));
      const warnings = await access.up(program(trigger, ["rules", "audit"]));
      assert.doesNotMatch(warnings.join(), /restriction/);
      for (const bucket of ["photos", "rules"]) await assertWorks({ ...old, bucket });
      for (const bucket of ["logs", "audit"]) await assertDenied({ ...old, bucket });
    });
  }

  it("is named if the loss of a bucket may end a restriction that was made in the store", async () => {
    const accountId = String(access.outputs["accountId"]);
    await access.up(program(2, ["logs", "rules"]));
    await swapRights(store, { ...old, accountId }, "audit");
    const warnings = await access.up(program(2, ["rules"]));
    assertCode(warnings.join(), "AccountChanged", `account ${accountId} may end these restrictions`);
  });

  it("has to end before a bucket is removed, if the state does not have its buckets", async () => {
    await access.up(program(2, ["logs", "rules"]));
    for (const key of access.outputs["retiredAccounts"] as Properties[]) delete key["additionalBuckets"];
    await assert.rejects(access.up(program(2, ["rules"])), errorWith("OldKeyHeld", "overlapHours to 0"));
    await assertWorks(old);
    await access.up(program(2, ["rules"], { overlapHours: 0 }));
    await assertDenied(old);
  });

  it("is revoked although a renamed Driver has given its successor another owner", async () => {
    await access.up({ ...program(1, [], { seed: "renamed" }), parameters: { accessMode: "ro" } });
    await assertWorks(old);
    await access.up({
      ...program(1, [], { seed: "renamed", overlapHours: 0 }),
      parameters: { accessMode: "ro" },
    });
    await assertDenied(old);
  });
});
