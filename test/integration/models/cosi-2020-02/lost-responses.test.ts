import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { readContent } from "../../../../provider/models/cosi-2020-02/records";
import { assertCode } from "../../../support/errors";
import type { Rejection } from "../../../support/faults/api-proxy";
import { allAttempts, loseResponse } from "../../../support/faults/lost-response";
import { Fixture202002 } from "../../../support/models/cosi-2020-02/fixture";
import { assertSucceeded } from "../../../support/program-stack";

/** After a lost response, the retried write finds its own annotation although no RPC was sent. */
describe("a pending-operation annotation whose write response was lost (COSI proposal of 2020-02-27)", function () {
  this.timeout(120_000);
  let fixture: Fixture202002;

  before(async () => {
    fixture = await Fixture202002.start();
  });

  after(() => fixture.stop());

  beforeEach(() => {
    fixture.reset();
  });

  it("does not count as an earlier create when the driver returns ALREADY_EXISTS [K02-111]", async () => {
    const { stack } = await fixture.stack("greenfield");
    fixture.driver.reject("create", { code: status.ALREADY_EXISTS, message: "it is taken" });
    const assertLostAndRestore = loseResponse(
      fixture.api,
      /^PATCH \S+\/bucketcontents\/\S+ .*create-sent":"/,
    );
    const { stoppedAt, message } = await stack.up();
    assertLostAndRestore();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "BucketAlreadyExists", "cannot be adopted");
    assert.ok(!stack.state().has("bucket"), "nothing was made");
    assertSucceeded(await stack.destroy());
  });

  it("stops the revoke if every response is lost, and is not trusted by the next run [K02-110]", async () => {
    const { stack } = await fixture.stack("brownfield");
    assertSucceeded(await stack.up());
    fixture.driver.reject("revoke", { code: status.NOT_FOUND, message: "no secret of the administrator" });
    const markOfEnd = /^PATCH \S+\/bucketcontents\/\S+ .*end-sent":"true"/;
    const assertLostAndRestore = loseResponse(fixture.api, markOfEnd, allAttempts);
    assertCode((await stack.destroy()).message, "KubernetesUnavailable", "500 InternalError");
    assertLostAndRestore();
    const { stoppedAt, message } = await stack.destroy();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "RevokeNotFound", /no secret.*\n\w+: NOT_FOUND/);
    assertSucceeded(await stack.destroy());
  });

  it("is the last write before the call, so an earlier rejection leaves no annotation", async () => {
    const photos = await fixture.stack("brownfield");
    // Without a BucketBinding, the step that revokes is the first to write the condition.
    await photos.stack.up({ stepFault: { at: 1, file: "bucket-binding" } });
    const forbidden: Rejection = { code: 403, reason: "Forbidden", message: "not by this user" };
    fixture.api.at = ({ stage, path, body }) =>
      stage === "before" && path.endsWith("/status") && body.includes('"Deleting"') ? forbidden : undefined;
    const { stoppedAt, message } = await photos.stack.destroy();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "KubernetesRejected", "403 Forbidden");
    fixture.api.at = () => undefined;
    const { content } = await fixture.objects(photos);
    assert.equal(content && readContent(content).deleteSent, false);
    assertSucceeded(await photos.stack.destroy());
  });
});
