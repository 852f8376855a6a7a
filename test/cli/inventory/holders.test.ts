import assert from "node:assert/strict";
import { Holders } from "../../../cli/inventory/holders";
import { Retries } from "../../../cli/inventory/retries";
import type { InventoryEntry } from "../../../cli/inventory/status";
import { UNLISTED_ROLES } from "../../../drivers/s3/backends/holder-searches";
import type { HolderSearch } from "../../../drivers/s3/core/reach";
import { accountRoleName } from "../../../drivers/s3/core/user-names";
import { onWholeBucket } from "../../../provider/contracts/extension/policy-rights";

describe("the holders that inventory reads from a fake store", () => {
  let reads = 0;
  const fakeSearch: HolderSearch = {
    subject: "all users",
    permission: "iam:ListUsers",
    async *find(bucket, { shared }) {
      await shared("users", () => Promise.resolve((reads += 1)));
      yield { id: `reader of ${bucket}`, source: "", permissions: onWholeBucket(["read"]) };
      yield { id: "without rights", source: "", permissions: [] };
    },
  };
  async function read(buckets: Partial<InventoryEntry>[], accounts: InventoryEntry[], unlisted: string[]) {
    const entries = buckets.map((bucket) => ({ name: "data", status: "foreign" as const, ...bucket }));
    const shared = new Retries(new AbortController().signal, () => undefined).shared();
    const holders = new Holders({ searches: [fakeSearch], unlisted }, accounts, shared);
    return Promise.all(entries.map((entry) => holders.of(entry)));
  }

  it("are read once for all buckets, and never by a name that may lead to another bucket", async () => {
    reads = 0;
    const holders = await read([{}, { id: "1f", aliases: ["alias"] }, { id: "2e" }], [], []);
    assert.deepEqual(
      holders.map(({ found, problem }) => problem ?? found.map(({ name }) => name).join()),
      ["reader of data", "reader of alias", "bucket 2e has no global alias"],
    );
    assert.equal(reads, 1);
  });

  it("are incomplete if the store hides the additional buckets of a role that no given state has", async () => {
    const name = accountRoleName("s3.pulumi-cosi.dev", "backup");
    const problemOf = async (account: InventoryEntry, unlisted = [UNLISTED_ROLES]) =>
      (await read([{}], [account], unlisted))[0]?.problem;
    for (const status of ["other-stack", "orphaned"] as const)
      assert.match((await problemOf({ name, status })) ?? "", /may have additional buckets.*--state/);
    assert.equal(await problemOf({ name, status: "managed" }), undefined);
    assert.equal(await problemOf({ name: "cosi-user", status: "other-stack" }), undefined);
    assert.equal(await problemOf({ name, status: "other-stack" }, []), undefined);
  });
});
