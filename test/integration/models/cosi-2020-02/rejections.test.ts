import assert from "node:assert/strict";
import { secretKind, type KubernetesKind } from "../../../../provider/kubernetes/object";
import {
  Steps202002,
  createResource,
  lifecycles,
  specOf,
  statusOf,
} from "../../../support/models/cosi-2020-02/steps";
import { Workflow202002 } from "../../../support/models/cosi-2020-02/workflow";
import { errorWith } from "../../../support/errors";
import { printed } from "../../../support/lifecycle";
import { kinds } from "../../../support/models/cosi-2020-02/crds";
import { closeConnections, beginRun } from "../../../support/run";

const identifier = { bucketName: "legacy" };

describe("Bucket validation before anything is created (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let workflow: Workflow202002;
  let steps: Steps202002;
  let count = 0;
  const find = (kind: KubernetesKind, name: string, namespace?: string) =>
    workflow.cluster.client.get(kind, { name, namespace });
  const next = () => `b${(count += 1)}`;

  before(async () => {
    workflow = await Workflow202002.start();
    steps = new Steps202002(workflow);
  });

  beforeEach(() => {
    beginRun();
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  /** Asserts the error message, and that nothing was created in the driver or the cluster. */
  async function assertRefused(name: string, attempt: Promise<unknown>, text: RegExp): Promise<void> {
    await assert.rejects(attempt, text);
    assert.deepEqual(workflow.driver.rpcs(), []);
    const bucket = await find(kinds.bucket, name, workflow.namespace);
    assert.equal(bucket?.metadata.finalizers, undefined);
    assert.deepEqual(statusOf(bucket), { phase: "Pending" });
    const contents = await workflow.cluster.client.list(kinds.bucketContent);
    assert.ok(contents.every(({ metadata }) => !metadata.name.endsWith(bucket?.metadata.uid ?? "?")));
  }

  it("rejects a missing class [K02-024]", async () => {
    const name = next();
    const inputs = { bucketClass: null, bucketClassName: "nowhere" };
    await assertRefused(name, steps.up(name, { inputs }), /\[ClassNotFound\].* BucketClass "nowhere"/);
  });

  it("rejects a protocol that the class does not support [K02-028]", async () => {
    const name = next();
    const bucketClass = { supportedProtocols: ["swift", "GCS"] };
    await assertRefused(
      name,
      steps.up(name, { bucketClass }),
      /\[IncompatibleClass\].* "s3".* "swift", "GCS"/,
    );
  });

  it("accepts a class with several protocols, ignoring case [K02-051]", async () => {
    const name = next();
    await steps.bindContent(name, { bucketClass: { supportedProtocols: ["swift", "S3"] } });
  });

  it("rejects a class that is not greenfield, brownfield or static [K02-063]", async () => {
    const name = next();
    const secretRef = { namespace: workflow.sourceNamespace, name: "keys" };
    const attempt = steps.up(name, { bucketClass: { secretRef } });
    await assertRefused(name, attempt, /\[IncompatibleClass\].* secretRef .* bucketIdentifier/);
  });

  it("rejects a static class with a driver, and any other class without one", async () => {
    const [first, second] = [next(), next()];
    const secretRef = { namespace: workflow.sourceNamespace, name: "keys" };
    const bucketClass = { releasePolicy: "Retain", bucketIdentifier: identifier, secretRef } as const;
    const attempt = steps.up(first, { bucketClass, inputs: { isManaged: true } });
    await assertRefused(first, attempt, /\[IncompatibleClass\].* driver .* static/);
    const none = steps.up(second, { inputs: { isManaged: false } });
    await assertRefused(second, none, /\[IncompatibleClass\].* greenfield.*"rgw.example.com"/);
  });

  it("rejects a class whose provisioner has no registered driver [K02-007]", async () => {
    const name = next();
    const attempt = steps.up(name, { bucketClass: { provisioner: "other.example.com" } });
    await assertRefused(name, attempt, /\[IncompatibleClass\].* provisioner "other.example.com"/);
  });

  it("rejects a missing credentials namespace and does not create it [K02-020]", async () => {
    const name = next();
    const attempt = steps.up(name, { inputs: { sourceNamespace: "not-there" } });
    await assertRefused(name, attempt, /\[ObjectMissing\].* namespace not-there/);
  });

  it("rejects a static Bucket if the admin's Secret is missing [K02-080]", async () => {
    const name = next();
    const secretRef = { namespace: workflow.sourceNamespace, name: "missing" };
    const bucketClass = {
      provisioner: null,
      releasePolicy: "Retain",
      bucketIdentifier: identifier,
      secretRef,
    } as const;
    await assertRefused(name, steps.up(name, { bucketClass }), /\[ObjectMissing\].* Secret .*\/missing/);
  });

  it("rejects a class that makes the BucketContent's name too long [K02-031]", async () => {
    const name = next();
    const attempt = steps.up(name, { bucketClass: { name: `${"long.".repeat(44)}class` } });
    await assertRefused(name, attempt, /\[InvalidArgument\].* 2\d\d characters.* 253/);
  });

  it("times out if a foreign Secret has the requested name, and leaves it unchanged [K02-026]", async () => {
    const name = next();
    const secret = {
      metadata: { namespace: workflow.namespace, name: `${name}-creds` },
      data: { a: "YQ==" },
    };
    const foreign = await workflow.cluster.client.create(secretKind, secret);
    await assertRefused(
      name,
      steps.up(name),
      new RegExp(`ForeignObject.* Secret .*/${name}-creds .*secretTimeout`),
    );
    assert.deepEqual(await find(secretKind, `${name}-creds`, workflow.namespace), foreign);
  });

  it("waits for the Secret's name to be free, then creates the bucket [K02-026]", async () => {
    const name = next();
    const reference = { namespace: workflow.namespace, name: `${name}-creds` };
    await workflow.cluster.client.create(secretKind, { metadata: reference });
    const created = steps.up(name, { inputs: { secretTimeoutSeconds: 60 } });
    await new Promise((resolve) => setTimeout(resolve, 1500));
    assert.deepEqual(workflow.driver.rpcs(), []);
    await workflow.cluster.client.delete(secretKind, reference);
    await created;
    assert.deepEqual(workflow.driver.rpcs(), ["create"]);
    workflow.driver.forget();
  });

  it("never adopts a foreign BucketContent, bound or not [K02-009] [K02-030] [K02-038]", async () => {
    const name = next();
    const { inputs, bucket } = await steps.bucket(name);
    const { client } = workflow.cluster;
    const spec = {
      releasePolicy: "Delete",
      accessMode: "rw",
      bucketClassName: `gold-${workflow.namespace}`,
      protocol: "s3",
    };
    const left = await client.create(kinds.bucketContent, {
      metadata: { name: `gold-${workflow.namespace}-left-over` },
      spec,
    });
    const content = await createResource(lifecycles.content, inputs);
    assert.equal(content.id, `gold-${workflow.namespace}-${bucket.uid}`);
    assert.deepEqual(await find(kinds.bucketContent, left.metadata.name), left);
    const other = await steps.bucket(next());
    const squatted = `gold-${workflow.namespace}-${other.bucket.uid}`;
    await client.create(kinds.bucketContent, { metadata: { name: squatted }, spec });
    await assert.rejects(
      createResource(lifecycles.content, other.inputs),
      errorWith("ForeignObject", "BucketContent"),
    );
    assert.deepEqual(specOf(await find(kinds.bucketContent, squatted)), spec);
  });

  it("overrides an external class's Delete with Retain and warns, for a brownfield or static Bucket [K02-033] [K02-054]", async () => {
    const name = next();
    const bucketClass = { releasePolicy: "Delete", bucketIdentifier: identifier } as const;
    let content = "";
    const lines = await printed(async () => {
      const created = await steps.bindContent(name, { bucketClass });
      content = steps.contentName(created);
      assert.equal(
        (created.content.outputs["bucketClass"] as { releasePolicy: string }).releasePolicy,
        "Retain",
      );
    });
    assert.match(lines.join("\n"), /releasePolicy Delete .*brownfield.* Retain/);
    assert.equal(specOf(await find(kinds.bucketContent, content))["releasePolicy"], "Retain");
  });

  it("warns if a static class names a provisioner [K02-062]", async () => {
    const name = next();
    const secretRef = { namespace: workflow.sourceNamespace, name: `${name}-keys` };
    await workflow.cluster.client.create(secretKind, { metadata: secretRef });
    const className = `static-${workflow.namespace}`;
    await workflow.cluster.client.create(kinds.bucketClass, {
      metadata: { name: className },
      provisioner: "rgw.example.com",
      supportedProtocols: ["s3"],
      bucketIdentifier: identifier,
      secretRef,
    });
    const inputs = { bucketClass: null, bucketClassName: className, isManaged: false };
    const lines = await printed(() => steps.up(name, { bucketClass: { name: className }, inputs }));
    assert.match(lines.join("\n"), /static: .*"rgw.example.com" is not called/);
    assert.deepEqual(workflow.driver.rpcs(), []);
  });

  it("reads all settings from a class referenced by name [K02-034] [K02-044] [K02-113]", async () => {
    const name = next();
    const className = `plain-${workflow.namespace}`;
    await workflow.cluster.client.create(kinds.bucketClass, {
      metadata: { name: className },
      provisioner: "rgw.example.com",
      supportedProtocols: ["s3"],
    });
    const created = await steps.bindContent(name, {
      bucketClass: { name: className },
      inputs: { bucketClass: null, bucketClassName: className },
    });
    const spec = specOf(await find(kinds.bucketContent, steps.contentName(created)));
    assert.deepEqual(
      [spec["provisioner"], spec["accessMode"], spec["releasePolicy"], spec["bucketClassName"]],
      ["rgw.example.com", "rw", "Retain", className],
    );
  });
});
