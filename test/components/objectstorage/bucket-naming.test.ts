import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../index";
import { errorWith } from "../../support/errors";
import { only, run } from "./mocks";

type Args = Partial<cosi.objectstorage.BucketClaimArgs>;

const claim = (args: Args) =>
  run(() => {
    const source = args.mode === undefined ? { driver: new cosi.Driver("store", {}) } : {};
    const named = args.existingBucketName === undefined ? { bucketClassName: "gold" } : {};
    new cosi.objectstorage.BucketClaim("photos", {
      namespace: "shop",
      protocols: ["S3"],
      ...source,
      ...named,
      ...args,
    });
  });

describe("the name of a claim's bucket", () => {
  it("adds no resource or input unless it is chosen", async () => {
    const registered = await claim({});
    assert.equal(only(registered, "NameGuard").name, "photos");
    assert.deepEqual(
      Object.keys(only(registered, "ClaimBinding").inputs).filter((key) => /bucketName/i.test(key)),
      ["bucketNameFormat"],
    );
  });

  it("is checked by its own guard, which warns about a secret name", async () => {
    const registered = await claim({ bucketName: pulumi.secret("shop-photos") });
    const guard = registered.find(({ name }) => name === "photos/bucket");
    assert.match(JSON.stringify(guard?.inputs), /"shop-photos".*/);
    assert.match(JSON.stringify(guard?.inputs["warnings"]), /bucketName is secret/);
  });

  for (const [args, code, text] of [
    [{ bucketName: "Photos" }, "InvalidArgument", /bucketName is "Photos".*lower-case/],
    [{ bucketName: "ab" }, "InvalidArgument", /bucketName is "ab".*3 to 63/],
    [{ bucketName: "a.-b" }, "InvalidArgument", /bucketName is "a\.-b".*DNS subdomain/],
    [{ bucketNamePrefix: "p".repeat(27) }, "InvalidArgument", /bucketNamePrefix.*1 to 26 characters/],
    [{ bucketName: "photos", bucketNamePrefix: "p" }, "InvalidArgument", /cannot be combined/],
    [{ bucketName: "photos", existingBucketName: "old" }, "InvalidArgument", /with existingBucketName/],
    [
      { bucketName: "photos", mode: "controller" },
      "UnsupportedInMode",
      /bucketName cannot be used in controller/,
    ],
    [{ bucketNamePrefix: "p", mode: "controller" }, "UnsupportedInMode", /bucketNamePrefix cannot be used/],
  ] as const) {
    it(`is rejected for ${JSON.stringify(args)}`, async () => {
      await assert.rejects(claim(args), errorWith(code, text));
    });
  }
});
