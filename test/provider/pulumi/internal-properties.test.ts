import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import fc from "fast-check";
import { decodeInternal, encodeInternal } from "../../../provider/pulumi/state-format";
import {
  checkedInputs,
  encodeInputs,
  encodeOutputs,
  decodeState,
} from "../../../provider/pulumi/state-properties";
import { programInputs } from "../../../provider/pulumi/program-inputs";
import { secretOutput } from "../../../provider/util/values";

type Properties = Record<string, unknown>;

const unknown = pulumi.runtime.unknownValue;

/** Provider inputs, with secrets unwrapped as Pulumi does. */
async function inputsOf(program: pulumi.Inputs): Promise<Properties> {
  return (await settled(pulumi.output(program))) as Properties;
}

function settled(output: pulumi.Output<unknown>): Promise<unknown> {
  return new Promise((resolve) => output.apply(resolve));
}

describe("the serialized string of internal properties", () => {
  it("is deterministic and can hold any properties", async () => {
    const record = fc.dictionary(fc.string(), fc.jsonValue());
    await fc.assert(
      fc.property(record, (properties) => {
        const text = encodeInternal(properties);
        const reversed = Object.fromEntries(Object.entries(properties).reverse());
        const plain: unknown = JSON.parse(JSON.stringify(properties));
        assert.deepEqual(decodeInternal(text), plain);
        assert.equal(encodeInternal(reversed), text);
      }),
    );
  });

  it("avoids quotes, which the state would escape, unless a value has an apostrophe", () => {
    assert.equal(
      encodeInternal({ b: 'say "no"', a: [{ c: null }] }),
      "{'a':[{'c':null}],'b':'say \\'no\\''}",
    );
    assert.equal(encodeInternal({ a: "o'clock" }), "{'a':'o\"clock'}");
  });

  it("is read without the secret wrappers that early versions wrote", () => {
    const kubernetes = { kubeconfig: secretOutput("/etc/kube/config"), contexts: [secretOutput("c")] };
    const read = { kubeconfig: "/etc/kube/config", contexts: ["c"] };
    assert.deepEqual(decodeInternal(encodeInternal(kubernetes)), read);
    const objects = { kubernetes: encodeInternal(kubernetes) };
    assert.deepEqual(decodeState({ __kubernetes: objects.kubernetes, __objects: objects }), {
      kubernetes: read,
      objects: { kubernetes: read },
    });
  });

  it("is rejected if malformed", () => {
    assert.throws(() => decodeInternal("{'a':"), SyntaxError);
    assert.throws(() => decodeInternal("[]"), /not an object/);
  });
});

describe("the inputs of a program", () => {
  const uid = pulumi.output("u1");
  const target = { clusterUid: pulumi.output("c1"), stackId: pulumi.output("s1") };
  const props = {
    name: "photos",
    logicalName: "photos",
    parent: Promise.resolve("urn"),
    secretParameters: Promise.resolve(undefined),
    model: undefined,
    told: { stackId: pulumi.output("s1") },
    kubernetes: target,
    objects: { model: "m", owner: "o/p/s", claim: { name: "photos", uid }, kubernetes: target },
  };

  it("have static values in one string and a property for each value from another resource", async () => {
    assert.deepEqual(await inputsOf(programInputs(props)), {
      name: "photos",
      __internal: "{'logicalName':'photos','objects':{'model':'m','owner':'o/p/s'},'parent':'urn'}",
      __told: { stackId: "s1" },
      __kubernetes: { clusterUid: "c1", stackId: "s1" },
      __objects: { claim: { name: "photos", uid: "u1" }, kubernetes: { clusterUid: "c1", stackId: "s1" } },
    });
  });

  it("reach the provider as declared", async () => {
    const given = Object.entries(await inputsOf(props)).filter(([, value]) => value !== undefined);
    assert.deepEqual(decodeState(await inputsOf(programInputs(props))), Object.fromEntries(given));
  });

  it("report an error only in the property that failed", async () => {
    const failing = pulumi.output("s1").apply((): string => {
      throw new Error("no such store");
    });
    const inputs = programInputs({ logicalName: "photos", owner: { name: failing } });
    assert.equal(await inputs["__internal"], "{'logicalName':'photos'}");
    assert.deepEqual(inputs["__owner"], { name: failing });
  });

  it("stay separate in inputs and outputs if any part is secret", async () => {
    const secret = programInputs({
      logicalName: "photos",
      kubernetes: { kubeconfig: pulumi.secret("k"), clusterUid: "c1" },
      objects: {
        model: "m",
        secretName: pulumi.secret("n"),
        kubernetes: { clusterUid: pulumi.output("c1") },
      },
      data: pulumi.secret({ key: "k" }),
      owner: { name: pulumi.output("a") },
    });
    const given = await inputsOf(secret);
    assert.equal(
      given["__internal"],
      "{'logicalName':'photos','objects':{'model':'m'},'secret':['kubernetes','objects']}",
    );
    const known = decodeState(given);
    assert.equal("secret" in known, false);
    assert.deepEqual(encodeInputs(known, given), given);
    assert.deepEqual(encodeOutputs(known, given), {
      __internal: given["__internal"],
      __recorded: "{'owner':{'name':'a'}}",
      __kubernetes: { kubeconfig: "k", clusterUid: "c1" },
      __objects: { secretName: "n", kubernetes: { clusterUid: "c1" } },
      data: { key: "k" },
    });
  });
});

describe("a property in ignoreChanges", () => {
  const program = async (given: Properties, ignored: string[] = []): Promise<Properties> =>
    inputsOf(programInputs({ logicalName: "photos", ...given }, ignored));

  it("keeps its old value even if internal, wherever the state stores it", async () => {
    const [own, none] = [{ ownDeletionPolicy: true }, {}];
    for (const [before, now] of [
      [own, own],
      [own, none],
      [none, own],
      [none, none],
    ]) {
      const state = await program(before ?? none);
      const news = await program(now ?? none, ["ownDeletionPolicy"]);
      const early = { __logicalName: "photos", ...(before === own ? { __ownDeletionPolicy: true } : {}) };
      for (const olds of [state, early, decodeState(state)]) {
        const known = { logicalName: "photos", ...before };
        assert.deepEqual(checkedInputs(news, decodeState(olds)), known);
        // The option is not stored in the state.
        const kept = encodeInputs(known, news);
        assert.deepEqual(decodeState(kept), known);
        assert.ok(!JSON.stringify(kept).includes("ignored"));
      }
    }
  });

  it("uses the program's value on create, as unlisted properties do", async () => {
    const news = await program({ ownDeletionPolicy: true }, ["ownDeletionPolicy"]);
    const given = { logicalName: "photos", ownDeletionPolicy: true };
    assert.deepEqual(checkedInputs(news, {}), given);
    assert.deepEqual(checkedInputs(news, { logicalName: "photos" }), { logicalName: "photos" });
    const plain = await program({ ownDeletionPolicy: true });
    assert.deepEqual(checkedInputs(plain, { logicalName: "photos" }), given);
  });
});

describe("stored inputs", () => {
  const given = {
    name: "photos",
    __internal: "{'logicalName':'photos','objects':{'model':'m'},'parent':'urn'}",
    __kubernetes: { clusterUid: "c1", stackId: "s1" },
    __objects: { claim: { uid: "u1" }, kubernetes: { clusterUid: "c1" } },
    __warnings: [],
  };
  const kept = {
    ...given,
    __kubernetes: "{'clusterUid':'c1','stackId':'s1'}",
    __objects: { claim: { uid: "u1" }, kubernetes: "{'clusterUid':'c1'}" },
  };

  it("serialize each target as a string and decode to the original", () => {
    assert.deepEqual(encodeInputs(decodeState(given), given), kept);
    assert.deepEqual(decodeState(kept), decodeState(given));
  });

  it("make a partly unknown target fully unknown, so that up matches the preview's plan", () => {
    const preview = { ...given, __kubernetes: { clusterUid: unknown, stackId: "s1" } };
    assert.deepEqual(encodeInputs(decodeState(preview), preview), { ...kept, __kubernetes: unknown });
  });

  it("preserve changes, removals and additions by check", () => {
    const { parent, ...known } = decodeState<Properties>(given);
    assert.equal(parent, "urn");
    const checked = { ...known, logicalName: "before", nameComputed: true };
    assert.deepEqual(encodeInputs(checked, given), {
      ...kept,
      __internal: "{'logicalName':'before','objects':{'model':'m'}}",
      __nameComputed: true,
    });
  });

  it("keep wrapped secrets separate, since Pulumi would not detect them in a string", () => {
    const marked = { kubeconfig: secretOutput("/etc/kube/config"), clusterUid: "c1" };
    const objects = { model: "m", claim: { uid: "u1" }, kubernetes: marked };
    assert.deepEqual(encodeInputs<Properties>({ kubernetes: marked, objects }, given), {
      __internal: "{'objects':{'model':'m'}}",
      __kubernetes: marked,
      __objects: { claim: { uid: "u1" }, kubernetes: marked },
    });
    const declared = { __internal: "{'objects':{'kubernetes':{'kubeconfig':'k'},'model':'m'},'owner':'o'}" };
    const hidden = { objects: { model: "m", kubernetes: marked }, owner: secretOutput("o") };
    const kept = {
      __internal: "{'objects':{'model':'m'}}",
      __objects: { kubernetes: marked },
      __owner: secretOutput("o"),
    };
    assert.deepEqual(encodeInputs<Properties>(hidden, declared), kept);
    assert.deepEqual(encodeOutputs<Properties>(hidden, declared), kept);
  });

  it("keep the program's serialized string even if it is empty", () => {
    const nothing = { name: "photos", __internal: "{}" };
    assert.deepEqual(encodeInputs(decodeState(nothing), nothing), nothing);
  });

  it("decode an unknown property as fully unknown", () => {
    assert.equal(decodeState<Properties>({ ...kept, __objects: unknown })["objects"], unknown);
  });
});

describe("stored outputs", () => {
  const given = { __internal: "{'logicalName':'photos','objects':{'model':'m'}}" };
  const outputs = {
    name: "photos",
    logicalName: "photos",
    resource: "r",
    told: { stackId: "s1" },
    kubernetes: { clusterUid: "c1" },
    objects: { model: "m", claim: { uid: "u1" } },
    schemaVersion: 1,
    granted: secretOutput({ keyId: "k" }),
    drift: null,
    expiry: null,
  };

  it("combine all internal properties except secrets", () => {
    assert.deepEqual(encodeOutputs(outputs, given), {
      name: "photos",
      expiry: null,
      __resource: "r",
      __told: { stackId: "s1" },
      __internal: given.__internal,
      __recorded: "{'kubernetes':{'clusterUid':'c1'},'objects':{'claim':{'uid':'u1'}},'schemaVersion':1}",
      granted: secretOutput("{'keyId':'k'}"),
    });
  });

  it("decode to the provider's values without secret wrappers", () => {
    const { granted, ...kept } = encodeOutputs(outputs, given);
    const text = (granted as { value?: unknown }).value;
    const { drift, ...read } = { ...outputs, granted: { keyId: "k" } };
    assert.equal(drift, null);
    assert.deepEqual(decodeState({ ...kept, granted: text }), read);
  });

  it("show detected drift", () => {
    const found = encodeOutputs({ ...outputs, drift: ["is gone"] }, given);
    assert.deepEqual(found.drift, ["is gone"]);
  });

  it("leave a property of an older state in place, so that Pulumi keeps it secret", () => {
    const early = {
      name: "photos",
      __kubernetes: { context: "c", clusterUid: "c1" },
      __objects: { secretName: "s", kubernetes: { context: "c" } },
      __owner: { name: "o" },
    };
    const read = { ...decodeState(early), schemaVersion: 1 };
    const kept = { ...early, __recorded: "{'schemaVersion':1}" };
    assert.deepEqual(encodeOutputs(read, early), kept);
    assert.deepEqual(encodeOutputs(decodeState(kept), kept), kept);
  });

  it("keep wrapped secrets separate, so that they are stored as secrets", () => {
    const kubernetes = { kubeconfig: secretOutput("k") };
    const kept: Properties = encodeOutputs({ kubernetes }, given);
    assert.deepEqual(kept, { __kubernetes: kubernetes });
  });
});
