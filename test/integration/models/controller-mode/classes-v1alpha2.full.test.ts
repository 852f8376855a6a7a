import assert from "node:assert/strict";
import type { Review } from "../../../../cli/review/review";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { reviewOf } from "../../../support/cli/review";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { kinds } from "../../../support/models/controller-mode/v1alpha2/crds";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const v1alpha2 = 'apiVersion: "objectstorage.k8s.io/v1alpha2"';
const driverName = "s3.pulumi-cosi.dev";
const program = (version: string, bucket: string, access: string, options = "") => `
import * as cosi from "pulumi-cosi";
const common = { mode: "controller", driverName: "${driverName}", ${version} } as const;
new cosi.objectstorage.BucketClass("standard", { ...common, ${bucket} }, { ${options} });
new cosi.objectstorage.BucketAccessClass("readers", { ...common, authenticationType: "Key", ${access} });`;
const withPlans = { PULUMI_EXPERIMENTAL: "true" };
const readOnly = 'parameters: { accessMode: "ro" }';

// Each test continues the previous one.
describe("a platform's classes on a cluster that moves to v1alpha2, with the Pulumi CLI", function () {
  this.timeout(900_000);
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment, stack: Stack;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    const variables = { ...env.cluster.variables, ...quickProgram };
    stack = await Stack.create({ source: program("", "", readOnly) }, variables);
    stops.unshift(() => stack.remove());
    await stack.up();
    await env.controller.setBehavior("stuck");
    await env.v1alpha2.installDefinitions();
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const classes = async () => [
    await env.cluster.get(kinds.bucketClass, "standard"),
    await env.cluster.get(kinds.accessClass, "readers"),
  ];
  const specs = async () => (await classes()).map((one) => fieldAt(one, "spec"));
  async function findingsOf(source: string): Promise<string[]> {
    stack.write(source);
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return findings.map(({ category, declaredAs }) => `${category} ${declaredAs}`).sort();
  }

  it("names apiVersion if a new class lacks it", async () => {
    stack.write(`${program("", "", readOnly)}\nnew cosi.objectstorage.BucketClass("more", common);`);
    assert.match(await stack.fail(["up", "--yes", "--skip-preview"]), new RegExp(`UnusableCrd.*${v1alpha2}`));
  });

  it("recreates the classes once they have apiVersion [OS2-014] [OS2-015]", async () => {
    assert.deepEqual(await findingsOf(program(v1alpha2, "", readOnly)), []);
    await stack.up();
    assert.deepEqual(await specs(), [
      { driverName, deletionPolicy: "Retain" },
      { driverName, authenticationType: "Key", parameters: { accessMode: "ro" } },
    ]);
    await stack.succeed(["up", "--yes", "--refresh", "--expect-no-changes"]);
  });

  it("replaces an edited class, and reviews the edit [OS2-014] [OS2-015] [OS2-022]", async () => {
    const edited = program(
      v1alpha2,
      'deletionPolicy: "Delete", parameters: { maxSize: "1Gi" }',
      "parameters: {}",
    );
    assert.deepEqual(await findingsOf(edited), [
      "access-widening BucketAccessClass readers",
      "protection-lowered BucketClass standard",
    ]);
    await stack.succeed(["preview", "--save-plan", "plan.json"], withPlans);
    assert.match(
      await stack.succeed(["up", "--yes", "--plan", "plan.json"], withPlans),
      /the policy Delete applies only to new claims/,
    );
    assert.deepEqual(await specs(), [
      { driverName, deletionPolicy: "Delete", parameters: { maxSize: "1Gi" } },
      { driverName, authenticationType: "Key" },
    ]);
  });

  it("keeps a class whose labels or ignored arguments change", async () => {
    const uids = async () => (await classes()).map(({ metadata }) => metadata.uid);
    const before = await uids();
    const ignored = 'ignoreChanges: ["deletionPolicy", "parameters"]';
    stack.write(program(v1alpha2, 'labels: { tier: "gold" }', "", ignored));
    await stack.succeed(["up", "--yes"]);
    assert.deepEqual(await uids(), before);
  });

  it("deletes the classes", async () => {
    await stack.destroy();
    assert.deepEqual(
      [await env.client.list(kinds.bucketClass), await env.client.list(kinds.accessClass)],
      [[], []],
    );
  });
});
