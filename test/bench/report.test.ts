import assert from "node:assert/strict";
import type { Command, Step } from "../../bench/measure/cycle";
import type { Role, RoleUsage } from "../../bench/measure/process-tree";
import { shapeOf } from "../../bench/measure/shape";
import type { Sample, Variant } from "../../bench/measure/size";
import { median } from "../../bench/report/median";
import { tableOf } from "../../bench/report/table";

function usage(hostMegabytes: number, programMegabytes: number): Record<Role, RoleUsage> {
  const none = { cpuSeconds: 0, peakMegabytes: 0 };
  return {
    cli: none,
    "language host": none,
    program: { cpuSeconds: 1, peakMegabytes: programMegabytes },
    "provider host": { cpuSeconds: 1, peakMegabytes: hostMegabytes },
    "kubernetes plugin": none,
    other: none,
  };
}

function step(wallSeconds: number): Step {
  const requests = { buckets: 30, other: 10 };
  const byRole = usage(100, 10 * wallSeconds);
  return {
    wallSeconds,
    cpuSeconds: 2 * wallSeconds,
    byRole,
    startedAt: 0,
    rpcs: {},
    requests,
    stateBytes: 30_000,
  };
}

function sample(variant: Variant, command: Command, ours: number): Sample {
  return {
    n: 10,
    variant,
    command,
    ours: step(ours),
    baseline: step(9),
    bare: { upSeconds: 1, destroySeconds: 3 },
  };
}

describe("the benchmark table", () => {
  const rows = tableOf([
    ...[11, 30, 12].map((seconds) => sample("precompiled", "up", seconds)),
    sample("precompiled", "preview", 18),
    sample("ts-node", "destroy", 18),
  ]).split("\n");

  it("has median seconds beside each ratio, with the bare RPCs added to the baseline", () => {
    assert.deepEqual(
      rows.filter((row) => row.includes(": seconds")),
      [
        "| 10 | precompiled | up: seconds | 12.0 | 10.0 | 1.20 |",
        "| 10 | precompiled | preview: seconds | 18.0 | 9.0 | 2.00 |",
        "| 10 | ts-node | destroy: seconds | 18.0 | 12.0 | 1.50 |",
      ],
    );
  });

  it("reports memory in total and requests per claim", () => {
    assert.deepEqual(
      rows.filter((row) => /program memory|API/.test(row)),
      [
        "| 10 | precompiled | up: program memory, MB | 120.0 | 90.0 | 1.33 |",
        "| 10 | precompiled | up: API requests per claim | 4.0 | 4.0 | 1.00 |",
      ],
    );
  });
});

describe("the shape of a claim", () => {
  it("is what a second claim adds, by kind", () => {
    const resource = (type: string, id?: string) => ({
      urn: type,
      type,
      ...(id === undefined ? {} : { id }),
    });
    const one = [
      resource("cosi:objectstorage:BucketClaim"),
      resource("kubernetes:objectstorage.k8s.io/v1alpha1:BucketClaim", "a"),
      resource("pulumi-nodejs:dynamic/cosi/kubernetes:Secret", "b"),
      resource("pulumi-nodejs:dynamic/cosi:Bucket", "c"),
    ];
    assert.deepEqual(shapeOf(one, [...one, ...one]), {
      components: 1,
      customResources: 1,
      secrets: 1,
      dynamic: 1,
    });
  });
});

describe("a median", () => {
  it("is the middle sorted value, or the mean of the middle two", () => {
    assert.equal(median([5, 1, 3]), 3);
    assert.equal(median([4, 1, 3, 2]), 2.5);
    assert.throws(() => median([]), /no median of nothing/);
  });
});
