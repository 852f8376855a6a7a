import assert from "node:assert/strict";
import { OtherOwnerError, OwnerGuard } from "../../../../drivers/common/calls/owner-guard";
import type { Backend } from "../../../../drivers/s3/core/backend";
import { guardedBackend } from "../../../../drivers/s3/core/guarded-backend";
import { TAG } from "../../../../drivers/s3/core/tags";

/** A fake backend whose records all name one owner. It lists every call other than the read of a record. */
function fakeBackend(owner: string, calls: string[]): Backend {
  const recordOf = () => Promise.resolve({ [TAG.owner]: owner });
  const recording = (name: string) => () => Promise.resolve(calls.push(name));
  const store = (name: string) =>
    new Proxy({}, { get: (_, key) => (key === "recordOf" ? recordOf : recording(`${name}.${String(key)}`)) });
  const stores = ["buckets", "users", "roles", "owners"].map((name) => [name, store(name)] as const);
  return { ...Object.fromEntries(stores), setQuota: recording("setQuota") } as unknown as Backend;
}

/** The fake ignores these arguments. */
const ignored = undefined as never;

const changes: Record<string, (backend: Backend) => Promise<unknown> | undefined> = {
  "buckets.setRecord": ({ buckets }) => buckets.setRecord("photos", {}),
  "buckets.adopt": ({ buckets }) => buckets.adopt("photos", {}),
  "buckets.delete": ({ buckets }) => buckets.delete("photos"),
  "buckets.withClient": ({ buckets }) => buckets.withClient("photos", ignored),
  "users.setRecord": ({ users }) => users.setRecord("web", {}),
  "users.issueKey": ({ users }) => users.issueKey("web", { bucket: "shared" } as never),
  "users.setPermissions": ({ users }) => users.setPermissions("web", [], {}),
  "users.narrow": ({ users }) => users.narrow("web", []),
  "users.resetKey": ({ users }) => users.resetKey("web", []),
  "users.remove": ({ users }) => users.remove("web"),
  "users.removeUnused": ({ users }) => users.removeUnused("web"),
  "roles.setPermissions": ({ roles }) => roles?.setPermissions("web", [], {}),
  "roles.remove": ({ roles }) => roles?.remove("web"),
  "owners.grant": ({ owners }) => owners?.grant("web", "photos"),
  "owners.revoke": ({ owners }) => owners?.revoke("web", "photos"),
  setQuota: (backend) => backend.setQuota("photos", ignored),
};

describe("the guarded backend [DATA-011]", () => {
  for (const [name, change] of Object.entries(changes)) {
    it(`passes ${name} to the store only if the record names the expected owner`, async () => {
      const calls: string[] = [];
      const call = async (owner: string) => {
        const guard = new OwnerGuard({ owners: ["ours"], buckets: ["photos"], account: true });
        await guard.run(() => change(guardedBackend(fakeBackend(owner, calls))));
      };
      await assert.rejects(call("theirs"), OtherOwnerError);
      assert.deepEqual(calls, []);
      await call("ours");
      assert.deepEqual(calls, [name]);
    });
  }
});
