import assert from "node:assert/strict";
import { runCommandLine } from "../../../cli/commands";
import { withoutReplacement } from "../../../cli/repair-provider/repair";

// integration/kubernetes/replaced-provider.test.ts repairs the state of a real update.
describe("repair-provider", () => {
  const type = "pulumi:providers:kubernetes";
  const provider = (urn: string, id: string, more = {}) => ({ type, urn, id, ...more });
  const object = (urn: string, id: string, of: string, more = {}) => ({
    urn,
    id,
    provider: of,
    inputs: { id },
    outputs: { id },
    ...more,
  });
  const pending = { delete: true };
  const repaired = (resources: Record<string, unknown>[]): unknown =>
    JSON.parse(JSON.stringify(withoutReplacement(resources, "p") ?? null));

  it("keeps each original object, at the place of its replacement and with the new provider", () => {
    const kept = [provider("copy", "new", { parent: "p" }), provider("p", "new")];
    assert.deepEqual(
      repaired([
        ...kept,
        object("named", "shop", "p::new"),
        object("generated", "data-2", "p::new", { dependencies: ["named"] }),
        object("class", "gold", "copy::new"),
        provider("p", "old", pending),
        provider("copy", "old", { parent: "p", ...pending }),
        object("named", "shop", "p::old", pending),
        object("generated", "data-1", "p::old", pending),
        object("class", "gold", "copy::old", pending),
        object("not-reached", "web", "p::old"),
      ]),
      [
        ...kept,
        object("named", "shop", "p::new"),
        object("generated", "data-1", "p::new", { dependencies: ["named"] }),
        object("class", "gold", "copy::new"),
        object("not-reached", "web", "p::new"),
      ],
    );
  });

  it("takes the oldest object after two replacements", () => {
    const generation = (id: string, more = {}) => [
      provider("p", id, more),
      object("a", id, `p::${id}`, more),
    ];
    assert.deepEqual(
      repaired([...generation("3"), ...generation("2", pending), ...generation("1", pending)]),
      [provider("p", "3"), object("a", "1", "p::3")],
    );
  });

  describe("of a provider with a new name", () => {
    const namespace = (of: string, more = {}) =>
      object("space", "shop", of, { type: "kubernetes:core/v1:Namespace", ...more });
    const [former, current] = [provider("q", "old"), provider("p", "new")];
    const unreached = (inside: string, outside: string) => [
      object("volume", "shop/data", inside),
      object("other", "web", outside),
    ];
    const old = [namespace("q::old", pending), ...unreached("q::old", "q::old")];

    it("finds the former one through the Namespace, keeps its entry, and moves its resources and its copy's", () => {
      const copy = [provider("copy", "new", { parent: "p" }), object("class", "gold", "copy::new")];
      const oldCopy = [
        provider("copy", "old", { parent: "q", ...pending }),
        object("class", "gold", "copy::old", pending),
      ];
      const first = [current, namespace("p::new"), ...copy, former];
      assert.deepEqual(repaired([...first, ...old, ...oldCopy]), [
        ...first,
        ...unreached("p::new", "p::new"),
      ]);
    });

    it("leaves a former one that the program still declares its other resources", () => {
      const first = [former, current, namespace("p::new"), object("stays", "shop/kept", "q::old")];
      assert.deepEqual(repaired([...first, ...old]), [...first, ...unreached("p::new", "q::old")]);
    });

    it("repairs nothing if only a resource of another kind has switched", () => {
      const switched = [
        object("job", "shop/job", "p::new"),
        former,
        object("job", "shop/job", "q::old", pending),
      ];
      assert.equal(repaired([current, ...switched]), null);
    });

    it("repairs nothing if the state lacks the former provider, or the present one", () => {
      assert.equal(repaired([current, namespace("p::new"), ...old]), null);
      assert.equal(repaired([namespace("p::new"), former, ...old]), null);
    });

    it("repairs nothing for a Namespace that has switched to a third provider", () => {
      assert.equal(repaired([current, provider("r", "new"), namespace("r::new"), former, ...old]), null);
    });
  });

  describe("of a default provider", () => {
    const [former, current, unrelated] = ["25", "26", "9"].map(
      (minor) => `urn::${type}::default_4_${minor}_0`,
    ) as [string, string, string];
    const crds = { type: "cosi/kubernetes:CustomResourceDefinitions", urn: "urn:s::p::t::objectstorage" };
    const stale = { ...crds, inputs: { __stackServer: { digest: "old" }, removeCrds: false } };
    const state = [
      provider(current, "new"),
      object("a", "a", `${current}::new`),
      provider(former, "old"),
      object("a", "a", `${former}::old`, pending),
      object("not-reached", "web", `${former}::old`),
      provider(unrelated, "other"),
      stale,
    ];
    const repair = (resources: Record<string, unknown>[]) =>
      JSON.parse(JSON.stringify(withoutReplacement(resources, current))) as unknown[];

    it("moves the resources of its former version, and forgets the former address", () => {
      assert.deepEqual(repair(state), [
        ...state.slice(0, 2),
        object("not-reached", "web", `${current}::new`),
        provider(unrelated, "other"),
        { ...crds, inputs: { removeCrds: false } },
      ]);
    });

    it("moves them to the entry of the provider that stays, and not to its copy", () => {
      const others = [provider("copy", "new", { parent: current }), provider(current, "older", pending)];
      assert.partialDeepStrictEqual(repair([...others, ...state]), [
        object("not-reached", "web", `${current}::new`),
      ]);
    });

    it("repairs nothing if no resource of the former version awaits its deletion, or if it has no successor", () => {
      for (const resources of [state.filter((each) => !("delete" in each)), state.slice(2)])
        assert.equal(withoutReplacement(resources, current), undefined);
    });

    it("keeps that address if the claims have their own provider", () => {
      assert.deepEqual(
        repair([provider(`urn::${type}::objectstorage-upsert`, "own"), ...state]).at(-1),
        stale,
      );
    });
  });

  it("leaves the pending deletions of other providers and resources", () => {
    const others = [
      provider("other", "new"),
      provider("other", "old", pending),
      object("child", "new", "other::new", { parent: "p" }),
      object("child", "old", "other::old", { parent: "p", ...pending }),
      object("a", "later", "p::new", pending),
    ];
    const first = [provider("p", "new"), object("a", "a", "p::new")];
    assert.deepEqual(
      repaired([...first, ...others, provider("p", "old", pending), object("a", "a", "p::old", pending)]),
      [...first, ...others],
    );
    assert.equal(repaired([...first, ...others]), null);
    assert.equal(repaired([provider("p", "old", pending)]), null);
  });

  async function run(state: object, ...args: string[]) {
    let [out, err] = ["", ""];
    const code = await runCommandLine(["repair-provider", "-", ...args], {
      out: (text) => (out += text),
      err: (text) => (err += text),
      input: () => Promise.resolve(JSON.stringify(state)),
      interactive: false,
      environment: {},
      interrupt: new AbortController().signal,
    });
    return { code, out, err };
  }

  it("prints the whole state, or nothing that could be imported", async () => {
    const resources = [provider("p", "new"), provider("p", "old", pending)];
    const state = (list: object[]) => ({
      version: 3,
      deployment: { secrets_providers: { type: "a" }, resources: list },
    });
    assert.deepEqual(
      JSON.parse((await run(state(resources), "--provider", "p")).out),
      state(resources.slice(0, 1)),
    );
    for (const [given, args, code, text] of [
      [state(resources), [], 2, /--provider/],
      [state(resources), ["--provider", "q"], 3, /nothing to repair/],
      [{ checkpoint: { latest: { resources } } }, ["--provider", "p"], 3, /is a checkpoint/],
    ] as const) {
      const result = await run(given, ...args);
      assert.deepEqual([result.code, result.out], [code, ""]);
      assert.match(result.err, text);
    }
  });
});
