import assert from "node:assert/strict";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("the messages of an update, with a simulated engine", function () {
  this.timeout(120_000);
  const { driver, store, up, failingUp } = useSimulatedStack("minio");
  const photos = (args: object) => [
    { type: "AppBucket", name: "photos", args: { driver, namespace: "staging", ...args } },
  ];
  const deny = {
    Effect: "Deny",
    Principal: "*",
    Action: "s3:GetObject",
    Resource: "arn:aws:s3:::photos/private/*",
  };
  const policy = JSON.stringify({ Version: "2012-10-17", Statement: [deny] });

  it("warn once in the preview, once in the update, and not while nothing changes", async () => {
    const warnings = [
      "can still list the names",
      "shorten GOVERNANCE",
      "do not restrict any key",
      "emptyOnDelete has no effect",
    ];
    const counts = (output: string) => warnings.map((text) => output.split(text).length - 1);
    await store().createBucket("photos");
    await up(photos({ existingBucketId: "photos" }));
    const narrowed = photos({
      existingBucketId: "photos",
      prefix: "data/",
      allowRetention: true,
      settings: { policy, publicRead: true, emptyOnDelete: true },
    });
    const restore = photos({ existingBucketId: "photos", protectData: false });
    assert.deepEqual(counts(await up(narrowed)), [2, 2, 2, 2]);
    assert.deepEqual(counts(await up(narrowed)), [0, 0, 0, 0]);
    await up(restore);
    assert.deepEqual(counts(await up(narrowed, { skipPreview: true })), [1, 1, 1, 1]);
  });

  for (const isSecret of [false, true]) {
    it(`${isSecret ? "mask a secret" : "show a plain"} endpoint in the Driver's environment`, async () => {
      const { endpoint } = store().server;
      const environment = {
        S3_DRIVER_S3_ENDPOINT: isSecret ? { $secret: endpoint } : endpoint,
        AWS_SECRET_ACCESS_KEY: { $secret: "incorrect-password" },
      };
      const own = { type: "Driver", name: "own", args: { command: ["cosi-driver-s3"], environment } };
      const output = await failingUp([own, ...photos({ driver: { $resource: "own" } })]);
      assert.ok(output.includes(` at ${isSecret ? "[secret]" : endpoint}`), output);
    });
  }
});
