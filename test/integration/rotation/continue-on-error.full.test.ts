import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { secretKind } from "../../../provider/kubernetes/object";
import { answers } from "../../support/cosi-v1alpha1";
import type { Stack } from "../../support/stack";
import { Workflow } from "../../support/models/objectstorage/workflow";

const up = ["up", "--yes", "--skip-preview"];
const destroy = ["destroy", "--yes", "--skip-preview"];
const continued = [...up, "--continue-on-error"];

describe("rotation with commands that continue on error, and with driver quirks", function () {
  this.timeout(600_000);
  let flow: Workflow;
  /** Resets the driver behaviour that a test set. */
  let back: (() => void)[];

  before(async () => {
    flow = await Workflow.start();
  });
  beforeEach(() => {
    flow.driver.buckets.clear();
    flow.driver.accounts.clear();
    flow.driver.forget();
    back = [];
  });
  afterEach(() => {
    for (const off of back) off();
  });
  after(() => flow.stop());

  /** An access to a claim, with per-test class and Secret names. `DRIVER` renames the driver. */
  const claimed = (name: string, more = ""): Promise<Stack> =>
    flow.stack(`${flow
      .programHead()
      .replace(
        "connectTimeoutSeconds",
        "driverName: process.env.DRIVER, retryBudgetSeconds: 1, connectTimeoutSeconds",
      )
      .replaceAll('" + namespace', `${name}-" + namespace`)}
const bucketClaim = new cosi.objectstorage.BucketClaim("${name}", { namespace, bucketClass: gold, protocols: ["S3"] });
new cosi.objectstorage.BucketAccess("${name}-rw", {
  namespace, bucketClaim, bucketAccessClass: keys, credentialsSecretName: "${name}-creds",
  rotation: { trigger: process.env.TRIGGER }, ${more}
});
`);
  /** An access without objects. */
  const bare = (more = ""): Promise<Stack> =>
    flow.stack(`
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", {
  endpoint: ${JSON.stringify(flow.driver.fake.endpoint)}, retryBudgetSeconds: 1, firstRetryDelayMilliseconds: 20,
});
const bucket = new cosi.Bucket("photos", { driver, deletionPolicy: "Delete" });
new cosi.BucketAccess("reader", { bucket, rotation: { trigger: process.env.TRIGGER }, ${more} });
`);

  const live = () => [...flow.driver.accounts.keys()];
  const secretText = async (name: string): Promise<string> => {
    const found = await flow.cluster.client.get(secretKind, { namespace: flow.namespace, name });
    const { BucketInfo = "" } = (found?.["data"] ?? {}) as Record<string, string>;
    return Buffer.from(BucketInfo, "base64").toString();
  };
  /** From now on grants are lost. */
  const loseGrants = (): (() => void) => {
    const lost = { code: status.UNAVAILABLE, message: "lost" };
    const off = flow.driver.on("received", ({ rpc }) => Promise.resolve(rpc === "grant" ? lost : undefined));
    back.push(off);
    return off;
  };
  const fails = async (
    stack: Stack,
    args: readonly string[],
    variables: Record<string, string>,
    text: RegExp,
  ) => {
    const result = await stack.run(args, variables);
    assert.notEqual(result.code, 0);
    assert.match(result.text, text);
  };

  for (const [what, program] of [
    ["without a cluster", () => bare()],
    ["of a claim", () => claimed("going")],
  ] as const) {
    it(`revokes an account ${what} only once its replacement is granted, in any run`, async () => {
      const stack = await program();
      await stack.succeed(up, { TRIGGER: "1" });
      const [old] = live();
      const found = loseGrants();
      const works = /RotationIncomplete/;
      await fails(stack, continued, { TRIGGER: "2" }, works);
      await fails(stack, continued, { TRIGGER: "2" }, works);
      assert.deepEqual(live(), [old]);
      found();
      flow.driver.forget();
      await stack.succeed(up, { TRIGGER: "2" });
      assert.deepEqual(flow.driver.rpcs(), ["grant", "revoke"]);
      assert.equal(live().length, 1);
      assert.notEqual(live()[0], old);
    });
  }

  it("does not revoke an account whose keys are in the Secret, in a run that skips its access", async () => {
    const stack = await claimed("behind");
    await stack.succeed(up, { TRIGGER: "1" });
    const [old] = live();
    const found = loseGrants();
    await fails(stack, up, { TRIGGER: "2" }, /lost/);
    found();
    // The Driver fails, so its dependents are skipped.
    const variables = { TRIGGER: "2", DRIVER: "other.example.com" };
    await fails(stack, continued, variables, /\[SecretNotRotated\]/);
    assert.deepEqual(live(), [old]);
    await stack.succeed(up, { TRIGGER: "2" });
    assert.notDeepEqual(live(), [old]);
  });

  it("completes with a driver whose new credentials repeat the bucket, and a part of the old key id", async () => {
    const stack = await claimed("quirks");
    let nth = 0;
    back.push(
      flow.driver.on("done", ({ rpc, request }) => {
        if (rpc !== "grant") return Promise.resolve(undefined);
        nth += 1;
        return Promise.resolve(
          answers.granted(request.name, {
            accessKeyID: `hpe-${request.name}`,
            accessSecretKey: `s3cr3t/of+${nth}`,
            bucket: [...flow.driver.buckets.keys()].join(),
            endpoint: "http://127.0.0.1:9",
            region: "eu-1",
          }),
        );
      }),
    );
    await stack.succeed(up, { TRIGGER: "1" });
    await stack.succeed(up, { TRIGGER: "2" });
    assert.equal(live().length, 1);
    assert.match(await secretText("quirks-creds"), /s3cr3t\/of\+2/);
    await stack.succeed(["preview", "--expect-no-changes"], { TRIGGER: "2" });
    await stack.succeed(destroy, { TRIGGER: "2" });
    assert.deepEqual(live(), []);
  });

  it("applies the program's NOT_FOUND setting to the entry that is pending deletion", async () => {
    const stack = await bare("revokeNotFound: process.env.WORD as 'ignore' | undefined");
    await stack.succeed(up, { TRIGGER: "1" });
    const gone = { code: status.NOT_FOUND, message: "no such user" };
    back.push(flow.driver.on("done", ({ rpc }) => Promise.resolve(rpc === "revoke" ? gone : undefined)));
    await fails(
      stack,
      up,
      { TRIGGER: "2" },
      /set revokeNotFound to "ignore", or PULUMI_COSI_REVOKE_NOT_FOUND=ignore/,
    );
    await stack.succeed(up, { TRIGGER: "2", WORD: "ignore" });
    await stack.succeed(["preview", "--expect-no-changes"], { TRIGGER: "2", WORD: "ignore" });
  });
});
