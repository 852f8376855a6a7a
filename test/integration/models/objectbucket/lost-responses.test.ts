import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import type { BucketObjects } from "../../../../provider/lifecycle/model";
import {
  createSentAnnotation,
  deleteSentAnnotation,
  revokeSentAnnotation,
} from "../../../../provider/lifecycle/pending-operation";
import { objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import { decodeState } from "../../../../provider/pulumi/state-properties";
import { bucketLifecycle } from "../../../../provider/resources/model-registry";
import { assertCode, errorWith } from "../../../support/errors";
import type { Rejection } from "../../../support/faults/api-proxy";
import { allAttempts, loseResponse } from "../../../support/faults/lost-response";
import { assertSucceeded } from "../../../support/program-stack";
import { ObjectBucketFixture, type ClaimStack } from "../../../support/models/objectbucket/fixture";
import { ctx } from "../../../support/run";

const absent = { code: status.NOT_FOUND, message: "no secret of the administrator" };
const taken = { code: status.ALREADY_EXISTS, message: "it is taken" };
const markOfRevoke = /^PATCH \S+\/objectbucketclaims\/\S+ .*revoke-sent":"true"/;
const markOfCreate = /^PATCH \S+\/objectbucketclaims\/\S+ .*create-sent":"/;
const markOfEnd = /^PATCH \S+\/objectbucketclaims\/\S+ .*end-sent":"true"/;

/** The write is retried after a lost response and finds its own annotation, although no driver call was sent. */
describe("a pending-operation annotation whose write response was lost (objectbucket.io/v1alpha1)", function () {
  this.timeout(180_000);
  let fixture: ObjectBucketFixture;

  before(async () => {
    fixture = await ObjectBucketFixture.start();
  });

  after(() => fixture.stop());

  beforeEach(() => {
    fixture.reset();
  });

  async function isMarked({ namespace }: ClaimStack, annotation: string): Promise<boolean> {
    const found = await fixture.cluster.client.get(objectBucketClaimKind, { namespace, name: "photos" });
    return found?.metadata.annotations?.[annotation] !== undefined;
  }

  it("does not suppress NOT_FOUND on revoke, and is removed [OBC-091]", async () => {
    const claim = await fixture.claimFor("greenfield", "destroy");
    fixture.driver.reject("revoke", absent);
    const assertLostAndRestore = loseResponse(fixture.api, markOfRevoke);
    const { stoppedAt, message } = await claim.stack.destroy();
    assertLostAndRestore();
    assert.equal(stoppedAt, "access");
    assertCode(message, "RevokeNotFound", /no secret.*\n\w+: NOT_FOUND/, "revokeNotFound");
    assert.ok(!(await isMarked(claim, revokeSentAnnotation)));
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
  });

  it("aborts the revoke if every response is lost, and is not trusted by the next run [OBC-091]", async () => {
    const claim = await fixture.claimFor("greenfield", "destroy");
    fixture.forget();
    const assertLostAndRestore = loseResponse(fixture.api, markOfRevoke, allAttempts);
    const unanswered = await claim.stack.destroy();
    assertLostAndRestore();
    assertCode(unanswered.message, "KubernetesUnavailable", "500 InternalError");
    assert.deepEqual(fixture.rpcs(), []);
    fixture.driver.reject("revoke", absent);
    assertCode((await claim.stack.destroy()).message, "RevokeNotFound", /no secret.*\n\w+: NOT_FOUND/);
  });

  it("does not suppress ALREADY_EXISTS on create, and is removed", async () => {
    const claim = await fixture.stack("greenfield");
    fixture.driver.reject("create", taken);
    const assertLostAndRestore = loseResponse(fixture.api, markOfCreate);
    const { stoppedAt, message } = await claim.stack.up();
    assertLostAndRestore();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "BucketAlreadyExists", /it is taken.*\n\w+: ALREADY_EXISTS/);
    assert.ok(!(await isMarked(claim, createSentAnnotation)));
  });

  it("does not suppress ALREADY_EXISTS when creating a bucket with its account, and is removed", async () => {
    const claim = await fixture.stack("bucket with account");
    fixture.handler.reject("create", taken);
    const assertLostAndRestore = loseResponse(fixture.api, markOfCreate);
    const { stoppedAt, message } = await claim.stack.up();
    assertLostAndRestore();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "BucketAlreadyExists", "ALREADY_EXISTS", "cannot be adopted");
    assert.ok(!(await isMarked(claim, createSentAnnotation)));
  });

  it("is removed if the next step is rejected and no call was sent", async () => {
    const claim = await fixture.stack("greenfield");
    fixture.driver.reject("create", { code: status.INVALID_ARGUMENT, message: "not so" });
    assert.equal((await claim.stack.up()).stoppedAt, "bucket");
    const forbidden: Rejection = { code: 403, reason: "Forbidden", message: "not by this user" };
    fixture.api.at = ({ stage, path, body }) =>
      stage === "before" && path.endsWith("/status") && body.includes('"Pending"') ? forbidden : undefined;
    assertCode((await claim.stack.up()).message, "KubernetesRejected", "403 Forbidden");
    assert.ok(!(await isMarked(claim, createSentAnnotation)));
  });

  it("does not count as an earlier attempt to delete a bucket with its account, and is removed if no call is sent", async () => {
    const claim = await fixture.claimFor("bucket with account", "destroy");
    const { name, bucketId, driver, parameters, objects } = decodeState(claim.stack.outputs("bucket")) as {
      name: string;
      bucketId: string;
      driver: { driverName: string };
      parameters: Record<string, string>;
      objects: BucketObjects;
    };
    const { driverName } = driver;
    const kubernetes = { ...objects.kubernetes, kubeconfig: fixture.api.kubeconfig };
    const lifecycle = bucketLifecycle(
      ctx,
      { ...objects, kubernetes },
      { driverName, parameters, grantsAtCreate: true },
    );
    const going = { name, bucketId, driverName, mayExist: true, facts: { state: "Retain" } as const };
    const unanswered = loseResponse(fixture.api, markOfEnd, allAttempts);
    await assert.rejects(
      lifecycle.beforeDelete(going),
      errorWith("KubernetesUnavailable", "500 InternalError"),
    );
    unanswered();
    assert.ok(!(await isMarked(claim, deleteSentAnnotation)));
    const repeated = loseResponse(fixture.api, markOfEnd);
    const first = await lifecycle.beforeDelete(going);
    assert.deepEqual([first?.backend, first?.earlierAttempt], [false, false]);
    repeated();
    const second = await lifecycle.beforeDelete(going);
    assert.deepEqual([second?.backend, second?.earlierAttempt], [false, true]);
  });
});
