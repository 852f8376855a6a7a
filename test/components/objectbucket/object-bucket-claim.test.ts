import assert from "node:assert/strict";
import type { ObjectBucketClaimArgs } from "../../../components/objectbucket/claim-args";
import { ObjectBucketClaim } from "../../../components/objectbucket/object-bucket-claim";
import { StorageClass } from "../../../components/objectbucket/storage-class";
import { secretOutput } from "../../../provider/util/values";
import type { Answer } from "../objectstorage/mocks";
import { errorWith } from "../../support/errors";
import { dynamic, makeDriver, run, untyped, type Run } from "./mocks";

/** Declares a claim with argument overrides. */
function claimProgram(
  args: Partial<ObjectBucketClaimArgs> = {},
  driver: Parameters<typeof makeDriver>[0] = {},
  isOfProgram = true,
  answer?: Answer,
): Promise<Run> {
  const program = (): void => {
    const store = makeDriver(driver);
    const ofProgram = isOfProgram ? { storageClass: new StorageClass("gold", { driver: store }) } : {};
    new ObjectBucketClaim("photos", {
      namespace: "shop",
      generateBucketName: "photos",
      ...ofProgram,
      ...args,
    });
  };
  return run(program, answer === undefined ? {} : { answer });
}

describe("arguments of an ObjectBucketClaim", () => {
  const wrong: [string, Partial<ObjectBucketClaimArgs>, RegExp][] = [
    ["an unknown mode [OBC-010]", { mode: untyped("auto") }, /mode is "auto"/],
    ["no set of keys [OBC-041]", { keySets: [] }, /keySets is \[\]/],
    ["another set of keys [OBC-041]", { keySets: untyped(["azure"]) }, /keySets is \["azure"\]/],
    [
      "a further key that is defined [OBC-046]",
      { extraKeys: { configMap: { BUCKET_NAME: "region" } } },
      /extraKeys.configMap .*BUCKET_NAME/,
    ],
    [
      "a secret in the ConfigMap [OBC-046]",
      { extraKeys: { configMap: { KEY: "secretAccessKey" } } },
      /extraKeys.configMap .*secret/,
    ],
    [
      "a class twice [OBC-019]",
      { storageClassName: "other" },
      /storageClass and storageClassName .*both set/,
    ],
    [
      "adoption of a bucket without a name [OBC-064]",
      { onExistingBucket: "adopt" },
      /\[InvalidArgument\] .*onExistingBucket is "adopt".*bucketName/,
    ],
    ["no namespace [OBC-103]", { namespace: untyped(undefined) }, /namespace is missing/],
    ["a dialect that is none", { dialect: untyped("noobaa") }, /dialect is "noobaa".* "rook", "seed"/],
    [
      "a change that is none",
      { configChange: untyped("patch") },
      /configChange is "patch".* "replace", "resend"/,
    ],
  ];
  for (const [title, args, expected] of wrong) {
    it(`are rejected for ${title}`, async () => {
      await assert.rejects(claimProgram(args), errorWith("InvalidArgument", expected));
    });
  }

  it("require a class, and a driver for a class in the cluster [OBC-019]", async () => {
    await assert.rejects(
      claimProgram({}, {}, false),
      errorWith("InvalidArgument", "storageClass and storageClassName", "both missing"),
    );
  });

  it("require a driver for a class in the cluster", async () => {
    await assert.rejects(
      claimProgram({ storageClassName: "gold" }, {}, false),
      errorWith("InvalidArgument", "driver is missing", "storageClassName"),
    );
  });

  it("exclude rotation and adoption if the bucket is created with its account", async () => {
    const driver202002 = { contract: "cosi-2020-02" as const, driverName: "store.example.com" };
    await assert.rejects(
      claimProgram({ rotation: { trigger: 1 } }, driver202002),
      /\[InvalidArgument\] .*rotation .*contract/,
    );
  });
});

describe("resources of an ObjectBucketClaim", () => {
  it("are claim, bucket, account, Secret, ConfigMap and ObjectBucket [OBC-009]", async () => {
    const created = await claimProgram();
    for (const kind of ["Claim", "Bucket", "BucketAccess", "Secret", "ConfigMap", "ObjectBucketBinding"])
      assert.ok(dynamic(created, kind), kind);
  });

  it("pass bucketMirror to the bucket and the account only if it is set", async () => {
    for (const bucketMirror of [true, false, undefined]) {
      const result = await claimProgram(bucketMirror === undefined ? {} : { bucketMirror });
      for (const kind of ["Bucket", "BucketAccess"]) {
        const { objects } = dynamic(result, kind).inputs as { objects: { bucketMirror?: boolean } };
        assert.equal(objects.bucketMirror, bucketMirror, kind);
      }
    }
  });

  const signed = "https://store.example.com/c?sv=2024&sig=hunter2hunter2";
  /** Access outputs for a driver that returned this address. */
  const tellsSigned: Answer = ({ type, inputs }) =>
    type.endsWith(":BucketAccess")
      ? { id: "access", state: { ...(inputs as object), ...secretAddress(), accountId: "a" } }
      : undefined;
  const secretAddress = (): object => ({ endpoint: secretOutput(signed), accessKeyId: "A", region: null });

  it("reject a signed address from the driver without exposing it [OBC-050]", async () => {
    await assert.rejects(claimProgram({}, {}, true, tellsSigned), (error: Error) => {
      assert.match(error.message, /\[InvalidArgument\] .*endpoint .*query/);
      assert.ok(!error.message.includes("hunter2"), error.message);
      return true;
    });
  });

  it("contain the program's address in plain text, regardless of the driver's [OBC-051]", async () => {
    const created = await claimProgram({ endpoint: "https://s3.example.com" }, {}, true, tellsSigned);
    const { data } = dynamic(created, "ConfigMap").inputs as { data: Record<string, string> };
    assert.equal(data["BUCKET_HOST"], "s3.example.com");
    assert.ok(!JSON.stringify(dynamic(created, "ObjectBucketBinding").inputs).includes("hunter2"));
  });
});
