import assert from "node:assert/strict";
import { Sidecar } from "../../../../drivers/s3/core/sidecar";
import { type RecordCheck, type Tags, TAG } from "../../../../drivers/s3/core/tags";
import type { Params } from "../../common/support/calls";

const map = (parameters: Params = {}) => new Map(Object.entries(parameters));
const recorded = (line = ""): Tags => ({ [TAG.driver]: "s3.test.dev", [TAG.parameters]: line });
const owned = { ...recorded(), [TAG.owner]: "a1" };

/** A fake of the driver's core, with one record. It lists the operations that the checks have let through. */
class FakeCore {
  record: Tags | undefined;
  intent: Tags | undefined;
  /** The bucket of each account. */
  named: string[] = [];
  incomplete = "";
  hasNoUsers = false;
  failsToCreate = false;
  readonly done: unknown[][] = [];

  readonly sidecar = new Sidecar("s3.test.dev", () =>
    Promise.resolve({
      backend: {
        buckets: { recordBeforeCreate: () => Promise.resolve(this.record) },
        intents: { read: () => Promise.resolve(this.intent) },
        hasNoUsers: this.hasNoUsers,
      },
      buckets: {
        create: async (name, _parameters, _owner, isNeeded) => {
          if ((await isNeeded?.()) === false) return;
          if (this.failsToCreate) throw new Error("interrupted");
          this.done.push(["create", name]);
        },
        delete: (id, user, limits) => this.#after(limits?.check, "delete", id, user, limits?.keepsObjects),
      },
      accounts: {
        grantOnce: async (bucket, account, _parameters, check) => {
          await this.#after(check, "grant", bucket, account);
          return { accountId: account, key: { id: "id", secret: "secret" } };
        },
        revoke: (bucket, id, account, check) => this.#after(check, "revoke", bucket, id, account),
      },
      checks: {
        list: (ids) => {
          const all = this.named.map((bucketId) => ({
            accountId: "",
            name: `ba-${bucketId}`,
            bucketId,
            owner: "",
            lineage: "",
          }));
          return Promise.resolve({ accounts: ids.length === 0 ? all : [], incomplete: this.incomplete });
        },
      },
    }),
  );

  #after(check: RecordCheck | undefined, ...operation: unknown[]): Promise<void> {
    check?.(this.record ?? {});
    this.done.push(operation);
    return Promise.resolve();
  }
}

describe("the rules for the sidecar of cosi.v1alpha2:", () => {
  let core: FakeCore;
  beforeEach(() => (core = new FakeCore()));

  /** True if the create was passed on. */
  async function creates(parameters?: Params): Promise<boolean> {
    core.done.length = 0;
    await core.sidecar.create("photos", map(parameters));
    return core.done.length > 0;
  }

  describe("a create", () => {
    const lost = { kind: "failed-precondition", message: /"ba-photos" still names it.*; restore it/ };

    it("leaves a complete bucket as it is, whatever the settings [OS2-045]", async () => {
      assert.ok(await creates({ versioning: "true" }));
      core.record = recorded("versioning=true");
      core.intent = recorded();
      core.sidecar.noteGenerated("photos");
      assert.ok(!(await creates({ versioning: "true", maxSize: "1G" })));
    });

    for (const [what, record] of [
      ["is unfinished", { ...recorded(), [TAG.incomplete]: "true" }],
      ["has no record", {}],
      ["has other parameters", recorded("versioning=true")],
      ["is another driver's", { ...recorded(), [TAG.driver]: "other" }],
    ] as const) {
      it(`leaves a bucket that ${what} to the shared create`, async () => {
        core.record = record;
        assert.ok(await creates());
      });
    }

    it("continues while the bucketOwner may still lack its access", async () => {
      core.record = { ...recorded(), [TAG.user]: "alice" };
      assert.ok(!(await creates()));
      core.intent = recorded();
      assert.ok(await creates());
    });

    it("continues after its own failure, even if the record is written", async () => {
      core.failsToCreate = true;
      await assert.rejects(creates(), /interrupted/);
      [core.failsToCreate, core.record] = [false, recorded()];
      assert.ok(await creates());
      assert.ok(!(await creates()));
    });

    it("rejects the bucket of a stack", async () => {
      core.record = owned;
      await assert.rejects(creates(), {
        kind: "already-exists",
        message: /Pulumi stack.*; use another name/,
      });
    });

    it("rejects a missing bucket only if an account names it [OS2-045]", async () => {
      core.named = ["other"];
      assert.ok(await creates());
      core.named = ["other", "photos"];
      await assert.rejects(creates(), lost);
    });

    it("skips that search once for an ID that it has just generated", async () => {
      core.named = ["photos"];
      core.sidecar.noteGenerated("other");
      await assert.rejects(creates(), lost);
      core.sidecar.noteGenerated("photos");
      assert.ok(await creates());
      await assert.rejects(creates(), lost);
    });

    it("does not take an incomplete list of accounts for an empty one, unless the store has no users", async () => {
      core.incomplete = "denied";
      await assert.rejects(creates(), {
        kind: "failed-precondition",
        message: /denied; let the driver list/,
      });
      core.hasNoUsers = true;
      assert.ok(await creates());
    });
  });

  it("a grant rejects only the account of a stack", async () => {
    core.record = recorded();
    assert.equal((await core.sidecar.grant("photos", "app", map())).key.secret, "secret");
    core.record = owned;
    await assert.rejects(core.sidecar.grant("photos", "app", map()), { kind: "already-exists" });
  });

  const kept = (kind: string) => ({
    kind: "failed-precondition",
    message: new RegExp(`kept; .* the ${kind} object`),
  });

  for (const [what, record, parameters, passes] of [
    [
      "the same parameters",
      recorded("emptyOnDelete=true versioning=true"),
      { versioning: "true", maxSize: "x" },
      true,
    ],
    ["no parameters", recorded("versioning=true"), {}, true],
    ["no record, which the shared delete checks", {}, { versioning: "true" }, true],
    ["another value", recorded("versioning=true"), { versioning: "false" }, false],
    ["a further parameter", recorded(), { emptyOnDelete: "true" }, false],
    ["an owner", owned, {}, false],
  ] as const) {
    it(`a delete ${passes ? "passes" : "is rejected"} with ${what} [OS2-054]`, async () => {
      core.record = record;
      const deletion = core.sidecar.delete("photos", map({ ...parameters, bucketOwner: "alice" }));
      await (passes ? deletion : assert.rejects(deletion, kept("Bucket")));
      assert.deepEqual(core.done, passes ? [["delete", "photos", "alice", true]] : []);
    });
  }

  it("a delete may empty a bucket only if its own request allows that [OS2-054]", async () => {
    for (const [line, parameters, keepsObjects] of [
      ["emptyOnDelete=true", {}, true],
      ["emptyOnDelete=false", { emptyOnDelete: "false" }, true],
      ["emptyOnDelete=true", { emptyOnDelete: "true" }, false],
    ] as const) {
      core.record = recorded(line);
      await core.sidecar.delete("photos", map(parameters));
      assert.deepEqual(core.done.at(-1), ["delete", "photos", undefined, keepsObjects]);
    }
  });

  it("a rejected revoke names the parameter that differs", async () => {
    core.record = recorded("prefix=a/");
    const revoke = (parameters: Params) => core.sidecar.revoke("photos", "user", "app", map(parameters));
    await assert.rejects(revoke({}), /created with the parameter prefix, which the request does not have/);
    await assert.rejects(revoke({ prefix: "b/" }), /not created with the parameter prefix="b\/"/);
  });

  for (const [what, record, account, parameters, passes] of [
    ["a default mode that the grant has lowered", recorded("accessMode=wo"), "app", {}, true],
    ["an ID of cosi.v1alpha1 and fewer parameters", recorded("prefix=a/"), undefined, {}, true],
    [
      "the same parameters",
      recorded("accessMode=ro deletePrefixes=a/:b/"),
      "app",
      { accessMode: "ro", deletePrefixes: "a/,b/" },
      true,
    ],
    ["a mode that the grant has lowered", recorded("accessMode=ro"), "app", { accessMode: "rw" }, true],
    ["an ID of cosi.v1alpha1 and other parameters", recorded(), undefined, { accessMode: "ro" }, true],
    ["fewer parameters", recorded("prefix=a/"), "app", {}, false],
    ["another mode", recorded(), "app", { accessMode: "ro" }, false],
    ["another prefix", recorded("prefix=a/"), "app", { accessMode: "rw", prefix: "b/" }, false],
    ["an owner", owned, undefined, {}, false],
  ] as const) {
    it(`a revoke ${passes ? "passes" : "is rejected"} with ${what} [OS2-054]`, async () => {
      core.record = record;
      const revoke = core.sidecar.revoke("photos", "user", account, map(parameters));
      await (passes ? revoke : assert.rejects(revoke, kept("BucketAccess")));
      assert.deepEqual(core.done, passes ? [["revoke", "photos", "user", account]] : []);
    });
  }
});
