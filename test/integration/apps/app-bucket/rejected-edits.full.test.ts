import assert from "node:assert/strict";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { podKind } from "../../../../provider/kubernetes/object";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { appBucket, program, upFails, useDeploymentStacks } from "../../../support/apps/deployment-stacks";
import type { Stack } from "../../../support/stack";
import { assertWorks } from "../../../support/stores/probes";

describe("rejected edits of an AppBucket under a Deployment, with the Pulumi CLI [DATA-015]", function () {
  this.timeout(600_000);
  const { createStack, observe, contents, cluster, store } = useDeploymentStacks();
  const deleting = 'deletionPolicy: "Delete", protectData: false';
  const original = `${deleting}, bucketName: "first"`;
  let stack: Stack;
  let running: Awaited<ReturnType<typeof observe>>;

  before(async () => {
    await administratorOf(store()).createBucket("taken");
    stack = await createStack();
    stack.write(program(appBucket(original)));
    await stack.up();
    running = await observe();
  });

  for (const [title, args, error] of [
    ["the new bucket's name is taken", `${deleting}, bucketName: "taken"`, /BucketAlreadyExists/],
    ["a parameter of the key is mistyped", `${original}, accessParameters: { acessMode: "ro" }`, /acessMode/],
  ] as const) {
    it(`changes nothing if ${title}`, async () => {
      const before = await contents();
      stack.write(program(appBucket(args)));
      assert.match(await upFails(stack), error);
      assert.deepEqual([await observe(), await contents()], [running, before]);
      await assertWorks(running.key);
    });
  }

  it("rejects a --replace that would reissue the key of a running Pod", async () => {
    const app = { name: "job", image: "job" };
    const { metadata } = await cluster().client.create(podKind, {
      metadata: { namespace: "shop", name: "job" },
      spec: { containers: [{ ...app, envFrom: [{ secretRef: { name: "photos" } }] }] },
    });
    const state = { running: { startedAt: fieldAt(metadata, "creationTimestamp") } };
    const containerStatuses = [{ ...app, imageID: "", ready: true, restartCount: 0, state }];
    await cluster().client.patchStatus(podKind, metadata, { phase: "Running", containerStatuses });
    stack.write(program(appBucket(original)));
    const output = await stack
      .fail(["up", "--yes", "--skip-preview", "--replace", "**:BucketAccess::photos"])
      .finally(() => cluster().client.delete(podKind, metadata));
    assert.match(output, /OldKeyHeld.*Pod shop\/job.*rotation\.trigger/);
    await assertWorks(running.key);
  });
});
