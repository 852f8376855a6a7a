import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { World202007 } from "../../../support/models/cosi-2020-07/world";
import { assertCode } from "../../../support/errors";
import { allAttempts, loseResponse } from "../../../support/faults/lost-response";
import { assertSucceeded } from "../../../support/faults/small-stack";

/** After a lost response, the retried write finds its own annotation although no RPC was sent. */
describe("a pending-operation annotation whose write response was lost (COSI proposal of 2020-07-08)", function () {
  this.timeout(120_000);
  let world: World202007;

  before(async () => {
    world = await World202007.start();
  });

  after(() => world.stop());

  beforeEach(() => {
    world.reset();
  });

  it("still fails a create that returns ALREADY_EXISTS [K07-136]", async () => {
    const { stack } = await world.stack();
    world.driver.reject("create", { code: status.ALREADY_EXISTS, message: "it is taken" });
    const assertLostAndRestore = loseResponse(world.api, /^PATCH \S+\/buckets\/\S+ .*create-sent":"/);
    const { stoppedAt, message } = await stack.up();
    assertLostAndRestore();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "BucketAlreadyExists", "it is taken");
    assertSucceeded(await stack.up());
    assertSucceeded(await stack.destroy());
  });

  it("stops the revoke if every response is lost, and is not trusted by the next run [K07-139]", async () => {
    const { stack } = await world.stack();
    assertSucceeded(await stack.up());
    world.driver.reject("revoke", { code: status.NOT_FOUND, message: "no secret of the administrator" });
    const markOfRevoke = /^PATCH \S+\/bucketaccesses\/\S+ .*revoke-sent":"true"/;
    const assertLostAndRestore = loseResponse(world.api, markOfRevoke, allAttempts);
    assertCode((await stack.destroy()).message, "KubernetesUnavailable", "500 InternalError");
    assertLostAndRestore();
    const { stoppedAt, message } = await stack.destroy();
    assert.equal(stoppedAt, "access");
    assertCode(message, "RevokeNotFound", "no secret of the administrator");
    assertSucceeded(await stack.destroy());
  });
});
