import assert from "node:assert/strict";
import { configMapKind } from "../../../../provider/kubernetes/object";
import { storageClassKind } from "../../../../provider/models/objectbucket/kinds";
import { provisioner as provisioner202002 } from "../../../support/cosi-2020-02";
import { StoringHandler } from "../../../support/models/cosi-2020-02/storing-handler";
import { ClaimWorkflow } from "../../../support/models/objectbucket/workflow";

describe("a claim whose class moves into the program, with the Pulumi CLI (object bucket claims)", function () {
  this.timeout(300_000);
  let workflow: ClaimWorkflow;
  let handler: StoringHandler;

  before(async () => {
    [workflow, handler] = await Promise.all([ClaimWorkflow.start(), new StoringHandler().start()]);
  });

  after(async () => {
    handler.fake.stop();
    await workflow.stop();
  });

  it("keeps the values from a cluster's class when it is added to the program, and reports the name that the driver chose [OBC-088]", async () => {
    const { client } = workflow.cluster;
    const { driver, namespace } = workflow;
    const className = `came-in-${namespace}`;
    handler.bucketNameOf = (asked) => `tenant1-${asked}`;
    await client.create(storageClassKind, {
      metadata: { name: className },
      provisioner: "cosi.objectbucket.io/fake.example.com",
      reclaimPolicy: "Retain",
      parameters: { tier: "old" },
    });
    const program = (gold: string, more: string): string => `${workflow.programHead()}${gold}
new objectbucket.ObjectBucketClaim("kept", { namespace, ${more}, generateBucketName: "kept" });
const second = new cosi.Driver("second", {
  endpoint: ${JSON.stringify(handler.fake.endpoint)}, contract: "cosi-2020-02" as const, driverName: ${JSON.stringify(provisioner202002)},
  connectTimeoutSeconds: 10,
});
const named = new objectbucket.StorageClass("named", { driver: second, name: "named-" + namespace, reclaimPolicy: "Delete" });
new objectbucket.ObjectBucketClaim("named", { namespace, storageClass: named, generateBucketName: "named" });
`;
    const lookedUp = program("", `storageClassName: ${JSON.stringify(className)}, driver`);
    const stack = await workflow.stack(lookedUp);
    const first = await stack.run(["up", "--yes", "--skip-preview"]);
    assert.equal(first.code, 0, first.text);
    const configMap = await client.get(configMapKind, { namespace, name: "named" });
    const [chosen = ""] = handler.buckets.keys();
    assert.match(chosen, /^tenant1-named-/);
    assert.ok(configMap);
    for (const key of ["BUCKET_NAME", "S3_BUCKET_NAME"]) {
      assert.equal((configMap["data"] as Record<string, string>)[key], chosen);
    }

    await client.delete(storageClassKind, { name: className });
    driver.forget();
    stack.write(
      program(
        `const gold = new objectbucket.StorageClass("gold", { driver, name: ${JSON.stringify(className)}, parameters: { tier: "new" } });`,
        `storageClass: gold, labels: { team: "other" }`,
      ),
    );
    const second = await stack.run(["up", "--yes"]);
    assert.equal(second.code, 0, second.text);
    assert.doesNotMatch(second.text, /replac/);
    assert.deepEqual(driver.rpcs(), []);
    const destroyed = await stack.run(["destroy", "--yes", "--skip-preview"]);
    assert.equal(destroyed.code, 0, destroyed.text);
    assert.deepEqual(driver.rpcs(), ["revoke"]);
  });
});
