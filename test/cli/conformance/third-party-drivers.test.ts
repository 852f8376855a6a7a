import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { CannotRunError, runConformance } from "../../../cli/conformance/run";
import { paths } from "../../support/cosi-v1alpha1";
import { Rejection } from "./support/memory-driver";
import { options } from "./support/options";
import { idsWith, TestedDriver } from "./support/tested-driver";
import { useFakeClock } from "../../support/fake-clock";

describe("a conformance run against a third-party driver", function () {
  this.timeout(120_000);
  let tested: TestedDriver | undefined;

  afterEach(() => tested?.stop());

  it("fails GRPC-001 if the driver implements nothing [GRPC-128]", async () => {
    tested = await TestedDriver.start([], () => new Rejection(status.UNIMPLEMENTED, "unknown method"));
    const report = await tested.run();
    assert.deepEqual(idsWith(report, "fail"), ["GRPC-001"]);
    assert.ok(idsWith(report, "warning").includes("GRPC-117"));
    assert.equal(report.driver, null);
    assert.equal(report.compliant, false);
  });

  it("fails GRPC-058 if the driver never responds [GRPC-128]", async () => {
    useFakeClock();
    tested = await TestedDriver.start([], () => "silence");
    const report = await tested.run({ timeoutSeconds: 0.3 });
    const line = report.lines.find(({ id }) => id === "GRPC-058");
    assert.equal(line?.status, "fail");
    assert.match(line.problems[0]?.answered ?? "", /no answer within 0\.3 s/);
    assert.equal(report.compliant, false);
  });

  it("terminates if the driver stops responding to deletes [GRPC-128] [GRPC-130]", async () => {
    useFakeClock();
    tested = await TestedDriver.start([], (path) => (path === paths.delete ? "silence" : undefined));
    const report = await tested.run({ timeoutSeconds: 0.3 });
    assert.ok(idsWith(report, "fail").includes("GRPC-058"));
    assert.equal(report.leftovers.length, tested.driver.state.buckets.size);
  });

  it("gives no verdict if the driver cannot create a bucket with the given parameters", async () => {
    tested = await TestedDriver.start();
    const report = await tested.run({ parameters: new Map([["nope", "1"]]) });
    assert.deepEqual(idsWith(report, "fail"), []);
    assert.equal(report.compliant, false);
    assert.match(
      report.incomplete ?? "",
      /^DriverCreateBucket .* INVALID_ARGUMENT \(3\): parameters: the key nope/,
    );
  });

  it("skips access checks with a warning if the driver grants no access [GRPC-128]", async () => {
    tested = await TestedDriver.start([], (path) =>
      path === paths.grant || path === paths.revoke
        ? new Rejection(status.UNIMPLEMENTED, "not offered")
        : undefined,
    );
    const report = await tested.run();
    assert.deepEqual(idsWith(report, "fail"), []);
    assert.deepEqual(idsWith(report, "warning"), ["GRPC-117"]);
    const skipped = report.lines.find(({ id }) => id === "GRPC-025");
    assert.match(skipped?.reason ?? "", /DriverGrantBucketAccess returned UNIMPLEMENTED \(12\)/);
    assert.equal(report.compliant, true);
  });

  it("fails to start if nothing is listening [GRPC-128]", async () => {
    const nowhere = options({ endpoint: "unix:///nonexistent/driver.sock", timeoutSeconds: 1 });
    await assert.rejects(runConformance(nowhere), (error) => {
      assert.ok(error instanceof CannotRunError);
      assert.match(error.message, /no connection was accepted at \/nonexistent\/driver\.sock within 1 s/);
      return true;
    });
  });
});
