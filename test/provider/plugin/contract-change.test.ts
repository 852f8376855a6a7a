import assert from "node:assert/strict";
import { kindOf } from "../../../provider/plugin/kinds";
import { check } from "../../../provider/plugin/resource-calls";
import { assertCode } from "../../support/errors";
import type { Properties } from "../../support/lifecycle";
import { beginRun, ctx } from "../../support/run";
import { unknown } from "./support/wire-values";

const driver = { contract: "cosi-2020-07", driverName: "ns/cosi.example.com", seed: "00ff" };
const newer = { ...driver, contract: "cosi.v1alpha1", driverName: "cosi.example.com" };
const bucket = (of: unknown): Properties => ({ name: "photos-1", bucketId: "photos-id", driver: of });
const database = { ...newer, contract: "database.v1alpha1" };
const deployment = { ...newer, contract: "deployment.v1alpha1" };

describe("changing a Driver's contract through the plugin", () => {
  beforeEach(beginRun);

  const failuresOf = async (type: string, olds: Properties, news: Properties): Promise<string[]> => {
    const urn = `urn:pulumi:dev::shop::cosi:index:${type}::one`;
    const kind = kindOf(`cosi:index:${type}`);
    // The state contains the result of the previous check.
    const { inputs } = await check(ctx, kind, urn, {}, olds);
    beginRun();
    const { failures } = await check(ctx, kind, urn, inputs, news);
    return failures.map(({ property, reason }) => `${property}${reason}`);
  };

  it("is rejected for an existing bucket and access [GRPC-015]", async () => {
    const messages = await failuresOf("Bucket", { driver }, { driver: newer });
    assertCode(
      messages.join(),
      "InvalidArgument",
      /driver .*contract cosi\.v1alpha1/,
      /bucket one-\w+ /,
      "created with",
    );
    const ofAccess = await failuresOf("BucketAccess", { bucket: bucket(driver) }, { bucket: bucket(newer) });
    assertCode(
      ofAccess.join(),
      "InvalidArgument",
      /access one-\w+ /,
      "created with cosi-2020-07",
      "second Driver",
    );
  });

  it("is accepted if the reference is unknown or the IDs are byte-identical", async () => {
    assert.deepEqual(await failuresOf("Bucket", { driver }, { driver: unknown }), []);
    assert.deepEqual(await failuresOf("BucketAccess", { bucket: bucket(driver) }, { bucket: unknown }), []);
    assert.deepEqual(await failuresOf("Deployment", { driver: database }, { driver: deployment }), []);
    assert.deepEqual(await failuresOf("Deployment", { driver: database }, { driver: unknown }), []);
  });
});
