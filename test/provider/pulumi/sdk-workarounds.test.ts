import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { errorForHost, fromProgram } from "../../../provider/pulumi/sdk-workarounds";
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

describe("the source position of a resource", () => {
  const hook = (): unknown => Reflect.get(Error, "prepareStackTrace");

  it("has only the program's frames with the installed SDK", () => {
    const script = `
      require("@pulumi/pulumi");
      require("@pulumi/pulumi/runtime/resource").registerResource = (...args) => console.log(JSON.stringify(args[10]));
      const program = '(function main(cosi) { new cosi.Driver("d", {}); })';
      require("vm").runInThisContext(program, "/project/index.js")(require("pulumi-cosi/core"));`;
    const output = execFileSync(process.execPath, ["-e", script], { encoding: "utf8" });
    assert.deepEqual(JSON.parse(output), [{ uri: "file:///project/index.js", line: 1, column: 24 }]);
  });

  it("leaves other stacks unchanged and removes its hook", () => {
    const before = hook();
    const depth = (): number | undefined => new Error("other").stack?.split("\n").length;
    const restore = fromProgram();
    const during = depth();
    restore();
    assert.equal(during, depth());
    assert.equal(hook(), before);
  });

  it("installs no hook for an unrecognized SDK", () => {
    const before = hook();
    const restore = fromProgram("class Resource { trace = Resource.stackTrace(3); }");
    const during = hook();
    restore();
    assert.equal(during, before);
  });
});
