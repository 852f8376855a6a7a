import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import type { Exchange } from "../../../cli/conformance/exchange";
import { throwIfUnanswered } from "../../../cli/conformance/expectations";
import { RetryBudget } from "../../../cli/conformance/retry-budget";
import { paths } from "../../support/cosi-v1alpha1";
import { Rejection } from "./support/memory-driver";
import { TestedDriver } from "./support/tested-driver";
import { useFakeClock } from "../../support/fake-clock";

function answer(code: number): Exchange {
  return {
    rpc: "DriverDeleteBucket",
    sent: "DriverDeleteBucket {}",
    answered: "",
    code,
    message: "",
    details: false,
    lost: undefined,
    late: false,
    repeated: false,
    neverSent: false,
    deliberate: false,
    namesObject: false,
    mentions: () => false,
    mentionedKey: () => undefined,
    reply: undefined,
    invalidUtf8: false,
  };
}

const patience = 60_000;

describe("the retry budget of a conformance run", () => {
  let calls = 0;
  let waited = 0;
  let waits: RetryBudget;

  /** Makes a call whose attempts return these codes in order. */
  const withRetries = (...codes: readonly [number, ...number[]]): Promise<Exchange> => {
    calls = 0;
    return waits.withRetries(() => Promise.resolve(answer(codes[Math.min(calls++, codes.length - 1)] ?? 0)));
  };

  beforeEach(() => {
    waited = 0;
    const pause = (milliseconds: number): Promise<void> => {
      waited += Math.floor(milliseconds);
      return Promise.resolve();
    };
    waits = new RetryBudget(patience, pause, () => waited);
  });

  it("is one timeout per call, and two timeouts in total for unsuccessful retries [GRPC-129]", async () => {
    await withRetries(status.UNAVAILABLE);
    assert.ok(waited > patience - 10_000 && waited <= patience, `${waited} ms`);
    for (let count = 0; count < 20; count++) {
      await withRetries(status.RESOURCE_EXHAUSTED);
      // Other calls succeed in between.
      assert.equal((await withRetries(status.OK)).repeated, false);
    }
    assert.ok(waited <= 2 * patience + 20_000, `${waited} ms`);
    const before = waited;
    const last = await withRetries(status.ABORTED);
    assert.equal(calls, 2);
    assert.equal(last.repeated, true);
    assert.equal(waited - before, 1_000);
  });

  it("is charged once for concurrent calls [GRPC-129]", async () => {
    let now = 0;
    const pause = (milliseconds: number): Promise<void> => {
      now = Math.max(now, milliseconds);
      return Promise.resolve();
    };
    const together = new RetryBudget(10, pause, () => now);
    const late = async (): Promise<Exchange> => {
      await Promise.resolve();
      now = 9;
      return answer(status.UNAVAILABLE);
    };
    await Promise.all(Array.from({ length: 20 }, () => together.withRetries(late)));
    // A further call gets only the final pause and no more retries.
    await together.withRetries(() => Promise.resolve(answer(status.UNAVAILABLE)));
    assert.equal(now, 9);
  });

  it("is not charged if the call eventually succeeds [GRPC-129]", async () => {
    const refusals = Array.from({ length: 8 }, () => status.RESOURCE_EXHAUSTED);
    for (let count = 0; count < 20; count++) {
      const done = await withRetries(status.RESOURCE_EXHAUSTED, ...refusals, status.OK);
      assert.equal(done.code, status.OK);
      assert.equal(calls, 10);
    }
  });
});

describe("a call that fails transiently", () => {
  it("is reported as retried only if it was [GRPC-129]", () => {
    const busy = answer(status.UNAVAILABLE);
    assert.throws(() => {
      throwIfUnanswered(busy);
    }, /^InconclusiveError: DriverDeleteBucket \{\}: /);
    assert.throws(() => {
      throwIfUnanswered({ ...busy, repeated: true });
    }, /^InconclusiveError: DriverDeleteBucket \{\}, after retries: /);
  });

  it("is evaluated if it still returns ABORTED after retries [GRPC-129]", () => {
    throwIfUnanswered({ ...answer(status.ABORTED), repeated: true });
  });
});

describe("a conformance cleanup call", function () {
  this.timeout(120_000);

  for (const [code, most, often] of [
    [status.UNAVAILABLE, 1, "not repeated by it as well"],
    [status.INTERNAL, 4, "sent four times"],
  ] as const) {
    it(`that returns ${status[code]} is ${often} [GRPC-130]`, async () => {
      useFakeClock();
      let deletes: number[] = [];
      const tested = await TestedDriver.start([], (path) => {
        if (path !== paths.delete) return undefined;
        deletes.push(Date.now());
        return new Rejection(code, "not now");
      });
      try {
        const interrupt = new AbortController();
        const report = await tested.run(
          { timeoutSeconds: 0.1 },
          {
            signal: interrupt.signal,
            onCheck: () => {
              deletes = [];
              interrupt.abort();
            },
          },
        );
        assert.equal(report.leftovers.length, 1);
        assert.ok(deletes.length >= most && deletes.length <= most + 1, `${deletes.length} deletes`);
      } finally {
        await tested.stop();
      }
    });
  }
});
