import assert from "node:assert/strict";
import { problemOf, type CustomResourceDefinition } from "../../../provider/kubernetes/crd";

const text = { type: "string" };
const object = (properties: object) => ({ type: "object", properties });

function definition(
  scope: "Cluster" | "Namespaced",
  schema: object,
  version = "v1",
): CustomResourceDefinition {
  return {
    metadata: { name: "jars.example.com" },
    spec: {
      group: "example.com",
      scope,
      names: { kind: "Jar", listKind: "JarList", plural: "jars", singular: "jar" },
      versions: [{ name: version, served: true, storage: true, schema: { openAPIV3Schema: schema } }],
    },
  };
}

const oldSchema = object({ spec: object({ lid: text }) });
const newSchema = object({ spec: object({ cork: text }) });

const inWords = {
  model: "the new proposal",
  otherModel: "the old proposal",
  remedy: "give the input group",
};

/** Two models with the same CRD name, each used as the expected one. */
const wanted = {
  new: {
    ...definition("Cluster", newSchema),
    conflictingCrd: {
      ...inWords,
      field: ["spec", "cork"],
      otherField: ["spec", "lid"],
      otherScope: "Namespaced" as const,
    },
  },
  old: {
    ...definition("Namespaced", oldSchema),
    conflictingCrd: {
      ...inWords,
      model: inWords.otherModel,
      otherModel: inWords.model,
      field: ["spec", "lid"],
      otherField: ["spec", "cork"],
      otherScope: "Cluster" as const,
    },
  },
};

describe("an existing CRD", () => {
  it("is accepted if its scope, version and fields match the model", () => {
    assert.equal(problemOf(wanted.new, definition("Cluster", newSchema)), undefined);
    assert.equal(problemOf(wanted.old, definition("Namespaced", oldSchema)), undefined);
  });

  it("is recognized as the other model's by scope, field or both, in either direction", () => {
    assert.equal(
      problemOf(wanted.new, definition("Namespaced", oldSchema)),
      "has the scope Namespaced and the field spec.lid, so it belongs to the old proposal. This program needs the CRD of the new proposal" +
        ". Give the input group.",
    );
    assert.equal(
      problemOf(wanted.old, definition("Cluster", newSchema)),
      "has the scope Cluster and the field spec.cork, so it belongs to the new proposal. This program needs the CRD of the old proposal" +
        ". Give the input group.",
    );
    assert.match(
      problemOf(wanted.new, definition("Cluster", oldSchema)) ?? "",
      /field spec\.lid, .*belongs to/,
    );
    assert.match(
      problemOf(wanted.new, definition("Namespaced", object({}))) ?? "",
      /scope Namespaced, .*belongs to/,
    );
  });

  it("is rejected without the model's identifying field, unless it preserves unknown fields", () => {
    assert.match(
      problemOf(wanted.new, definition("Cluster", object({ spec: object({}) }))) ?? "",
      /no field spec\.cork/,
    );
    const open = { type: "object", "x-kubernetes-preserve-unknown-fields": true };
    for (const schema of [open, object({ spec: open })]) {
      assert.equal(problemOf(wanted.new, definition("Cluster", schema)), undefined);
    }
  });

  it("is rejected with another version", () => {
    assert.match(problemOf(wanted.new, definition("Cluster", oldSchema, "v2")) ?? "", /serves v2, .*v1/);
  });

  it("of another version of COSI is rejected with the advice to use an AppBucket, which no other CRD gets", () => {
    const ofCosi = (crd: CustomResourceDefinition) => ({
      ...crd,
      spec: { ...crd.spec, group: "objectstorage.k8s.io" },
    });
    const found = definition("Cluster", oldSchema, "v1alpha2");
    assert.match(
      problemOf(ofCosi(wanted.new), ofCosi(found)) ?? "",
      /serves v1alpha2.* AppBucket with a driver/,
    );
    assert.doesNotMatch(problemOf(wanted.new, found) ?? "", /AppBucket/);
  });
});
