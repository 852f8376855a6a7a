import assert from "node:assert/strict";
import { answers, paths } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import { failedResource, Lifecycle } from "../../../support/lifecycle";
import { anomalousResponse } from "../../../support/drivers/responses/anomalous-responses";
import { okResponse, type RawResponse } from "../../../support/drivers/responses/raw-response";
import { RawDriver } from "../../../support/drivers/responses/raw-driver";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { bucketProvider } from "../../../support/providers";

const message = (response: ReturnType<typeof answers.created>): Uint8Array =>
  response instanceof Uint8Array ? response : assert.fail("a status");

describe("a create response broken at the transport level", () => {
  const bucket = new Lifecycle(bucketProvider);
  let creates: RawResponse[];
  let driver: RawDriver;

  const create = () =>
    bucket.create({
      driver: driverReference(driver.endpoint, { firstRetryDelayMilliseconds: 1 }),
      logicalName: "b",
      deletionPolicy: "Delete",
    });

  before(async () => {
    driver = await new RawDriver(({ path }) => {
      if (path === paths.getInfo) return okResponse(message(answers.info()));
      return creates.shift() ?? okResponse(message(answers.created("b1")));
    }).start();
  });
  beforeEach(beginRun);
  after(async () => {
    await closeConnections();
    await driver.stop();
  });

  for (const name of [
    "a message that calls itself compressed",
    "an unknown encoding",
    "a message that is not the gzip it says",
  ]) {
    it(`by ${name}, leaves the bucket in the state as failed [OS1-090]`, async () => {
      creates = Array.from({ length: 3 }, () => anomalousResponse(name)(message(answers.created("b1")), ""));
      const failed = await failedResource(create());
      assert.equal(failed.properties["bucketId"], null);
      assertCode(failed.message, "DriverCallFailed", "INTERNAL", "returned OK", "cannot be read");
    });
  }

  for (const code of [11, 12]) {
    it(`by a subsequent stream reset with ${code}, causes a retry [OS1-090]`, async () => {
      creates = [
        anomalousResponse(`a stream that is reset with ${code} behind the message`)(
          message(answers.created("b1")),
          "",
        ),
      ];
      assert.equal((await create()).outputs["bucketId"], "b1");
      assert.deepEqual(creates, []);
    });
  }
});
