import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import * as sdkState from "@pulumi/pulumi/runtime/state";
import { DynamicResource } from "../../../provider/pulumi/resource";
import { withEnvironment } from "../../support/environment";

class Ours extends DynamicResource {
  constructor(name: string, opts?: pulumi.CustomResourceOptions) {
    super("cosi", "Ours", "ours", name, { value: "a" }, opts);
  }
}

class Theirs extends pulumi.CustomResource {
  constructor(name: string, opts?: pulumi.CustomResourceOptions) {
    super("shop:index:Theirs", name, { value: "a" }, opts);
  }
}

interface Tracked {
  readonly _debugCtx: unknown;
  readonly _debugStackTrace: string;
}

/** Whether the SDK recorded where a new resource's promises were created. */
function isTraced(resource: pulumi.Resource): boolean {
  const getStore = Reflect.get(sdkState, "getStore") as () => { leakCandidates: Set<Tracked> };
  const label = `resource:${String(Reflect.get(resource, "__name"))}[`;
  const promises = [...getStore().leakCandidates].filter(({ _debugCtx }) =>
    String(_debugCtx).includes(label),
  );
  assert.ok(promises.length >= 4);
  return promises.some(({ _debugStackTrace }) => /\n +at /.test(_debugStackTrace));
}

describe("the SDK's stack traces", () => {
  const original = Error.stackTraceLimit;
  const limit = 17;

  beforeEach(async () => {
    await pulumi.runtime.setMocks({
      newResource: ({ name, inputs }) => ({ id: name, state: inputs as object }),
      call: () => ({}),
    });
    Error.stackTraceLimit = limit;
  });

  afterEach(async () => {
    Error.stackTraceLimit = original;
    await pulumi.runtime.disconnect();
  });

  it("are omitted for our resources only", () => {
    const ours = new Ours("ours");
    assert.equal(Error.stackTraceLimit, limit);
    assert.deepEqual([ours, new Theirs("child", { parent: ours })].map(isTraced), [false, true]);
  });

  it("have their frames again after a child of our components", () => {
    new Ours("child", { parent: new pulumi.ComponentResource("cosi:index:AppBucket", "photos") });
    assert.ok(String(new Error().stack).includes(__filename));
  });

  it("are kept under PULUMI_DEBUG_PROMISE_LEAKS", async () => {
    await withEnvironment({ PULUMI_DEBUG_PROMISE_LEAKS: "1" }, () => {
      assert.ok(isTraced(new Ours("ours")));
      assert.equal(Error.stackTraceLimit, limit);
      return Promise.resolve();
    });
  });

  it("are whole in a transformation, whether it is the resource's or inherited", () => {
    const seen: unknown[] = [];
    const transformation: pulumi.ResourceTransformation = ({ name }) => {
      if (name === "ours") seen.push([Error.stackTraceLimit, isTraced(new Theirs(`inner-${seen.length}`))]);
      return undefined;
    };
    const transformations = [transformation];
    const parent = new pulumi.ComponentResource("shop:index:App", "app", {}, { transformations });
    assert.ok(!isTraced(new Ours("ours", { parent, transformations })));
    assert.deepEqual(seen, Array(2).fill([limit, true]));
  });

  const fail = () => {
    throw new Error("failed");
  };

  for (const [title, declare] of [
    ["a transformation", () => new Ours("ours", { transformations: [fail] })],
    ["the SDK's check of the name", () => new Ours("")],
  ] as const) {
    it(`lead to the program in an error of ${title}`, () => {
      assert.throws(declare, (error: Error) => String(error.stack).includes(__filename));
      assert.equal(Error.stackTraceLimit, limit);
    });
  }

  it("come back after the SDK throws while they are off", () => {
    let during: number | undefined;
    const aliases = Object.assign([], {
      [Symbol.iterator]: () => {
        during = Error.stackTraceLimit;
        return fail();
      },
    });
    assert.throws(() => new Ours("ours", { aliases }), /failed/);
    assert.deepEqual([during, Error.stackTraceLimit], [0, limit]);
  });
});
