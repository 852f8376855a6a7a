import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { reportText } from "../../../cli/conformance/report-text";
import {
  DriverCreateBucketRequest,
  DriverCreateBucketResponse,
  DriverGrantBucketAccessRequest,
} from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { paths } from "../../support/cosi-v1alpha1";
import { Rejection } from "./support/memory-driver";
import { idsWith, line, TestedDriver } from "./support/tested-driver";

describe("the causes in a conformance report [GRPC-129]", function () {
  this.timeout(120_000);
  let tested: TestedDriver;

  afterEach(() => tested.stop());

  it("starts with the lifecycle, and does not cite the specification for a recommendation", async () => {
    tested = await TestedDriver.start(["grants on missing buckets"]);
    const text = reportText(await tested.run());
    assert.deepEqual(text.split("\n").slice(2, 5), [
      "Lifecycle:    works (create, grant, revoke, delete)",
      "Credentials:  not tested (see --check-credentials)",
      "Options:      none found to be necessary",
    ]);
    assert.match(text, /WARNING \(1\)\n {2}GRPC-077 {2}ADVICE[^]*source +pulumi-cosi recommendation\n/);
    assert.doesNotMatch(text, /COSI specification/);
  });

  for (const [verb, id] of [
    ["delete", "GRPC-023"],
    ["revoke", "GRPC-026"],
  ] as const) {
    it(`reports a failing ${verb} once and creates nothing more [GRPC-130]`, async () => {
      tested = await TestedDriver.start([], (path) =>
        path === paths[verb] ? new Rejection(status.INTERNAL, "the backend is read-only") : undefined,
      );
      const report = await tested.run();
      assert.deepEqual(idsWith(report, "fail"), [id]);
      assert.equal(report.summary.lifecycle[verb], "fails");
      assert.equal(report.leftovers.length, 1);
      assert.match(line(report, "GRPC-019").reason ?? "", /^not run: .* no more resources are created/);
    });
  }

  for (const message of ["failed to get bucket", 'buckets.objectstorage.k8s.io "b" not found']) {
    it(`gives no verdict on a driver that needs a Bucket object: ${message}`, async () => {
      tested = await TestedDriver.start([], (path) =>
        path === paths.delete || path === paths.revoke ? new Rejection(status.INTERNAL, message) : undefined,
      );
      const report = await tested.run();
      assert.deepEqual([idsWith(report, "fail"), report.compliant, report.leftovers.length], [[], false, 2]);
      assert.match(reportText(report), /\nNo verdict: DriverRevokeBucketAccess .* Kubernetes Bucket object/);
    });
  }

  it("labels a partly verified requirement, and revokes the accounts of accepted oversized grants [GRPC-130]", async () => {
    tested = await TestedDriver.start(["over-limit maps", "NOT_FOUND on a revoke without its bucket"]);
    const report = await tested.run();
    assert.ok(idsWith(report, "fail").includes("GRPC-043"));
    assert.deepEqual([report.leftovers, tested.driver.state.accounts.size], [[], 0]);
    const blocks = reportText(report).split("\n\n");
    const block = (heading: string) =>
      blocks.find((text) => text.startsWith(heading)) ?? assert.fail(heading);
    assert.match(
      block("PARTIAL"),
      /GRPC-077 .*\n +delete of a bucket with objects: needs --check-credentials/,
    );
    assert.doesNotMatch(block("PASS"), /\n {12}/);
  });

  it("stops creating buckets when deletes begin to fail during the run [GRPC-130]", async () => {
    tested = await TestedDriver.start();
    const onCheck = (): void => {
      tested.driver.faults = new Set(["failed delete"]);
    };
    const report = await tested.run({}, { onCheck });
    assert.equal(report.leftovers.length, 5);
    assert.equal(report.compliant, false);
  });

  it("reports a crash once, and later checks as not run", async () => {
    let grants = 0;
    tested = await TestedDriver.start([], (path) => {
      if (path !== paths.grant || ++grants < 3) return undefined;
      tested.crash();
      return "silence";
    });
    const report = await tested.run();
    assert.deepEqual(idsWith(report, "fail"), ["GRPC-058"]);
    assert.equal(line(report, "GRPC-058").problems.length, 1);
    for (const id of ["GRPC-007", "GRPC-019"]) {
      assert.equal(line(report, id).reason, "not run: the driver crashed or stopped listening");
    }
  });

  it("does not report an echoed overlong name as an oversized response", async () => {
    tested = await TestedDriver.start([], (path, body) => {
      const name = path === paths.create ? DriverCreateBucketRequest.decode(body).name : "";
      if (name.length <= 128) return undefined;
      return DriverCreateBucketResponse.encode({ bucketId: name, bucketInfo: undefined }).finish();
    });
    assert.deepEqual(idsWith(await tested.run(), "fail"), ["GRPC-043"]);
  });

  it("suggests maxConcurrentCalls for a driver that fails on parallel grants", async () => {
    const running = new Set<string>();
    let isChecked = false;
    tested = await TestedDriver.start([], (path, body) => {
      if (path !== paths.grant || !isChecked) return undefined;
      const { name } = DriverGrantBucketAccessRequest.decode(body);
      if (running.size > 0 && !running.has(name)) return new Rejection(status.INTERNAL, "write conflict");
      running.add(name);
      return sleep(200).then(() => void running.delete(name));
    });
    const report = await tested.run({}, { onCheck: (id) => void (isChecked = id === "GRPC-040") });
    assert.match(reportText(report), /^Options: +maxConcurrentCalls: 1 on the Driver/m);
    assert.equal(report.compliant, true);
  });
});
