import assert from "node:assert/strict";
import fc from "fast-check";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { answers, driverName, alwaysOkDriver, paths, s3Secrets } from "../../support/cosi-v1alpha1";
import { assertCode } from "../../support/errors";
import type { Answer, FakeDriver } from "../../support/fake-driver";
import { Lifecycle, printed, wire, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference, quickSettings } from "../../support/settings";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  driverProvider,
} from "../../support/providers";

type Rpc = keyof typeof paths;

/** A secret that no message may contain. */
const marker = "m4rk3d/s3cr3t+value";

const hex = (text: string): Buffer => Buffer.from(text, "hex");
/** String field 14, which no message defines. */
const extraField = hex("720178");
const garbage: Readonly<Record<string, Buffer>> = {
  "bytes that are no message": hex("ffffff"),
  "a field that ends too late": hex("0aff0161"),
  "a group that never ends": hex("0b"),
  "the field number 0": hex("0001"),
};

describe("a malformed response", () => {
  const bucket = new Lifecycle(bucketProvider);
  const access = new Lifecycle(accessProvider);
  const driver = new Lifecycle(driverProvider);
  const rejections: unknown[] = [];
  const noteRejection = (reason: unknown): void => {
    rejections.push(reason);
  };
  let fake: FakeDriver;
  let newlyCreated: Properties;
  let granted: Properties;

  const settings = () => ({ ...quickSettings(fake.endpoint), firstRetryDelayMilliseconds: 1 });
  const reference = () => driverReference(fake.endpoint, { firstRetryDelayMilliseconds: 1 });
  const bucketInputs = (): Properties => ({
    driver: reference(),
    logicalName: "b",
    deletionPolicy: "Delete",
  });
  const accessInputs = (): Properties => ({
    driver: reference(),
    logicalName: "a",
    bucketName: "b1",
    bucketId: "b1",
  });
  const steps: Readonly<Record<Rpc, () => Promise<Properties>>> = {
    getInfo: async () => (await driver.create({ ...settings(), logicalName: "d" })).outputs,
    create: async () => (await bucket.create(bucketInputs())).outputs,
    grant: async () => (await access.create(accessInputs())).outputs,
    delete: async () => (await bucket.delete(newlyCreated), {}),
    revoke: async () => (await access.delete(granted), {}),
  };

  /** The result of a step that gets this response. */
  const outcome = async (rpc: Rpc, response: Answer) => {
    beginRun();
    if (rpc === "getInfo") await closeConnections();
    const fine = fineAnswers()[rpc];
    fake.on(paths[rpc], () => response);
    let error: unknown;
    let outputs: Properties | undefined;
    const lines = await printed(async () => {
      try {
        outputs = await steps[rpc]();
      } catch (thrown) {
        error = thrown;
      }
    });
    fake.on(paths[rpc], () => fine);
    if (rpc === "getInfo") await closeConnections();
    return { error, outputs, lines };
  };
  /** Returns the error, which must be one of the package's own. */
  const failure = async (rpc: Rpc, response: Answer): Promise<Error> => {
    const { error } = await outcome(rpc, response);
    assert.ok(isOurs(error), `${rpc}: ${String(error)}`);
    return error;
  };

  before(async () => {
    process.on("unhandledRejection", noteRejection);
    beginRun();
    fake = await alwaysOkDriver().start();
    for (const rpc of ["create", "grant"] as const) fake.on(paths[rpc], () => fineAnswers()[rpc]);
    newlyCreated = (await bucket.create(bucketInputs())).outputs;
    granted = (await access.create(accessInputs())).outputs;
  });
  after(async () => {
    await closeConnections();
    fake.stop();
    process.off("unhandledRejection", noteRejection);
  });
  afterEach(async () => {
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(rejections.splice(0), []);
  });

  it("that is empty fails clearly only if an ID or name is required [OS1-062] [OS1-090]", async () => {
    const nothing = Buffer.alloc(0);
    assertCode((await failure("getInfo", nothing)).message, "InvalidDriverName", 'name ""');
    const created = await failure("create", nothing);
    assertCode(created.message, "InvalidCreateResponse", "no bucket_id", "may exist");
    const access = await failure("grant", nothing);
    assertCode(access.message, "UnusableCredentials", "without account_id", "Credentials may exist");
    for (const error of [created, access]) assert.ok(error instanceof FailedResourceError);
    for (const rpc of ["delete", "revoke"] as const) {
      assert.equal((await outcome(rpc, nothing)).error, undefined, rpc);
    }
  });

  it("has its unknown fields ignored [OS1-090]", async () => {
    for (const [rpc, fine] of Object.entries(fineAnswers())) {
      const response = Buffer.concat([bytes(fine), extraField]);
      const { error, outputs = {} } = await outcome(rpc as Rpc, response);
      assert.equal(error, undefined, rpc);
      if (rpc === "create") assert.equal(outputs["bucketId"], "b1");
      if (rpc === "grant") assert.equal(outputs["accessSecretKey"], marker);
    }
  });

  it("has its unknown enum values ignored [OS1-090]", async () => {
    // bucket_id "b1", s3 of region "r" with the signature version 77.
    const { outputs } = await outcome("create", hex("0a02623112070a050a0172104d"));
    assert.deepEqual(outputs?.["bucketInfo"], { protocol: "S3", region: "r", signatureVersion: null });
  });

  for (const [what, response] of Object.entries(garbage)) {
    it(`fails clearly on every RPC: ${what} [OS1-090]`, async () => {
      for (const rpc of Object.keys(paths) as Rpc[]) {
        const { message } = await failure(rpc, response);
        assertCode(
          message,
          "DriverCallFailed",
          "INTERNAL",
          "returned OK",
          /\d+ bytes cannot be decoded/,
          "violates the contract",
        );
      }
    });
  }

  it("with invalid UTF-8 in an ID or name fails clearly instead of altering the ID [OS1-090]", async () => {
    for (const rpc of ["getInfo", "create", "grant"] as const) {
      assertCode(
        (await failure(rpc, hex("0a02c328"))).message,
        "DriverCallFailed",
        "4 bytes",
        "cannot be decoded",
      );
    }
  });

  it("with arbitrary bytes succeeds or causes an expected error that shows no secret [OS1-090]", async function () {
    this.timeout(120_000);
    const wellFormed = Object.values(fineAnswers()).map(bytes);
    const cut = fc
      .tuple(fc.constantFrom(...wellFormed), fc.nat(100))
      .map(([whole, length]) => whole.subarray(0, Math.max(whole.length - length, 0)));
    const part = fc.oneof(
      fc.uint8Array({ maxLength: 40 }),
      cut,
      fc.constantFrom(...wellFormed),
      fc.constantFrom(...Object.values(garbage)),
    );
    const reply = fc.array(part, { maxLength: 3 }).map((parts) => Buffer.concat(parts));
    const rpc = fc.constantFrom(...(Object.keys(paths) as Rpc[]));
    await fc.assert(
      fc.property(rpc, reply, async (of, response) => {
        const { error, lines } = await outcome(of, response);
        assert.ok(error === undefined || isOurs(error), `${of}: ${String(error)}`);
        const shown = [String(error), ...lines].join("\n");
        assert.ok(!shown.includes(marker), shown);
        if (error instanceof FailedResourceError) wire(error.properties);
      }),
      { numRuns: 200 },
    );
  });
});

/** Valid responses that contain the marker secret. */
function fineAnswers(): Readonly<Record<Rpc, Answer>> {
  return {
    getInfo: answers.info(driverName),
    create: answers.created("b1"),
    grant: answers.granted("a1", { ...s3Secrets(), accessSecretKey: marker }),
    delete: answers.deleted(),
    revoke: answers.revoked(),
  };
}

function bytes(response: Answer): Uint8Array {
  return response instanceof Uint8Array ? response : assert.fail("a status");
}

/** True for a user-facing error, as opposed to a bug. */
function isOurs(error: unknown): error is Error {
  return error instanceof Error && /^\[[A-Z]\w+\] /.test(error.message) && error.message.length > 20;
}
