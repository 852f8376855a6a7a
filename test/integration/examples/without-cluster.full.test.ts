import assert from "node:assert/strict";
import { setEndpoint, storeCredentials } from "../../../tools/local/example-store";
import { startStore } from "../../../tools/local/store";
import type { Store } from "../../../tools/local/store-access";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { OwnTemporaryFolder, type FoundProcess } from "../../support/programs/leftovers";
import { programWithTsNode } from "../../support/programs/program";
import { hasStackTrace, tracedRpcs } from "../../support/programs/output";
import { comparableResources } from "../../support/programs/comparable-state";
import { SecretScanner } from "../../support/secret-leaks/secret-scanner";
import { Stack } from "../../support/stack";
import { eventually } from "../../support/stub-driver";

const traced = { PULUMI_COSI_TRACE: "1" };

/** The example's stack outputs. */
interface Outputs {
  readonly bucket: string;
  readonly endpoint: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

describe("the without-cluster example, on a real store", function () {
  this.timeout(300_000);
  let store: Store;
  let admin: StoreAdmin;
  let temporary: OwnTemporaryFolder;
  let stack: Stack;
  /** Output by command name. */
  const printed: Record<string, string> = {};

  before(async () => {
    [store, temporary] = await Promise.all([startStore(), OwnTemporaryFolder.create()]);
    admin = new StoreAdmin(store);
    stack = await Stack.create(
      { example: "without-cluster" },
      { ...storeCredentials(store), ...temporary.variables, ...programWithTsNode },
    );
    await setEndpoint(stack, store);
  });
  after(async () => {
    await stack.remove();
    await admin.cleanUp();
    await store.stop();
    await temporary.remove();
  });

  describe("in its first preview", () => {
    let seen: FoundProcess[];

    before(async () => {
      const unusable = { STORE_SECRET_ACCESS_KEY: "" };
      const watched = await temporary.watch(() => stack.succeed(["preview"], { ...traced, ...unusable }));
      printed["the first preview"] = watched.result;
      seen = watched.seen;
    });

    it("shows the planned resources", () => {
      assert.match(printed["the first preview"] ?? "", /\+ 4 to create/);
    });

    it("starts no driver and sends nothing", () => {
      assert.ok(seen.length > 0, "the preview itself was not seen");
      assert.deepEqual(
        seen.filter(({ isDriver }) => isDriver),
        [],
      );
      assert.deepEqual(tracedRpcs(printed["the first preview"] ?? ""), []);
    });
  });

  describe("after up", () => {
    let outputs: Outputs;
    let accountId: string;
    let state: Awaited<ReturnType<Stack["state"]>>;

    before(async () => {
      const { result, seen } = await temporary.watch(() => stack.up(traced));
      printed["up"] = result;
      assert.ok(
        seen.some(({ isDriver }) => isDriver),
        "no driver was seen",
      );
      outputs = outputsOf(await stack.outputs());
      state = await stack.state();
      const access = state.resources.find(({ type }) => type.endsWith(":BucketAccess"));
      accountId = String(access?.outputs?.["accountId"]);
    });

    it("has asked the driver for its name, retained buckets, a bucket and an access, in this order", () => {
      assert.deepEqual(tracedRpcs(printed["up"] ?? ""), [
        "DriverGetInfo",
        "ListBucketIds",
        "DriverCreateBucket",
        "DriverGrantBucketAccess",
      ]);
    });

    it("gives credentials in its outputs that write, read and delete in the bucket", async () => {
      const { endpoint, region, bucket } = outputs;
      assert.deepEqual({ endpoint, region }, { endpoint: store.endpoint, region: store.region });
      const user = new StoreAdmin({ ...store, ...keysOf(outputs) });
      await user.put(bucket, "cat", "meow");
      assert.equal(await user.get(bucket, "cat"), "meow");
      assert.equal(await admin.get(bucket, "cat"), "meow");
      await user.remove(bucket, "cat");
    });

    it("gives credentials that are denied on another bucket", async () => {
      const other = admin.name();
      await admin.createBucket(other);
      await admin.put(other, "dog", "woof");
      const user = new StoreAdmin({ ...store, ...keysOf(outputs) });
      await assert.rejects(user.get(other, "dog"), { name: "AccessDenied" });
      await assert.rejects(user.put(other, "cat"), { name: "AccessDenied" });
      await assert.rejects(user.countContents(other), { name: "AccessDenied" });
      assert.equal(await admin.get(other, "dog"), "woof");
    });

    it("leaves no driver, no supervisor and no socket folder behind", async () => {
      await eventually("no process of the run is left", () => temporary.processes().length === 0);
      assert.deepEqual(temporary.socketFolders(), []);
    });

    it("has an empty preview, before and after a refresh that only reads", async () => {
      printed["the second preview"] = await stack.succeed(
        ["preview", "--diff", "--expect-no-changes"],
        traced,
      );
      printed["refresh"] = await stack.succeed(["refresh", "--yes", "--skip-preview", "--diff"], traced);
      printed["the preview after refresh"] = await stack.succeed(
        ["preview", "--json", "--expect-no-changes"],
        traced,
      );
      for (const command of ["the second preview", "refresh", "the preview after refresh"]) {
        assert.deepEqual(
          [...new Set(tracedRpcs(printed[command] ?? ""))],
          command === "refresh" ? ["DriverGetInfo", "ListAccounts", "InspectAccount"] : [],
          command,
        );
      }
    });

    it("leaves the state unchanged in a refresh", async () => {
      const after = await stack.state();
      assert.deepEqual(comparableResources(after), comparableResources(state));
    });

    it("keeps every secret out of the state, the previews, the output of all commands and temporary files", () => {
      const scanner = new SecretScanner({
        accessKeyId: outputs.accessKeyId,
        secretAccessKey: outputs.secretAccessKey,
        administrator: store.secretAccessKey,
      });
      assert.deepEqual(scanner.find({ state: state.text, ...printed, ...temporary.files() }), []);
    });

    it("prints no stack trace", () => {
      assert.deepEqual(
        Object.keys(printed).filter((command) => hasStackTrace(printed[command] ?? "")),
        [],
      );
    });

    describe("after destroy", () => {
      before(async () => {
        assert.equal(await admin.bucketsNamed(outputs.bucket), 1);
        assert.ok((await admin.users()).includes(accountId), `the store has no user ${accountId}`);
        const command = ["destroy", "--run-program", "--yes", "--skip-preview"];
        printed["destroy"] = await stack.succeed(command, traced);
      });

      it("has revoked the access before it deleted the bucket", () => {
        assert.deepEqual(tracedRpcs(printed["destroy"] ?? ""), [
          "DriverGetInfo",
          "ListAccounts",
          "DriverRevokeBucketAccess",
          "DriverGetInfo",
          "DriverDeleteBucket",
        ]);
      });

      it("leaves no bucket and no user in the store, and nothing in the state", async () => {
        assert.equal(await admin.bucketsNamed(outputs.bucket), 0);
        assert.ok(!(await admin.users()).includes(accountId), `the user ${accountId} is left`);
        assert.deepEqual((await stack.state()).resources, []);
      });

      it("leaves no process and no socket folder", async () => {
        await eventually("no process of the run is left", () => temporary.processes().length === 0);
        assert.deepEqual(temporary.socketFolders(), []);
      });
    });
  });
});

function outputsOf(found: Readonly<Record<string, unknown>>): Outputs {
  const text = (name: keyof Outputs): string => {
    const value = found[name];
    assert.ok(typeof value === "string" && value !== "", `output ${name} is ${JSON.stringify(value)}`);
    return value;
  };
  return {
    bucket: text("bucket"),
    endpoint: text("endpoint"),
    region: text("region"),
    accessKeyId: text("accessKeyId"),
    secretAccessKey: text("secretAccessKey"),
  };
}

function keysOf({ accessKeyId, secretAccessKey }: Outputs): { accessKeyId: string; secretAccessKey: string } {
  return { accessKeyId, secretAccessKey };
}
