import assert from "node:assert/strict";
import type { ObjectBucketClaimArgs } from "../../../components/objectbucket/claim-args";
import { ObjectBucketClaim } from "../../../components/objectbucket/object-bucket-claim";
import { StorageClass } from "../../../components/objectbucket/storage-class";
import { errorWith } from "../../support/errors";
import { dynamic, makeDriver, run, type Run } from "./mocks";

type DriverArgs = Parameters<typeof makeDriver>[0];

/** A claim whose class is declared in the program. */
function claimProgram(args: Partial<ObjectBucketClaimArgs>, driver: DriverArgs = {}): Promise<Run> {
  return run(() => {
    new ObjectBucketClaim("photos", {
      namespace: "shop",
      storageClass: new StorageClass("gold", { driver: makeDriver(driver) }),
      generateBucketName: "photos",
      ...args,
    });
  });
}

describe("option validation of an ObjectBucketClaim", () => {
  const driver202002: DriverArgs = { contract: "cosi-2020-02", driverName: "store.example.com" };

  it("rejects rotation with adoption, which leaves the account unchanged", async () => {
    await assert.rejects(
      claimProgram({ adopt: true, rotation: { trigger: 1 } }),
      /\[InvalidArgument\] .*rotation .*adopt/,
    );
  });

  it("rejects configChange with adoption, which neither calls the driver nor replaces the claim", async () => {
    for (const configChange of ["replace", "resend"] as const) {
      await assert.rejects(
        claimProgram({ adopt: true, configChange }),
        /\[InvalidArgument\] .*configChange .*adopt/,
      );
    }
  });

  it("rejects resend if the driver's repeated create revokes active keys [OBC-076]", async () => {
    await assert.rejects(
      claimProgram({ configChange: "resend" }, driver202002),
      /\[InvalidArgument\] .*configChange is "resend".*keys.* "replace"/,
    );
  });

  it("makes the bucket reject parameter changes unless configChange is resend [OBC-076]", async () => {
    for (const [configChange, expected] of [
      ["resend", "resend"],
      ["replace", "refuse"],
      [undefined, "refuse"],
    ] as const) {
      const created = await claimProgram(configChange === undefined ? {} : { configChange });
      assert.equal(dynamic(created, "Bucket").inputs["parametersChange"], expected);
    }
  });

  it("accepts rotation or adoption alone", async () => {
    const rotated = await claimProgram({ rotation: { trigger: 1 } });
    assert.equal(dynamic(rotated, "Claim").inputs["adopt"], false);
    const adopted = await claimProgram({ adopt: true });
    assert.equal(dynamic(adopted, "Claim").inputs["adopt"], true);
  });
});

describe("reclaimPolicy of an ObjectBucketClaim", () => {
  it("must be Retain or Delete", async () => {
    await assert.rejects(
      claimProgram({ reclaimPolicy: "retain" }),
      /reclaimPolicy is "retain"\. Use "Retain" or "Delete"/,
    );
  });

  it("cannot be Delete for an adopted claim", async () => {
    await assert.rejects(
      claimProgram({ adopt: true, reclaimPolicy: "Delete" }),
      errorWith("InvalidArgument", 'reclaimPolicy is "Delete"', "existing bucket"),
    );
  });
});
