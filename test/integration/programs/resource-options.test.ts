import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { Page } from "../../support/docs/page";
import { runInline, type InlineResult } from "../../support/programs/inline";
import {
  failureOf,
  nameOf,
  rows,
  subjects,
  verdictOf,
  type Observed,
  type Option,
  type Row,
  type Subject,
} from "../../support/programs/options/table";
import { TestCluster } from "../../support/sequences/stores/test-cluster";
import { TestStore } from "../../support/sequences/stores/test-store";
import { Stack } from "../../support/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const program = require.resolve("../../support/programs/options/program");

describe("the table in docs/resource-options.md", () => {
  it("has the verdicts of every option", () => {
    const documented = new Page("docs/resource-options.md").text.split("\n").flatMap((line) => {
      const [, options = "", ...cells] = line.startsWith("| `") ? line.split("|") : [];
      const verdicts = cells.slice(0, 3).map((cell) => /\w+/.exec(cell)?.[0]);
      return (options.match(/[\w.]+/g) ?? []).map((option) => [option, verdicts] as const);
    });
    assert.deepEqual(
      Object.fromEntries(documented),
      Object.fromEntries(rows.map(([option, { verdicts }]) => [option, verdicts])),
    );
  });
});

describe("each resource option, on the real engine", function () {
  this.timeout(600_000);
  let stack: Stack;
  let updates: readonly [InlineResult, InlineResult];
  let notes: readonly string[];
  let buckets: readonly string[];
  const stops: (() => Promise<unknown>)[] = [];

  before(async function () {
    const cluster = await TestCluster.start();
    stops.unshift(() => cluster.issuer.plane.stop());
    const issuer = () => Promise.resolve(cluster.issuer);
    const store = await skipIfUnavailable(this, "MinIO", TestStore.start("minio", issuer));
    stops.unshift(() => store.server.stop());
    // The same cluster, under a context that shows which provider a resource uses.
    const config = JSON.parse(fs.readFileSync(cluster.issuer.plane.kubeconfig, "utf8")) as {
      contexts: object[];
    };
    const contexts = config.contexts.map((context) => ({ ...context, name: "their-context" }));
    const THEIR_KUBECONFIG = `${cluster.issuer.plane.kubeconfig}.theirs`;
    fs.writeFileSync(
      THEIR_KUBECONFIG,
      JSON.stringify({ ...config, contexts, "current-context": "their-context" }),
      { mode: 0o600 },
    );
    stack = await Stack.create(
      { source: "" },
      { ...cluster.variables, ...store.variables, THEIR_KUBECONFIG },
    );
    stops.unshift(() => stack.remove());

    const first = await runInline(stack, "up", program, { UPDATE: "1" });
    assert.ok(first.succeeded, first.errors);
    updates = [first, await runInline(stack, "up --continue-on-error", program, { UPDATE: "2" })];
    notes = fs.readFileSync(path.join(stack.folder, "notes.txt"), "utf8").split("\n");
    buckets = await store.buckets();
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  function observe(name: string): Observed {
    const isOwn = (urn = "") => urn.endsWith(`::${name}`);
    const [created = [], later = []] = updates.map(({ events }) =>
      events
        .flatMap(({ resourcePreEvent }) => resourcePreEvent?.metadata ?? [])
        .filter((step) => isOwn(step.urn) && (step.new ?? step.old)?.custom),
    );
    const [{ events }, second] = updates;
    const leader = events.findIndex((event) => event.resOutputsEvent?.metadata.urn.endsWith("::leader"));
    const start = events.findIndex((event) => event.resourcePreEvent?.metadata === created[0]);
    return {
      created,
      changed: later.filter(({ op }) => op !== "same"),
      diffs: second.text
        .split(/^(?=.*: \((?:update|create|delete|replace|same)\S*\)$)/m)
        .filter((block) => block.includes(`::${name}]`))
        // The CLI prints the outputs of a finished step without a header, so they may be another resource's.
        .map((block) => block.split("--outputs:--")[0])
        .join(),
      hasFailed: second.events.some((event) => isOwn(event.resOpFailedEvent?.metadata.urn)),
      hasBucket: buckets.some((bucket) => bucket.startsWith(name)),
      startedAfterLeader: start > leader,
      notes: notes.filter((note) => note.startsWith(`${name} `)).map((note) => note.slice(name.length + 1)),
    };
  }

  async function verdictSeen(option: Option, row: Row, subject: Subject): Promise<string> {
    const name = nameOf(option, subject);
    const failure = failureOf(row, subject);
    if (failure !== undefined) {
      const { succeeded, errors } = await runInline(stack, "preview", program, { UPDATE: "1", ONLY: name });
      return !succeeded && failure.test(errors) ? "Rejected" : errors;
    }
    const observed = observe(name);
    const rejection = observed.notes.find((note) => note.startsWith("rejected "));
    if (rejection !== undefined)
      return /\[UnsupportedOption\]|Cannot read an existing|Do not supply 'providers'/.test(rejection)
        ? "Rejected"
        : rejection;
    if (!observed.notes.includes("registered")) return "not registered";
    const warning = `${name}: the ${option === "hooks.beforeDelete" ? "beforeDelete hook" : `option ${option}`} `;
    const warns = updates[0].warnings.includes(warning);
    if (row.hadEffect(observed)) return warns ? "has an effect, but warns" : "Works";
    return warns ? "Warns" : "Ignored";
  }

  it("fails only where the program makes it fail", () => {
    const failed = updates[1].events.flatMap(({ resOpFailedEvent }) => resOpFailedEvent?.metadata.urn ?? []);
    assert.deepEqual(
      failed.map((urn) => urn.split("::").at(-1)).sort(),
      ["app-onerror", "core-onerror", "parent-onerror"],
      updates[1].errors,
    );
  });

  for (const [option, row] of rows) {
    it(`${option}: ${row.verdicts.join(", ")}`, async () => {
      const tested = subjects.filter((subject) => !row.skips?.includes(subject));
      const seen = [];
      for (const subject of tested) seen.push(`${subject}: ${await verdictSeen(option, row, subject)}`);
      assert.deepEqual(
        seen,
        tested.map((subject) => `${subject}: ${verdictOf(row, subject)}`),
      );
    });
  }
});
