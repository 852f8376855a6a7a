import assert from "node:assert/strict";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { rowOf, runStatus } from "../../support/cli/status";
import { withEnvironment } from "../../support/environment";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("pulumi-cosi status of buckets and entries, on MinIO and an API server with a simulated engine", () => {
  const { driver, store, cluster, state, up } = useSimulatedStack("minio");
  const namespace = "staging";
  const photos = (args: object = { bucketName: "photos" }) => [
    { type: "AppBucket", name: "photos", args: { driver, namespace, ...args } },
  ];
  const status = async (...args: string[]) => {
    const resources = await state();
    return withEnvironment({ ...store().variables, ...cluster().variables }, () =>
      runStatus(resources, ...args),
    );
  };
  /** Asserts the exit code and the column STATUS, and returns the output. */
  const expect = async (verdict: string) => {
    const result = await status();
    assert.equal(
      `${result.code} ${rowOf(result, "photos")["STATUS"] ?? ""}`,
      verdict,
      result.out + result.err,
    );
    return result.out;
  };
  const admin = () => administratorOf(store().server);

  async function edit(plural: string, data: Record<string, string | undefined>): Promise<void> {
    const path = `/api/v1/namespaces/${namespace}/${plural}/photos`;
    const live = (await cluster().issuer.send("GET", path)) as { data: object };
    await cluster().issuer.send("PUT", path, { ...live, data: { ...live.data, ...data } });
  }

  for (const adoptSecret of [false, true]) {
    it(`reports the edited entries of a Secret but no added one, with adoptSecret: ${adoptSecret}`, async () => {
      const program = photos({ adoptSecret });
      await up(program);
      await edit("secrets", { OTHER: btoa("theirs") });
      await expect("0 ok");
      await edit("secrets", { BUCKET_NAME: btoa("edited-value"), AWS_ENDPOINT_URL_S3: undefined });
      const out = await expect("1 Secret changed");
      assert.match(out, /has changed or lost AWS_ENDPOINT_URL_S3, BUCKET_NAME\. Run `pulumi up --refresh`/);
      assert.doesNotMatch(out, /edited-value/);
      await up(program, { command: "refresh" });
      await expect("1 Secret changed");
      await up(program, { refresh: true });
      await expect("0 ok");
    });
  }

  it("reports the edited ConfigMap of an ObjectBucketClaim", async () => {
    const program = [
      { type: "objectbucket.StorageClass", name: "gold", args: { driver } },
      {
        type: "objectbucket.ObjectBucketClaim",
        name: "photos",
        args: { namespace, storageClass: { $resource: "gold" }, bucketName: "photos" },
      },
    ];
    await up(program);
    await edit("configmaps", { BUCKET_NAME: "other" });
    await expect("1 ConfigMap changed");
    await up(program, { refresh: true });
    await expect("0 ok");
  });

  it("gives advice that works for an adopted bucket that is gone", async () => {
    for (const name of ["theirs", "other"]) await admin().createBucket(name);
    await up(photos({ existingBucketId: "theirs" }));
    await admin().deleteBucket("theirs");
    assert.match(
      await expect("1 bucket missing"),
      /Have its owner restore it\. Otherwise set existingBucketId to another/,
    );
    await admin().createBucket("theirs");
    await expect("0 ok");

    await admin().deleteBucket("theirs");
    await up(photos({ existingBucketId: "other" }));
    await expect("0 ok");
    await admin().deleteBucket("other");
    await up([]);
    assert.deepEqual(await admin().users(), []);
  });
});
