import assert from "node:assert/strict";
import * as grpc from "@grpc/grpc-js";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../provider/kubernetes/object";
import { bucketAccessKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { until } from "../../../tools/load/traffic";
import { advised } from "../../support/recovery/advice/script-stack";
import { assertCode } from "../../support/errors";
import { RpcProxy } from "../../support/faults/rpc-proxy";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../support/models/controller-mode/environment";
import type { Declaration, Executor, Invocation } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { assertDenied, assertWorks, keyInSecret } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("a trigger for which the driver returns the old key, with a simulated engine [DATA-015]", function () {
  this.timeout(180_000);
  const stops: (() => unknown)[] = [];
  let env: ControllerEnvironment, executor: Executor, proxy: RpcProxy;
  let repeatsKey = false;
  let isDown = false;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
    proxy = await new RpcProxy(env.driver.endpoint).start();
    stops.unshift(() => {
      proxy.stop();
    });
    // In both modes, a fake of such a driver repeats the last key of the real one.
    let lastReply: Uint8Array | undefined;
    proxy.at = ({ rpc, reply }) => {
      if (rpc !== "grant") return undefined;
      if (isDown) return { code: grpc.status.DEADLINE_EXCEEDED, message: "too slow" };
      if (repeatsKey) return lastReply;
      lastReply = reply;
      return undefined;
    };
    const grant = env.driver.grant.bind(env.driver);
    let last: Awaited<ReturnType<typeof grant>>;
    Object.assign(env.driver, {
      async grant(...request: Parameters<typeof grant>) {
        const key = await grant(...request);
        return repeatsKey ? { ...last, accountId: key.accountId } : (last = key);
      },
    });
  });
  afterEach(() => {
    repeatsKey = false;
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const modes: Record<string, (trigger: number, namespace: string) => Declaration[]> = {
    direct: (trigger, namespace) => [
      {
        type: "Driver",
        name: "driver",
        args: { endpoint: proxy.endpoint, retryBudgetSeconds: isDown ? 0 : 30 },
      },
      {
        type: "AppBucket",
        name: "shop",
        args: { namespace, driver: { $resource: "driver" }, rotation: { trigger } },
      },
    ],
    controller: (trigger, namespace) => {
      const classes = { bucketClassName: "safe", bucketAccessClassName: "keys" };
      return [
        {
          type: "AppBucket",
          name: "shop",
          args: { namespace, ...classes, timeoutSeconds: isDown ? 1 : 30, rotation: { trigger } },
        },
      ];
    },
  };

  for (const [mode, programOf] of Object.entries(modes)) {
    it(`fails in ${mode} mode, passes a revert, and rotates once the driver has another key`, async () => {
      await env.cluster.createNamespace(mode);
      const stack = await executor.createStack(mode);
      const run = async (trigger: number, expected: string, command: Invocation["command"] = "up") => {
        const { variables } = env.cluster;
        const { status, output } = await stack.run({ command, program: programOf(trigger, mode), variables });
        assert.equal(status, expected, output);
        return output;
      };
      const key = async () =>
        keyInSecret(decoded(secretFormat, await env.cluster.get(secretKind, "shop", mode)));
      await run(1, "succeeded");
      const old = await key();
      repeatsKey = true;
      await run(2, "failed");
      const output = await run(2, "failed");
      assertCode(output.slice(output.indexOf("error: ")), "KeyStillValid", "revert");
      await run(1, "succeeded");
      assert.deepEqual(await key(), old);
      await assertWorks(old);

      repeatsKey = false;
      if (mode === "controller") {
        const object = {
          namespace: mode,
          name: advised(output, /delete BucketAccess controller\/([\w-]+),/),
        };
        await env.client.delete(bucketAccessKind, object);
        await until(
          "the deletion",
          async () => (await env.client.get(bucketAccessKind, object)) === undefined,
        );
      }
      await run(2, "succeeded");
      const current = await key();
      await assertDenied(old);
      await assertWorks(current);
      await run(2, "succeeded", "destroy");
      await assertDenied(current);
      assert.deepEqual(await env.client.list(bucketAccessKind, { namespace: mode }), []);
    });

    it(`fails in ${mode} mode if the grant first times out, also after a refresh`, async () => {
      const namespace = `${mode}-late`;
      await env.cluster.createNamespace(namespace);
      const stack = await executor.createStack(namespace);
      const run = async (trigger: number, expected: string, options: Partial<Invocation> = {}) => {
        const { variables } = env.cluster;
        const program = programOf(trigger, namespace);
        const { status, output } = await stack.run({
          command: "up",
          program,
          variables,
          skipPreview: true,
          ...options,
        });
        assert.equal(status, expected, output);
        return output.slice(output.indexOf("error: "));
      };
      const key = async () =>
        keyInSecret(decoded(secretFormat, await env.cluster.get(secretKind, "shop", namespace)));
      await run(1, "succeeded");
      const old = await key();
      repeatsKey = isDown = true;
      await env.controller.setBehavior("stuck");
      await run(2, "failed");
      isDown = false;
      await env.controller.setBehavior("normal");
      const output = await run(2, "failed");
      assertCode(output, "KeyStillValid", "revert");
      assertCode(await run(2, "failed", { refresh: true }), "KeyStillValid", "revert");
      await assertWorks(old);

      repeatsKey = false;
      await run(output.includes("another new value") ? 3 : 2, "succeeded");
      await assertDenied(old);
      await assertWorks(await key());
    });
  }
});
