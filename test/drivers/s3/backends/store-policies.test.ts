import assert from "node:assert/strict";
import { accessPolicy, type Statement } from "../../../../drivers/s3/backends/access-policy";
import { cephPolicy } from "../../../../drivers/s3/backends/ceph/policy";
import { minioPolicy } from "../../../../drivers/s3/backends/minio/policy";
import type { Permission } from "../../../../drivers/s3/core/backend";

const photos = (rights: Partial<Permission> = {}): Permission => ({
  bucket: "photos",
  mode: "rw",
  prefix: "",
  allowDelete: true,
  deletePrefixes: [],
  allowRetention: false,
  allowBucketListing: false,
  ...rights,
});

const matches = (patterns: string | readonly string[] | undefined, value: string) =>
  [patterns ?? []].flat().some((pattern) => new RegExp(`^${pattern.replaceAll("*", ".*")}$`).test(value));

/** The effects of the statements that apply to a request. A listing has a prefix and max-keys. */
function effects(policy: string, action: string, path: string, listed = ""): string[] {
  const arn = `arn:aws:s3:::${path}`;
  return (JSON.parse(policy) as { Statement: Statement[] }).Statement.filter(
    ({ Action, Resource, NotResource, Condition }) =>
      matches(Action, `s3:${action}`) &&
      (NotResource === undefined ? matches(Resource, arn) : !matches(NotResource, arn)) &&
      (Condition === undefined || matches(Condition["StringLike"]?.["s3:prefix"], listed)),
  ).map(({ Effect }) => Effect);
}

const allows = (...request: Parameters<typeof effects>) =>
  effects(...request).includes("Allow") && !effects(...request).includes("Deny");

const dialects = {
  IAM: (...permissions: Permission[]) => Promise.resolve(accessPolicy(permissions, "aws")),
  Ceph: (...permissions: Permission[]) => Promise.resolve(cephPolicy(permissions, [])),
  MinIO: (...permissions: Permission[]) => Promise.resolve(minioPolicy(permissions, [])),
};

for (const [name, policyOf] of Object.entries(dialects)) {
  describe(`the access policy for ${name}`, () => {
    const onObject = (policy: string, path: string) =>
      ["GetObject", "PutObject", "DeleteObject", "PutObjectRetention"].filter((action) =>
        allows(policy, action, path),
      );

    it("allows deletion only in the deletePrefixes below the prefix of each writable bucket", async () => {
      const rights = { prefix: "a/", allowDelete: false, deletePrefixes: ["locks/", "state-lock"] };
      const policy = await policyOf(
        photos(rights),
        photos({ ...rights, bucket: "logs" }),
        photos({ ...rights, bucket: "read", mode: "ro" }),
        photos({ ...rights, bucket: "kept", deletePrefixes: [] }),
      );
      const deletable = ["photos/a/locks/1", "photos/a/state-lock", "logs/a/locks/1"];
      const kept = [
        "photos/a/data",
        "photos/a/locks-2/1",
        "photos/a/state-lock-2",
        "photos/locks/1",
        "read/a/locks/1",
        "kept/a/locks/1",
      ];
      assert.deepEqual(
        [...deletable, ...kept].filter((path) => allows(policy, "DeleteObject", path)),
        deletable,
      );
      assert.equal(allows(policy, "DeleteObjectVersion", "photos/a/locks/1"), false);
    });

    for (const mode of ["rw", "wo"] as const) {
      it(`lets a ${mode} key with allowBucketListing list other objects, but not use them`, async () => {
        const policy = await policyOf(photos({ mode, prefix: "a/", allowBucketListing: true }));
        for (const action of ["ListBucket", "ListBucketVersions", "ListBucketMultipartUploads"])
          assert.deepEqual(
            [allows(policy, action, "photos"), allows(policy, action, "photos-2")],
            [true, false],
          );
        assert.deepEqual(onObject(policy, "photos/b/1"), []);
        assert.equal(allows(policy, "GetObject", "photos/a/1"), mode === "rw");
      });
    }

    for (const [rights, expected] of [
      [{}, ["GetObject", "PutObject", "DeleteObject"]],
      [{ mode: "ro" }, ["GetObject"]],
      [{ mode: "wo" }, ["PutObject", "DeleteObject"]],
      [{ allowDelete: false }, ["GetObject", "PutObject"]],
      [{ allowRetention: true }, ["GetObject", "PutObject", "DeleteObject", "PutObjectRetention"]],
    ] as const) {
      it(`allows only ${expected.join(", ")} for ${JSON.stringify(rights)}, and only in its bucket`, async () => {
        const policy = await policyOf(photos(rights));
        assert.deepEqual(onObject(policy, "photos/a"), expected);
        assert.deepEqual(onObject(policy, "photos-2/a"), []);
        assert.equal(allows(policy, "ListBucket", "photos"), photos(rights).mode !== "wo");
      });
    }

    it("limits objects and listings to the prefix", async () => {
      const policy = await policyOf(photos({ prefix: "a/" }));
      assert.deepEqual(onObject(policy, "photos/a/1"), ["GetObject", "PutObject", "DeleteObject"]);
      assert.deepEqual(onObject(policy, "photos/ab"), []);
      assert.deepEqual(
        ["a/", "a/b/", "", "b/"].filter((prefix) => allows(policy, "ListBucket", "photos", prefix)),
        ["a/", "a/b/"],
      );
      assert.ok(!allows(policy, "ListBucketMultipartUploads", "photos"));
    });

    it("keeps the rights of two buckets apart", async () => {
      const policy = await policyOf(photos({ prefix: "a/" }), photos({ bucket: "logs", mode: "ro" }));
      assert.deepEqual(onObject(policy, "logs/b"), ["GetObject"]);
      assert.deepEqual(onObject(policy, "photos/b"), []);
    });

    it("allows no key to change its bucket, delete a version or bypass retention", async () => {
      const policy = await policyOf(photos({ allowRetention: true }));
      const actions = [
        ...["PutBucketPolicy", "PutBucketAcl", "PutBucketTagging", "PutBucketVersioning", "DeleteBucket"],
        ...["PutLifecycleConfiguration", "DeleteObjectVersion", "BypassGovernanceRetention"],
      ];
      for (const path of ["photos", "photos/a"])
        assert.deepEqual(
          actions.filter((action) => allows(policy, action, path)),
          [],
        );
    });
  });
}

describe("the rights that a store grants unless they are denied", () => {
  it("are denied on Ceph to the owner of an object", async () => {
    const policy = await dialects.Ceph(photos({ mode: "wo", prefix: "a/" }));
    assert.deepEqual(effects(policy, "GetObject", "photos/a/1"), ["Deny"]);
    assert.deepEqual(effects(policy, "PutObjectAcl", "photos/a/1"), ["Deny"]);
    assert.deepEqual(effects(policy, "DeleteObject", "photos/b"), ["Deny"]);
  });

  it("are denied on MinIO for versions, further keys and a new secret", async () => {
    const policy = await dialects.MinIO(photos());
    assert.deepEqual(effects(policy, "DeleteObjectVersion", "photos/a"), ["Deny"]);
    assert.match(
      policy,
      /"Deny","Action":\["admin:CreateServiceAccount","admin:CreateUser","admin:ChangeMyPassword"\]/,
    );
  });
});
