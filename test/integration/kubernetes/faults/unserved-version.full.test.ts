import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { bucketKind, group } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { reviewOf } from "../../../support/cli/review";
import { serveOnly } from "../../../support/kubernetes/served-versions";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { quickProgram } from "../../../support/programs/program";
import { bucket, minioServer, type Server } from "../../../support/recovery/advice/servers";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const prelude = `
const cosi = require("pulumi-cosi");
const namespace = "default";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });`;

const ofApp = `${prelude}
const existingBucketId = process.env.BUCKET;
const classes = { bucketClassName: "gold", bucketAccessClassName: "keys" };
new cosi.AppBucket("shop", { namespace, ...(existingBucketId ? { driver, existingBucketId } : classes) });`;

const ofClaim = `${prelude}
const bucketClass = new cosi.objectstorage.BucketClass("own", { driver, deletionPolicy: "Delete" });
const bucketAccessClass = new cosi.objectstorage.BucketAccessClass("own", { driver, authenticationType: "Key" });
const bucketClaim = new cosi.objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] });
new cosi.objectstorage.BucketAccess("web", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "web" });`;

describe("an API version that the cluster no longer serves, with the Pulumi CLI", function () {
  this.timeout(600_000);
  const stops: (() => Promise<unknown>)[] = [];
  const confirmed = { PULUMI_COSI_VERSION_GONE: bucketKind.apiVersion };
  const now = ["--yes", "--skip-preview"];
  let env: ControllerEnvironment, store: Server;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    store = minioServer(env.store);
  });
  afterEach(() => serveOnly(env.client, group, "v1alpha1"));
  after(async () => {
    for (const stop of stops) await stop();
  });

  async function deploy(source: string): Promise<Stack> {
    const stack = await Stack.create(
      { source },
      { ...store.variables, ...env.cluster.variables, ...quickProgram },
    );
    stops.unshift(() => stack.remove());
    await stack.succeed(["up", ...now]);
    return stack;
  }

  it("lets an AppBucket change from a class to a driver", async () => {
    const stack = await deploy(ofApp);
    const secret = async () => decoded(secretFormat, await env.cluster.get(secretKind, "shop", "default"));
    const old = await secret();
    await bucket.write(old);
    await serveOnly(env.client, group, "v1alpha2");
    const changed = { BUCKET: old["BUCKET_NAME"] ?? "" };
    const preview = await stack.run(
      ["preview", "--json", "--show-replacement-steps", "--show-sames"],
      changed,
    );
    const review = await reviewOf(["-"], preview.text);
    assert.match(review.out, /New credentials/);
    assert.doesNotMatch(review.out, /data/i);
    const stop = await stack.fail(["up", ...now, "--refresh"], changed);
    assert.match(stop, /UnusableCrd.*PULUMI_COSI_VERSION_GONE=.* stay valid/);
    const done = await stack.succeed(["up", ...now], { ...changed, ...confirmed });
    assert.match(done, /These keys stay valid/);
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"], changed);
    assert.notEqual((await secret())["AWS_ACCESS_KEY_ID"], old["AWS_ACCESS_KEY_ID"]);
    for (const key of [old, await secret()]) assert.ok(await bucket.hasData(key));
  });

  it("retains the bucket of a claim in direct mode, and revokes its key", async () => {
    await env.controller.setBehavior("stuck");
    const accounts = await store.accounts();
    const stack = await deploy(ofClaim);
    const ids = await store.ids();
    await serveOnly(env.client, group, "v1alpha2");
    assert.match(await stack.succeed(["refresh", ...now]), /UnusableCrd.*not refreshed/);
    assert.match(await stack.fail(["destroy", ...now]), /PULUMI_COSI_VERSION_GONE=/);
    await stack.succeed(["destroy", ...now], confirmed);
    assert.deepEqual([await store.ids(), await store.accounts()], [ids, accounts]);
  });
});
