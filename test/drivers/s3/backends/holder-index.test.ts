import assert from "node:assert/strict";
import { type Candidate, HolderIndex, userWith } from "../../../../drivers/s3/backends/holder-index";
import { minioPolicy } from "../../../../drivers/s3/backends/minio/policy";
import { permissionOf } from "../../../../drivers/s3/core/parameters";

function indexOf(candidates: readonly Candidate[]): HolderIndex {
  const index = new HolderIndex();
  index.add(candidates.map((value) => ({ status: "fulfilled", value })));
  return index;
}

describe("the index of a store's users", () => {
  it("finds every user that a search of all users finds", () => {
    const paths = [
      "a",
      "a/*",
      "b/in/*",
      "*",
      "a*",
      "?/*",
      "*.txt",
      "${aws:username}/*",
      "${aws:userid}/*",
      "ab/*",
    ];
    const users = paths.flatMap((path) =>
      ["Resource", "NotResource"].flatMap((resource) =>
        ["Action", "NotAction"].map((action) => {
          const actions = action === "Action" ? "s3:*" : "s3:GetObject";
          const Statement = { Effect: "Allow", [action]: actions, [resource]: `arn:aws:s3:::${path}` };
          return userWith("b", undefined, new Map([[`${action} ${resource} ${path}`, { Statement }]]));
        }),
      ),
    );
    const hasRights = ({ permissions }: { permissions: readonly unknown[] }) => permissions.length > 0;
    for (const bucket of ["a", "ab", "b", "other"]) {
      const expected = users.map((user) => user.on(bucket)).filter(hasRights);
      assert.notEqual(expected.length, 0);
      assert.deepEqual([...indexOf(users).holdersOf(bucket)].filter(hasRights), expected);
    }
  });

  it("evaluates the policy of an account only for its own bucket", () => {
    const buckets = Array.from({ length: 50 }, (_, number) => `bucket-${number}`);
    const index = indexOf(
      buckets.map((name) =>
        userWith(name, undefined, new Map([[name, minioPolicy([permissionOf(name, new Map())], [])]])),
      ),
    );
    assert.deepEqual(
      buckets.flatMap((name) => [...index.holdersOf(name)].map(({ id }) => id)),
      buckets,
    );
  });
});
