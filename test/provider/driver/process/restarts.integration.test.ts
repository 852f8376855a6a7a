import assert from "node:assert/strict";
import { assertCode } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { driverReference } from "../../../support/settings";
import { eventually, isAlive, StubDriver } from "../../../support/stub-driver";
import { closeConnections } from "../../../support/run";
import { bucketProvider } from "../../../support/providers";

describe("a started driver that dies in mid-run", () => {
  const bucket = new Lifecycle(bucketProvider);
  let stub: StubDriver;

  beforeEach(() => {
    stub = new StubDriver();
  });

  afterEach(async () => {
    delete process.env["STUB_SAY"];
    await closeConnections();
    stub.dispose();
  });

  const inputs = (environment: Record<string, string>, logicalName = "photos"): Properties => {
    const reference = driverReference("unused", {
      command: stub.command,
      environment: stub.environment(environment),
      driverName: StubDriver.driverName,
      connectTimeoutSeconds: 25,
      retryBudgetSeconds: 50,
    });
    Reflect.deleteProperty(reference, "endpoint");
    return { driver: reference, logicalName };
  };
  /** Bodies of the received creates, in hex. */
  const creates = (): string[] =>
    stub.calls().flatMap((call) => {
      const [path, body = ""] = call.split(" ");
      return path?.endsWith("/DriverCreateBucket") === true ? [body] : [];
    });

  it("is started again, and its call repeated with the same name [GRPC-110]", async () => {
    const { outputs } = await bucket.create(inputs({ STUB_DIES: "1" }));
    assert.equal(stub.starts().length, 2);
    assert.equal(outputs["bucketId"], String(stub.starts()[1]?.pid));
    assert.equal(creates().length, 2);
    assert.equal(new Set(creates()).size, 1);
    const identified = stub.calls().filter((call) => call.includes("/DriverGetInfo"));
    assert.equal(identified.length, 2, "each start is asked for its name");
  });

  it("runs as a single process after the restart and stops with the run", async () => {
    await bucket.create(inputs({ STUB_DIES: "1" }));
    const [first, second] = stub.starts();
    assert.ok(first !== undefined && second !== undefined);
    await eventually("the first supervisor ends", () => !isAlive(first.parent));
    await bucket.create(inputs({ STUB_DIES: "1" }, "other"));
    assert.equal(stub.starts().length, 2);
    await closeConnections();
    assert.ok(!isAlive(second.pid));
  });

  it("serves all calls that were in flight after one restart [GRPC-110]", async () => {
    const created = await Promise.all(
      Array.from({ length: 8 }, (_, n) => bucket.create(inputs({ STUB_DIES: "1" }, `photos-${n}`))),
    );
    assert.equal(stub.starts().length, 2);
    for (const { outputs } of created) assert.equal(outputs["bucketId"], String(stub.starts()[1]?.pid));
  });

  it("repeatedly is abandoned after five restarts, with its last output in the error [GRPC-110]", async () => {
    // Inherited, because values in the environment input are always masked.
    process.env["STUB_SAY"] = "panic: out of range";
    for (let create = 1; create <= 2; create += 1) {
      await assert.rejects(bucket.create(inputs({ STUB_DIES: "1000" })), (error: unknown) => {
        assertCode(error, "DriverStartFailed", "6 times", /panic: out of range .*exit status 70/);
        return true;
      });
      assert.equal(stub.starts().length, 6);
    }
    assert.equal(new Set(creates()).size, 1);
  });
});
