import assert from "node:assert/strict";
import type { Declaration, Invocation } from "../sequences/executors/executor";
import type { Backend } from "../sequences/stores/test-store";
import { useSimulatedStack } from "../simulated-stack";
import { keyInSecret } from "../stores/probes";

const [v1, v2] = ["cosi.v1alpha1", "cosi.v1alpha2"] as const;

/** Defines the tests of the bundled driver under cosi.v1alpha2, on a real store and API server with the simulated engine. */
export function testV1alpha2(backend: Backend, directions: readonly (readonly [from: string, to: string])[]) {
  const stack = useSimulatedStack(backend);
  const { driver, store, secrets } = stack;
  const up = (contract: string, resources: readonly Declaration[], options: Partial<Invocation> = {}) => {
    const declared = { type: "Driver", name: "driver", args: { command: ["cosi-driver-s3"], contract } };
    return stack.up([], { program: [declared, ...resources], ...options });
  };
  const app = (name: string, args: object = {}): Declaration => ({
    type: "AppBucket",
    name,
    args: { driver, namespace: "staging", bucketName: name, deletionPolicy: "Delete", ...args },
  });
  const keyOf = async (secret: string) => keyInSecret((await secrets()).get(`staging/${secret}`) ?? {});

  for (const [from, to] of directions) {
    it(`keeps buckets and Secrets from ${from} to ${to}, and then ends the old keys`, async () => {
      const program = (trigger: number) => [
        app("photos", { rotation: { trigger }, settings: { emptyOnDelete: true } }),
        app("archive"),
        {
          type: "AppBucketAccess",
          name: "reader",
          args: {
            ...{ namespace: "staging", bucket: { $resource: "photos" }, accessMode: "ro" },
            additionalBuckets: [{ bucket: { $resource: "archive" }, accessMode: "wo" }],
          },
        },
      ];
      await up(from, program(1));
      assert.deepEqual((await store().buckets()).toSorted(), ["archive", "photos"]);
      await store().seed("photos");
      const [before, old, reader] = [await secrets(), await keyOf("photos"), await keyOf("reader")];

      assert.doesNotMatch(await up(to, program(1)), /warning/);
      assert.doesNotMatch(await up(to, program(1), { refresh: true }), /warning/);
      assert.deepEqual(await secrets(), before);
      assert.ok((await store().rights(reader, "photos")).includes("read"));
      assert.ok(!(await store().rights(reader, "photos")).includes("write"));
      assert.ok((await store().rights(reader, "archive")).includes("write"));

      await up(to, program(2));
      assert.deepEqual(await store().rights(old, "photos"), []);
      assert.ok((await store().rights(await keyOf("photos"), "photos")).includes("write"));
      assert.deepEqual(
        Object.keys((await secrets()).get("staging/photos") ?? {}),
        Object.keys(before.get("staging/photos") ?? {}),
      );
      assert.equal((await store().view("photos")).objects.length, 2);

      await up(to, program(2), { command: "destroy" });
      assert.deepEqual([await store().buckets(), await store().accounts()], [[], []]);
    });
  }
  return { ...stack, up, app, keyOf };
}

export const directions = { forward: [v1, v2], back: [v2, v1] } as const;
