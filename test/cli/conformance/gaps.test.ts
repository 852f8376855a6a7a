import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { DriverGrantBucketAccessResponse } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { reportText } from "../../../cli/conformance/report-text";
import { paths } from "../../support/cosi-v1alpha1";
import { Rejection } from "./support/memory-driver";
import type { Interceptor } from "./support/serve";
import { idsWith, line, TestedDriver } from "./support/tested-driver";
import { useFakeClock } from "../../support/fake-clock";

/** A port without a listener. */
const nowhere = "http://127.0.0.1:9";

describe("unverified behaviour in a conformance run", function () {
  this.timeout(120_000);
  let tested: TestedDriver | undefined;

  const start = async (intercept?: Interceptor): Promise<TestedDriver> => {
    tested = await TestedDriver.start([], intercept);
    return tested;
  };

  afterEach(() => tested?.stop());

  it("prevents a verdict if a MUST could not be fully checked, and is named [GRPC-129]", async () => {
    useFakeClock();
    let revokes = 0;
    const driver = await start((path) =>
      path === paths.revoke && ++revokes > 3 && revokes < 12
        ? new Rejection(status.UNAVAILABLE, "no backend")
        : undefined,
    );
    const report = await driver.run({ timeoutSeconds: 0.5 });
    assert.deepEqual(idsWith(report, "fail"), []);
    assert.equal(report.compliant, false);
    assert.match(report.incomplete ?? "", /^GRPC-\d{3} is incomplete: DriverRevoke.*UNAVAILABLE \(14\)/);
    assert.match(reportText(report), /\nNo verdict: GRPC-\d{3} is incomplete: /);
  });

  it("prevents a verdict if the requested credential check could not run [GRPC-129]", async () => {
    const driver = await start();
    Object.defineProperty(driver.store, "endpoint", { value: nowhere });
    const report = await driver.run({ checkCredentials: true });
    assert.deepEqual(idsWith(report, "fail"), []);
    assert.equal(report.compliant, false);
    assert.match(
      report.incomplete ?? "",
      /^the granted credentials could not be tested with --check-credentials: the store did not answer/,
    );
    for (const id of ["GRPC-018", "GRPC-024", "GRPC-025", "GRPC-026"]) {
      assert.match(line(report, id).reason ?? "", /not verified, because the store did not answer/, id);
    }
    const { reason } = line(report, "GRPC-077");
    assert.match(reason ?? "", /^delete of a bucket with objects: the store did not answer/);
  });

  it("prevents a verdict if the granted keys allow no testable operation [GRPC-129]", async () => {
    const driver = await start();
    const run = driver.run({ checkCredentials: true, timeoutSeconds: 1 });
    driver.driver.onChange = () => {
      driver.store.keys.clear();
    };
    const report = await run;
    assert.equal(report.compliant, false);
    assert.match(report.incomplete ?? "", /may neither list bucket \S+ nor read or put objects/);
  });

  it("is noted in the access results of every contract [GRPC-129]", async () => {
    const report = await (await start()).run();
    for (const [id, what] of [
      ["GRPC-018", "whether only the last credential works"],
      ["GRPC-024", "whether a revoke affects other accounts"],
      ["GRPC-025", "whether exactly one credential works"],
      ["GRPC-026", "whether the credential of a revoked access is rejected"],
      ["GRPC-040", "whether concurrent identical grants leave one working credential"],
    ] as const) {
      assert.equal(line(report, id).status, "pass");
      const seen = "not verified without --check-credentials";
      assert.equal(line(report, id).reason, `${what}: ${seen}`);
    }
    assert.equal(report.compliant, true);
  });

  it("is noted in the delete result if the granted key cannot put objects [GRPC-129]", async () => {
    const driver = await start();
    driver.store.isReadOnly = true;
    const report = await driver.run({ checkCredentials: true });
    assert.deepEqual(idsWith(report, "fail"), []);
    const { reason } = line(report, "GRPC-077");
    assert.equal(
      reason,
      "delete of a bucket with objects: the granted key may not put an object into its bucket",
    );
  });
});

describe("a response that violates the contract", function () {
  this.timeout(120_000);

  it("fails GRPC-003 if it cannot be decoded, and does not count as a rejection [GRPC-129]", async () => {
    const tested = await TestedDriver.start([], (path) =>
      path === paths.create ? Uint8Array.of(0xff, 0xff, 0xff) : undefined,
    );
    try {
      const report = await tested.run();
      assert.deepEqual(idsWith(report, "fail"), ["GRPC-003"]);
      assert.match(line(report, "GRPC-003").problems[0]?.answered ?? "", /3 bytes that are not a valid /);
      assert.equal(report.compliant, false);
    } finally {
      await tested.stop();
    }
  });

  it("fails GRPC-003 if a string is not valid UTF-8 [GRPC-129]", async () => {
    const tested: TestedDriver = await TestedDriver.start([], (path, body) => {
      if (path !== paths.grant) return undefined;
      const bytes = Buffer.from(tested.driver.answer(path, body));
      const { credentials } = DriverGrantBucketAccessResponse.decode(bytes);
      const secret = credentials.get("s3")?.secrets.get("accessSecretKey") ?? "";
      bytes.set([0xff, 0xfe], bytes.indexOf(secret));
      return bytes;
    });
    try {
      const report = await tested.run();
      assert.deepEqual(idsWith(report, "fail"), ["GRPC-003"]);
      assert.match(line(report, "GRPC-003").problems[0]?.wanted ?? "", /^strings in UTF-8: a strict caller/);
    } finally {
      await tested.stop();
    }
  });
});
