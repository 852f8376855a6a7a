import assert from "node:assert/strict";
import { mock } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { customResourceDefinitionKind, type KubernetesObject } from "../../../provider/kubernetes/object";
import { waitForDeletion } from "../../../provider/kubernetes/finalizers";

const ofServer = "customresourcecleanup.apiextensions.k8s.io";

describe("waiting for a CRD's deletion", () => {
  afterEach(() => {
    mock.timers.reset();
  });

  /** The duration in seconds and the result of waiting for a CRD that never disappears. */
  async function waitedFor(finalizers: string[]): Promise<{ seconds: number; message: string }> {
    mock.timers.enable({ apis: ["setTimeout", "Date"] });
    const object: KubernetesObject = { metadata: { name: "buckets.example.com", uid: "u", finalizers } };
    const client = { get: () => Promise.resolve(object) } as unknown as KubernetesClient;
    let message: string | undefined;
    const wait = waitForDeletion(client, customResourceDefinitionKind, object.metadata, "u").catch(
      (error: unknown) => {
        message = String(error);
      },
    );
    const began = Date.now();
    while (message === undefined) {
      await setImmediate();
      mock.timers.tick(100);
    }
    await wait;
    return { seconds: Math.round((Date.now() - began) / 1000), message };
  }

  it("lasts longer for the API server's own finalizer and does not suggest removing it", async () => {
    const { seconds, message } = await waitedFor([ofServer]);
    assert.equal(seconds, 180);
    assert.match(message, /\[DeletionBlocked\] .* 180 s.*customresourcecleanup/);
  });

  it("lasts 30 s if another finalizer is also present", async () => {
    const { seconds, message } = await waitedFor([ofServer, "example.com/theirs"]);
    assert.equal(seconds, 30);
    assert.match(message, /\[DeletionBlocked\] .*must remove/);
  });
});
