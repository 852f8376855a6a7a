import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import type { BucketObjects } from "../../../../provider/lifecycle/model";
import { readContent } from "../../../../provider/models/cosi-2020-02/records";
import { bucketLifecycle } from "../../../../provider/resources/model-registry";
import { World202002 } from "../../../support/models/cosi-2020-02/world";
import { assertCode, errorWith } from "../../../support/errors";
import type { Rejection } from "../../../support/faults/api-proxy";
import { allAttempts, loseResponse } from "../../../support/faults/lost-response";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ctx } from "../../../support/run";
import { kinds } from "../../../support/models/cosi-2020-02/crds";

/** After a lost response, the retried write finds its own annotation although no RPC was sent. */
describe("a pending-operation annotation whose write response was lost (COSI proposal of 2020-02-27)", function () {
  this.timeout(120_000);
  let world: World202002;

  before(async () => {
    world = await World202002.start();
  });

  after(() => world.stop());

  beforeEach(() => {
    world.reset();
  });

  it("does not count as an earlier create when the driver returns ALREADY_EXISTS [K02-111]", async () => {
    const { stack } = await world.stack("greenfield");
    world.driver.reject("create", { code: status.ALREADY_EXISTS, message: "it is taken" });
    const assertLostAndRestore = loseResponse(world.api, /^PATCH \S+\/bucketcontents\/\S+ .*create-sent":"/);
    const { stoppedAt, message } = await stack.up();
    assertLostAndRestore();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "BucketAlreadyExists", "cannot be adopted");
    assert.ok(!stack.state().has("bucket"), "nothing was made");
    assertSucceeded(await stack.destroy());
  });

  it("stops the revoke if every response is lost, and is not trusted by the next run [K02-110]", async () => {
    const { stack } = await world.stack("brownfield");
    assertSucceeded(await stack.up());
    world.driver.reject("revoke", { code: status.NOT_FOUND, message: "no secret of the administrator" });
    const markOfEnd = /^PATCH \S+\/bucketcontents\/\S+ .*end-sent":"true"/;
    const assertLostAndRestore = loseResponse(world.api, markOfEnd, allAttempts);
    assertCode((await stack.destroy()).message, "KubernetesUnavailable", "500 InternalError");
    assertLostAndRestore();
    const { stoppedAt, message } = await stack.destroy();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "RevokeNotFound", /no secret.*\n\w+: NOT_FOUND/);
    assertSucceeded(await stack.destroy());
  });

  it("is the last write before the call, so an earlier rejection leaves no annotation", async () => {
    const { stack } = await world.stack("brownfield");
    assertSucceeded(await stack.up());
    const { name, bucketId, driver, objects } = stack.outputs("bucket") as {
      name: string;
      bucketId: string;
      driver: { driverName: string };
      objects: BucketObjects;
    };
    const { driverName } = driver;
    const forbidden: Rejection = { code: 403, reason: "Forbidden", message: "not by this user" };
    world.api.at = ({ stage, path, body }) =>
      stage === "before" && path.endsWith("/status") && body.includes('"Deleting"') ? forbidden : undefined;
    const going = { name, bucketId, driverName, mayExist: true, facts: { state: "Retain" } as const };
    await assert.rejects(
      bucketLifecycle(ctx, objects, { driverName }).beforeDelete(going),
      errorWith("KubernetesRejected", "403 Forbidden"),
    );
    world.api.at = () => undefined;
    const content = await world.cluster.client.get(kinds.bucketContent, { name: objects.bucket.name });
    assert.equal(content === undefined || readContent(content).deleteSent, false);
    assertSucceeded(await stack.destroy());
  });
});
