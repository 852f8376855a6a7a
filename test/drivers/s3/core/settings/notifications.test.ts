import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { S3Client } from "@aws-sdk/client-s3";
import type { Backend } from "../../../../../drivers/s3/core/backend";
import { fromWireSettings } from "../../../../../drivers/s3/core/settings/accessors";
import { notifications } from "../../../../../drivers/s3/core/settings/notifications";
import {
  decodeAmazonFilter,
  encodeAmazonFilter,
} from "../../../../../provider/contracts/extension/amazon-filter";
import { toWire } from "../../../../../provider/contracts/extension/convert";
import { notifiesMore } from "../../../../../provider/contracts/extension/setting-table";

describe("a write of notifications, with a fake response of Amazon S3", () => {
  it("keeps the delivery to EventBridge, and the ID of an unchanged notification", async () => {
    const [target, event] = ["arn:aws:sqs:eu-west-1:123456789012:uploads", "s3:ObjectCreated:*"];
    const filter =
      "<Filter><S3Key><FilterRule><Name>Prefix</Name><Value>in/</Value></FilterRule></S3Key></Filter>";
    const queue = `<QueueConfiguration><Id>theirs</Id><Queue>${target}</Queue><Event>${event}</Event>${filter}</QueueConfiguration>`;
    const stored = `<NotificationConfiguration>${queue}<EventBridgeConfiguration/></NotificationConfiguration>`;
    let written = "";
    const handle = ({ method, body }: { method: string; body: string }) => {
      if (method === "PUT") written = body;
      const reply = Readable.from([Buffer.from(method === "GET" ? stored : "")]);
      return Promise.resolve({ response: { statusCode: 200, headers: {}, body: reply } });
    };
    const credentials = { accessKeyId: "id", secretAccessKey: "secret" };
    const s3 = new S3Client({ region: "eu-west-1", credentials, requestHandler: { handle } });

    const wanted = ["in/", "out/"].map((prefix) => ({ target, events: [event], prefix }));
    const settings = fromWireSettings(toWire({ notifications: wanted }, "photos"));
    await notifications.write({ s3, Bucket: "photos", backend: {} as Backend }, settings);
    assert.match(written, /<Id>theirs<.*in\/.*<Id>cosi-.*out\/.*<EventBridgeConfiguration/);
  });
});

describe("a notification filter on Amazon S3", () => {
  for (const [plain, encoded] of [
    ["in/a-b_c.png", "in/a-b_c.png"],
    ["a+b c~/", "a%2Bb+c%7E/"],
    ["für/", "f%C3%BCr/"],
    ["100%/", "100%25/"],
    ["50%ab", "50%25ab"],
  ] as const) {
    it(`is ${encoded} for ${plain}, in whichever form it is declared`, () => {
      assert.deepEqual([plain, encoded].map(encodeAmazonFilter), [encoded, encoded]);
      assert.deepEqual([plain, encoded].map(decodeAmazonFilter), [plain, plain]);
    });
  }

  it("selects the same objects in both forms, unlike on Ceph", () => {
    const differs = (target: string) =>
      notifiesMore([{ target, prefix: "a+b/" }], [{ target, prefix: "a b/" }]);
    assert.equal(differs("arn:aws:sns:eu-west-1:123456789012:uploads"), false);
    assert.equal(differs("arn:aws:sns:default::uploads"), true);
  });
});
