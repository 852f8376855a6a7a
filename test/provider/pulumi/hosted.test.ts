import assert from "node:assert/strict";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { hosted } from "../../../provider/pulumi/hosted";
import { stateFormat, v1alpha2StateFormat } from "../../../provider/pulumi/state-format";
import { ctx } from "../../support/run";

describe("hosted", () => {
  const recorded: unknown[] = [];
  const provider = hosted<object, object>(ctx, {
    check: (olds, news) => {
      recorded.push(olds, news);
      return Promise.resolve({ inputs: news });
    },
    diff: () => {
      throw new RangeError("no");
    },
    create: () => Promise.resolve({ id: "id", outs: {} }),
    read: (id) => Promise.resolve({ id }),
    update: () => Promise.resolve({ outs: { updated: true } }),
    delete: () => Promise.reject(new Error("stays")),
  });

  it("treats a null input as omitted", async () => {
    assert.deepEqual(await provider.check({ a: null }, { a: null, b: { c: null } }), {
      inputs: { b: { c: null } },
    });
    assert.deepEqual(recorded, [{ a: null }, { b: { c: null } }]);
  });

  it("rejects state from a newer version before using it", async () => {
    const newer = { schemaVersion: v1alpha2StateFormat + 1 };
    const hidden = { __recorded: `{'schemaVersion':${v1alpha2StateFormat + 1}}`, __provider: "p" };
    const refused = /\[UnsupportedState\] .*schemaVersion 4/;
    for (const state of [newer, hidden]) {
      await assert.rejects(async () => provider.diff("x", state, {}), refused);
      await assert.rejects(async () => provider.read("x", state), refused);
      await assert.rejects(async () => provider.update("x", state, {}), refused);
      await assert.rejects(async () => provider.delete("x", state), refused);
    }
    await provider.update("x", { schemaVersion: stateFormat }, {});
  });

  it("changes the schemaVersion in a write, and never in a refresh", async () => {
    const outs = { schemaVersion: stateFormat };
    const raising = hosted<object, object>(ctx, {
      ...provider,
      read: (id) => Promise.resolve({ id, props: outs }),
      update: () => Promise.resolve({ outs }),
    });
    const stored = { schemaVersion: 1 };
    assert.deepEqual((await raising.read("x", stored)).props, { schemaVersion: 1 });
    assert.deepEqual((await raising.update("x", stored, {})).outs, { schemaVersion: 2 });
  });

  it("returns the methods' results", async () => {
    assert.deepEqual(await provider.create({}), { id: "id", outs: {} });
    assert.deepEqual(await provider.read("x"), { id: "x" });
    assert.deepEqual(await provider.update("x", {}, {}), { outs: { updated: true } });
  });

  it("decodes hidden property names for the provider and encodes them in results", async () => {
    const seen: unknown[] = [];
    const echo = hosted<Record<string, unknown>, Record<string, unknown>>(ctx, {
      check: (olds, news) => {
        seen.push(olds, news);
        return Promise.resolve({ inputs: news });
      },
      diff: (_id, olds, news) => {
        seen.push(olds, news);
        return Promise.resolve({});
      },
      create: (inputs) => Promise.resolve({ id: "id", outs: { ...inputs, schemaVersion: 1 } }),
      read: (id, props) => Promise.resolve({ id, props: props ?? {}, inputs: props ?? {} }),
      update: (_id, _olds, news) => Promise.reject(new FailedResourceError("no", "id", news)),
      delete: (_id, props) => {
        seen.push(props);
        return Promise.resolve();
      },
    });
    const hidden = { name: "photos", __objects: { model: "m" }, __internal: "{}", __provider: "p" };
    const known = { name: "photos", objects: { model: "m" }, __provider: "p" };
    const recorded = (text: string) => ({ name: "photos", __provider: "p", __recorded: text });
    const kept = recorded("{'objects':{'model':'m'}}");
    // State from an earlier release uses the plain names.
    assert.deepEqual(await echo.check(known, hidden), { inputs: hidden });
    await echo.diff("id", hidden, hidden);
    assert.deepEqual(await echo.create(hidden), {
      id: "id",
      outs: recorded("{'objects':{'model':'m'},'schemaVersion':1}"),
    });
    assert.deepEqual(await echo.read("id", hidden), { id: "id", props: kept, inputs: hidden });
    await assert.rejects(echo.update("id", known, hidden), { properties: kept });
    await echo.delete("id", kept);
    assert.deepEqual(seen, [known, known, known, known, known]);
    assert.deepEqual(await echo.create(known), { id: "id", outs: { ...known, schemaVersion: 1 } });
  });

  it("rejects with the error itself, whether it is thrown or rejected, so that tests and tools see its stack", async () => {
    await assert.rejects(provider.diff("x", {}, {}), (error: unknown) => {
      assert.ok(error instanceof RangeError);
      assert.match(error.stack ?? "", /hosted\.test\.ts/);
      return true;
    });
    await assert.rejects(provider.delete("x", {}), /stays/);
  });
});
