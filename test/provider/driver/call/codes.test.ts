import assert from "node:assert/strict";
import * as zlib from "node:zlib";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import type { CallTarget, Verb } from "../../../../provider/contracts/contract";
import { contractOf } from "../../../../provider/contracts/registry";
import { defaultHint } from "../../../../provider/driver/call/hints";
import { Connection } from "../../../../provider/driver/connection";
import { DriverCallError } from "../../../../provider/driver/call/driver-call-error";
import { provesNothingCreated } from "../../../../provider/driver/call/outcome";
import { pauseBeforeRetry } from "../../../../provider/driver/call/retry";
import { defaultTimeouts, type ConnectionSettings } from "../../../../provider/driver/settings";
import { render } from "../../../../provider/util/errors";
import { forEachContract } from "../../../support/contracts-under-test";
import { answers, driverName, paths } from "../../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../../support/errors";
import type { Answer, FakeDriver } from "../../../support/fake-driver";
import { framed, HttpProxy, type HttpResponse } from "../../../support/http-proxy";
import { eventually } from "../../../support/stub-driver";
import { ctx } from "../../../support/run";
import { useFakeClock } from "../../../support/fake-clock";

const target: CallTarget = { bucket: "b1", subject: "bucket b1", driverName };
const never = new Promise<never>(() => undefined);

forEachContract("what the caller does after a code", (contract) => {
  const { alwaysOkDriver, settings, onWire, translate: say, ids } = contract;
  let driver: FakeDriver;
  let connection: Connection;
  let proxy: HttpProxy | undefined;

  const use = async (fake: FakeDriver, changes: Partial<ConnectionSettings> = {}): Promise<void> => {
    driver = await fake.start();
    connection = new Connection(ctx.connections, { ...settings(driver.endpoint), ...changes });
  };
  /** Responds to create and grant instead of a driver. @param at Receives the number of earlier calls. */
  const useFront = async (
    at: (path: string, earlier: number) => HttpResponse | undefined,
    changes: Partial<ConnectionSettings> = {},
  ): Promise<void> => {
    driver = await alwaysOkDriver().start();
    proxy = await new HttpProxy(driver.socket).start();
    let earlier = 0;
    proxy.at = (path, stage) => {
      if (stage === "after" || path === onWire(paths.getInfo)) return undefined;
      earlier += 1;
      return at(path, earlier - 1);
    };
    connection = new Connection(ctx.connections, { ...settings(proxy.endpoint), ...changes });
  };
  const create = () => connection.client.createBucket({ name: "b1", parameters: {} }, target);
  const grant = (name = "a1") =>
    connection.client.grantAccess(
      { bucketId: "b1", name, authenticationType: "Key", parameters: {} },
      { ...target, subject: `access ${name}` },
    );
  const calls = (path: string) => driver.calls.filter((call) => call.path === path);

  afterEach(async () => {
    await connection.close();
    proxy?.stop();
    proxy = undefined;
    driver.stop();
  });

  describe("timeouts and retries", () => {
    it(`have the specified defaults ${ids("[GRPC-051]", "[DEP-047]")}`, () => {
      driver = alwaysOkDriver();
      connection = new Connection(ctx.connections, settings(driver.endpoint));
      assert.deepEqual(defaultTimeouts, {
        connectTimeoutSeconds: 30,
        callTimeoutSeconds: 60,
        retryBudgetSeconds: 120,
        firstRetryDelayMilliseconds: 200,
      });
    });

    it(`stop at the budget and report the attempt count and duration ${ids("[GRPC-051]", "[DEP-047]")}`, async () => {
      useFakeClock();
      await use(
        alwaysOkDriver().on(paths.create, () => ({ code: status.UNAVAILABLE, message: "out to lunch" })),
        { retryBudgetSeconds: 0.5 },
      );
      const { message, details } = await driverError(create());
      const times = calls(paths.create).map(({ at }) => at);
      const [first = 0] = times;
      assert.ok(times.length > 2, `${times.length} attempts`);
      assert.ok((times.at(-1) ?? 0) - first <= 500, "an attempt started after the budget");
      assert.equal(details.attempts, times.length);
      assert.match(
        message,
        say(
          /^\[DriverCallFailed\] out to lunch\. .*\nDriverCreateBucket: UNAVAILABLE \((\d+) attempts in 0\.\d s\) /,
        ),
      );
      assert.ok(message.includes(`(${times.length} attempts in `), message);
    });

    it("start no attempt after the budget, even after waiting for a slot or the driver", async () => {
      useFakeClock();
      // The only slot is held by a call that outlasts the other call's budget.
      await use(
        alwaysOkDriver()
          .on(paths.create, () => ({ code: status.ABORTED, message: "busy" }))
          .on(paths.grant, async () => (await sleep(700), answers.granted("a1"))),
        { retryBudgetSeconds: 0.3, maxConcurrentCalls: 1, firstRetryDelayMilliseconds: 100 },
      );
      const failing = driverError(create());
      await eventually("the first attempt is made", () => calls(paths.create).length === 1);
      const others = ["b2", "b3"].map((bucketId) =>
        connection.client.grantAccess(
          { bucketId, name: "a", authenticationType: "Key", parameters: {} },
          { ...target, bucket: bucketId },
        ),
      );
      const { details } = await failing;
      await Promise.all(others);
      assert.equal(details.code, status.ABORTED);
      assert.equal(details.attempts, calls(paths.create).length);
      const times = calls(paths.create).map(({ at }) => at);
      assert.ok((times.at(-1) ?? 0) - (times[0] ?? 0) <= 300, times.join());
    });

    it(`have a deadline per attempt that also cancels the call in the driver ${ids("[GRPC-050]", "[DEP-047]")}`, async () => {
      useFakeClock();
      await use(
        alwaysOkDriver().on(paths.create, () => never),
        { callTimeoutSeconds: 0.2, retryBudgetSeconds: 0.3 },
      );
      const { message, details } = await driverError(create());
      assert.match(message, say(/^\[DriverCallFailed\] .*\nDriverCreateBucket: DEADLINE_EXCEEDED /));
      assert.equal(details.outcomeUnknown, true);
      await eventually("the driver sees every attempt cancelled", () =>
        calls(paths.create).every(({ cancelled }) => cancelled),
      );
      assert.equal(calls(paths.create).length, details.attempts);
    });

    it(`have a deadline for DriverGetInfo too ${ids("[GRPC-050]", "[DEP-047]")}`, async () => {
      useFakeClock();
      await use(
        alwaysOkDriver().on(paths.getInfo, () => never),
        { callTimeoutSeconds: 0.2, connectTimeoutSeconds: 0.3 },
      );
      await assert.rejects(
        connection.identity(),
        /^DriverCallError: \[DriverCallFailed\] .*\nDriverGetInfo: DEADLINE_EXCEEDED /,
      );
      assert.ok(calls(paths.getInfo).length > 0);
      await eventually("the driver sees it cancelled", () =>
        calls(paths.getInfo).every(({ cancelled }) => cancelled),
      );
    });

    it(`cap backoff at 5 s, so that a call resumes soon after a long outage ${ids("[GRPC-052] [GRPC-078]", "[DEP-047] [DEP-065]")}`, () => {
      driver = alwaysOkDriver();
      connection = new Connection(ctx.connections, settings(driver.endpoint));
      // The outage ends 20 s after the first attempt. The next attempt starts within the maximum backoff.
      for (const random of [() => 0, () => 0.5, () => 1, Math.random]) {
        const pauses = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((n) => pauseBeforeRetry(n, 200, random));
        pauses.forEach((pause, n) => {
          const rule = [200, 400, 800, 1600, 3200, 5000, 5000, 5000, 5000][n] ?? 0;
          assert.ok(Math.abs(pause - rule) <= rule * 0.2 + 0.001, `pause ${n + 1} is ${pause} ms`);
        });
        let time = 0;
        for (let n = 1; time < 20_000; n += 1) time += pauseBeforeRetry(n, 200, random);
        assert.ok(time <= 27_000, `goes on after ${time} ms`);
      }
    });
  });

  describe("a driver that becomes unavailable", () => {
    it(`is reconnected, even after an outage longer than the connect timeout ${ids("[GRPC-078]", "[DEP-065]")}`, async () => {
      useFakeClock();
      await use(
        alwaysOkDriver().on(paths.create, async (_, earlier) => {
          if (earlier > 0) return answers.created("b1");
          driver.kill();
          await sleep(900);
          await driver.start();
          return never;
        }),
        { connectTimeoutSeconds: 0.2 },
      );
      assert.equal((await create()).reply.bucketId, "b1");
      assert.equal(calls(paths.create).length, 2);
    });

    it("permanently fails the call, reporting the attempts that reached it", async () => {
      useFakeClock();
      await use(
        alwaysOkDriver().on(paths.create, () => {
          driver.kill();
          return never;
        }),
        { connectTimeoutSeconds: 0.1, retryBudgetSeconds: 0.5 },
      );
      const { message, details } = await driverError(create());
      assertCode(
        message,
        "DriverUnreachable",
        say("DriverCreateBucket: UNAVAILABLE"),
        "no socket",
        "(1 attempt in ",
      );
      assert.equal(details.outcomeUnknown, true);
      assert.equal(calls(paths.create).length, 1);
    });

    for (const code of [status.RESOURCE_EXHAUSTED, status.CANCELLED, status.DEADLINE_EXCEEDED]) {
      it(`with ${status[code]} is retried until it recovers ${ids("[GRPC-078]", "[DEP-065]")}`, async () => {
        await use(
          alwaysOkDriver().on(paths.create, (_, earlier) =>
            earlier < 5 ? { code, message: "not yet" } : answers.created("b1"),
          ),
        );
        await create();
        assert.equal(calls(paths.create).length, 6);
      });
    }
  });

  it(`retries ABORTED with backoff and blocks other calls for the bucket meanwhile ${ids("[GRPC-070]", "[DEP-061]")}`, async () => {
    await use(
      alwaysOkDriver().on(paths.grant, (_, earlier) =>
        earlier < 3 ? { code: status.ABORTED, message: "pending" } : answers.granted("a1"),
      ),
      { firstRetryDelayMilliseconds: 100 },
    );
    const first = grant("a1");
    await eventually("the first attempt is made", () => calls(paths.grant).length === 1);
    const others = [
      grant("a2"),
      connection.client.deleteBucket({ bucketId: "b1", context: {} }, target),
      connection.client.createBucket({ name: "b2", parameters: {} }, { ...target, bucket: "b2" }),
    ];
    assert.equal((await first).reply.accountId, "a1");
    await Promise.all(others);

    // A call for another bucket may come at any time.
    const rpcs = driver.calls.filter(({ path }) => path !== paths.getInfo && path !== paths.create);
    assert.deepEqual(
      rpcs.map(({ path }) => path),
      [paths.grant, paths.grant, paths.grant, paths.grant, paths.grant, paths.delete],
    );
    assert.equal(new Set(rpcs.slice(0, 4).map(({ body }) => body.toString("hex"))).size, 1);
    const gaps = rpcs.slice(1, 4).map(({ at }, n) => at - (rpcs[n]?.at ?? 0));
    // Only the lower bound is checked: a busy machine may wait longer.
    gaps.forEach((gap, n) => {
      assert.ok(gap >= 100 * 2 ** n * 0.75, `gap ${n + 1} is ${gap} ms`);
    });
  });

  it(`never repeats a call that is UNIMPLEMENTED, and names RPC and driver ${ids("[GRPC-073] [CASE-C34]", "[DEP-063]")}`, async () => {
    await use(
      alwaysOkDriver().on(paths.create, () => ({ code: status.UNIMPLEMENTED, message: "no create" })),
    );
    const { message } = await driverError(create());
    assert.ok(
      say(/^\[DriverCallFailed\] no create\. .*\nDriverCreateBucket: UNIMPLEMENTED \[/).test(message),
      message,
    );
    assert.ok(message.includes(`driver ${driverName} at ${driver.endpoint}`), message);
    assert.deepEqual(driver.paths(), ["DriverGetInfo", "DriverCreateBucket"]);
  });

  describe("an unclassified error", () => {
    for (const code of [status.UNKNOWN, status.INTERNAL, 17, 99]) {
      const name = status[code] ?? `code ${code}`;

      it(`is tried three times: ${name} twice, then OK, is a success ${ids("[GRPC-079]", "[DEP-065]")}`, async () => {
        await use(
          alwaysOkDriver().on(paths.create, (_, earlier) =>
            earlier < 2 ? { code, message: "oops" } : answers.created("b1"),
          ),
        );
        assert.equal((await create()).reply.bucketId, "b1");
        assert.equal(calls(paths.create).length, 3);
      });

      it(`fails with the last message: ${name} ${ids("[GRPC-079]", "[DEP-065]")}`, async () => {
        await use(
          alwaysOkDriver().on(paths.create, (_, earlier) => ({ code, message: `oops ${earlier + 1}` })),
        );
        const { message } = await driverError(create());
        assert.match(
          message,
          new RegExp(
            say(
              `^\\[DriverCallFailed\\] oops 3\\. .*\\nDriverCreateBucket: ${name} \\(3 attempts in \\d+\\.\\d s\\)`,
            ),
          ),
        );
      });
    }

    /** Returns these codes in order, then OK. */
    const inTurn = (path: string, ok: Answer, codes: readonly number[]): FakeDriver =>
      alwaysOkDriver().on(path, (_, earlier) => {
        const code = codes[earlier];
        return code === undefined ? ok : { code, message: `oops ${earlier + 1}` };
      });
    const { UNAVAILABLE, UNKNOWN, INTERNAL, RESOURCE_EXHAUSTED } = status;

    it(`gets three attempts, not counting errors during driver startup ${ids("[GRPC-079]", "[DEP-065]")}`, async () => {
      const codes = [UNAVAILABLE, UNAVAILABLE, UNAVAILABLE, UNKNOWN];
      await use(inTurn(paths.create, answers.created("b1"), codes));
      assert.equal((await create()).reply.bucketId, "b1");
      assert.equal(calls(paths.create).length, 5);
    });

    it(`gets at most three attempts, even with other errors in between ${ids("[GRPC-079]", "[DEP-065]")}`, async () => {
      const codes = [UNKNOWN, UNAVAILABLE, INTERNAL, RESOURCE_EXHAUSTED, UNAVAILABLE, 99];
      await use(inTurn(paths.create, answers.created("b1"), codes));
      const { message } = await driverError(create());
      assert.match(
        message,
        say(/^\[DriverCallFailed\] oops 6\. .*\nDriverCreateBucket: code 99 \(6 attempts in /),
      );
    });

    it(`also gets three attempts in DriverGetInfo ${ids("[GRPC-079]", "[DEP-065]")}`, async () => {
      const codes = [UNAVAILABLE, UNAVAILABLE, UNAVAILABLE, UNKNOWN];
      await use(inTurn(paths.getInfo, answers.info(), codes));
      assert.equal((await connection.identity())?.name, driverName);
      assert.equal(calls(paths.getInfo).length, 5);
      await connection.close();
      driver.stop();
      await use(
        inTurn(paths.getInfo, answers.info(), [UNKNOWN, UNAVAILABLE, INTERNAL, UNAVAILABLE, UNKNOWN]),
      );
      await assert.rejects(
        connection.identity(),
        /^DriverCallError: \[DriverCallFailed\] .*oops 5.*\nDriverGetInfo: UNKNOWN /,
      );
    });
  });

  describe("an undecodable OK response", () => {
    const faults = {
      "that is no message": Buffer.from("ffffff", "hex"),
      "that ends in the middle of a field": Buffer.from("0aff0161", "hex"),
      "whose id is no UTF-8": Buffer.from("0a03c328ff", "hex"),
      "of more than 4 MiB": Buffer.alloc(4 * 1024 * 1024 + 1, 0x0a),
    };
    for (const [what, bytes] of Object.entries(faults)) {
      it(`${what} is not retried for a grant and leaves the outcome unknown ${ids("[GRPC-079]", "[DEP-065]")}`, async () => {
        await use(alwaysOkDriver().on(paths.grant, () => bytes));
        const { message, details } = await driverError(grant());
        assertCode(
          message,
          "DriverCallFailed",
          say("DriverGrantBucketAccess: INTERNAL"),
          "returned OK",
          "(1 attempt in ",
        );
        assert.equal(details.outcomeUnknown, true);
        assert.equal(calls(paths.grant).length, 1);
      });

      it(`${what} makes three attempts of a create`, async () => {
        await use(alwaysOkDriver().on(paths.create, () => bytes));
        const { details } = await driverError(create());
        assert.equal(details.outcomeUnknown, true);
        assert.equal(calls(paths.create).length, 3);
      });
    }

    const ok = { "grpc-status": "0" };
    const message = Buffer.from(answers.created("b1") as Uint8Array);
    const large = Buffer.alloc(4 * 1024 * 1024 + 1, 0x0a);
    const compressed = (encoding: string, bytes: Uint8Array): HttpResponse => ({
      headers: { "content-type": "application/grpc", "grpc-encoding": encoding },
      body: framed(bytes, true),
    });
    // Every grpc-js error for an unreadable OK response, with its cause.
    for (const [what, response, text] of [
      ["that is not there at all [OS1-090]", {}, /No message received/],
      ["that ends within its frame", { body: framed(message).subarray(0, -1) }, /No message received/],
      ["of more than 4 MiB", { body: framed(large).subarray(0, 100) }, /message larger than max/],
      [
        "compressed, over 4 MiB when unpacked",
        compressed("gzip", zlib.gzipSync(large)),
        /decompresses to .* larger/,
      ],
      [
        "deflated, over 4 MiB when unpacked",
        compressed("deflate", zlib.deflateSync(large)),
        /decompresses to .* larger/,
      ],
      ["that is no gzip", compressed("gzip", message), /Failed to decompress gzip/],
      ["whose gzip ends early", compressed("gzip", zlib.gzipSync(message).subarray(0, -4)), /Failed to/],
      ["that is not deflated", compressed("deflate", message), /Failed to decompress deflate/],
      ["compressed and said not to be", compressed("identity", message), /unknown compression/],
      ["compressed by a method of nobody", compressed("br", message), /unknown compression/],
    ] as const satisfies readonly (readonly [string, HttpResponse, RegExp])[]) {
      it(`${what} counts as a driver error after the call took effect, regardless of the grpc-js code ${ids("[GRPC-079]", "[DEP-065]")}`, async () => {
        await useFront(() => ({ ...response, trailers: ok }));
        for (const [call, path, attempts] of [
          [grant, paths.grant, 1],
          [create, paths.create, 3],
        ] as const) {
          const { message: output, details, code } = await driverError(call());
          assertCode(
            output,
            "DriverCallFailed",
            "INTERNAL",
            "returned OK",
            "cannot be read",
            text,
            "violates the contract",
          );
          assert.deepEqual([code, details.outcomeUnknown], [status.INTERNAL, true]);
          assert.equal(proxy?.paths.filter((asked) => asked === onWire(path)).length, attempts);
        }
      });
    }
  });

  describe("an error message over the HTTP/2 size limit", () => {
    const rejected = (length: number): Answer => ({
      code: status.FAILED_PRECONDITION,
      message: `not empty: ${"objects/2026/~{cat}.jpg, ".repeat(Math.ceil(length / 24))}`,
    });

    for (const length of [100_000, 2_000_000]) {
      it(`is reported after one attempt, with an unknown outcome: ${length} bytes [GRPC-059] [GRPC-062] [GRPC-079]`, async () => {
        await use(alwaysOkDriver().on(paths.delete, () => rejected(length)));
        const call = connection.client.deleteBucket({ bucketId: "b1", context: {} }, target);
        const { message, details, code } = await driverError(call);
        assertCode(
          message,
          "DriverCallFailed",
          say("DriverDeleteBucket: INTERNAL"),
          "status code",
          /64 KB.*\n.*\(1 attempt/,
          "driver's log",
        );
        assert.deepEqual([code, details.outcomeUnknown], [status.INTERNAL, true]);
        assert.equal(calls(paths.delete).length, 1);
      });
    }

    it("is also reported after one attempt for DriverGetInfo", async () => {
      await use(alwaysOkDriver().on(paths.getInfo, () => rejected(100_000)));
      await assert.rejects(
        connection.identity(),
        errorWith("DriverCallFailed", "DriverGetInfo: INTERNAL", "64 KB", "driver's log"),
      );
      assert.equal(calls(paths.getInfo).length, 1);
    });

    it("causes concurrent calls to be retried instead of failing [GRPC-079]", async () => {
      await use(
        alwaysOkDriver()
          .on(paths.create, (_, earlier) => (earlier === 0 ? never : answers.created("b2")))
          .on(paths.delete, () => rejected(100_000)),
      );
      const other = connection.client.createBucket(
        { name: "b2", parameters: {} },
        { ...target, bucket: "b2", subject: "bucket b2" },
      );
      await eventually("the other call is under way", () => calls(paths.create).length === 1);
      const failed = driverError(connection.client.deleteBucket({ bucketId: "b1", context: {} }, target));
      assert.equal((await other).reply.bucketId, "b2");
      const { message, details, code } = await failed;
      assertCode(message, "DriverCallFailed", "status code", "64 KB");
      assert.deepEqual([code, details.outcomeUnknown], [status.INTERNAL, true]);
    });
  });

  describe("a proxy response without a gRPC status", () => {
    const page = Buffer.from("<html>no</html>");
    const statuses = [200, 302, 400, 401, 403, 404, 429, 500, 502, 503, 504];

    it(`is retried regardless of its HTTP status ${ids("[GRPC-053] [GRPC-078]", "[DEP-048] [DEP-065]")}`, async () => {
      await useFront((_path, earlier) => {
        const code = [401, 403, 404, 504][earlier];
        return code === undefined ? undefined : httpError(code);
      });
      const { reply, repeatedAfterUnknown } = await create();
      assert.deepEqual([reply.bucketId, repeatedAfterUnknown], ["b1", true]);
      assert.equal(calls(paths.create).length, 1);
    });

    for (const code of statuses) {
      it(`with HTTP ${code} leaves the outcome unknown ${ids("[GRPC-054]", "[DEP-049]")}`, async () => {
        useFakeClock();
        await useFront(() => httpError(code), {
          retryBudgetSeconds: 0.7,
          firstRetryDelayMilliseconds: 300,
        });
        for (const call of [create, grant]) {
          const error = await driverError(call());
          assertCode(error.message, "DriverCallFailed", "UNAVAILABLE", `HTTP ${code}`, "proxy or ingress");
          assert.equal(error.code, status.UNAVAILABLE);
          assert.equal(error.outcomeUnknown, true);
          assert.ok(error.details.attempts > 1, `${error.details.attempts} attempts`);
          assert.equal(provesNothingCreated(error, { contract: contract.name }), false);
        }
        assert.deepEqual(driver.paths(), ["DriverGetInfo"]);
      });
    }

    it("to DriverGetInfo does not identify the served contract", async () => {
      useFakeClock();
      let left = 3;
      await useFront(() => undefined);
      const pass = proxy;
      assert.ok(pass !== undefined);
      pass.at = () => (left-- > 0 ? httpError(404) : undefined);
      assert.equal((await connection.identity())?.name, driverName);
      await connection.close();
      left = Infinity;
      connection = new Connection(ctx.connections, {
        ...settings(pass.endpoint),
        connectTimeoutSeconds: 0.2,
      });
      await assert.rejects(
        connection.identity(),
        errorWith("DriverCallFailed", "DriverGetInfo: UNAVAILABLE", "HTTP 404", "proxy or ingress"),
      );
    });

    const httpError = (code: number): HttpResponse => ({
      status: code,
      headers: { "content-type": "text/html" },
      // With HTTP 200, grpc-js parses a page as the frame of a large message.
      ...(code === 200 ? {} : { body: page }),
    });
  });
});

forEachContract("defaultHint", (contract) => {
  const { translate: say } = contract;
  const { terms } = contractOf(contract.name);
  const all: readonly Verb[] = ["identify", "create", "delete", "grant", "revoke"];
  const created: readonly Verb[] = ["create", "grant"];

  for (const [code, verbs, text] of [
    [status.INVALID_ARGUMENT, created, /Correct the argument/],
    [status.ALREADY_EXISTS, created, say(/adopt the (bucket|account) with existing/)],
    [status.PERMISSION_DENIED, all, /Grant this permission/],
    [status.UNAUTHENTICATED, all, /store credentials/],
    [status.OUT_OF_RANGE, created, /Choose another value/],
    [status.NOT_FOUND, ["grant"], say(/bucket exists .* existingBucketId/)],
    [status.FAILED_PRECONDITION, ["delete"], say(/remove its objects/)],
    [status.ABORTED, all, say(/this bucket .*in progress/)],
    [status.RESOURCE_EXHAUSTED, all, /raise the quota/],
    [status.UNAVAILABLE, all, /driver is running/],
    [status.DEADLINE_EXCEEDED, all, /driver is running .*callTimeoutSeconds/],
    [status.UNIMPLEMENTED, ["delete"], /Set deletionPolicy to "Retain"/],
    [status.DATA_LOSS, all, /data loss/],
    [99, all, /driver's log/],
  ] as const) {
    it(`suggests a remedy for ${status[code] ?? code}`, () => {
      for (const verb of verbs) assert.match(render(defaultHint(code, terms, verb)), text, verb);
    });
  }

  it("does not suggest correcting stored inputs or a call without arguments", () => {
    for (const code of [status.INVALID_ARGUMENT, status.OUT_OF_RANGE]) {
      for (const verb of ["delete", "revoke", "identify"] as const) {
        assert.doesNotMatch(render(defaultHint(code, terms, verb)), /correct|choose/i);
      }
    }
  });
});

async function driverError(call: Promise<unknown>): Promise<DriverCallError> {
  try {
    await call;
  } catch (error) {
    assert.ok(error instanceof DriverCallError, String(error));
    return error;
  }
  throw new Error("the call did not fail");
}
