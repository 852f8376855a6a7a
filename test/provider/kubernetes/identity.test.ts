import assert from "node:assert/strict";
import { identityChanges, keepNameFromUid, keepUid } from "../../../provider/kubernetes/identity";

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
const olds = { claim: { namespace: "shop", name: "photos", uid: "1" }, other: "x" };

describe("the identity of a resource", () => {
  const cases: [string, unknown, string[]][] = [
    ["stays with equal names and UIDs", { ...olds.claim }, []],
    ["changes with a name", { ...olds.claim, name: "films" }, ["claim"]],
    ["stays when the object is recreated", { ...olds.claim, uid: "2" }, []],
    ["stays when the object will be recreated", { ...olds.claim, uid: unknown }, []],
    ["changes with a reference that is not known yet", unknown, ["claim"]],
    ["stays with an absent UID, which says nothing", { namespace: "shop", name: "photos" }, []],
  ];
  for (const [what, claim, expected] of cases) {
    it(what, () => {
      assert.deepEqual(
        identityChanges<object>(olds, { claim, other: unknown }, ["claim" as never]),
        expected,
      );
    });
  }

  it("prefers currentUid, and the recorded UID while currentUid is unknown", () => {
    const first = { ...olds.claim, uid: "0" };
    assert.deepEqual(keepUid(olds.claim, { ...first, currentUid: "2" }), { ...first, uid: "2" });
    assert.deepEqual(keepUid(olds.claim, { ...first, currentUid: unknown }), olds.claim);
    assert.deepEqual(keepUid(undefined, { ...first, currentUid: unknown }), first);
  });

  it("keeps a name derived from the UID only for the same object and prefix", () => {
    const nameFor = (name: string, change: object) =>
      keepNameFromUid({ name: "a-1", object: olds.claim }, { name, object: { ...olds.claim, ...change } });
    assert.equal(nameFor("a-2", { uid: "2" }), "a-1");
    assert.equal(nameFor(unknown, { uid: unknown }), "a-1");
    assert.equal(nameFor("b-2", { uid: "2" }), "b-2");
    assert.equal(nameFor("a-2", { uid: "2", namespace: "depot" }), "a-2");
    assert.equal(nameFor(unknown, {}), unknown);
  });

  it("keeps the recorded UID where it is absent, of the same object only", () => {
    assert.deepEqual(keepUid(olds.claim, { namespace: "shop", name: "photos" }), olds.claim);
    assert.deepEqual(keepUid(olds.claim, { namespace: "shop", name: "films" }), {
      namespace: "shop",
      name: "films",
    });
    assert.deepEqual(keepUid(undefined, { name: "photos" }), { name: "photos" });
  });
});
