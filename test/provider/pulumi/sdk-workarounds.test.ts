import assert from "node:assert/strict";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { errorForHost } from "../../../provider/pulumi/sdk-workarounds";
import { CosiError } from "../../../provider/util/errors";
import { SecretMask } from "../../../provider/util/secrets/secret-mask";

describe("errors in the provider host", () => {
  const secrets = new SecretMask();
  secrets.remember("hunter2-key");

  it("[GRPC-062] shows an expected error once, and does not change a shared error object", () => {
    const { message } = new CosiError("KubernetesUnavailable", "No response.");
    const shared = Object.freeze(new FailedResourceError(message, "id", { name: "photos" }));
    const error = errorForHost(shared, secrets);
    assert.ok(error instanceof FailedResourceError);
    assert.deepEqual(
      [error.message, error.reasons, error.properties],
      [message, [message], shared.properties],
    );
    assert.doesNotMatch(`${String(error)}: ${error.stack ?? ""}`, /No response|\n/);
    assert.match(shared.stack ?? "", /sdk-workarounds\.test/);
  });

  it("keeps the stack of an unexpected error and masks its secrets", () => {
    const bug = new TypeError("cannot parse hunter2-key");
    for (const thrown of [bug, new FailedResourceError(bug.message, "id", {}, { cause: bug })]) {
      const error = errorForHost(thrown, secrets);
      assert.equal(error.message, "cannot parse [secret]");
      assert.match(error.stack ?? "", /^TypeError: cannot parse \[secret\]\n.*sdk-workarounds\.test/);
      if (error instanceof FailedResourceError) assert.deepEqual(error.reasons, [error.message]);
    }
  });
});
