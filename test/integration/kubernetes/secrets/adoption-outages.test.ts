import assert from "node:assert/strict";
import { mock } from "node:test";
import type * as client from "../../../../provider/kubernetes/client";
import type * as errors from "../../../../provider/util/errors";
import { ownEntries, useAdoptionStack } from "../../../support/adoption-stack";
import { assertCode } from "../../../support/errors";
import { built } from "../../../support/sequences/memory/built";

describe("the removal of an adopted Secret when something is lost or unreadable, on MinIO [DATA-015]", () => {
  const { photos, createSecret, secret, keyIn, works, up, failingUp, ...stack } = useAdoptionStack();
  const quick = { skipPreview: true };
  const destroy = { ...quick, command: "destroy" } as const;

  it("passes after the bucket was lost", async () => {
    const original = await createSecret();
    await up([photos(ownEntries)], quick);
    await stack.store().deleteBucket("photos");
    await up([], destroy);
    assert.deepEqual(await secret(), original);
  });

  it("stops while the store does not respond, until the user confirms that it is gone", async () => {
    const original = await createSecret();
    const args = { command: ["cosi-driver-s3"], retryBudgetSeconds: 1 };
    const impatient = { type: "Driver", name: "impatient", args };
    await up([impatient, photos({ ...ownEntries, driver: { $resource: impatient.name } })], quick);
    const { proxy = assert.fail(), variables } = stack.store();
    const outage = mock.method(proxy, "answer", () => Promise.reject(new Error("gone")));
    try {
      const output = await failingUp([], destroy);
      assertCode(output, "OldKeyRejected");
      const [, PULUMI_COSI_STORE_GONE = ""] = /PULUMI_COSI_STORE_GONE=(\w+)/.exec(output) ?? [];
      const confirmed = { ...variables, ...stack.cluster().variables, PULUMI_COSI_STORE_GONE };
      assertCode(await up([], { ...destroy, variables: confirmed }), "StoreGone");
    } finally {
      outage.mock.restore();
    }
    assert.deepEqual([await secret(), await stack.state()], [original, []]);
  });

  describe("on a store that throttles the old key", () => {
    /** Runs a command while the store answers that many requests of the old key with `SlowDown`. */
    async function throttled(requests: number, run: () => Promise<string>): Promise<string> {
      const { proxy = assert.fail() } = stack.store();
      const answer = proxy.answer.bind(proxy);
      const slowDown = { status: 503, headers: {}, body: "<Error><Code>SlowDown</Code></Error>" };
      let left = requests;
      const outage = mock.method(proxy, "answer", (request: Parameters<typeof answer>[0]) =>
        String(request.headers.authorization).includes("Credential=uploader/") && left-- > 0
          ? Promise.resolve(slowDown)
          : answer(request),
      );
      return run().finally(() => {
        outage.mock.restore();
      });
    }
    const adopt = () => up([photos(ownEntries)], quick);

    it("repeats the trial", async () => {
      const original = await createSecret();
      await adopt();
      await throttled(2, () => up([], destroy));
      assert.deepEqual(await secret(), original);
    });

    it("stops for that key if a repeated trial has passed", async () => {
      await createSecret();
      assert.doesNotMatch(await throttled(2, adopt), /warning/);
      await stack.store().deleteAccount("uploader");
      assertCode(await failingUp([], destroy), "OldKeyRejected", "now rejects");
    });

    it("stops for that key if no trial has passed, but only warns while the store still proves nothing", async () => {
      const original = await createSecret();
      assertCode(await throttled(Infinity, adopt), "KeyUnverified", "S3_KEY, S3_SECRET", "SlowDown");
      await stack.store().deleteAccount("uploader");
      const output = await failingUp([], destroy);
      assertCode(output, "OldKeyRejected", "another service", "PULUMI_COSI_VERIFY_CREDENTIALS=false");
      assertCode(await throttled(Infinity, () => up([], destroy)), "KeyUnverified");
      assert.deepEqual(await secret(), original);
    });
  });

  it("still knows the old key after a trigger that could not read the backup", async () => {
    await createSecret();
    await up([photos({ ...ownEntries, rotation: { trigger: 1 } })], quick);
    const leaked = await keyIn();
    const { KubernetesClient } = built("provider/kubernetes/client") as typeof client;
    const { CosiError } = built("provider/util/errors") as typeof errors;
    const get = Reflect.get(KubernetesClient.prototype, "get");
    let denials = 0;
    const denial = mock.method(
      KubernetesClient.prototype,
      "get",
      function (this: client.KubernetesClient, ...args: Parameters<typeof get>) {
        if (args[1].name !== "app-before-adoption") return get.apply(this, args);
        denials++;
        return Promise.reject(new CosiError("KubernetesRejected", "The fake Role lacks the backup."));
      },
    );
    await up([photos({ ...ownEntries, rotation: { trigger: 2 } })], quick).finally(() => {
      denial.mock.restore();
    });
    assert.deepEqual([denials > 0, await works(leaked)], [true, false]);
    await stack.store().deleteAccount("uploader");
    assertCode(await failingUp([], destroy), "OldKeyRejected");
  });

  it("only warns of a Secret that the state may have, if the state cannot be read", async () => {
    await createSecret();
    await up([photos(ownEntries)], quick);
    const adopted = await secret();
    stack.deleteFromState("Secret::photos");
    const output = await up([], { ...destroy, exportFails: true });
    assert.match(output, /state could not be read.* copy the earlier values from .*app-before-adoption/);
    assert.deepEqual(await secret(), adopted);
  });
});
