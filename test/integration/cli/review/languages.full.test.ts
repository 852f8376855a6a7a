import assert from "node:assert/strict";
import type { Finding } from "../../../../cli/review/finding";
import type { Review } from "../../../../cli/review/review";
import {
  DriverCreateBucketRequest,
  DriverDeleteBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { reviewOf } from "../../../support/cli/review";
import { alwaysOkDriver, paths, secretKey } from "../../../support/cosi-v1alpha1";
import { quickProgram } from "../../../support/programs/program";
import type { FakeDriver } from "../../../support/fake-driver";
import { linkPlugin } from "../../../support/linked-plugin";
import { Stack } from "../../../support/stack";

/** Resources declared by type token, as in a language without an SDK. */
const head = `
import * as pulumi from "@pulumi/pulumi";
class Cosi extends pulumi.CustomResource {
  declare readonly reference: pulumi.Output<unknown>;
  constructor(kind: string, name: string, inputs: pulumi.Inputs) {
    super(\`cosi:index:\${kind}\`, name, { reference: undefined, ...inputs });
  }
}
const driverAt = (name: string, variable: string) =>
  new Cosi("Driver", name, { endpoint: process.env[variable] }).reference;
const [here, there] = [driverAt("here", "HERE"), driverAt("there", "THERE")];
const bucket = (name: string, inputs: pulumi.Inputs = {}) =>
  new Cosi("Bucket", name, { driver: here, deletionPolicy: "Delete", ...inputs }).reference;
const access = (name: string, to: pulumi.Input<unknown>, inputs: pulumi.Inputs = {}) =>
  new Cosi("BucketAccess", name, { bucket: to, ...inputs });
`;

const theirs = `
const theirs = { accountId: "theirs", accessKeyId: "AKTHEIRS", accessSecretKey: pulumi.secret("${secretKey}") };
`;

/** Before the change under review. */
const first = `${theirs}
bucket("lost");
bucket("hidden", { name: "hidden", deletionPolicy: pulumi.secret("Delete") });
bucket("elsewhere", { name: "photos" });
bucket("renamed", { name: "renamed" });
bucket("shared", { name: "shared" });
bucket("user", { existingBucketId: "shared", deletionPolicy: "Retain" });
bucket("orphan", { deletionPolicy: "Retain" });
const stays = bucket("stays", { deletionPolicy: "Retain" });
access("gone", stays);
access("leaked", stays, { existingAccount: theirs });
`;

/** After the change. */
const second = `${theirs}
bucket("taken", { driver: there, existingBucketId: "photos", deletionPolicy: "Retain" });
bucket("renamed-now", { name: "renamed" });
bucket("user", { existingBucketId: "shared", deletionPolicy: "Retain" });
const stays = bucket("stays");
access("leaked", stays, { existingAccount: theirs, rotation: { trigger: "now" } });
const statement = { Effect: "Allow", Principal: "*", Action: "s3:PutObject" };
const open = bucket("open", { deletionPolicy: "Retain", parameters: { bucketPolicy: JSON.stringify({ Statement: [statement] }) } });
access("added", open);
`;

describe("the review of a program in another language, compared with the subsequent up", function () {
  this.timeout(600_000);
  let drivers: readonly FakeDriver[];
  let stack: Stack;
  /** For the first change, which creates everything. */
  let firstReview: Review;
  let review: Review;
  /** The calls that the driver received during the up. */
  let calls: FakeDriver["calls"];

  before(async () => {
    const [here, there] = await Promise.all(
      ["here.example.com", "there.example.com"].map((name) => alwaysOkDriver(name).start()),
    );
    assert.ok(here !== undefined && there !== undefined);
    drivers = [here, there];
    stack = await Stack.create(
      { source: head + first },
      { ...quickProgram, HERE: here.endpoint, THERE: there.endpoint },
    );
    linkPlugin(stack);
    stack.registerSecret("the account's key", secretKey);
    const reviewed = async (): Promise<Review> => {
      const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
      return JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    };
    firstReview = await reviewed();
    await stack.up();
    stack.write(head + second);
    review = await reviewed();
    const earlier = here.calls.length;
    await stack.up();
    calls = here.calls.slice(earlier);
    assert.deepEqual(
      there.paths().filter((rpc) => rpc !== "DriverGetInfo"),
      [],
    );
  });
  after(async () => {
    await stack.remove();
    for (const driver of drivers) driver.stop();
  });

  const sent = (rpc: string): Buffer[] => calls.filter(({ path }) => path === rpc).map(({ body }) => body);
  const of = (category: Finding["category"]): Finding[] =>
    review.findings.filter((finding) => finding.category === category);
  const resources = (category: Finding["category"]): string[] =>
    of(category)
      .map(({ resource }) => resource)
      .sort();

  it("reports only grants in the first preview, where the driver is unknown", () => {
    assert.deepEqual(
      firstReview.findings.map(({ category, resource }) => `${category} ${resource}`),
      ["credential-minted BucketAccess gone"],
    );
  });

  it("lists exactly the deleted buckets", () => {
    const deleted = sent(paths.delete).map((body) => DriverDeleteBucketRequest.decode(body).bucketId);
    assert.deepEqual(
      of("data-loss")
        .map(({ object }) => object)
        .sort(),
      deleted.sort(),
    );
    assert.deepEqual(resources("data-loss"), ["Bucket elsewhere", "Bucket hidden", "Bucket lost"]);
    assert.deepEqual(resources("orphaned-data"), ["Bucket orphan"]);
  });

  it("lists every revoked, granted or retained account", () => {
    const revoked = sent(paths.revoke).map((body) => DriverRevokeBucketAccessRequest.decode(body).accountId);
    assert.deepEqual(
      of("credential-revoked").map(({ object }) => object),
      revoked,
    );
    const granted = sent(paths.grant).map((body) => DriverGrantBucketAccessRequest.decode(body).name);
    assert.equal(granted.length, of("credential-minted").length);
    assert.deepEqual(resources("credential-revoked"), ["BucketAccess gone"]);
    assert.deepEqual(
      of("credential-left").map(({ resource, driver, object }) => [resource, driver, object]),
      [["BucketAccess leaked", "here.example.com", "theirs"]],
    );
    assert.deepEqual(resources("credential-minted"), ["BucketAccess added", "BucketAccess leaked"]);
  });

  it("reports reduced bucket protection and public write access", () => {
    assert.deepEqual(resources("protection-lowered"), ["Bucket stays"]);
    const [wider, ...others] = of("access-widening");
    assert.deepEqual(others, []);
    assert.equal(wider?.resource, "Bucket open");
    assert.match(wider.what, /^anyone can write without credentials/);
    const parameters = sent(paths.create).map((body) => DriverCreateBucketRequest.decode(body).parameters);
    const policies = parameters.map((known) => known.get("bucketPolicy"));
    assert.ok(
      policies.some((policy) => policy?.includes("s3:PutObject")),
      policies.join(),
    );
  });
});
