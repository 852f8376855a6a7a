import assert from "node:assert/strict";
import type { Review } from "../../../../cli/review/review";
import { stringAt } from "../../../../provider/kubernetes/fields";
import { objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import { bucketClaimKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { reviewOf } from "../../../support/cli/review";
import { assertCode } from "../../../support/errors";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import type { Declaration, Executor, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const parent = { type: "Parent", name: "parent", args: {} };
const moved = { parent: { $resource: "parent" } };
const aliased = { ...moved, aliases: [{ parent: { $resource: "stack" } }] };
const printedAlias = "aliases: [{ parent: pulumi.rootStackResource }]";

describe("the next version of a component, with a simulated engine and stand-in controllers", function () {
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment, executor: Executor, stack: StackExecutor, namespace: string;
  let count = 0;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  beforeEach(async () => {
    namespace = `team-${++count}`;
    await env.cluster.createNamespace(namespace);
    stack = await executor.createStack(namespace);
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  async function run(program: Declaration[], expected = "succeeded", more = {}): Promise<string> {
    const { variables } = env.cluster;
    const invocation = {
      command: "up",
      program: [parent, ...program],
      variables,
      skipPreview: true,
    } as const;
    const { status, output } = await stack.run({ ...invocation, ...more });
    assert.equal(status, expected, output);
    return output;
  }

  async function review(program: Declaration[]) {
    let preview = "";
    const onPreview = (json: string) => (preview = json);
    await run(program, "succeeded", { skipPreview: false, previewOnly: true, onPreview });
    const { code, out } = await reviewOf(["-"], preview);
    return { code, out, ...(JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review) };
  }

  const declare = (type: string, name: string, args: object, options = {}): Declaration => ({
    type,
    name,
    args: { namespace, ...args },
    options,
  });
  // With `protectData`, the preview itself stops the move of an AppBucket.
  const classes = { bucketClassName: "gold", bucketAccessClassName: "keys", protectData: false };
  const claim = { mode: "controller", bucketClassName: "gold", protocols: ["S3"] };
  const programs: Record<string, (options?: object) => Declaration[]> = {
    "AppBucket photos": (options) => [declare("AppBucket", "photos", classes, options)],
    "AppBucket logs": (options) => [
      declare("AppBucket", "logs", { storageClassName: "gold", protectData: false }, options),
    ],
    "BucketClaim photos": (options) => [declare("objectstorage.BucketClaim", "photos", claim, options)],
    "AppBucketAccess reader": (options) => [
      declare("AppBucket", "photos", classes),
      declare("AppBucketAccess", "reader", { bucket: { $resource: "photos" } }, options),
    ],
  };

  for (const [resource, program] of Object.entries(programs)) {
    it(`fails for ${resource} without an alias, as the update does, and passes with the printed alias`, async () => {
      await run(program());
      const claims = async () =>
        (await env.client.list(bucketClaimKind, { namespace })).map(({ metadata }) => metadata.uid);
      const before = await claims();
      async function assertPredicted(): Promise<void> {
        const { code, out, findings } = await review(program(moved));
        assert.deepEqual(
          [code, findings.map(({ category, declaredAs, rename }) => [category, declaredAs, rename?.option])],
          [1, [["workload-disrupted", resource, printedAlias]]],
          out,
        );
        assert.ok(out.includes(printedAlias) && out.includes("the update fails partway"), out);
      }
      await assertPredicted();
      assertCode(await run(program(moved), "failed"), "ForeignObject", printedAlias);
      await assertPredicted();

      assert.deepEqual((await review(program(aliased))).findings, []);
      await run(program(aliased));
      assert.deepEqual(await claims(), before);
    });
  }

  it("rejects an entry of cosi:resumeData for a new claim, and ignores one for an existing claim [DATA-020]", async () => {
    const program = [declare("objectstorage.BucketClaim", "photos", claim)];
    const resumeData = {
      [`urn:pulumi:${namespace}::program::cosi:objectstorage:BucketClaim::photos`]: "old",
    };
    assertCode(await run(program, "failed", { resumeData }), "DataNotResumable", "pulumi config rm");
    assert.deepEqual(await env.client.list(bucketClaimKind, { namespace }), []);
    await run(program);
    await run(program, "succeeded", { resumeData });
  });

  it("names a new class, with and without the alias, and reports each effect once", async () => {
    await run([declare("AppBucket", "photos", classes)]);
    const changed = (options: object) => [
      declare("AppBucket", "photos", { ...classes, bucketClassName: "safe" }, options),
    ];
    const { out } = await review(changed(moved));
    assert.match(out, /without an alias; with the alias, it is replaced \(class gold → safe\)/);
    const ignoring = await review(changed({ ...moved, ignoreChanges: ["bucketClassName"] }));
    assert.deepEqual(
      ignoring.findings.map(({ why }) => why),
      ["renamed or moved without an alias"],
    );
    const { findings } = await review(changed(aliased));
    const ofKey = "its bucket changed (class gold → safe)";
    assert.deepEqual(
      findings.map(({ category, why, policy }) => [category, why, policy]),
      [
        ["data-loss", "class gold → safe", "Delete"],
        ["workload-disrupted", ofKey, undefined],
        ["credential-revoked", ofKey, undefined],
        ["credential-minted", ofKey, undefined],
      ],
    );
  });

  for (const [input, kind, more] of [
    ["bucketClassName", bucketClaimKind, { bucketAccessClassName: "keys" }],
    ["storageClassName", objectBucketClaimKind, {}],
  ] as const) {
    it(`keeps an ignored ${input}, and checks the new one before a replacement`, async () => {
      const program = (className: string, args = {}) => [
        declare(
          "AppBucket",
          "photos",
          { [input]: className, protectData: false, ...more, ...args },
          { ignoreChanges: [input] },
        ),
      ];
      const claims = async (where = namespace) =>
        (await env.client.list(kind, { namespace: where })).map(({ spec }) => stringAt(spec, input));
      await run(program("gold"));
      assert.deepEqual((await review(program("safe"))).counts, {});

      const forced = await run(program("safe"), "failed", { replace: `${kind.kind}::photos` });
      assertCode(forced, "SpecMismatch", `spec.${input}`, "without forcing");
      await run(program("safe"));

      const other = { namespace: `${namespace}-other`, timeoutSeconds: 1 };
      await env.cluster.createNamespace(other.namespace);
      assert.match(await run(program("missing", other), "failed"), /Class missing/);
      assert.deepEqual(await claims(), ["gold"]);
      await run(program("safe", { namespace: other.namespace }));
      assert.deepEqual([await claims(), await claims(other.namespace)], [[], ["safe"]]);
    });
  }
});
