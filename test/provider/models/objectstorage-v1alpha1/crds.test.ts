import assert from "node:assert/strict";
import { crds } from "../../../../provider/models/objectstorage-v1alpha1/crds";

describe("the installed COSI CRDs", () => {
  it("have the COSI group, one version and no short names [OS1-001]", () => {
    const shown = crds.map(({ metadata, spec: { group, names, versions } }) => [
      metadata.name,
      group,
      names.singular === names.kind.toLowerCase(),
      names.shortNames ?? [],
      versions.map(({ name, served, storage }) => [name, served, storage]),
    ]);
    const expected = ["buckets", "bucketclasses", "bucketclaims", "bucketaccesses", "bucketaccessclasses"];
    assert.deepEqual(
      shown,
      expected.map((plural) => [
        `${plural}.objectstorage.k8s.io`,
        "objectstorage.k8s.io",
        true,
        [],
        [["v1alpha1", true, true]],
      ]),
    );
  });
});
