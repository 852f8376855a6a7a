import assert from "node:assert/strict";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { s3Client } from "../../../../tools/local/stores/clients";
import { reviewOf } from "../../../support/cli/review";
import { assertCode } from "../../../support/errors";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";

const program = (settings: object) => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
new cosi.Bucket("logs", { driver, name: "logs", settings: ${JSON.stringify(settings)} });
`;

describe("the review after a store has rejected a setting", function () {
  this.timeout(600_000);
  const cleanups: (() => Promise<void>)[] = [];
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("lets the revert deploy, although the bucket has an expiry", async function () {
    const store = await startStoreOrSkip(this, "minio");
    cleanups.unshift(() => store.stop());
    const expiry = { lifecycleRules: [{ id: "old", expirationDays: 7 }] };
    const stack = await Stack.create(
      { source: program(expiry) },
      { ...driverEnvironment(store), ...quickProgram },
    );
    cleanups.unshift(() => stack.remove());
    await stack.up();
    const statement = {
      Effect: "Allow",
      Principal: { AWS: "auditor" },
      Action: "s3:NoSuchAction",
      Resource: "arn:aws:s3:::logs/*",
    };
    stack.write(
      program({ ...expiry, policy: JSON.stringify({ Version: "2012-10-17", Statement: [statement] }) }),
    );
    assertCode(await stack.fail(["up", "--yes", "--skip-preview"]), "SettingRejected", "policy");

    stack.write(program(expiry));
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps"]);
    const { code, out } = await reviewOf(
      ["-", "--fail-on", "data-loss,workload-disrupted,access-widening"],
      preview,
    );
    assert.equal(code, 0, out);
    await stack.up();
    const { Rules } = await s3Client(store).getBucketLifecycleConfiguration({ Bucket: "logs" });
    assert.deepEqual(
      Rules?.map(({ Expiration }) => Expiration?.Days),
      [7],
    );
    assert.doesNotMatch((await stack.state()).text, /__uncertainSettings/);
  });
});
