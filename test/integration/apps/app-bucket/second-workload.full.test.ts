import assert from "node:assert/strict";
import * as path from "node:path";
import { secretKind } from "../../../../provider/kubernetes/object";
import { s3Client } from "../../../../tools/local/stores/clients";
import { graph } from "../../../cli/graph/terminal";
import { header, useAppBucketStacks } from "../../../support/apps/app-bucket-stacks";
import type { Stack } from "../../../support/stack";
import { assertDenied, assertWorks, objectPermissions } from "../../../support/stores/probes";
import { violationsIn, writePolicyPack } from "../../programs/policy-pack/policy-pack";

const pack = `import { cosiPolicyPack } from "pulumi-cosi/policy";
cosiPolicyPack("storage", { config: {
  "cosi-no-delete-in-production": { productionStacks: ["*"] },
  "cosi-credentials-in-named-namespaces": { deniedNamespaces: ["ops"] },
} });
`;

describe("an AppBucket with a second workload, with the Pulumi CLI", function () {
  this.timeout(900_000);
  const { env, createStack, keyIn, findingsOf } = useAppBucketStacks("shop", "ops");
  const program = (photos: string, options = "") => `${header}
const photos = new cosi.AppBucket(${photos}, driver, bucketName: "shop-photos", deletionPolicy: "Delete" }, { ${options} });
const logs = new cosi.AppBucket("logs", { namespace: "shop", driver, settings: { versioning: false } });
new cosi.AppBucketAccess("backup", {
  namespace: "ops", bucket: logs, additionalBuckets: [{ bucket: photos, accessMode: "ro", variable: "SOURCE_BUCKET_NAME" }],
});
`;
  let stack: Stack;

  before(async () => {
    stack = await createStack(program('"photos", { namespace: "shop"'));
    await stack.up();
    const key = await keyIn("shop", "photos");
    await s3Client(key).putObject({ Bucket: key.bucket, Key: "seed", Body: "kept" });
  });

  it("gives each key the declared rights", async () => {
    assert.deepEqual(await objectPermissions(await keyIn("ops", "backup", "SOURCE_BUCKET_NAME")), [
      "list",
      "get",
    ]);
    await assertWorks(await keyIn("ops", "backup", "BUCKET_NAME_LOGS"));
    await assertDenied({ ...(await keyIn("shop", "logs")), bucket: "shop-photos" });
  });

  it("is drawn by graph and checked by the policy pack", async () => {
    const { out } = await graph(["-"], (await stack.state()).text);
    assert.match(out, /"bucket shop-photos<br\/>.*DELETES the bucket/);
    assert.match(out, /"Secret backup/);
    const folder = path.join(stack.environment.folder, "pack");
    const result = await stack.run(["preview", "--policy-pack", writePolicyPack(folder, pack)]);
    assert.deepEqual(
      violationsIn(result).map((line) => line.replace(/ \S+dynamic\S+:(\w+):/, " $1")),
      [
        "mandatory cosi-credentials-in-named-namespaces Secret backup",
        "mandatory cosi-max-buckets-per-access BucketAccess backup",
        "mandatory cosi-no-delete-in-production Bucket photos",
      ],
      result.text,
    );
  });

  it("has an empty preview after a refresh and a rename with an alias", async () => {
    stack.write(program('"pictures", { namespace: "shop"', 'aliases: [{ name: "photos" }]'));
    await stack.succeed(["refresh", "--yes", "--skip-preview", "--expect-no-changes"]);
    assert.deepEqual(await stack.plannedSteps(), []);
  });

  it("keeps the bucket, its data and its key under a new namespace and Secret name", async () => {
    const before = await keyIn("shop", "photos");
    stack.write(program('"photos", { namespace: "ops", secretName: "moved"'));
    assert.deepEqual(await findingsOf(stack), [
      "credential-minted Secret photos ops/moved",
      "credential-revoked Secret photos shop/photos",
    ]);
    await stack.up();
    assert.deepEqual(await keyIn("ops", "moved"), before);
    assert.deepEqual(await objectPermissions(before), ["list", "get", "put", "delete"]);
    assert.equal(await env().client.get(secretKind, { namespace: "shop", name: "photos" }), undefined);
  });
});
