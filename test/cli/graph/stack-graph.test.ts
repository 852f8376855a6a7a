import assert from "node:assert/strict";
import type { Node, StackGraph } from "../../../cli/graph/stack-graph";
import { expected } from "./expected";
import { edgesOf, fixture, graphOf, stepsOf, nodeLabel } from "./fixtures";
import { stateOf } from "./synthetic-state";

function named(graph: StackGraph, name: string): Node {
  return graph.nodes.find((node) => nodeLabel(node) === name) ?? assert.fail(`there is no ${name}`);
}

describe("the graph of a state", () => {
  it("shows a class as cluster-scoped, even if @pulumi/kubernetes adds a namespace", () => {
    const text = stateOf([{ name: "photos", namespace: "shop" }]);
    const added = text.replaceAll(
      '"metadata":{"name":"gold"}',
      '"metadata":{"name":"gold","namespace":"default"}',
    );
    assert.notEqual(added, text);
    assert.deepEqual(graphOf(added), graphOf(text));
  });

  it("lists the old accounts that an overlap keeps valid", () => {
    const text = stateOf([{ name: "photos", namespace: "shop" }]);
    const waiting = text.replaceAll('"accountId":', '"retiredAccounts":[{"accountId":"k1"}],"accountId":');
    const details = (state: string) => graphOf(state).nodes.find(({ role }) => role === "access")?.details;
    assert.deepEqual([details(text), details(waiting)], [[], ["old account k1 still valid"]]);
  });

  it("does not depend on resource order", () => {
    for (const name of ["objectstorage.state.json", "deployment.state.json", "objectbucket.state.json"]) {
      const state = JSON.parse(fixture(name)) as { deployment: { resources: unknown[] } };
      const before = graphOf(fixture(name));
      state.deployment.resources.reverse();
      assert.deepEqual(graphOf(JSON.stringify(state)), before, name);
    }
  });

  for (const { model, file, edges, steps } of expected) {
    it(`shows the dependencies and destroy steps of ${model}`, () => {
      const graph = graphOf(fixture(file));
      assert.deepEqual(edgesOf(graph), edges);
      assert.deepEqual(stepsOf(graph), steps);
    });
  }

  it("labels an account with its driver-assigned name and a class with its policy", () => {
    const graph = graphOf(fixture("objectstorage.state.json"));
    assert.match(named(graph, "BucketAccess shop/photos-rw").account ?? "", /^ba-/);
    assert.deepEqual(named(graph, "BucketClass gold-shop").details, ["deletionPolicy Delete"]);
    assert.deepEqual(named(graph, "Driver store").details, ["fake.example.com"]);
  });

  it("shows plugin resources like TypeScript resources", () => {
    const files = ["bare.state.json", "bare.preview.json", "bare.preview-with-sames.json"];
    const withoutTypes = (graph: StackGraph): Node[] =>
      graph.nodes.map((node) => ({ ...node, id: node.id.slice(node.id.lastIndexOf(":")) }));
    for (const text of files.map(fixture)) {
      const ofPlugin = graphOf(text.replaceAll("pulumi-nodejs:dynamic/cosi:", "cosi:index:"));
      assert.deepEqual(withoutTypes(ofPlugin), withoutTypes(graphOf(text)));
      assert.deepEqual(edgesOf(ofPlugin), edgesOf(graphOf(text)));
    }
  });

  it("shows where protect blocks a destroy", () => {
    const graph = graphOf(stateOf([{ name: "photos", namespace: "shop", protect: true }]));
    assert.match(named(graph, "bucket bucket-photos").onDestroy?.text ?? "", /; blocked by protect$/);
  });

  it("tolerates arbitrary properties on other providers' resources", () => {
    const state = JSON.parse(stateOf([{ name: "photos", namespace: "shop" }])) as {
      deployment: { resources: { type: string; inputs: object; outputs: object }[] };
    };
    const before = graphOf(JSON.stringify(state));
    const pods = state.deployment.resources.filter(({ type }) => type === "kubernetes:core/v1:Pod");
    assert.equal(pods.length, 1);
    for (const pod of pods) pod.outputs = pod.inputs = { ...pod.inputs, granted: "{ a: grant }" };
    assert.deepEqual(graphOf(JSON.stringify(state)), before);
  });

  it("shows a resource pending deletion next to its replacement", () => {
    const { deployment } = JSON.parse(stateOf([{ name: "photos", namespace: "shop" }])) as {
      deployment: { resources: { urn: string }[] };
    };
    const resources = deployment.resources.flatMap((each) => [{ ...each, delete: true }, each]);
    const once = graphOf(JSON.stringify({ deployment }));
    const { nodes } = graphOf(JSON.stringify({ deployment: { resources } }));
    const left = nodes.filter(({ id }) => id.includes("::left-"));
    assert.deepEqual(
      nodes.filter((node) => !left.includes(node)),
      once.nodes,
    );
    assert.deepEqual(
      left.map((node) => [nodeLabel(node), node.details, node.onDestroy?.text]),
      [
        [
          "bucket bucket-photos",
          ["pending deletion by the next up"],
          "DELETES the bucket (deletionPolicy Delete)",
        ],
        ["account ba-photos", ["pending deletion by the next up"], "revokes the account"],
      ],
    );
    const alone = resources.filter((each) => "delete" in each);
    assert.equal(graphOf(JSON.stringify({ deployment: { resources: alone } })).nodes.length, 2);
  });
});

describe("the graph of a preview", () => {
  const changesOf = ({ nodes }: StackGraph): string[] =>
    nodes
      .filter(({ change }) => change !== undefined)
      .map((node) => [nodeLabel(node), node.change, node.onUpdate?.text ?? ""].join(" | ").trimEnd())
      .sort();

  it("marks creates, replacements and deletes with their effects", () => {
    const changes = [
      "account photos-rw | replaced | revokes the account",
      "bucket kept-<id> | deleted | keeps the bucket (deletionPolicy Retain)",
      "bucket new-<id> | created |",
      "bucket option-<id> | deleted | retained (option retainOnDelete)",
      "bucket photos-<id> | replaced | DELETES the bucket (deletionPolicy Delete)",
    ];
    assert.deepEqual(changesOf(graphOf(fixture("bare.preview-with-sames.json"))), changes);
    assert.deepEqual(changesOf(graphOf(fixture("bare.preview.json"))), changes);
  });

  it("has a destroy order only if the preview includes unchanged resources", () => {
    assert.deepEqual(stepsOf(graphOf(fixture("bare.preview-with-sames.json"))), [
      " 1 account photos-rw: revokes the account",
      " 2 bucket company-archive: keeps the bucket (it existed before)",
      " 2 bucket new-<id>: keeps the bucket (deletionPolicy Retain)",
      " 2 bucket photos-<id>: DELETES the bucket (deletionPolicy Delete)",
      " 3 Driver store: removed from state",
    ]);
    assert.deepEqual(stepsOf(graphOf(fixture("bare.preview.json"))), []);
  });

  it("marks claims, accesses and Secrets according to changes in their children", () => {
    const graph = graphOf(fixture("objectstorage.preview.json"));
    assert.equal(named(graph, "BucketClaim shop/fresh").change, "created");
    assert.equal(named(graph, "BucketAccess shop/archive-ro").change, "replaced");
    assert.equal(named(graph, "BucketAccess shop/photos-ro").change, "deleted");
    assert.equal(named(graph, "bucket bucket-<id>").change, "changed");
    assert.equal(named(graph, "Secret shop/fresh-rw-creds").change, "created");
  });

  it("shows unchanged resources that changed ones refer to", () => {
    const graph = graphOf(fixture("objectstorage.preview.json"));
    const edges = edgesOf(graph);
    assert.ok(edges.includes("BucketClass gold | class of | BucketClaim shop/fresh"), edges.join("\n"));
    assert.ok(edges.includes("BucketClaim archive | accessed by | BucketAccess shop/archive-ro"));
    assert.equal(named(graph, "Driver store").change, undefined);
  });
});
