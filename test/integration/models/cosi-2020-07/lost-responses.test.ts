import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import { assertCode } from "../../../support/errors";
import { allAttempts, loseResponse } from "../../../support/faults/lost-response";
import { assertSucceeded } from "../../../support/program-stack";

/** After a lost response, the retried write finds its own annotation although no RPC was sent. */
describe("a pending-operation annotation whose write response was lost (COSI proposal of 2020-07-08)", function () {
  this.timeout(120_000);
  let fixture: Fixture202007;

  before(async () => {
    fixture = await Fixture202007.start();
  });

  after(() => fixture.stop());

  beforeEach(() => {
    fixture.reset();
  });

  it("still fails a create that returns ALREADY_EXISTS [K07-136]", async () => {
    const { stack } = await fixture.stack();
    fixture.driver.reject("create", { code: status.ALREADY_EXISTS, message: "it is taken" });
    const assertLostAndRestore = loseResponse(fixture.api, /^PATCH \S+\/buckets\/\S+ .*create-sent":"/);
    const { stoppedAt, message } = await stack.up();
    assertLostAndRestore();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "BucketAlreadyExists", "it is taken");
    assertSucceeded(await stack.up());
    assertSucceeded(await stack.destroy());
  });

  it("stops the revoke if every response is lost, and is not trusted by the next run [K07-139]", async () => {
    const { stack } = await fixture.stack();
    assertSucceeded(await stack.up());
    fixture.driver.reject("revoke", { code: status.NOT_FOUND, message: "no secret of the administrator" });
    const markOfRevoke = /^PATCH \S+\/bucketaccesses\/\S+ .*revoke-sent":"true"/;
    const assertLostAndRestore = loseResponse(fixture.api, markOfRevoke, allAttempts);
    assertCode((await stack.destroy()).message, "KubernetesUnavailable", "500 InternalError");
    assertLostAndRestore();
    const { stoppedAt, message } = await stack.destroy();
    assert.equal(stoppedAt, "access");
    assertCode(message, "RevokeNotFound", "no secret of the administrator");
    assertSucceeded(await stack.destroy());
  });
});
