import assert from "node:assert/strict";
import { declare, driver } from "../../support/adopters";
import { useMemoryStack } from "../../support/memory-stack";
import { seedObjects } from "../../support/sequences/stores/test-store";

describe("an ObjectBucketClaim with the name of a retained bucket, on fake servers [DATA-016]", () => {
  const { store, up } = useMemoryStack();
  const classes = ["Retain", "Delete"].map((reclaimPolicy) =>
    declare("objectbucket.StorageClass", reclaimPolicy.toLowerCase(), { driver, reclaimPolicy }),
  );
  const withClaimOf = (name: string) => [
    ...classes,
    declare("objectbucket.ObjectBucketClaim", "app", {
      namespace: "staging",
      bucketName: "photos",
      storageClass: { $resource: name },
    }),
  ];

  it("does not delete the earlier data under Delete", async () => {
    await up(withClaimOf("retain"));
    await store().seed("photos");
    await up(classes);
    await up(withClaimOf("delete"));
    assert.match(await up(classes), /\[RetainedAtStore\]/);
    assert.deepEqual((await store().view("photos")).objects, seedObjects);
  });
});
