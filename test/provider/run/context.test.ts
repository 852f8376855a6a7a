import assert from "node:assert/strict";
import { RunContext } from "../../../provider/run/context";

describe("RunContext", () => {
  it("does not share secrets with another run", () => {
    const [first, second] = [new RunContext(), new RunContext()];
    first.log.secrets.remember("hunter2-key");
    assert.equal(first.log.secrets.apply("hunter2-key"), "[secret]");
    assert.equal(second.log.secrets.apply("hunter2-key"), "hunter2-key");
  });

  it("distinguishes objects by API group, but not by version", () => {
    const { objectWriters } = new RunContext();
    const gold = (apiVersion: string, resource: string) => ({
      kind: { apiVersion, kind: "BucketClass", plural: "bucketclasses" },
      name: "gold",
      resource,
    });
    assert.equal(objectWriters.problemOf(gold("objectstorage.k8s.io/v1alpha1", "a")), undefined);
    assert.equal(objectWriters.problemOf(gold("cosi.io/v1alpha1", "b")), undefined);
    assert.ok(objectWriters.writes(gold("cosi.io/v1alpha1", "b")));
    assert.match(objectWriters.problemOf(gold("cosi.io/v1alpha2", "c")) ?? "", /"b".*"c"/);
  });
});
