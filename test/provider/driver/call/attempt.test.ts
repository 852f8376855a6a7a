import assert from "node:assert/strict";
import { attemptCall } from "../../../../provider/driver/call/attempt";
import { Channel } from "../../../../provider/driver/connect/channel";
import { parseEndpoint } from "../../../../provider/driver/connect/endpoint";
import { DriverGrantBucketAccessRequest } from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, paths, secretKey } from "../../../support/cosi-v1alpha1";
import { FakeDriver } from "../../../support/fake-driver";
import { ctx } from "../../../support/run";

describe("a call attempt", () => {
  let driver: FakeDriver;
  let channel: Channel;

  beforeEach(async () => {
    driver = await new FakeDriver()
      .on(paths.grant, () =>
        answers.granted("account-7", {
          accessKeyID: "account-7",
          accessSecretKey: secretKey,
          bucketName: "photos-in-eu",
          bucketId: "the-id-of-it",
          region: "eu-central-1",
          endpoint: "https://store.example.com",
        }),
      )
      .start();
    channel = new Channel({ endpoint: parseEndpoint(driver.endpoint) });
  });

  afterEach(() => {
    channel.close();
    driver.stop();
  });

  const grant = (replyType: string) =>
    attemptCall(
      ctx.log,
      {
        channel,
        endpoint: parseEndpoint(driver.endpoint),
        contract: "cosi.v1alpha1",
        attempt: 1,
        timeoutMilliseconds: 5_000,
      },
      {
        verb: "grant",
        path: paths.grant,
        requestType: "cosi.v1alpha1.DriverGrantBucketAccessRequest",
        replyType,
        encode: () => Buffer.alloc(0),
        decode: (bytes) => bytes.length,
      },
      DriverGrantBucketAccessRequest.encode(
        DriverGrantBucketAccessRequest.fromPartial({ bucketId: "the-id-of-it", name: "photos-rw" }),
      ).finish(),
    );

  it("registers response credentials for masking, but not addresses or names", async () => {
    await grant("cosi.v1alpha1.DriverGrantBucketAccessResponse");
    const plain = "account-7 photos-in-eu the-id-of-it eu-central-1 https://store.example.com";
    assert.equal(ctx.log.secrets.apply(`${plain} ${secretKey}`), `${plain} [secret]`);
  });

  it("sends nothing and does not blame the driver if the descriptors lack the message", async () => {
    await assert.rejects(grant("cosi.v1alpha1.Nothing"), /no message cosi\.v1alpha1\.Nothing/);
    assert.deepEqual(driver.calls, []);
  });
});
