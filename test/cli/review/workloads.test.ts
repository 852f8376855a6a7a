import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { reviewOf } from "../../support/cli/review";
import { component, driver, findingsOf, languages, step, withStates } from "./steps";

const deleteFirst = ["delete-replaced", "replace", "create-replacement"];
const createFirst = ["create-replacement", "replace", "delete-replaced"];

const as = (ops: string[], one: object, ...replaceReasons: string[]) =>
  ops.map((op) => ({ ...one, op, replaceReasons }));

function resource(type: string, name: string, links: object) {
  const one = step("replace", type, name, {}, {});
  return { ...withStates(one, { before: links, after: links }), urn: one.urn };
}

const disrupted = (...steps: object[][]) =>
  findingsOf(...steps.flat()).filter(({ category }) => category === "workload-disrupted");
const objects = (...steps: object[][]) => disrupted(...steps).map(({ object }) => object);

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`disrupted workloads in a review (${language})`, () => {
    const keyWith = (options: object = {}, inputs: object = {}) =>
      step("replace", typeOf("BucketAccess"), "rw", { name: "rw-1", ...inputs }, { name: "rw-2" }, options);
    const key = keyWith();
    const uses = (urn: string) => ({ propertyDependencies: { spec: [urn], metadata: [] } });
    const deployment = (links: object) => resource("kubernetes:apps/v1:Deployment", "web", links);
    const web = deployment(uses(key.urn));

    it("include a dependent that is deleted first, and the gap in access as a separate finding", () => {
      const [workload, gap, ...others] = disrupted(as(deleteFirst, web), as(deleteFirst, key));
      assert.deepEqual(others, []);
      assert.deepEqual(
        [workload?.declaredAs, workload?.object, workload?.driver, workload?.why],
        [
          "Deployment web",
          "Deployment/web",
          driver.driverName,
          "it depends on BucketAccess rw, which is deleted first",
        ],
      );
      assert.match(gap?.what ?? "", /^account rw-1 .* is revoked before its replacement exists/);
    });

    it("follow other resources and the options that carry a replacement", () => {
      const map = resource("kubernetes:core/v1:ConfigMap", "settings", uses(key.urn));
      assert.deepEqual(
        objects(as(deleteFirst, deployment(uses(map.urn))), as(deleteFirst, map), as(deleteFirst, key)),
        ["Deployment/web", "ConfigMap/settings", "rw-1"],
      );
      for (const links of [
        { replaceWith: [key.urn] },
        { deletedWith: key.urn },
        { provider: `${key.urn}::id` },
      ])
        assert.deepEqual(objects(as(deleteFirst, deployment(links)), as(deleteFirst, key)), [
          "Deployment/web",
          "rw-1",
        ]);
    });

    it("include a delete-first replacement for an input that comes from a changed access", () => {
      const rotated = as(createFirst, key, "rotation");
      const [job] = disrupted(rotated, as(deleteFirst, web, "spec.template"));
      assert.equal(job?.why, "spec.template changed and depends on BucketAccess rw, which also changes");
      assert.deepEqual(objects(rotated, as(deleteFirst, web, "metadata.name")), []);
      assert.deepEqual(objects(as(["same"], key), as(deleteFirst, web, "spec")), []);
    });

    it("attribute a changed input to any child of the component that it comes from", () => {
      const children = {
        "pulumi-nodejs:dynamic/cosi/kubernetes:NameGuard": {},
        [typeOf("BucketAccess")]: {},
      };
      const [head, guard, account] = component("same", "cosi:objectstorage:BucketAccess", "rw", children);
      assert.ok(head && guard && account);
      const job = as(deleteFirst, deployment(uses(guard.urn)), "spec");
      assert.deepEqual(objects([head, guard, account], job), []);
      assert.deepEqual(objects([head, guard], as(createFirst, account, "rotation"), job), ["Deployment/web"]);
    });

    it("exclude resources that survive, are removed, or are replaced for another reason", () => {
      for (const other of [
        as(["update"], web),
        as(createFirst, web, "spec"),
        as(["delete-replaced"], web),
        as(deleteFirst, deployment({ dependencies: [key.urn] })),
        as(deleteFirst, deployment({ ...uses(key.urn), retainOnDelete: true })),
      ])
        assert.deepEqual(objects(other, as(deleteFirst, key)), ["rw-1"]);
      assert.deepEqual(objects(as(createFirst, key, "parameters"), as(deleteFirst, web)), []);
    });

    it("exclude the Kubernetes objects of the package's components", () => {
      const parent = component("same", "cosi:objectstorage:BucketAccess", "rw", {})[0]?.urn;
      const own = resource("kubernetes:objectstorage.k8s.io/v1alpha1:BucketAccess", "rw", {
        ...uses(key.urn),
        parent,
      });
      assert.deepEqual(objects(as(deleteFirst, own), as(deleteFirst, key)), ["rw-1"]);
    });

    it("exclude a key that is not revoked or no longer works", () => {
      for (const other of [
        keyWith({ retainOnDelete: true }),
        keyWith({}, { existingAccount: { accountId: "theirs" } }),
        keyWith({ outputs: { accountId: null } }),
        keyWith({ outputs: { keyRejected: true } }),
      ])
        assert.deepEqual(objects(as(deleteFirst, other)), []);
    });

    it("include the account that is replaced with its bucket", () => {
      const inputs = { name: "b", driver: { ...driver, contract: "cosi-2020-02" } };
      const bucket = step("replace", typeOf("Bucket"), "b", inputs, inputs);
      assert.deepEqual(objects(as(deleteFirst, bucket, "parameters")), ["b"]);
    });

    it("include a dependent in a preview without replacement steps", () => {
      assert.deepEqual(objects(as(["replace"], key, "parameters"), as(["replace"], web)), ["Deployment/web"]);
    });

    for (const file of ["preview.yml", "up.yml", "up-tls.yml"]) {
      it(`fail the template ${file} until each is allowed`, async () => {
        const template = fs.readFileSync(path.join(__dirname, "../../../examples/ci/github", file), "utf8");
        const failOn = /--fail-on (\S+)/.exec(template)?.[1] ?? "";
        const preview = JSON.stringify({ steps: [...as(deleteFirst, web), ...as(deleteFirst, key)] });
        const allowing = (names: string) => reviewOf(["-", "--fail-on", failOn, "--allow", names], preview);
        assert.match((await allowing("rw-1")).out, /^\*\*Storage review failed:\*\* disrupted workloads/);
        assert.equal((await allowing("Deployment/web")).code, 1);
        assert.equal((await allowing("Deployment/web,rw-1")).code, 0);
      });
    }
  });
}
