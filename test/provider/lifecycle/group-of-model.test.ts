import assert from "node:assert/strict";
import * as model202002 from "../../../provider/models/cosi-2020-02/kinds";
import * as model202007 from "../../../provider/models/cosi-2020-07/kinds";
import * as deployment from "../../../provider/models/deployment/kinds";

describe("the kinds of an API model with a custom group", () => {
  for (const [name, { modelNameOf, groupOfModel, kindsOfModel }] of Object.entries({
    february: model202002,
    july: model202007,
    deployment,
  })) {
    it(`belong to that group and to no other model (${name})`, () => {
      assert.equal(kindsOfModel(modelNameOf("cosi.example.com")).group, "cosi.example.com");
      assert.equal(groupOfModel("objectstorage.k8s.io/v1alpha1"), undefined);
      assert.throws(
        () => kindsOfModel("objectstorage.k8s.io/v1alpha1"),
        /\[UnsupportedState\].*objectstorage\.k8s\.io\/v1alpha1 .*<group>/,
      );
    });
  }
});
