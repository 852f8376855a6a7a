import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as path from "node:path";
import { gzipSync } from "node:zlib";
import type { Review } from "../../../../cli/review/review";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { reviewOf } from "../../../support/cli/review";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import type { InventoryReport } from "../../../support/stores/inventory";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";

const cli = path.resolve(__dirname, "../../../../dist/cli/main.js");

const program = (trigger: number, overlapHours: number) => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const bucket = new cosi.Bucket("logs", { driver });
new cosi.BucketAccess("key", { bucket, rotation: { trigger: ${trigger}, overlapHours: ${overlapHours} } });
`;

describe("review and inventory of a rotation with overlap", function () {
  this.timeout(600_000);
  const cleanups: (() => unknown)[] = [];
  let store: LocalStore;
  let stack: Stack;

  before(async function () {
    store = await startStoreOrSkip(this, "minio");
    cleanups.unshift(() => store.stop());
    stack = await Stack.create({ source: program(1, 24) }, { ...driverEnvironment(store), ...quickProgram });
    cleanups.unshift(() => stack.remove());
    await stack.up();
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  /** Reviews and applies a program, then lists the store's accounts. */
  async function apply(source: string) {
    stack.write(source);
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    await stack.up();
    const report = execFileSync(process.execPath, [cli, "inventory", "--state", "-", "--json"], {
      env: { ...driverEnvironment(store), AWS_EC2_METADATA_DISABLED: "true" },
      input: gzipSync((await stack.state()).text),
      encoding: "utf8",
    });
    return { findings, accounts: (JSON.parse(report) as InventoryReport).accounts };
  }

  it("reports the old key as managed and valid until the update that revokes it", async () => {
    const rotated = await apply(program(2, 24));
    assert.deepEqual(
      rotated.findings.map(({ category }) => category),
      ["credential-rotated"],
    );
    assert.match(rotated.findings[0]?.what ?? "", /stays valid for 24 hours/);
    assert.deepEqual(
      rotated.accounts.map(({ status }) => status),
      ["managed", "managed"],
    );
    const current = rotated.accounts.filter(({ replacedAt }) => replacedAt === undefined);
    assert.equal(current.length, 1);

    const ended = await apply(program(2, 0));
    assert.deepEqual(
      ended.findings.map(({ category, object }) => [category, object]),
      [["credential-revoked", rotated.findings[0]?.object]],
    );
    assert.deepEqual(ended.accounts, current);
  });
});
