import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { ownerOf } from "../../../provider/contracts/metadata";
import { STORE_NAMES } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, iamClient, s3Client } from "../../../tools/local/stores/clients";
import { AccessStack } from "../../support/access-stack";
import { assertCode } from "../../support/errors";
import type { Properties } from "../../support/lifecycle";
import { closeConnections } from "../../support/run";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { driverReference } from "../../support/settings";
import { changeSecret, disable, setActive, swapRights } from "../../support/stores/account-changes";
import { addExtras, allowEverything, followStep, removeRecord } from "../../support/stores/account-extras";
import { cephLacks } from "../../support/stores/ceph-features";
import { deleteLeftoverUsers } from "../../support/stores/leftover-users";
import { assertDenied, assertWorks, inventory, keyOf, objectPermissions } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

/** Ceph 16 erases a user's policy with its record, so the key authenticates but may do nothing. */
function unlessDenied(error: unknown): void {
  if ((error as Error).name !== "AccessDenied") throw error;
}

for (const name of STORE_NAMES) {
  describe(`a refresh that compares an access with its account on ${name} [DATA-014]`, function () {
    this.timeout(180_000);
    const cleanup: (() => unknown)[] = [closeConnections];
    let store: LocalStore;
    let driver: StoreDriver;

    before(async function () {
      store = await startStoreOrSkip(this, name);
      cleanup.unshift(store.stop);
      driver = await startStoreDriver(store, { env: { S3_DRIVER_LOG_LEVEL: "debug" } });
      cleanup.unshift(() => driver.stop());
      await driver.client.create("other");
      await s3Client(await driver.grant("other", "seeder")).putObject({
        Bucket: "other",
        Key: "seed",
        Body: "seed",
      });
    });
    after(async () => {
      for (const stop of cleanup) await stop();
    });
    deleteLeftoverUsers(name, () => store);

    async function deploy(bucketId: string, inputs: Properties = {}): Promise<AccessStack> {
      await driver.client.create(bucketId);
      const reference = driverReference(driver.endpoint, {
        driverName: "s3.pulumi-cosi.dev",
        callTimeoutSeconds: 60,
      });
      const stack = new AccessStack({
        driver: reference,
        logicalName: bucketId,
        bucketName: bucketId,
        bucketId,
        ...inputs,
      });
      await stack.up();
      return stack;
    }

    const accountOf = ({ outputs }: AccessStack) => ({
      ...keyOf(outputs),
      accountId: String(outputs["accountId"]),
    });

    async function assertHealthy(stack: AccessStack): Promise<void> {
      const before = stack.outputs;
      await stack.refresh();
      assert.deepEqual([stack.warnings, stack.outputs, await stack.hasChanges()], [[], before, false]);
    }

    it("finds nothing on healthy accounts of every kind", async () => {
      await assertHealthy(await deploy("inbox", { parameters: { accessMode: "wo" } }));
      const additionalBuckets = [{ bucketName: "other", bucketId: "other", accessMode: "ro" }];
      await assertHealthy(await deploy("two", { additionalBuckets }));
      if (store.backend === "garage" || name === "seaweedfs-4.18") return;
      const parameters = {
        prefix: "in/",
        allowDelete: "false",
        deletePrefixes: "locks/",
        allowRetention: "true",
      };
      const narrow = await deploy("narrow", { parameters });
      await narrow.refresh();
      assert.deepEqual([narrow.warnings, await narrow.hasChanges()], [[], false]);
    });

    it("sets a new secret on the same account after its secret was changed", async () => {
      const stack = await deploy("changed");
      const before = accountOf(stack);
      await changeSecret(store, before);
      await stack.refresh();
      assertCode(stack.warnings.join(), "KeyRejected", "access changed:");
      await stack.up();
      assert.equal(accountOf(stack).accountId, before.accountId);
      await assertWorks(accountOf(stack));
      await assertDenied({ ...before, secretAccessKey: "another-secret" });
      await assertHealthy(stack);
    });

    // Only Ceph stores a policy that is not valid JSON.
    if (name.startsWith("ceph")) {
      it("reports a policy that it cannot read, and never rewrites it", async () => {
        const stack = await deploy("commented");
        const key = accountOf(stack);
        const policy = { UserName: key.accountId, PolicyName: "cosi-access" };
        await swapRights(store, key, "other");
        await stack.refresh();
        assertCode(stack.warnings.join(), "AccountChanged", "has widened");
        const { PolicyDocument: widened } = await iamClient(store).getUserPolicy(policy);
        const PolicyDocument = `/* Approved. */ ${String(widened)}`;
        await iamClient(store).putUserPolicy({ ...policy, PolicyDocument });
        await stack.up();
        await stack.refresh();
        assert.match(stack.warnings.join(), /a policy of the account is not valid JSON/);
        assert.equal((await iamClient(store).getUserPolicy(policy)).PolicyDocument, PolicyDocument);
      });
    }

    it("removes added rights, and returns lost ones only with a rotation", async function () {
      // It does not return a policy as it was written.
      if (name === "seaweedfs-4.18") this.skip();
      await driver.client.create("third");
      const stack = await deploy("swapped", {
        additionalBuckets: [{ bucketName: "third", bucketId: "third" }],
      });
      const key = accountOf(stack);
      await s3Client(key).putObject({ Bucket: "swapped", Key: "seed", Body: "seed" });
      await swapRights(store, key, "other");
      assert.equal((await objectPermissions({ ...key, bucket: "other" })).length, 4);
      await stack.refresh();
      assertCode(stack.warnings.join(), "AccountChanged", "has widened", "has restricted");
      await stack.up();
      assert.deepEqual(accountOf(stack), key);
      await assertDenied({ ...key, bucket: "other" });
      assert.deepEqual(await objectPermissions(key), ["list", "get"]);

      await changeSecret(store, key);
      await stack.refresh();
      const announced = stack.warnings.join();
      await stack.up();
      if (cephLacks(name, "policySurvivesKeyChange")) {
        assertCode(announced, "AccountChanged", "erased the policy");
        assert.match(stack.warnings.join(), /had no policy.*restrictions/);
        await assertWorks(accountOf(stack));
        await swapRights(store, accountOf(stack), "other");
        await stack.refresh();
        await stack.up();
      }
      assert.deepEqual(await objectPermissions(accountOf(stack)), ["list", "get"]);
      await stack.refresh();
      assert.deepEqual([stack.warnings.length, await stack.hasChanges()], [1, false]);
      await stack.up({ rotation: { trigger: 1 } });
      await assertWorks(accountOf(stack));
      await assertHealthy(stack);
    });

    it("names each added key, group and policy with the step that ends it, and removes none", async () => {
      const stack = await deploy("extras");
      const names = await addExtras(store, name, accountOf(stack));
      await stack.refresh();
      const { warnings } = stack;
      assert.equal(warnings.length, names.length, warnings.join("\n"));
      for (const [index, extra] of names.entries())
        assertCode(warnings[index], "AccountChanged", new RegExp(`has [^,]*${extra}`));
      assert.equal(await stack.hasChanges(), false);
      await stack.up({ revokeNotFound: "ignore" });
      await stack.refresh();
      assert.deepEqual(stack.warnings, warnings);
      for (const warning of warnings.toReversed()) await followStep(store, name, warning);
      await stack.refresh();
      assert.doesNotMatch(stack.warnings.join(), /did not grant|KeyUnverified/);
    });

    it("revokes an account without a record if the state's key authenticates as it", async () => {
      const stack = await deploy("unrecorded");
      const leaked = accountOf(stack);
      await removeRecord(store, leaked);
      await stack.refresh();
      assertCode(stack.warnings.join(), "RecordMissing", "new trigger");
      assert.equal(await stack.hasChanges(), false);
      await stack.up({ rotation: { trigger: "leak-1", overlapHours: 0, whenInUse: "revoke" } });
      await assert.rejects(s3Client(leaked).listBuckets({}), /InvalidAccessKeyId|No such key/);
      await assertWorks(accountOf(stack));
      await assertHealthy(stack);
    });

    it("keeps an account without a record if the state's key proves nothing, and names the step", async () => {
      const stack = await deploy("unproven");
      const [key, stored] = [accountOf(stack), JSON.stringify(stack.outputs)];
      await removeRecord(store, key);
      const other = await driver.grant("unproven", "bystander");
      const withKey = ({ accessKeyId, secretAccessKey }: typeof key) => {
        const outputs = JSON.parse(stored) as { granted: { secrets: object } };
        Object.assign(outputs.granted.secrets, {
          accessKeyID: accessKeyId,
          accessSecretKey: secretAccessKey,
        });
        return outputs;
      };
      let step = "";
      for (const held of [other, { ...key, secretAccessKey: "an-earlier-secret" }]) {
        stack.outputs = withKey(held);
        // On Garage, only the ID of its own key leads to a renamed account.
        if (name === "garage" && held === other) {
          await stack.destroy();
          continue;
        }
        await assert.rejects(stack.destroy(), (error) => {
          assertCode((step = String(error)), "RecordMissing", "repeat the command");
          return true;
        });
      }
      await assert.doesNotReject(s3Client(key).listBuckets({}).catch(unlessDenied));
      await followStep(store, name, step);
      await stack.destroy();
      await assertDenied(key);
      await assertWorks(other);
    });

    it("stops at a waiting key without a record, and names the step that ends it", async () => {
      const stack = await deploy("waiting", { rotation: { trigger: 0, overlapHours: 1 } });
      const old = accountOf(stack);
      await stack.up({ rotation: { trigger: 1, overlapHours: 1 } });
      await removeRecord(store, old);
      const endOverlap = () => stack.up({ rotation: { trigger: 1, overlapHours: 0 } });
      const step = await endOverlap().then(() => assert.fail("The update has dropped a valid key."), String);
      assertCode(step, "RecordMissing", "repeat the command");
      await followStep(store, name, step);
      await endOverlap();
      await assertDenied(old);
      await assertWorks(accountOf(stack));
    });

    it("reports a disabled account, and leaves it disabled", async () => {
      const stack = await deploy("disabled");
      await disable(store, accountOf(stack));
      await stack.refresh();
      assertCode(stack.warnings.join(), "AccountChanged", "has disabled");
      assert.equal(await stack.hasChanges(), false);
    });

    if (name.startsWith("seaweedfs") || name === "ceph-20") {
      it("keeps a key that the store lists but has blocked, so that it works again when the block ends", async () => {
        const stack = await deploy("incident");
        const account = accountOf(stack);
        await setActive(store, account, false);
        await stack.refresh();
        assertCode(stack.warnings.join(), "AccountChanged", "has disabled");
        await stack.up();
        assert.deepEqual(accountOf(stack), account);
        await setActive(store, account, true);
        await assertWorks(account);
        await stack.refresh();
        await assertHealthy(stack);
      });
    }

    it("revokes an older key that the state lacks, and only names a newer one until the destroy", async () => {
      const stack = await deploy("lineage", { rotation: { trigger: 0, overlapHours: 1 } });
      const [oldest, first] = [stack.outputs, accountOf(stack)];
      const { users } = await inventory(administratorOf(store));
      await stack.up({ rotation: { trigger: 1, overlapHours: 1 } });
      const second = accountOf(stack);
      await stack.up({ rotation: { trigger: 1 } });
      // The store has the first key and the state does not, as after a restore.
      const { retiredAccounts: _listed, __waitingTerms, ...forgetful } = stack.outputs;
      stack.outputs = forgetful;
      await assertWorks(first);
      await stack.refresh();
      assertCode(stack.warnings.join(), "UntrackedKey", first.accountId, "earlier key");
      await stack.up({ rotation: { trigger: 1, overlapHours: 1 } });
      await stack.up({ rotation: { trigger: 1, overlapHours: 0 } });
      await assertDenied(first);
      await assertHealthy(stack);

      stack.outputs = oldest;
      await stack.refresh();
      assertCode(stack.warnings.join(), "UntrackedKey", second.accountId, "cannot be seen");
      await stack.up({ rotation: { trigger: 0 } });
      await assertWorks(second);
      stack.outputs = oldest;
      await stack.destroy();
      await assertDenied(second);
      assert.equal((await inventory(administratorOf(store))).users.length, users.length - 1);
    });

    it("names an account without a lineage, and never revokes it", async () => {
      const stack = await deploy("legacy", { name: "legacy" });
      const first = accountOf(stack);
      await stack.up({ rotation: { trigger: 1 } });
      const unrecorded = await driver.grant(
        "legacy",
        "legacy",
        {},
        ownerOf(stack.outputs["driver"] as { seed: string }),
      );
      await stack.refresh();
      assertCode(stack.warnings.join(), "UntrackedKey", first.accountId, "before lineages were recorded");
      assert.equal(await stack.hasChanges(), false);
      await stack.destroy();
      await assertWorks(unrecorded);
    });

    // The remaining rules do not depend on the store.
    if (name !== "minio") return;

    it("never changes an overwritten policy, and grants its account again once the user is deleted", async () => {
      const stack = await deploy("overwritten");
      const { accountId: accessKey } = accountOf(stack);
      const admin = adminClient(store, "minio");
      await removeRecord(store, accountOf(stack));
      const policy = () => admin("GET", "info-canned-policy", { name: accessKey, v: "2" });
      const overwritten = await policy();
      await changeSecret(store, accountOf(stack));
      await stack.refresh();
      assertCode(stack.warnings.join(), "RecordMissing", "up --refresh");
      await followStep(store, name, stack.warnings.join());
      await stack.refresh();
      await stack.up();
      await assertWorks(accountOf(stack));
      await assertDenied({ ...accountOf(stack), bucket: "other" });
      await assertHealthy(stack);

      await admin("PUT", "add-canned-policy", { name: `${accessKey}-spare` }, allowEverything);
      await stack.destroy();
      assert.match(stack.warnings.join(), /is retained.*mc admin policy rm/);
      await assertDenied(accountOf(stack));
      assert.equal(await policy(), overwritten);
    });

    it("never revokes an adopted account, or one with another owner's record, although their keys work", async () => {
      const stack = await deploy("taken");
      const key = accountOf(stack);
      const foreign = await driver.grant("taken", "foreign", {}, "f".repeat(32));
      const admin = adminClient(store, "minio");
      const policy = await admin("GET", "info-canned-policy", { name: foreign.accountId });
      await admin("PUT", "add-canned-policy", { name: key.accountId }, policy);
      await stack.destroy();
      assertCode(stack.warnings.join(), "OtherOwner");
      await assertWorks(key);

      await removeRecord(store, key);
      const { accountId, accessKeyId, secretAccessKey } = key;
      const adopter = await deploy("adopter", {
        existingAccount: { accountId, accessKeyId, secretAccessKey },
      });
      await adopter.destroy();
      await assertWorks(key);
    });

    it("never revokes an account that retainOnDelete left, even after the option is removed", async () => {
      const executor = await simulatedExecutor();
      cleanup.unshift(() => executor.stop());
      const stack = await executor.createStack("dev");
      const run = async (trigger: number, retainOnDelete: boolean, command: "up" | "destroy" = "up") => {
        const args = { bucket: { $resource: "kept" }, rotation: { trigger } };
        const program = [
          { type: "Driver", name: "store", args: { endpoint: driver.endpoint } },
          { type: "Bucket", name: "kept", args: { driver: { $resource: "store" } } },
          { type: "BucketAccess", name: "app", args, options: { retainOnDelete } },
        ];
        const result = await stack.run({ command, program, variables: {}, refresh: true, skipPreview: true });
        assert.equal(result.status, "succeeded", result.output);
        return result.output;
      };
      await run(1, true);
      const { outputs } = (await stack.state()).find(({ urn }) => urn.endsWith("::app")) ?? assert.fail();
      await run(2, true);
      assertCode(await run(2, false), "UntrackedKey", String(outputs["accountId"]), "retainOnDelete");
      await run(2, false);
      await run(2, false, "destroy");
      await assertWorks(keyOf(outputs));
    });

    it("no longer names an account whose user was deleted, although its policy remains", async () => {
      const stack = await deploy("advised", { rotation: { trigger: 0 } });
      const older = stack.outputs;
      await stack.up({ rotation: { trigger: 1 } });
      const { accessKeyId: accessKey } = accountOf(stack);
      stack.outputs = older;
      await stack.refresh();
      assertCode(stack.warnings.join(), "UntrackedKey", "delete it in the store");
      await adminClient(store, "minio")("DELETE", "remove-user", { accessKey });
      await stack.refresh();
      assert.doesNotMatch(stack.warnings.join(), /UntrackedKey/);
    });

    it("returns no lost rights with an unchanged list of buckets if it cannot check them", async () => {
      const flaky = await startStoreDriver(store, {
        actionFor: ({ url }) => (url.includes("name=diagnostics") ? "refuse" : "pass"),
      });
      cleanup.unshift(() => flaky.stop());
      const reference = (callTimeoutSeconds: number) => ({
        driver: driverReference(flaky.endpoint, { driverName: "s3.pulumi-cosi.dev", callTimeoutSeconds }),
      });
      const additionalBuckets = [{ bucketName: "other", bucketId: "other" }];
      const stack = await deploy("unchecked", { ...reference(60), additionalBuckets });
      const key = accountOf(stack);
      await s3Client(key).putObject({ Bucket: "unchecked", Key: "seed", Body: "seed" });
      await swapRights(store, key, "other");
      await stack.refresh();
      await stack.up();
      // The driver's own policy now has the restriction. The check fails at a second policy.
      const policyName = `${key.accessKeyId},diagnostics`;
      const query = { policyName, userOrGroup: key.accessKeyId, isGroup: "false" };
      await adminClient(store, "minio")("PUT", "set-user-or-group-policy", query);
      await stack.up(reference(61));
      assert.deepEqual(await objectPermissions(key), ["list", "get"]);

      await stack.up({ additionalBuckets: undefined });
      assertCode(stack.warnings.join(), "KeyUnverified", "ends any restriction");
      await assertWorks(key);
      await assertDenied({ ...key, bucket: "other" });
    });

    it("refreshes, rotates and destroys with an administrator that may not list accounts", async () => {
      const limited = await administratorOf(store).createUser("unlisting", "unlisted");
      const Statement = [
        { Effect: "Allow", Action: ["s3:*"], Resource: ["arn:aws:s3:::*"] },
        { Effect: "Allow", Action: ["admin:*"] },
        { Effect: "Deny", Action: ["admin:ListUserPolicies", "admin:ListUsers"] },
      ];
      const policy = JSON.stringify({ Version: "2012-10-17", Statement });
      await adminClient(store, "minio")("PUT", "add-canned-policy", { name: "unlisting" }, policy);
      const unlisting = await startStoreDriver({ ...store, ...limited });
      cleanup.unshift(() => unlisting.stop());
      const stack = await deploy("unlisted", {
        driver: driverReference(unlisting.endpoint, {
          driverName: "s3.pulumi-cosi.dev",
          callTimeoutSeconds: 60,
        }),
      });
      const first = accountOf(stack);
      await stack.refresh();
      assertCode(stack.warnings.join(), "KeyUnverified", "Could not look for keys");
      assert.equal(await stack.hasChanges(), false);
      await stack.up({ rotation: { trigger: 1 } });
      await assertDenied(first);
      await assertWorks(accountOf(stack));
      await stack.destroy();
      assertCode(stack.warnings.join(), "KeyUnverified", "Could not look for keys");
      await assertDenied(accountOf(stack));
    });

    it("repairs a key only once if the new one fails in the same way", async () => {
      const stack = await deploy("pooled");
      const { accountId } = accountOf(stack);
      // The administrator's requests pass, as with a proxy that knows only its key.
      const rejection = "<Error><Code>SignatureDoesNotMatch</Code></Error>";
      const front = createServer((message, response) => {
        if (
          !message.headers.authorization?.includes(`${store.accessKeyId}/`) &&
          message.url?.includes("list-type")
        ) {
          response.writeHead(403).end(rejection);
          return;
        }
        const { method, headers } = message;
        const forward = request(store.endpoint + (message.url ?? ""), { method, headers }, (reply) => {
          reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers));
        });
        message.pipe(forward);
      });
      await once(front.listen(0, "127.0.0.1"), "listening");
      cleanup.push(() => front.close());
      const endpoint = `http://127.0.0.1:${(front.address() as AddressInfo).port}`;
      const behind = await startStoreDriver({ ...store, endpoint });
      cleanup.unshift(() => behind.stop());
      await stack.up({
        driver: driverReference(behind.endpoint, {
          driverName: "s3.pulumi-cosi.dev",
          callTimeoutSeconds: 60,
        }),
      });
      await stack.refresh();
      await stack.up();
      await stack.refresh();
      assertCode(stack.warnings.join(), "KeyRejected", accountId, "gets no other");
      assert.equal(await stack.hasChanges(), false);
    });
  });
}
