import assert from "node:assert/strict";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, iamClient, s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { accessesIn, runStatus } from "../../support/cli/status";
import { withEnvironment } from "../../support/environment";
import type { Executor, StackExecutor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

/** What `status` must name as unchecked, because the store's IAM API lacks it. */
const limits: Record<string, string[]> = {
  "seaweedfs-4.18": [
    "this store does not return a policy as it was written",
    "this store cannot list inline policies",
  ],
  versitygw: ["this store cannot list attached policies", "this store cannot list groups"],
};

for (const name of STORE_NAMES) {
  describe(`who can reach a bucket on ${name}`, () => {
    const cleanup: (() => unknown)[] = [];
    let store: LocalStore, executor: Executor, owner: StackExecutor;

    async function deploy(stackName: string, bucket: object, modes: Record<string, string>) {
      const stack = await executor.createStack(stackName);
      const program = [
        { type: "Driver", name: "driver", args: { command: ["cosi-driver-s3"] } },
        { type: "Bucket", name: "bucket", args: { driver: { $resource: "driver" }, ...bucket } },
        ...Object.entries(modes).map(([access, accessMode]) => ({
          type: "BucketAccess",
          name: access,
          args: { bucket: { $resource: "bucket" }, parameters: { accessMode } },
        })),
      ];
      const { status, output } = await stack.run({
        command: "up",
        program,
        variables: driverEnvironment(store),
      });
      assert.equal(status, "succeeded", output);
      return stack;
    }

    async function status() {
      const resources = await owner.state();
      const result = await withEnvironment(driverEnvironment(store), () =>
        runStatus(resources, "app", "--json"),
      );
      return { code: result.code, ...(accessesIn(result)[0] ?? assert.fail(result.err)) };
    }

    before(async function () {
      store = await startStoreOrSkip(this, name);
      cleanup.unshift(store.stop);
      executor = await simulatedExecutor();
      cleanup.unshift(() => executor.stop());
      owner = await deploy("owner", { name: "photos" }, { app: "rw", viewer: "ro" });
    });
    after(async () => {
      for (const stop of cleanup) await stop();
    });

    const idOf = async (bucket: string) =>
      store.admin
        ? (await garageCall<{ id: string }>(store.admin, `GetBucketInfo?globalAlias=${bucket}`)).id
        : bucket;

    it("lists the stack's other access, another stack's and a user that was made by hand", async () => {
      await deploy("guest", { existingBucketId: "photos" }, { inbox: "wo" });
      const admin = administratorOf(store);
      await admin.createUser("by-hand", await idOf("photos"));
      await admin.createUser("unrelated", await admin.createBucket("other"));
      const { code, reach: [{ others, unlisted } = assert.fail()] = [], unchecked } = await status();
      const rightsOf = (kind: string, pattern: RegExp) =>
        others
          .filter((other) => other.kind === kind && pattern.test(`${other.name} ${other.source}`))
          .map(({ permissions }) => permissions.flatMap(({ rights }) => rights).join());
      assert.deepEqual([code, unchecked.map(({ reason }) => reason)], [0, limits[name] ?? []]);
      assert.doesNotMatch(unlisted.join(), /did not list|may not list/);
      assert.deepEqual(rightsOf("this-stack", /./), ["list,read"]);
      assert.deepEqual(rightsOf("other-stack", /\/guest\/inbox /), ["write,delete"]);
      assert.match(rightsOf("foreign", /by-hand/).join(), /^list,read,write,delete/);
      assert.deepEqual([rightsOf("foreign", /unrelated/), rightsOf("anonymous", /./)], [[], []]);
    });

    if (name === "minio") {
      it("lists a user that has its rights through a group", async () => {
        const call = adminClient(store, "minio");
        await call(
          "PUT",
          "update-group-members",
          {},
          JSON.stringify({ group: "team", members: ["unrelated"] }),
        );
        await call("PUT", "set-user-or-group-policy", {
          policyName: "readonly",
          userOrGroup: "team",
          isGroup: "true",
        });
        const member = (await status()).reach?.[0]?.others.find((other) => other.name === "unrelated");
        assert.deepEqual([member?.source, member?.permissions[0]?.rights], ['policy "readonly"', ["read"]]);
      });
      return;
    }

    it("finds anonymous access that no bucket policy gives, if the store allows it", async () => {
      if (store.admin) {
        const websiteAccess = { enabled: true, indexDocument: "index.html" };
        await garageCall(store.admin, `UpdateBucket?id=${await idOf("photos")}`, { websiteAccess });
      } else if (store.backend === "ceph") {
        await s3Client(store).putBucketAcl({ Bucket: "photos", ACL: "public-read-write" });
      } else {
        const Statement = [
          { Effect: "Allow", Action: ["s3:PutObject"], Resource: ["arn:aws:s3:::photos/*"] },
        ];
        const PolicyDocument = JSON.stringify({ Version: "2012-10-17", Statement });
        await iamClient(store).createUser({ UserName: "anonymous" });
        await iamClient(store).putUserPolicy({ UserName: "anonymous", PolicyName: "own", PolicyDocument });
      }
      const { code, findings, publicAccess, reach } = await status();
      if (store.admin) {
        assert.deepEqual([code, publicAccess.map(({ source }) => source)], [0, ["its website"]]);
        return;
      }
      const put = await fetch(`${store.endpoint}/photos/by-anyone`, {
        method: "PUT",
        body: "x",
        redirect: "error",
      });
      assert.deepEqual(
        [put.status, code, findings.map((finding) => finding.code)],
        name === "versitygw" ? [403, 0, []] : [200, 1, ["public-write"]],
      );
      const user = reach?.[0]?.others.find((other) => other.name === "anonymous");
      assert.equal(user?.kind, name === "versitygw" ? "foreign" : undefined);
    });
  });
}
