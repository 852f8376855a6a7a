import assert from "node:assert/strict";
import { languages, secretOfState, step, unknownText, withStates } from "../review/steps";
import { graphOf } from "./fixtures";

const stack = "urn:pulumi:prod::shop";
const store = `${stack}::aws:ec2/instance:Instance::store`;

/** Returns the destroy labels for a state with one pulumi-cosi resource. */
function endingsOf(type: string, inputs: object, more: object = {}): (string | undefined)[] {
  const own = { urn: `${stack}::${type}::photos`, type, custom: true, inputs, outputs: {}, ...more };
  const other = { urn: store, type: "aws:ec2/instance:Instance", custom: true, inputs: {}, outputs: {} };
  const { nodes } = graphOf(JSON.stringify({ deployment: { resources: [other, own] } }));
  return nodes.map(({ onDestroy }) => onDestroy?.text);
}

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`deletion labels in a diagram (${language})`, () => {
    const [bucket, access] = [typeOf("Bucket"), typeOf("BucketAccess")];
    const driver = { driverName: "rgw.example.com", contract: "cosi-2020-07" };
    const may = "MAY DELETE the bucket (deletionPolicy is not shown)";

    it("assume the worst case if the policy is unreadable", () => {
      for (const hidden of ["[secret]", secretOfState, unknownText]) {
        assert.deepEqual(endingsOf(bucket, { deletionPolicy: hidden }), [may]);
        assert.deepEqual(endingsOf(bucket, { deletionPolicy: hidden, onDelete: hidden }), [may]);
        const told = "DELETES the bucket b and what the driver deletes with it (deletionPolicy Delete)";
        assert.deepEqual(endingsOf(bucket, { deletionPolicy: hidden, onDelete: told }), [may]);
        const created = step("create", bucket, "photos", undefined, { deletionPolicy: hidden });
        const [node] = graphOf(JSON.stringify({ steps: [created] })).nodes;
        assert.equal(node?.onDestroy?.text, may);
        const gone = step("delete", bucket, "photos", { deletionPolicy: hidden });
        assert.equal(graphOf(JSON.stringify({ steps: [gone] })).nodes[0]?.onUpdate?.text, may);
      }
      assert.deepEqual(endingsOf(bucket, {}), [may], "a state has one");
      const created = step("create", bucket, "photos", undefined, {});
      const [node] = graphOf(JSON.stringify({ steps: [created] })).nodes;
      assert.equal(node?.onDestroy?.text, "keeps the bucket (deletionPolicy Retain)");
    });

    it("show a resource as retained if its deletedWith target is also deleted", () => {
      const stays = ["retained (option deletedWith)"];
      assert.deepEqual(endingsOf(bucket, { deletionPolicy: "Delete" }, { deletedWith: store }), stays);
      assert.deepEqual(endingsOf(access, {}, { deletedWith: store }), stays);
      const gone = withStates(step("delete", bucket, "photos", { deletionPolicy: "Delete" }), {
        before: { deletedWith: store },
      });
      const textOf = (...others: object[]) =>
        graphOf(JSON.stringify({ steps: [gone, ...others] })).nodes.map(({ onUpdate }) => onUpdate?.text)[0];
      assert.equal(textOf(), "DELETES the bucket (deletionPolicy Delete)");
      const other = { ...step("delete", "aws:ec2/instance:Instance", "store", {}), urn: store };
      assert.equal(textOf(other), stays[0]);
    });

    it("follow the state for a bucket and the cluster for a guest access, in the COSI proposal of 2020-07-08", () => {
      const inputs = { driver, objects: { model: "cosi-2020-07:cosi.io" } };
      assert.deepEqual(endingsOf(bucket, { ...inputs, deletionPolicy: "Retain" }), [
        "keeps the bucket (deletionPolicy Retain)",
      ]);
      assert.deepEqual(endingsOf(access, inputs), [
        "revokes the account, MAY DELETE the bucket (if last binding)",
      ]);
      const owner = `${stack}::cosi:cosi20200708:BucketRequest$${bucket}::catalogue`;
      assert.deepEqual(endingsOf(access, inputs, { dependencies: [owner] }), ["revokes the account"]);
    });
  });
}

describe("a resource pending deletion from an earlier run", () => {
  it("appears next to its replacement in a preview diagram", () => {
    const bucket = languages.TypeScript("Bucket");
    const inputs = { deletionPolicy: "Delete", name: "new" };
    const steps = [
      step("same", bucket, "photos", inputs, inputs),
      step("delete-replaced", bucket, "photos", { ...inputs, name: "old" }),
    ];
    const { nodes } = graphOf(JSON.stringify({ steps }));
    assert.deepEqual(
      nodes.map(({ name, change, onUpdate, onDestroy }) => [name, change, onUpdate?.text, onDestroy?.text]),
      [
        ["new", undefined, undefined, "DELETES the bucket (deletionPolicy Delete)"],
        ["old", "deleted", "DELETES the bucket (deletionPolicy Delete)", undefined],
      ],
    );
  });
});
