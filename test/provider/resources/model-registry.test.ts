import assert from "node:assert/strict";
import { descriptors } from "../../../provider/models/descriptors";
import { crdsOf } from "../../../provider/resources/model-registry";
import { errorWith } from "../../support/errors";

describe("the model registry", () => {
  for (const { storedName, group } of descriptors) {
    it(`loads ${storedName} through its descriptor`, () => {
      const custom = storedName.endsWith(":") ? "custom.example.com" : undefined;
      const groups = crdsOf(storedName + (custom ?? "")).map(({ spec }) => spec.group);
      assert.deepEqual([...new Set(groups)], [custom ?? group]);
    });
  }

  it("rejects a model of a later release", () => {
    assert.throws(
      () => crdsOf("objectstorage.k8s.io/v9"),
      errorWith("UnsupportedState", "objectstorage.k8s.io/v9"),
    );
  });
});
