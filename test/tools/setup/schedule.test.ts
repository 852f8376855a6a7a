import assert from "node:assert/strict";
import { closureOf, importGraph, type ImportGraph } from "../../../tools/setup/import-graph";
import { batchesOf, parseDurations, parseShard, shardOf, type Batch } from "../../../tools/setup/schedule";
import { testFiles, tierOf, tiers } from "../../tiers";

const filesOf = (batches: readonly Batch[]) => batches.flatMap(({ files }) => files).sort();

describe("the schedule of a test run", function () {
  this.timeout(120_000);
  let graph: ImportGraph;
  const schedule = (durations = "") =>
    batchesOf(testFiles("test:integration"), graph, parseDurations(durations));

  before(async () => {
    graph = await importGraph(process.cwd(), testFiles("test:full"));
  });

  for (const tier of tiers) {
    it(`runs each file of ${tier} in exactly one shard`, () => {
      const batches = batchesOf(testFiles(tier), graph, new Map());
      for (const count of [1, 2, 6, 1000]) {
        const shards = Array.from({ length: count }, (_, at) => shardOf(batches, { index: at + 1, count }));
        assert.deepEqual(filesOf(shards.flat()), testFiles(tier));
      }
      assert.ok(batches.every(({ files }) => new Set(files.map(tierOf)).size === 1));
    });
  }

  it("starts the batch with the longest file first, and groups the files as without durations", () => {
    const slow = "test/integration/stores/settings.test.ts";
    const measured = schedule(`99999.5\t${slow}\n99999.9\ttest/removed.test.ts\n`);
    assert.ok(measured[0]?.files.includes(slow));
    const groups = (batches: Batch[]) => batches.map(({ files }) => files.join()).sort();
    assert.deepEqual(groups(measured), groups(schedule()));
  });

  it("starts four shared API servers, and gives a file that runs Pulumi its own process", () => {
    const shares = (file: string) =>
      closureOf(file, (each) => graph.get(each)).has("test/support/kubernetes/shared-cluster.ts");
    const batches = schedule().filter(
      ({ files, isUnit }) => !isUnit && files.length > 1 && files.some(shares),
    );
    assert.equal(batches.length, 4);
    for (const file of [
      "test/integration/packaging/install.test.ts",
      "test/integration/programs/languages/yaml.test.ts",
    ])
      assert.deepEqual(schedule().find(({ files }) => files.includes(file))?.files, [file]);
  });

  it("gives the shards equal work", () => {
    const batches = [9, 5, 4, 3, 2, 1].map((seconds) => ({ files: [], isUnit: false, seconds }));
    const shard = (index: number) => shardOf(batches, { index, count: 2 }).map(({ seconds }) => seconds);
    assert.deepEqual(
      [shard(1), shard(2)],
      [
        [9, 3],
        [5, 4, 2, 1],
      ],
    );
  });

  it("rejects a shard that does not exist", () => {
    assert.deepEqual(parseShard("2/4"), { index: 2, count: 4 });
    for (const text of ["0/4", "5/4", "1/0", "2", "1/2/3", "-1/2", ""])
      assert.throws(() => parseShard(text), /Invalid --shard/);
  });
});
