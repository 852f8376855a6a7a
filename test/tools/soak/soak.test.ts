import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { soakArguments } from "../../../tools/soak/arguments";
import { classCounts } from "../../../tools/soak/classes";
import { fixedTestText } from "../../../tools/soak/fixed-test";
import { allPoints, pickPoints } from "../../../tools/soak/random-points";
import { reportText } from "../../../tools/soak/report";
import { parsePoint } from "../../support/recovery/kills/point";
import { parseSequence } from "../../support/sequences/sequence";

const parts = ["kills", "replies"];
const models = ["claims", "requests"];
const call = { what: "rpc create", stage: "before" } as const;
const read = { what: "GET /api/v1/namespaces/shop/secrets/creds", stage: "before" } as const;
const store = { buckets: [], usersWithoutAccess: [], accounts: [] };
const dump = { objects: [], store, state: {} };

describe("the soak command line", () => {
  it("defaults to 200 points and 100000 replies", () => {
    const { points, replies, parts: chosen, report } = soakArguments([], parts, models);
    assert.deepEqual([points, replies, chosen, report], [200, 100_000, parts, ".setup/soak-report.txt"]);
  });

  it("accepts a seed and individual kill points", () => {
    const args = ["--seed", "7", "--point", "up/3/all", "--point", "up/4/cli"];
    const given = soakArguments(args, parts, models);
    assert.deepEqual([given.seed, given.only, given.parts], [7, ["up/3/all", "up/4/cli"], ["kills"]]);
  });

  it("takes a new seed for each search", () => {
    const seeds = [1, 2, 3].map(() => soakArguments(["--part", "search"], ["search"], models).seed);
    assert.ok(new Set(seeds).size > 1, seeds.join());
  });

  it("runs sequences with the CLI for 30 minutes, or only the given one", () => {
    const { minutes, engine, sequence } = soakArguments([], parts, models);
    assert.deepEqual([minutes, engine, sequence], [30, "cli", undefined]);
    const given = soakArguments(["--engine", "simulated", "--sequence", "minio garage"], parts, models);
    assert.deepEqual(
      [given.engine, given.sequence, given.parts],
      ["simulated", "minio garage", ["sequences"]],
    );
  });

  it("searches 2000 short and 200 long sequences, or only the kind that is given", () => {
    const sizes = (...args: string[]) => {
      const { searches, longSearches } = soakArguments(args, parts, models);
      return [searches, longSearches];
    };
    assert.deepEqual(sizes(), [2000, 200]);
    assert.deepEqual(sizes("--searches", "1"), [1, 0]);
    assert.deepEqual(sizes("--long-searches", "1"), [0, 1]);
    assert.deepEqual(sizes("--searches", "4000", "--long-searches", "300"), [4000, 300]);
  });

  it("runs only a given sequence or the search in memory", () => {
    assert.ok(soakArguments(["--in-memory", "--sequence", "minio minio"], parts, models).inMemory);
    assert.ok(soakArguments(["--in-memory", "--part", "search"], ["search"], models).inMemory);
    assert.throws(() => soakArguments(["--in-memory"], parts, models), /--in-memory needs --sequence/);
  });

  it("cycles through all API models unless one is specified", () => {
    assert.deepEqual(soakArguments([], parts, models).models, models);
    assert.deepEqual(soakArguments(["--model", "requests"], parts, models).models, ["requests"]);
  });

  it("rejects unknown arguments", () => {
    const given = (...args: string[]) => soakArguments(args, parts, models);
    assert.throws(() => given("--points", "many"), /--points many: expected a whole number/);
    assert.throws(() => given("--part", "floods"), /the parts are kills, replies/);
    assert.throws(() => given("--model", "floods"), /--model floods: the models are claims, requests/);
    assert.throws(() => given("--engine", "real"), /the engines are cli, simulated/);
    assert.throws(() => given("--title", "up"), /--title needs --matrix/);
    assert.throws(() => given("--sed", "7"), /--sed/);
  });
});

describe("random soak points", () => {
  const all = allPoints("up", { dump, events: [call, { ...call, stage: "after" }] });

  it("are unique and determined by the seed", () => {
    const picked = pickPoints(all, 7, 9);
    assert.deepEqual(picked, pickPoints(all, 7, 9));
    assert.notDeepEqual(picked, pickPoints(all, 8, 9));
    assert.equal(new Set(picked).size, 9);
  });

  it("can be parsed back from their string form", () => {
    assert.deepEqual(parsePoint("up/1/driver for a moment"), {
      command: "up",
      moment: { passage: 1 },
      victim: "driver for a moment",
    });
    for (const text of all) assert.equal(parsePoint(text).command, "up");
    assert.throws(() => parsePoint("up/1/nobody"), /is no point: give command\/number\/victim/);
  });

  it("do not kill the driver in commands that never call it", () => {
    const victims = allPoints("refresh", { dump, events: [read] }).map((text) => parsePoint(text).victim);
    assert.deepEqual(victims, ["all", "cli", "host", "interrupt", "interrupt twice"]);
  });
});

describe("the soak report", () => {
  it("prints a failed sequence as an entry for a table of fixed tests", () => {
    const sequence = parseSequence("minio minio; staging add slot=a app; staging up");
    const text = fixedTestText(sequence, "searchSequences");
    const [, table = "", file = "", entry = ""] = /to (\w+) in (\S+):\n(.*),$/.exec(text) ?? [];
    assert.ok(readFileSync(file, "utf8").includes(`export const ${table}:`), text);
    const entries = JSON.parse(`{${entry}}`) as Record<string, string>;
    assert.deepEqual(Object.values(entries).map(parseSequence), [sequence]);
  });

  it("counts each class of findings, also an empty one", () => {
    const stop = (title: string) => ({ class: "safe stop", title }) as const;
    const findings = [
      stop("WrongStore"),
      stop("OldKeyHeld"),
      stop("OldKeyHeld"),
      { class: "harm", title: "lost" } as const,
    ];
    assert.equal(
      classCounts(findings),
      "harm: 1\n  1 lost\ndead end: 0\nsafe stop: 3\n  2 OldKeyHeld\n  1 WrongStore\nwording: 0",
    );
  });

  it("lists the seed, the cases run and how to reproduce each failure", () => {
    const failures = ["up/3/all: before rpc create\nagain: …"];
    assert.equal(
      reportText(7, [{ title: "kills", tried: 2, failures }]),
      "soak with seed 7\n\nkills: 2 tried, 1 failed\n\n  up/3/all: before rpc create\n  again: …\n",
    );
  });
});
