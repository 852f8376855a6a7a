import assert from "node:assert/strict";
import { deleteSteps } from "../../../cli/graph/deletion";
import { readResources, type GraphResource } from "../../../cli/graph/resources";
import { buildGraph, type StackGraph } from "../../../cli/graph/stack-graph";
import { Workflow } from "../../support/models/objectstorage/workflow";

const program = `
const claim = (name: string, more: object = {}) =>
  new cosi.objectstorage.BucketClaim(name, { namespace, bucketClass: gold, protocols: ["S3"], ...more });
const access = (name: string, bucketClaim: cosi.objectstorage.BucketClaim) =>
  new cosi.objectstorage.BucketAccess(name, {
    namespace, bucketClaim, bucketAccessClass: keys, credentialsSecretName: name + "-creds",
  });
const photos = claim("photos");
access("photos-rw", photos);
access("photos-ro", photos);
access("kept-rw", claim("kept", { deletionPolicy: "Retain" }));
const bare = new cosi.Bucket("bare", { driver, deletionPolicy: "Delete", protectData: false });
new cosi.BucketAccess("bare-rw", { bucket: bare });
new cosi.Bucket("theirs", { driver, existingBucketId: "company-archive" });
new cosi.Bucket("option", { driver, deletionPolicy: "Delete" }, { retainOnDelete: true });
`;

/** A call in the trace. Excludes the lines that the CLI repeats before it exits. */
const traced =
  /^ {4}pulumi:pulumi:Stack .* rpc \S+\/Driver(Revoke|Delete)Bucket(?:Access)? OK .*?(\{.*?\})/gm;

describe("the graph's destroy order, compared with a real destroy", function () {
  this.timeout(600_000);
  let flow: Workflow;
  let resources: readonly GraphResource[];
  let graph: StackGraph;
  let message: string;

  before(async () => {
    flow = await Workflow.start();
    const stack = await flow.stack(flow.programHead() + program);
    await stack.up();
    resources = readResources((await stack.state()).text, "the state");
    graph = buildGraph(resources);
    message = await stack.destroy({ PULUMI_COSI_TRACE: "1" });
  });
  after(() => flow.stop());

  it("lists every revoked account and deleted bucket in the step of its call", () => {
    const expected = graph.nodes.flatMap(({ kind, name, account, onDestroy }) => {
      const isCall = onDestroy?.effect === "revokes" || onDestroy?.effect === "deletes-data";
      const verb = kind === "bucket" ? "Delete" : "Revoke";
      return isCall ? [{ call: `${verb} ${account ?? name}`, step: onDestroy.step }] : [];
    });
    const steps = new Map(expected.map(({ call, step }) => [call, step]));
    const calls = [...message.matchAll(traced)].map(([, verb = "", sent = "{}"]) => {
      const { bucketId, accountId } = JSON.parse(sent) as { bucketId: string; accountId?: string };
      return `${verb} ${accountId ?? bucketId}`;
    });
    assert.deepEqual(calls.toSorted(), [...steps.keys()].sort());
    assert.equal(calls.length, 6);
    const order = calls.map((call) => steps.get(call) ?? 0);
    assert.deepEqual(
      order,
      order.toSorted((one, other) => one - other),
    );
    assert.ok(new Set(order).size >= 3, `all calls are of the steps ${order.join()}`);
  });

  it("matches the engine's order for every resource, including internal ones", () => {
    const steps = deleteSteps(resources);
    const nameOf = ({ type, name }: Pick<GraphResource, "type" | "name">): string => `${type} ${name}`;
    const byName = Map.groupBy(resources, nameOf);
    const begun = new Set([...message.matchAll(/^ - {2}(\S+ \S+) deleting /gm)].map(([, name = ""]) => name));
    // Names shared by resources under different parents are ambiguous.
    const order = [...begun].flatMap((name) => {
      const [only, ...others] = byName.get(name) ?? [];
      return only === undefined || others.length > 0 ? [] : [steps.get(only.urn) ?? 0];
    });
    assert.ok(order.length > 20, `only ${order.length} deletes were seen`);
    assert.deepEqual(
      order,
      order.toSorted((one, other) => one - other),
    );
  });
});
