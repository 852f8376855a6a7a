import assert from "node:assert/strict";
import { configMapKind, secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { assertCode } from "../../../support/errors";
import { ClaimWorkflow } from "../../../support/models/objectbucket/workflow";
import {
  configMapOf,
  obcOf,
  obOf,
  rookClaim,
  secretOf,
} from "../../../support/models/objectbucket/rook-claim";
import type { Stack } from "../../../support/stack";

const up = ["up", "--yes", "--skip-preview"];

describe("an adopted claim whose program is edited, with the Pulumi CLI (object bucket claims)", function () {
  this.timeout(600_000);
  let workflow: ClaimWorkflow;
  let stack: Stack;
  let install = "";

  before(async () => {
    workflow = await ClaimWorkflow.start();
    const { client } = workflow.cluster;
    const known = { ...rookClaim, namespace: workflow.namespace };
    const { metadata } = await client.create(objectBucketClaimKind, obcOf({ ...known, uid: "" }));
    const created = { ...known, uid: metadata.uid ?? "" };
    await client.create(secretKind, secretOf(created));
    await client.create(configMapKind, configMapOf(created));
    const objectBucket = await client.create(objectBucketKind, obOf(created));
    await client.patchStatus(objectBucketKind, objectBucket.metadata, { phase: "Bound" });
    await client.patchStatus(objectBucketClaimKind, metadata, { phase: "Bound" });
    stack = await workflow.stack(program());
    await stack.up();
  });

  after(() => workflow.stop());

  const program = (
    more = "",
    className = rookClaim.storageClassName,
    component = "photos",
  ): string => `${workflow.programHead()}${install}
new objectbucket.ObjectBucketClaim("${component}", {
  name: "photos", namespace, storageClassName: ${JSON.stringify(className)}, driver, bucketName: ${JSON.stringify(rookClaim.bucketName)},
  keySets: ["rook"], additionalConfig: { maxObjects: "1000" }, adopt: true, ${more}
});
`;

  const objects = (): Promise<(KubernetesObject | undefined)[]> => {
    const { client } = workflow.cluster;
    const { namespace } = workflow;
    return Promise.all([
      ...[objectBucketClaimKind, secretKind, configMapKind].map((kind) =>
        client.get(kind, { namespace, name: "photos" }),
      ),
      client.get(objectBucketKind, { name: `obc-${namespace}-photos` }),
    ]);
  };

  /** Asserts that the command fails with this message and leaves all four objects unchanged. */
  async function assertRefused(args: readonly string[], expected: RegExp): Promise<void> {
    const before = await objects();
    assert.ok(before.every((object) => object !== undefined));
    const { code, text } = await stack.run(args);
    assert.notEqual(code, 0);
    assert.match(text.replace(/\s+/g, " "), expected);
    assert.deepEqual(await objects(), before);
  }

  it("rejects a replacement without a preview [OBC-075]", async () => {
    stack.write(program("", "renamed"));
    await assertRefused(up, /\[ClaimImmutable\].*\(storageClassName\)/);
  });

  it("is not replaced by --replace [OBC-075]", async () => {
    stack.write(program());
    const { resources } = await stack.state();
    const urn = resources.find(({ type }) => type.endsWith("objectbucket:Claim"))?.urn ?? "";
    for (const target of [urn, "**"])
      await assertRefused([...up, "--replace", target], /\[ClaimImmutable\].*\(claim\).*--replace/);
    // "**" replaced the Driver and the installation before the rejection. The error gives the stack id to restore.
    const { text } = await stack.run(["preview"]);
    assertCode(text, "InstallationRenamed", "--replace");
    install = `objectbucket.install({ ${/stackId: "[\w-]+"/.exec(text)?.[0] ?? ""} });`;
    stack.write(program());
    await stack.up();
    await stack.succeed(["preview", "--expect-no-changes"]);
  });

  it("uses the program's region if the operator set none", async () => {
    stack.write(program(`region: "eu-1", extraKeys: { configMap: { AWS_REGION: "region" } },`));
    await stack.up();
    const [, , configMap] = await objects();
    assert.ok(configMap);
    const { AWS_REGION: region } = configMap["data"] as Record<string, string>;
    assert.equal(region, "eu-1");
  });

  it("survives a component rename and is not deleted by the old component's resources [OBC-075]", async () => {
    stack.write(program());
    await stack.up();
    stack.write(program("", rookClaim.storageClassName, "pictures"));
    const expected = /\[OwnershipUnclear\].*ObjectBucketClaim::photos".*ObjectBucketClaim::pictures"/;
    await assertRefused(up, expected);
    await assertRefused(up, expected);
    const { resources } = await stack.state();
    const former = resources.find(
      ({ type, urn }) => type.endsWith(":ObjectBucketClaim") && urn.endsWith("::photos"),
    );
    const before = await objects();
    await stack.succeed(["state", "delete", former?.urn ?? "", "--target-dependents", "--yes"]);
    await stack.up();
    await stack.succeed(["preview", "--expect-no-changes"]);
    assert.deepEqual(await objects(), before);
  });

  it("is not recreated if it is missing, and can be removed from the program [OBC-075]", async () => {
    const { client } = workflow.cluster;
    const reference = { namespace: workflow.namespace, name: "photos" };
    await client.patch(objectBucketClaimKind, reference, { metadata: { finalizers: [] } });
    await client.delete(objectBucketClaimKind, reference);
    const { code, text } = await stack.run([...up, "--refresh"]);
    assert.notEqual(code, 0);
    assert.match(text.replace(/\s+/g, " "), /\[AdoptionFailed\].*no longer exists/);
    stack.write(workflow.programHead());
    await stack.up();
    assert.deepEqual(await objects(), [undefined, undefined, undefined, undefined]);
    assert.deepEqual(workflow.driver.rpcs(), []);
  });
});
