import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { Connection } from "../../../../provider/driver/connection";
import { DriverCallError } from "../../../../provider/driver/call/driver-call-error";
import { answers, alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import { FakeDriver, type Responder } from "../../../support/fake-driver";
import { quickSettings } from "../../../support/settings";
import { eventually } from "../../../support/stub-driver";
import { ctx } from "../../../support/run";

const v1alpha2 = "/sigs.k8s.io.cosi.v1alpha2.Identity/DriverGetInfo";
const preAlpha = "/cosi.v1alpha1.Identity/ProvisionerGetInfo";

describe("the driver identity call", () => {
  let driver: FakeDriver;

  afterEach(() => {
    driver.stop();
  });

  /** Returns the error of a call that must fail before any provisioner RPC. */
  const rejection = async (fake: FakeDriver, connectTimeoutSeconds = 5): Promise<DriverCallError> => {
    driver = await fake.start();
    const connection = new Connection(ctx.connections, {
      ...quickSettings(driver.endpoint),
      connectTimeoutSeconds,
    });
    const target = { bucket: "b1", subject: "bucket b1", driverName: "d" };
    const error: unknown = await connection.client.createBucket({ name: "b1", parameters: {} }, target).then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    await connection.close();
    assert.ok(error instanceof DriverCallError, String(error));
    assert.deepEqual(
      driver.calls.filter((call) => call.path.includes("Provisioner/")),
      [],
    );
    return error;
  };

  describe("that is UNIMPLEMENTED", () => {
    /** A driver that records all calls and returns grpc-go's error for the identity call. */
    const without = (words: string): FakeDriver =>
      alwaysOkDriver().on(paths.getInfo, () => ({ code: status.UNIMPLEMENTED, message: words }));
    const noMethod = "unknown method DriverGetInfo for service cosi.v1alpha1.Identity";
    const noService = "unknown service cosi.v1alpha1.Identity";
    const is: Responder = () => answers.info();

    for (const [what, fake, text] of [
      [
        "names v1alpha2 where that is served",
        () => without(noService).on(v1alpha2, is),
        /it serves cosi\.v1alpha2.*contract to "cosi\.v1alpha2"/,
      ],
      [
        "names a pre-alpha driver where the identity has another call",
        () => without(noMethod).on(preAlpha, is),
        /pre-alpha .*ProvisionerGetInfo.*v0\.1\.0/,
      ],
      [
        "names another service where there is no identity",
        () => without(noService).on("/other.v1.Service/Method", is),
        /not a COSI driver.*Use a driver/,
      ],
      [
        "names both where the words do not tell",
        () => new FakeDriver().on("/other.v1.Service/Method", is),
        /another gRPC service, or .*pre-alpha/,
      ],
    ] as const) {
      it(`${what}, and calls no provisioner [GRPC-124]`, async () => {
        const error = await rejection(fake());
        assert.equal(error.code, status.UNIMPLEMENTED);
        assertCode(error.message, "WrongDriver", "cosi.v1alpha1", "no DriverGetInfo", text);
        assert.ok(!driver.paths().includes("ProvisionerGetInfo"));
      });
    }
  });

  it("has a deadline within the connect timeout [GRPC-050]", async () => {
    const fake = alwaysOkDriver().on(paths.getInfo, () => new Promise<never>(() => undefined));
    const began = Date.now();
    const error = await rejection(fake, 0.6);
    assert.ok(Date.now() - began < 5_000, "not the deadline of a call");
    await eventually("the call is cancelled", () => driver.calls[0]?.cancelled === true);
    assert.equal(error.code, status.DEADLINE_EXCEEDED);
    assert.match(
      error.message,
      /^\[DriverCallFailed\] Deadline exceeded.*the driver did not report its name.*\nDriverCreateBucket: DEADLINE_EXCEEDED /,
    );
  });
});
