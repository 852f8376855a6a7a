import assert from "node:assert/strict";
import { directFetch } from "../../../tools/local/direct-fetch";
import { s3Client } from "../../../tools/local/stores/clients";
import { assertCode } from "../../support/errors";
import type { Invocation } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";
import { keyInSecret, objectPermissions } from "../../support/stores/probes";

describe("a Deny statement on MinIO, with a simulated engine [DATA-012]", function () {
  this.timeout(120_000);
  const { driver, store, secrets, up, failingUp } = useSimulatedStack("minio");
  const app = (args: object) => [
    { type: "AppBucket", name: "photos", args: { driver, namespace: "staging", ...args } },
  ];
  const denying = (Action: string, objects = "*") =>
    JSON.stringify({
      Version: "2012-10-17",
      Statement: [{ Effect: "Deny", Principal: "*", Action, Resource: `arn:aws:s3:::photos/${objects}` }],
    });
  const policy = denying("s3:DeleteObject");
  const named = { bucketName: "photos" };
  const adopted = { existingBucketId: "photos" };
  const storedPolicy = async () => (await store().view("photos")).documents.policy;

  async function assertStops(args: object, options: Partial<Invocation> = {}): Promise<void> {
    const output = await failingUp(app(args), options);
    assertCode(output.slice(output.indexOf("error: ")), "SettingRejected", "allowDelete: false or prefix");
  }

  it("stops a first deployment before the bucket exists, and the input that it names works", async () => {
    await assertStops({ ...named, settings: { policy } });
    await assertStops({ ...named, parameters: { bucketPolicy: policy } });
    assert.deepEqual(await store().buckets(), []);
    await up(app({ ...named, allowDelete: false }));
    await s3Client(store().server).putObject({ Bucket: "photos", Key: "seed", Body: "data" });
    const key = keyInSecret((await secrets()).get("staging/photos") ?? {});
    assert.deepEqual(await objectPermissions(key), ["list", "get", "put"]);
  });

  it("stops the preview unless it limits public access, and stays once it is deployed", async () => {
    await up(app(named));
    await assertStops({ ...named, settings: { policy, publicRead: true } }, { previewOnly: true });
    const limiting = denying("s3:GetObject", "private/*");
    await up(app({ ...named, settings: { policy: limiting, publicRead: true } }));
    const statusOf = async (Key: string) => {
      await s3Client(store().server).putObject({ Bucket: "photos", Key, Body: "data" });
      return (await directFetch(`${store().server.endpoint}/photos/${Key}`)).status;
    };
    assert.deepEqual([await statusOf("a"), await statusOf("private/a")], [200, 403]);
    await up(app({ ...named, settings: { policy: limiting, tags: { team: "shop" } } }), { refresh: true });
    assert.equal(await statusOf("a"), 403);
  });

  it("passes for an adopted bucket only if that bucket has it", async () => {
    await store().createBucket("photos");
    // The state of the failed update declares the statement, which must not make the retry pass.
    for (const skipPreview of [true, false])
      await assertStops({ ...adopted, settings: { policy } }, { skipPreview });
    assert.equal(await storedPolicy(), undefined);
    await s3Client(store().server).putBucketPolicy({ Bucket: "photos", Policy: policy });
    // The advice for a policy that lacks the bucket's Deny is to declare it.
    assert.match(
      await failingUp(app({ ...adopted, settings: { publicRead: true } })),
      /Declare the existing protection/,
    );
    await up(app({ ...adopted, settings: { policy, publicRead: true } }));
    await assertStops({ ...adopted, settings: { policy: denying("s3:PutObject") } });
    assert.match((await storedPolicy()) ?? "", /s3:DeleteObject/);
  });
});
