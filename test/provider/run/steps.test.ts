import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { identifyAccess, identifyBucket, type DriverAccess } from "../../../provider/run/resource-id";
import { Steps } from "../../../provider/run/steps";

const driver = { contract: "cosi.v1alpha1", seed: "00ff" } as const;
const named = (logicalName: string, name = logicalName, more = {}) => ({
  driver,
  logicalName,
  name,
  ...more,
});
const [a, b] = [named("a"), named("b")];

/** Makes the engine's calls for buckets or accesses. */
class FakeEngine {
  readonly steps = new Steps();

  constructor(private readonly identify = identifyBucket) {}

  check(news: DriverAccess, olds?: DriverAccess): this {
    const history = this.steps.check([this.identify(news), news], olds && [this.identify(olds), olds]);
    const checked = { ...news, logicalName: (olds ?? news).logicalName };
    this.steps.checked(history, [this.identify(checked), checked]);
    return this;
  }

  diff(olds: DriverAccess, news: DriverAccess, order?: "createFirst" | "deleteFirst"): string {
    const step = this.steps.diff(this.identify(olds), [this.identify(news), news]);
    const result = { replaces: order ? ["name"] : [], deleteBeforeReplace: order === "deleteFirst" };
    this.steps.diffed(step, [this.identify(olds), olds], result);
    return step.reason;
  }

  /** The calls up to the second `check` of a replacement. Without an order, an option causes it. */
  replace(olds: DriverAccess, news: DriverAccess, order?: "createFirst" | "deleteFirst"): this {
    this.check(news, olds).diff(olds, { ...news, logicalName: olds.logicalName }, order);
    return this.check(news);
  }

  create(news: DriverAccess): this {
    this.steps.create(this.identify(news));
    return this;
  }

  delete(olds: DriverAccess): string {
    const { removal, isForced } = this.steps.delete(this.identify(olds));
    return isForced ? `${removal}, forced` : removal;
  }
}

describe("Steps", () => {
  const next = named("a", "a2");
  const unknown = { ...a, name: pulumi.runtime.unknownValue };

  for (const identify of [identifyBucket, identifyAccess])
    for (const name of ["a", "other"]) {
      const dynamic = named("a", name, { __provider: "code" });
      const { type } = identify(a);

      it(`keeps the options of the dynamic ${type} "${name}" apart from those of the plugin's with the same ID`, () => {
        const steps = new Steps();
        steps.check([identify(dynamic), dynamic], [identify(dynamic), dynamic], { sharedSettings: ["tags"] });
        steps.check([identify(a), a], [identify(a), a]);
        assert.deepEqual(steps.of(identify(dynamic)).options, { sharedSettings: ["tags"] });
        assert.deepEqual(steps.of(identify(a)).options, {});
      });

      it(`follows --replace of the dynamic ${type} "${name}" beside the plugin's with the same ID`, () => {
        const engine = new FakeEngine(identify).check(dynamic).check(a, a);
        assert.equal(engine.delete(dynamic), "deleteFirst, forced");
        assert.equal(engine.steps.of(identify(a)).phase, "kept");
      });
    }

  it("connects a dynamic resource's entry to the plugin's resource that replaces it", () => {
    const dynamic = named("a", "a", { __provider: "code" });
    assert.equal(new FakeEngine().replace(a, next, "deleteFirst").delete(dynamic), "deleteFirst");
  });

  const deletes: [string, (engine: FakeEngine) => unknown, string][] = [
    ["without a program", () => undefined, "removed"],
    ["after another resource was created", (engine) => engine.check(b).create(b), "removed"],
    ["after a refresh found a replacement", (engine) => engine.diff(a, a, "deleteFirst"), "removed"],
    ["that outlived a dependency", (engine) => engine.diff(a, unknown), "removed"],
    ["along with a dependency", (engine) => engine.diff(a, unknown, "createFirst"), "deleteFirst"],
    ["before its replacement", (engine) => engine.replace(a, next, "deleteFirst"), "deleteFirst"],
    ["after its replacement", (engine) => engine.replace(a, next, "createFirst").create(next), "superseded"],
    [
      "after its renamed replacement",
      (engine) => engine.replace(a, b, "createFirst").create(b),
      "superseded",
    ],
    ["that a failed update left", (engine) => engine.check(next, next), "superseded"],
    [
      "left beside one that an option replaces",
      (engine) => engine.replace(next, next).create(next),
      "superseded",
    ],
    ["that an option replaces", (engine) => engine.replace(a, a), "deleteFirst, forced"],
    ["that --replace deletes first", (engine) => engine.check(a), "deleteFirst, forced"],
    ["that --replace deletes last", (engine) => engine.check(next).create(next), "superseded, forced"],
    ["while another name awaits its create", (engine) => engine.check(b), "unknown"],
    ["whose name an alias has given to another", (engine) => engine.check(next, b), "removed"],
  ];
  for (const [situation, calls, expected] of deletes) {
    it(`answers "${expected}" for the delete of a bucket ${situation}`, () => {
      const engine = new FakeEngine();
      calls(engine);
      assert.equal(engine.delete(a), expected);
    });
  }

  it("tells who asks for a diff", () => {
    const engine = new FakeEngine();
    assert.equal(engine.diff(a, a), "refresh");
    assert.equal(engine.diff(a, unknown), "dependency");
    assert.equal(engine.check(a, a).diff(a, a), "program");
  });

  it("does not take a deployment, or a bucket with another parent, for the bucket of the same name", () => {
    const engine = new FakeEngine();
    for (const other of [
      { driver: { ...driver, contract: "deployment.v1alpha1" } },
      { parent: "my:index:App::x" },
    ])
      engine.check(named("a", "a", other), named("a", "a", other));
    assert.equal(engine.diff(a, a), "refresh");
    assert.equal(engine.delete(a), "removed");
  });

  it("follows an access by its lineage, not by its name", () => {
    const rotated = named("b", "a-r1", { rotation: { firstName: "a" } });
    assert.equal(new FakeEngine(identifyAccess).check(rotated, rotated).delete(a), "superseded");
    assert.equal(new FakeEngine(identifyAccess).check(next, next).delete(a), "removed");
    assert.equal(new FakeEngine(identifyAccess).check(next).create(next).delete(a), "unknown");
  });
});
