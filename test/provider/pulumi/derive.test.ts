import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { unknown } from "@pulumi/pulumi/output";
import fc from "fast-check";
import { derive, resolveInput, secretOf } from "../../../provider/pulumi/derive";
import { createOutput, internalsOf, resourceWithUrn } from "../../../provider/pulumi/sdk-workarounds";

describe("derived outputs", () => {
  const resources = ["a", "b", "c", "d"].map(resourceWithUrn);
  const often = fc.integer({ min: 0, max: 7 }).map((value) => value > 0);
  const { input } = fc.letrec<{ input: unknown }>((tie) => ({
    input: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom<unknown>("", "text", 0, 1, true, false, null, undefined, [], {}, unknown),
      fc.array(tie("input"), { maxLength: 2 }),
      fc.record({ one: tie("input"), other: tie("input") }, { noNullPrototype: true }),
      tie("input").map((value) => Promise.resolve(value)),
      fc
        .tuple(tie("input"), often, often, fc.subarray(resources), fc.subarray(resources))
        .map(([value, isKnown, isPublic, early, late]) =>
          createOutput(
            early,
            Promise.resolve(isKnown ? value : undefined),
            Promise.resolve(isKnown),
            Promise.resolve(!isPublic),
            Promise.resolve(late),
          ),
        ),
    ),
  }));
  const options = { seed: 1, numRuns: 500 };

  async function observe(output: pulumi.Output<unknown>) {
    const parts = internalsOf(output);
    const indexes = (set: Set<pulumi.Resource>) => resources.map((resource) => set.has(resource));
    return {
      value: await parts.promise(true),
      isKnown: await parts.isKnown,
      isSecret: await parts.isSecret,
      earlyDependencies: indexes(parts.resources()),
      dependencies: indexes(await parts.allResources()),
    };
  }

  it("agree with pulumi.all on values, unknowns, secrets and dependencies", () =>
    fc.assert(
      fc.property(fc.array(input, { maxLength: 3 }), input, async (inputs, returned) => {
        for (const compute of [(values: unknown) => values, () => pulumi.output(returned)]) {
          const expected = await observe(pulumi.all(inputs).apply(compute));
          assert.deepEqual(await observe(derive(inputs, compute)), expected);
        }
      }),
      options,
    ));

  it("agree with pulumi.all and pulumi.secret for one input", () =>
    fc.assert(
      fc.property(input, async (given) => {
        const { value, isSecret } = await observe(pulumi.all([given]).apply(([known]) => known));
        assert.deepEqual(await resolveInput(given), { value, isSecret });
        const expected = await observe(pulumi.secret([given]).apply(([known]) => known));
        assert.deepEqual(await observe(secretOf(given)), expected);
      }),
      options,
    ));
});
