import assert from "node:assert/strict";
import * as zlib from "node:zlib";
import { status } from "@grpc/grpc-js";
import type { ConnectionSettings } from "../../../../provider/driver/settings";
import { driverName, paths } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import { useFakeClock } from "../../../support/fake-clock";
import { DriverFixture, secretParameter, warningsOf } from "../../../support/driver-fixture";
import { RpcProxy, type RpcName, type RpcStage } from "../../../support/faults/rpc-proxy";
import { assertSucceeded, type RunResult, type ProgramStack } from "../../../support/program-stack";
import { framed, HttpProxy, type HttpResponse } from "../../../support/http-proxy";
import { quickSettings } from "../../../support/settings";

type Reaction = "retry" | "three attempts" | "final" | "done";
type Times = "once" | "three times" | "for ever";

const rpcs: readonly RpcName[] = ["getInfo", "create", "grant", "delete", "revoke"];
const stages: readonly RpcStage[] = ["before", "after"];

/** Number of responses to replace. */
const number: Readonly<Record<Times, number>> = {
  once: 1,
  "three times": 3,
  "for ever": Number.POSITIVE_INFINITY,
};

/** A fault that outlasts the last attempt is the same as one that lasts for ever. */
const durations: Readonly<Record<Reaction, readonly Times[]>> = {
  retry: ["three times", "for ever"],
  "three attempts": ["once", "for ever"],
  final: ["for ever"],
  done: ["for ever"],
};

/** Section 9 of the requirements, except for {@link exceptions}. */
const reactions: Readonly<Record<number, Reaction>> = {
  1: "retry",
  2: "three attempts",
  3: "final",
  4: "retry",
  5: "final",
  6: "final",
  7: "final",
  8: "retry",
  9: "final",
  10: "retry",
  11: "final",
  12: "final",
  13: "three attempts",
  14: "retry",
  15: "final",
  16: "final",
};

/** GRPC-074: the only table cell that differs from its row. */
const exceptions: Partial<Record<RpcName, Readonly<Record<number, Reaction>>>> = { delete: { 5: "done" } };

/** Section 1: the call may have taken effect. */
const unknownOutcome: readonly number[] = [1, 2, 4, 13, 14];

/**
 * One code for each combination of reaction and outcome. These get every duration, before and after the effect. For the
 * other codes, one lasting fault shows their combination.
 */
const examples: readonly number[] = [status.UNAVAILABLE, status.ABORTED, status.INTERNAL, status.NOT_FOUND];

/** GRPC-064 to GRPC-076: the code-specific content of each error message. */
const advice: Readonly<Record<number, Partial<Record<RpcName, RegExp>>>> = {
  3: { create: /Correct the argument/, grant: /Correct the argument/ },
  5: { revoke: /set revokeNotFound to "ignore", or PULUMI_COSI_REVOKE_NOT_FOUND=ignore/ },
  6: {
    create: /adopt .*existingBucketId/,
    grant: /adopt .*existingAccount/,
  },
  7: Object.fromEntries(rpcs.map((rpc) => [rpc, /Grant this permission/])),
  11: { create: /Choose another value/, grant: /Choose another value/ },
  16: Object.fromEntries(rpcs.map((rpc) => [rpc, /store credentials/])),
};

/** Settings of the matrix, in milliseconds and seconds. */
const firstPause = 10;
const shortBudget = 0.15;
const shortConnect = 0.3;

/** The result of one fault. */
interface CallOutcome {
  readonly stack: ProgramStack;
  readonly result: RunResult;
  /** Arrival times of the RPC attempts, in epoch milliseconds. */
  readonly times: readonly number[];
}

describe("a driver that returns an error code", function () {
  this.timeout(180_000);
  let fixture: DriverFixture;
  let network: RpcProxy;

  before(async () => {
    fixture = await DriverFixture.start();
    network = await new RpcProxy(fixture.driver.fake.endpoint).start();
  });

  // Leftovers from a failed test must not affect the next one.
  beforeEach(() => {
    fixture.driver.buckets.clear();
    fixture.driver.accounts.clear();
  });

  after(async () => {
    network.stop();
    await fixture.stop();
  });

  const settings = (rpc: RpcName, brief: boolean): ConnectionSettings => ({
    ...quickSettings(network.endpoint),
    firstRetryDelayMilliseconds: firstPause,
    ...(brief && rpc !== "getInfo" ? { retryBudgetSeconds: shortBudget } : {}),
    ...(brief && rpc === "getInfo" ? { connectTimeoutSeconds: shortConnect } : {}),
  });

  /** Runs the command that sends the RPC, with the fault injected. */
  async function disturbed(
    rpc: RpcName,
    code: number,
    stage: RpcStage,
    times: Times,
    brief: boolean,
  ): Promise<CallOutcome> {
    const stack = await fixture.stack(settings(rpc, brief));
    const removes = rpc === "delete" || rpc === "revoke";
    if (removes) assertSucceeded(await stack.up());
    let left = number[times];
    network.server.calls.length = 0;
    network.at = (point) => {
      if (point.rpc !== rpc || point.stage !== stage || left === 0) return undefined;
      left -= 1;
      return { code, message: `no luck with ${quoted(rpc, secretParameter)}` };
    };
    const result = await (removes ? stack.destroy() : stack.up());
    network.at = () => undefined;
    const attempts = network.server.calls.filter(({ path }) => path === paths[rpc]);
    assert.equal(new Set(attempts.map(({ body }) => body.toString("hex"))).size, 1, "one request, repeated");
    return { stack, result, times: attempts.map(({ at }) => at) };
  }

  for (const rpc of rpcs) {
    describe(`to ${paths[rpc].slice(paths[rpc].lastIndexOf("/") + 1)}`, () => {
      for (const [text, row] of Object.entries(reactions)) {
        const code = Number(text);
        const reaction = exceptions[rpc]?.[code] ?? row;
        const unknown = unknownOutcome.includes(code);
        const isExample = examples.includes(code);
        const usedStages: readonly RpcStage[] = isExample ? stages : [unknown ? "after" : "before"];
        const usedDurations: readonly Times[] = isExample ? durations[reaction] : ["for ever"];

        it(`${status[code] ?? text}, ${usedStages.join(" or ")} the effect, ${usedDurations.join(" or ")}: ${reaction} [GRPC-063]`, async () => {
          useFakeClock();
          for (const stage of usedStages) {
            for (const times of usedDurations) {
              const brief = reaction === "retry" && times === "for ever";
              const where = `${times}, ${stage} the effect`;
              try {
                const outcome = await disturbed(rpc, code, stage, times, brief);
                const ends = endsWell(reaction, times);
                assertAttempts(outcome, reaction, times, rpc);
                assertWarnings(outcome.result, rpc, reaction, unknown && (rpc !== "revoke" || !ends));
                assertHeld(rpc, stage, ends, reaction);
                // The driver reported the bucket as missing, so its operator must clean it up.
                if (reaction === "done") fixture.driver.buckets.clear();
                if (ends) assertSucceeded(outcome.result);
                else {
                  assertText(outcome.result, rpc, code, outcome.stack);
                  assertState(outcome.stack, rpc, unknown);
                }
                if (!isExample) {
                  await assertRemovable(outcome.stack, rpc, unknown);
                  continue;
                }
                await assertRecovers(outcome.stack, rpc, ends);
                // Rejecting a call that took effect is a driver bug: no state entry tracks the result.
                if (ends || (stage === "after" && !unknown) || (rpc !== "create" && rpc !== "grant"))
                  continue;
                await assertRemovable((await disturbed(rpc, code, stage, times, brief)).stack, rpc, unknown);
              } catch (error) {
                if (error instanceof Error) error.message = `${where}: ${error.message}`;
                throw error;
              }
            }
          }
        });
      }
    });
  }

  /** The driver's resources after the run with the fault. */
  function assertHeld(rpc: RpcName, stage: RpcStage, ends: boolean, reaction: Reaction): void {
    // GRPC-074: the driver's response is trusted.
    const done = stage === "after" || (ends && reaction !== "done");
    const held: Readonly<Record<RpcName, { buckets: number; keys: number }>> = {
      getInfo: ends ? { buckets: 1, keys: 1 } : { buckets: 0, keys: 0 },
      create: { buckets: done ? 1 : 0, keys: ends ? 1 : 0 },
      grant: { buckets: 1, keys: done ? 1 : 0 },
      revoke: { buckets: ends ? 0 : 1, keys: done ? 0 : 1 },
      delete: { buckets: done ? 0 : 1, keys: 0 },
    };
    assert.deepEqual(fixture.counts(), held[rpc]);
  }

  /** Repeats the run without a fault and expects the normal result. */
  async function assertRecovers(stack: ProgramStack, rpc: RpcName, ended: boolean): Promise<void> {
    network.server.calls.length = 0;
    if (rpc === "delete" || rpc === "revoke") {
      assertSucceeded(await stack.destroy());
      assert.deepEqual([...stack.state().keys()], []);
    }
    assertSucceeded(await stack.up());
    assert.deepEqual(fixture.counts(), { buckets: 1, keys: 1 });
    assert.deepEqual(fixture.driver.liveKeys(), [stack.outputs("access")["accessKeyId"]]);
    assert.ok([...stack.state().values()].every(({ hasInitErrors }) => hasInitErrors !== true));
    if (ended && rpc !== "delete" && rpc !== "revoke") assert.deepEqual(network.server.paths(), []);
    assertSucceeded(await stack.destroy());
    assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
    assert.deepEqual([...stack.state().keys()], []);
  }

  /** GRPC-054, GRPC-055: unconfirmed resources are deleted without another `up`. */
  async function assertRemovable(stack: ProgramStack, rpc: RpcName, unknown: boolean): Promise<void> {
    network.server.calls.length = 0;
    assertSucceeded(await stack.destroy());
    assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
    if (rpc !== "create" && rpc !== "grant") return;
    const repeated = network.server
      .paths()
      .includes(rpc === "create" ? "DriverCreateBucket" : "DriverGrantBucketAccess");
    assert.equal(repeated, unknown, "asked for again to learn the id, if there may be one");
  }
});

describe("a proxy that responds instead of the driver", () => {
  let fixture: DriverFixture;
  let proxy: HttpProxy;

  before(async () => {
    fixture = await DriverFixture.start();
    proxy = await new HttpProxy(fixture.driver.fake.socket).start();
  });

  after(async () => {
    proxy.stop();
    await fixture.stop();
  });

  afterEach(() => {
    proxy.at = () => undefined;
    fixture.driver.buckets.clear();
    fixture.driver.accounts.clear();
  });

  const newStack = (): Promise<ProgramStack> =>
    fixture.stack({
      ...quickSettings(proxy.endpoint),
      firstRetryDelayMilliseconds: firstPause,
      retryBudgetSeconds: shortBudget,
    });
  const timedOut: HttpResponse = { status: 504, headers: {}, body: Buffer.from("<html>timeout</html>") };
  const unknownRoute: HttpResponse = { status: 404, headers: {}, body: Buffer.from("<html>?</html>") };
  /** A gRPC-aware proxy's equivalent of HTTP 404. */
  const inGrpc: HttpResponse = { headers: { "content-type": "application/grpc", "grpc-status": "12" } };

  for (const rpc of ["create", "grant"] as const) {
    const [resource, learnt] =
      rpc === "create"
        ? (["bucket", "DriverCreateBucket"] as const)
        : (["access", "DriverGrantBucketAccess"] as const);

    for (const [what, rejection, text] of [
      ["with HTTP 404", unknownRoute, /received HTTP 404.*\n\w+: UNAVAILABLE/],
      ["with a bare UNIMPLEMENTED", inGrpc, /no reason.*\n\w+: UNIMPLEMENTED/],
    ] as const) {
      it(`${what} to a ${rpc} that timed out earlier causes no loss of state [GRPC-053] [GRPC-054]`, async () => {
        useFakeClock();
        const stack = await newStack();
        let lost = 0;
        proxy.at = (path, stage) => {
          if (path !== paths[rpc]) return undefined;
          if (lost > 0 && stage === "before") return rejection;
          if (stage === "before") return undefined;
          lost += 1;
          return timedOut;
        };
        const failed = await stack.up();
        assert.equal(failed.stoppedAt, resource);
        assertCode(failed.message, "DriverCallFailed", text);
        assert.equal(stack.state().get(resource)?.hasInitErrors, true);
        assert.deepEqual(fixture.counts(), { buckets: 1, keys: rpc === "create" ? 0 : 1 });

        const kept = await stack.destroy();
        assert.equal(kept.stoppedAt, resource);
        const code = rpc === "create" ? "UnconfirmedCreate" : "GrantUnconfirmed";
        assertCode(kept.message, code, text, "Then repeat the command", "pulumi state delete");
        assert.doesNotMatch(kept.message, /Run pulumi up/);
        assert.ok(stack.state().has(resource), "the entry stays");

        proxy.at = () => undefined;
        proxy.paths.length = 0;
        assertSucceeded(await stack.destroy());
        assert.ok(proxy.paths.some((path) => path.endsWith(learnt)));
        assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
        assert.deepEqual([...stack.state().keys()], []);
      });
    }
  }

  for (const [code, what] of [
    [401, "secrets"],
    [403, "administrator"],
  ] as const) {
    it(`briefly with HTTP ${code} causes no advice to check the store's ${what} [GRPC-053]`, async () => {
      useFakeClock();
      const stack = await newStack();
      let left = 2;
      proxy.at = (path) => (path === paths.create && left-- > 0 ? { status: code } : undefined);
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
    });
  }

  it("with over 4 MiB after decompression causes one grant, which is reported, stored and revoked [GRPC-055] [GRPC-056] [GRPC-079]", async () => {
    fixture.driver.mintsKeyPerGrant = true;
    const large: HttpResponse = {
      headers: { "content-type": "application/grpc", "grpc-encoding": "gzip" },
      body: framed(zlib.gzipSync(Buffer.alloc(4 * 1024 * 1024 + 1)), true),
      trailers: { "grpc-status": "0" },
    };
    try {
      const stack = await newStack();
      proxy.at = (path, stage) => (path === paths.grant && stage === "after" ? large : undefined);
      const failed = await stack.up();
      assert.equal(failed.stoppedAt, "access");
      assertCode(
        failed.message,
        "DriverCallFailed",
        "returned OK",
        "cannot be read",
        "violates the contract",
      );
      assert.equal(warningsOf(failed).length, 1);
      assert.match(warningsOf(failed)[0] ?? "", /^warning: access .* credentials may exist/);
      assert.equal(stack.state().get("access")?.hasInitErrors, true);
      assert.deepEqual(fixture.counts(), { buckets: 1, keys: 1 });
      proxy.at = () => undefined;
      assertSucceeded(await stack.destroy());
      assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
    } finally {
      fixture.driver.mintsKeyPerGrant = false;
    }
  });
});

/** What the driver quotes in its error. A Driver is created before the run has seen a parameter. */
function quoted(rpc: RpcName, parameter: string): string {
  return rpc === "getInfo" ? "the store" : parameter;
}

function endsWell(reaction: Reaction, times: Times): boolean {
  if (reaction === "done") return true;
  return reaction !== "final" && (times === "once" || (times === "three times" && reaction === "retry"));
}

/** How often and when the RPC was sent. Source: sections 1 and 9. */
function assertAttempts({ result, times }: CallOutcome, reaction: Reaction, kind: Times, rpc: RpcName): void {
  const faults = number[kind];
  if (reaction === "final" || reaction === "done") assert.equal(times.length, 1);
  else if (reaction === "three attempts") assert.equal(times.length, Math.min(faults + 1, 3));
  else if (Number.isFinite(faults)) assert.equal(times.length, faults + 1);
  else assertSpent(times, result, rpc === "getInfo" ? shortConnect : shortBudget);
  times.slice(1).forEach((time, n) => {
    const gap = time - (times[n] ?? 0);
    const rule = firstPause * 2 ** n;
    assert.ok(gap >= rule * 0.8 - 2, `pause ${n + 1} is ${gap} ms, the rule ${rule} ms`);
    assert.ok(gap <= rule * 1.2 + 3_000, `pause ${n + 1} is ${gap} ms, the rule ${rule} ms`);
  });
}

/** Asserts that retries continued until the next would exceed the budget, given in seconds. */
function assertSpent(times: readonly number[], { startedAt, endedAt }: RunResult, budget: number): void {
  const [first = 0] = times;
  const last = times.at(-1) ?? 0;
  assert.ok(last - first <= budget * 1000 + 1_000, `an attempt ${last - first} ms after the first`);
  const nextPause = firstPause * 2 ** (times.length - 1);
  assert.ok(
    endedAt - startedAt + nextPause * 1.2 >= budget * 1000,
    `given up after ${endedAt - startedAt} ms`,
  );
}

function assertWarnings(result: RunResult, rpc: RpcName, reaction: Reaction, unknown: boolean): void {
  const warnings = warningsOf(result);
  const expected =
    reaction === "done"
      ? /^warning: bucket \S+: .*NOT_FOUND instead of OK/
      : rpc === "revoke"
        ? /^warning: access \S+: The key may already be revoked/
        : /^warning: access \S+: .*credentials may exist at driver fake\.example\.com$/;
  const due = reaction === "done" || ((rpc === "grant" || rpc === "revoke") && unknown);
  assert.equal(warnings.length, due ? 1 : 0, warnings.join("\n"));
  if (due) assert.match(warnings[0] ?? "", expected);
}

/** GRPC-062: the error message. */
function assertText(
  { message, stoppedAt }: RunResult,
  rpc: RpcName,
  code: number,
  stack: ProgramStack,
): void {
  const name = paths[rpc].slice(paths[rpc].lastIndexOf("/") + 1);
  const resource = rpc === "getInfo" ? "driver" : rpc === "create" || rpc === "delete" ? "bucket" : "access";
  assert.equal(stoppedAt, resource);
  const specificCodes: Record<string, string> = {
    "getInfo 12": "WrongDriver",
    "create 6": "BucketAlreadyExists",
    "revoke 5": "RevokeNotFound",
  };
  const errorCode = specificCodes[`${rpc} ${code}`] ?? "DriverCallFailed";
  assert.match(message, new RegExp(`^\\[${errorCode}\\] .*\\n${name}: ${status[code] ?? ""} .*\\]$`));
  const known = stack.state().get(resource)?.outputs["name"];
  const subject =
    rpc === "getInfo" ? "the driver itself" : `${resource} ${typeof known === "string" ? known : ""}`;
  assert.ok(message.includes(subject), message);
  assert.ok(
    message.includes(rpc === "getInfo" ? "driver at unix://" : `driver ${driverName} at unix://`),
    message,
  );
  // GRPC-124: a driver without DriverGetInfo is identified by its other services, not its message.
  if (rpc !== "getInfo" || code !== 12)
    assert.equal(message.split(`no luck with ${quoted(rpc, "[secret]")}`).length, 2, message);
  assert.match(message, advice[code]?.[rpc] ?? /^.*\. [A-Z].{15}/);
  assert.doesNotMatch(message, /undefined|\[object|^ {4}at /m);
  assert.ok(!message.includes(secretParameter), message);
}

/** The state after the error. Source: section 9 and GRPC-053. */
function assertState(stack: ProgramStack, rpc: RpcName, unknown: boolean): void {
  const state = [...stack.state()].map(([name, { hasInitErrors }]) =>
    hasInitErrors === true ? `${name}, failed` : name,
  );
  const kept = unknown ? [rpc === "create" ? "bucket, failed" : "access, failed"] : [];
  const expected: Readonly<Record<RpcName, readonly string[]>> = {
    getInfo: [],
    create: ["driver", ...kept],
    grant: ["driver", "bucket", ...kept],
    revoke: ["driver", "bucket", "access"],
    delete: ["driver", "bucket"],
  };
  assert.deepEqual(state, expected[rpc]);
  if (!unknown) return;
  if (rpc === "create") assert.equal(stack.outputs("bucket")["bucketId"], null);
  if (rpc === "grant") assert.equal(stack.outputs("access")["accountId"], null);
}
