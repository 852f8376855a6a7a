import assert from "node:assert/strict";
import * as fs from "node:fs";
import { Fixture202002 } from "../../../support/models/cosi-2020-02/fixture";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import { DeploymentFixture } from "../../../support/models/deployment/fixture";
import type { ApiPoint, ApiProxy, AtApiPoint, Rejection } from "../../../support/faults/api-proxy";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import {
  describeWrite,
  isWrite,
  recordingOf,
  rpcsOf,
  writesOf,
  type Command,
  type Write,
} from "../../../support/faults/recorded-writes";
import { RequestDeadlines } from "../../../support/faults/request-deadlines";
import { includesFrozenModels, sampleOf } from "../../../support/faults/sample";
import { assertSucceeded, type RunResult, type ProgramStack } from "../../../support/program-stack";
import { conflict, forbidden } from "../../../support/faults/write-faults";
import { ObjectBucketFixture } from "../../../support/models/objectbucket/fixture";

interface Deployed {
  readonly stack: ProgramStack;
}

/** What the suite needs of an API model's created. */
interface Fixture<Case, Stack extends Deployed> {
  readonly api: ApiProxy;
  readonly driver: { rpcs(): string[]; forget(): void };
  readonly handler?: { rpcs(): string[]; forget(): void };
  stack(ofCase: Case): Promise<Stack>;
  /** Edits the program, for `update`. */
  edit?(created: Stack): void;
  assertBound(created: Stack): Promise<void>;
  assertNothingLeft(created: Stack): Promise<void>;
  reset(): void;
  stop(): Promise<void>;
}

/**
 * How much of the suite a case runs.
 *
 * - `order`: only the recording, because another case has the same writes and code.
 * - `writes`: also a rejection of each write, and a lost response to each.
 * - `all`: also hanging reads, conflicts, retried writes, and the commands that can follow a failed one.
 */
type Depth = "order" | "writes" | "all";

interface Model<Case extends string, Stack extends Deployed> {
  readonly name: string;
  readonly start: () => Promise<Fixture<NoInfer<Case>, Stack>>;
  readonly cases: readonly (readonly [Case, Depth])[];
  readonly hasUpdate?: true;
  /**
   * Writes of `up` that leave a record in the cluster that the state lacks if their response is lost. `up` must then
   * run before `destroy`.
   */
  readonly untracked?: RegExp;
  /** A write that a rerun omits if the response to the write before it was lost. */
  readonly omitted?: Pick<Write, "what" | "stopsAt">;
  /** Requirement ids: the order of writes, a rejected write, and the destroy after one. */
  readonly ids?: { readonly order?: string; readonly rejected?: string; readonly destroyed?: string };
}

suite({ name: "objectstorage", start: () => ObjectStorageFixture.start(), cases: [["greenfield", "all"]] });
suite({
  name: "deployment",
  start: () => DeploymentFixture.start(),
  cases: [
    ["greenfield", "order"],
    ["static", "writes"],
  ] as const,
  ids: { order: " [DEP-093]" },
});
suite({
  name: "objectbucket",
  start: () => ObjectBucketFixture.start(),
  cases: [
    ["greenfield", "all"],
    ["brownfield", "order"],
    ["bucket with account", "writes"],
  ] as const,
  hasUpdate: true,
  untracked: /^POST objectbucketclaims|create-sent|account=/,
  ids: { order: " [OBC-061] [OBC-083]", rejected: " [OBC-106]" },
});
suite({
  name: "cosi-2020-07",
  start: () => Fixture202007.start(),
  cases: [["greenfield", "all"]],
  untracked: /create-sent/,
  omitted: { stopsAt: "request", what: "PATCH buckets/status phase=Creating message" },
  ids: { rejected: " [K07-019]", destroyed: " [K07-144]" },
});
suite({
  name: "cosi-2020-02",
  start: () => Fixture202002.start(),
  cases: [
    ["greenfield", "all"],
    ["brownfield", "writes"],
  ] as const,
  untracked: /create-sent/,
  ids: { rejected: " [K02-010]", destroyed: " [K02-117]" },
});

function suite<Case extends string, Stack extends Deployed>(model: Model<Case, Stack>): void {
  if (model.name.startsWith("cosi-2020") && !includesFrozenModels) return;
  for (const [ofCase, depth] of model.cases) {
    describe(`an API server that fails once (${model.name}, ${ofCase})`, function () {
      this.timeout(180_000);
      declareTests(model, ofCase, depth);
    });
  }
}

function declareTests<Case extends string, Stack extends Deployed>(
  model: Model<Case, Stack>,
  ofCase: Case,
  depth: Depth,
) {
  const scenario = `${model.name} ${ofCase}`;
  const commands: Command[] = model.hasUpdate ? ["up", "update", "destroy"] : ["up", "destroy"];
  const { order = "", rejected = "", destroyed = "" } = model.ids ?? {};
  let fixture: Fixture<Case, Stack>;
  let deadlines: RequestDeadlines;
  let created: Stack;

  before(async () => {
    fixture = await model.start();
    deadlines = new RequestDeadlines();
  });
  after(async () => {
    deadlines.restore();
    await fixture.stop();
  });
  beforeEach(async () => {
    fixture.reset();
    created = await fixture.stack(ofCase);
  });

  const rpcs = () => [...fixture.driver.rpcs(), ...(fixture.handler?.rpcs() ?? [])];

  /** Runs a command with a fault. The drivers then hold only its RPCs. */
  async function run(command: Command, at: AtApiPoint = () => undefined): Promise<RunResult> {
    for (const driver of [fixture.driver, fixture.handler]) driver?.forget();
    fixture.api.at = at;
    const result = await (command === "destroy" ? created.stack.destroy() : created.stack.up());
    fixture.api.at = () => undefined;
    return result;
  }

  async function prepare(command: Command): Promise<void> {
    if (command !== "up") assertSucceeded(await run("up"));
    if (command === "update") fixture.edit?.(created);
  }

  /** Asserts the result of an undisturbed command, and that a destroy then leaves nothing. */
  async function assertDone(command: Command): Promise<void> {
    if (command !== "destroy") {
      await fixture.assertBound(created);
      assertSucceeded(await run("destroy"));
    }
    await fixture.assertNothingLeft(created);
  }

  /** Injects a fault into each write once, and removes the write from the set. */
  function once(writes: Set<Write>, stage: ApiPoint["stage"], fault: AtApiPoint): AtApiPoint {
    return (point) => {
      const write = [...writes].find((each) => point.stage === stage && isWrite(each, point, created.stack));
      return write !== undefined && writes.delete(write) ? fault(point) : undefined;
    };
  }

  /** A server that hangs: the deadlines of all open requests expire at once. */
  function hang(): Promise<never> {
    deadlines.expire();
    return new Promise(() => undefined);
  }

  const timeout = /the API server \S+ did not respond within 30 s/;
  const rejection = { stage: "before", fault: () => forbidden, error: textOfRefusal(forbidden) } as const;
  const lostResponse = { stage: "after", fault: hang, error: timeout } as const;

  /** Fails a command at a write. An earlier run's RPCs may be repeated, but no later RPC may be sent. */
  async function failAt(command: Command, write: Write, how: typeof rejection | typeof lostResponse) {
    const result = await run(command, once(new Set([write]), how.stage, how.fault));
    assertStopped(result, write, how.error);
    const later = rpcs().filter((rpc) => !write.sent.includes(rpc));
    assert.deepEqual(later, [], write.what);
  }

  it(`sends the recorded writes and RPCs, in order (UPDATE_TABLE=1 records them)${order}`, async () => {
    const lines: string[] = [];
    for (const command of commands) {
      if (command === "update") fixture.edit?.(created);
      let calls = 0;
      const addCalls = () => {
        for (const rpc of rpcs().slice(calls)) lines.push(`${command} | driver | call ${rpc}\n`);
        calls = rpcs().length;
      };
      const result = await run(command, (point) => {
        addCalls();
        if (point.stage === "before")
          lines.push(`${command} | ${created.stack.running ?? ""} | ${describeWrite(point)}\n`);
        return undefined;
      });
      assertSucceeded(result);
      addCalls();
      await (command === "destroy" ? fixture.assertNothingLeft(created) : fixture.assertBound(created));
    }
    if (process.env["UPDATE_TABLE"] === "1") fs.writeFileSync(recordingOf(scenario), lines.join(""));
    assert.equal(lines.join(""), fs.readFileSync(recordingOf(scenario), "utf8"));
  });

  if (depth === "order") return;

  for (const [title, how] of [
    [`a rejected write stops each command before the next RPC, and a rerun resumes${rejected}`, rejection],
    ["a lost response stops each command before the next RPC, and a rerun resumes", lostResponse],
  ] as const) {
    // The gate has this case, in rejections.test.ts.
    if (how === rejection && model.name === "objectstorage") continue;
    it(title, async () => {
      for (const command of commands) {
        if (command === "update") fixture.edit?.(created);
        for (const write of writesOf(scenario, command)) {
          const isOmitted = write.what === model.omitted?.what && write.stopsAt === model.omitted.stopsAt;
          if (how === rejection || !isOmitted) await failAt(command, write, how);
        }
        assertSucceeded(await run(command));
        await (command === "destroy" ? fixture.assertNothingLeft(created) : fixture.assertBound(created));
      }
    });
  }

  if (depth === "writes") return;

  for (const command of commands) {
    it(`a read that hangs is repeated before the next RPC, or stops ${command} until a rerun`, async () => {
      await prepare(command);
      for (let hanging = 1, reads = Infinity; reads >= hanging - 1; hanging++) {
        reads = 0;
        // The check for Pods retries until its limit. Each read is listed with the number of RPCs before it.
        const sent: string[] = [];
        fixture.api.atRead = (path) => {
          sent.push(`${rpcs().length} ${path}`);
          return ++reads === hanging ? hang() : undefined;
        };
        const result = await run(command);
        fixture.api.atRead = () => undefined;
        if (reads < hanging) assertSucceeded(result);
        else if (result.stoppedAt !== undefined) assert.match(result.message, timeout, `read ${hanging}`);
        else {
          assert.ok(sent.includes(sent[hanging - 1] ?? "", hanging), `${sent[hanging - 1]} was not repeated`);
          await assertDone(command);
          fixture.reset();
          created = await fixture.stack(ofCase);
          await prepare(command);
        }
      }
      await assertDone(command);
    });

    it(`a conflict on ${command} is retried for a conditional write; otherwise a rerun resumes`, async () => {
      await prepare(command);
      const waiting = new Set(writesOf(scenario, command));
      for (let result: RunResult | undefined; result === undefined || result.stoppedAt !== undefined;) {
        let stopping: Pick<Write, "what" | "stopsAt"> | undefined;
        const fault: AtApiPoint = (point) => {
          if (!point.body.includes("resourceVersion"))
            stopping = { what: describeWrite(point), stopsAt: created.stack.running ?? "" };
          return conflict;
        };
        result = await run(command, once(waiting, "before", fault));
        if (stopping === undefined) assertSucceeded(result);
        else if (result.stoppedAt !== undefined) assertStopped(result, stopping, textOfRefusal(conflict));
      }
      assert.deepEqual([...waiting], []);
      await assertDone(command);
    });
  }

  it("after a destroy is rejected before any RPC, refresh and up restore everything without an RPC", async () => {
    await prepare("destroy");
    for (const write of writesOf(scenario, "destroy").filter(({ sent }) => sent.length === 0)) {
      await failAt("destroy", write, rejection);
      assertSucceeded(await created.stack.refresh(), write.what);
      assertSucceeded(await created.stack.up(), write.what);
      assert.deepEqual(rpcs(), [], write.what);
      await fixture.assertBound(created);
    }
    await assertDone("up");
  });

  const disconnect = () => Promise.reject(new Error("the connection is closed"));
  const retriedFaults = [
    ["returns 429 for", "before", () => ({ code: 429, reason: "TooManyRequests", message: "try again" })],
    ["returns 500 for", "before", () => ({ code: 500, reason: "InternalError", message: "leader changed" })],
    ["disconnects before", "before", disconnect],
    ["disconnects after", "after", disconnect],
  ] as const;
  for (const [title, stage, fault] of retriedFaults) {
    // The client repeats a write that had no effect, whatever the model.
    if (stage === "before" && model.name !== "objectstorage") continue;
    it(`no run fails and no RPC is repeated if the server ${title} every write once`, async () => {
      for (const command of commands) {
        if (command === "update") fixture.edit?.(created);
        const waiting = new Set(writesOf(scenario, command));
        assertSucceeded(await run(command, once(waiting, stage, fault)));
        assert.deepEqual([...waiting], []);
        assert.deepEqual(rpcs(), rpcsOf(scenario, command));
        await (command === "destroy" ? fixture.assertNothingLeft(created) : fixture.assertBound(created));
      }
    });
  }

  const isUntracked = ({ what }: Write) => model.untracked?.test(what) === true;
  /** The writes of `up`: one of each method, one between any two RPCs, and the untracked ones. */
  const sampleFor = (fault: string) =>
    sampleOf(`${scenario} ${fault}`, writesOf(scenario, "up"), (write) => [
      write.what.replace(/ .*/, ""),
      `after ${write.sent.length} RPCs`,
      ...(fault === "lost" && isUntracked(write) ? [write.what] : []),
    ]);

  for (const write of sampleFor("rejected")) {
    const title = `${write.stopsAt}: ${write.what}`;
    it(`destroy leaves nothing after the server rejects ${title}${destroyed}`, async () => {
      await failAt("up", write, rejection);
      assertSucceeded(await run("destroy"));
      await assertDone("destroy");
    });
  }

  for (const write of sampleFor("lost")) {
    const title = `${write.stopsAt}: ${write.what}`;
    const needsUp = isUntracked(write);
    it(`${needsUp ? "up and destroy leave" : "destroy leaves"} nothing after a lost response to ${title}`, async () => {
      await failAt("up", write, lostResponse);
      if (needsUp) {
        const { message } = await run("destroy");
        // Without the claim, the state has nothing that could report it.
        if (write.what.startsWith("PATCH")) assert.match(message, /\[UntrackedResource\].*`pulumi up`/);
      }
      const command = needsUp ? "up" : "destroy";
      assertSucceeded(await run(command));
      await assertDone(command);
    });
  }
}

function textOfRefusal({ code, reason, message }: Rejection): RegExp {
  return new RegExp(`: ${code} ${reason}: ${message}`);
}

function assertStopped(result: RunResult, write: Pick<Write, "what" | "stopsAt">, error: RegExp): void {
  assert.equal(result.stoppedAt, write.stopsAt, `${write.what}: ${result.message}`);
  assert.match(result.message, error);
  assert.match(result.message, /run the command again/);
}
