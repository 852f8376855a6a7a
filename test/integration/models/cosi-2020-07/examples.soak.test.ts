import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { status } from "@grpc/grpc-js";
import { secretKind } from "../../../../provider/kubernetes/object";
import { emptyBucket } from "../../../../drivers/s3/core/bucket-contents";
import type { Store } from "../../../../tools/local/store-access";
import type { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { rpcsOf, tracedCalls } from "../../../support/models/cosi-2020-07/example-calls";
import { ExampleObjects202007, kinds } from "../../../support/models/cosi-2020-07/example-objects";
import { StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import type { Cluster } from "../../../support/kubernetes/cluster";
import { diagnostics } from "../../../support/programs/output";
import { SecretScanner } from "../../../support/secret-leaks/secret-scanner";
import { assertCode } from "../../../support/errors";
import { ExampleServers } from "../../../support/examples/example-servers";
import { ExampleWorkload } from "../../../support/examples/workload";
import type { Stack } from "../../../support/stack";

const destroy = ["destroy", "--yes", "--skip-preview"];
const unchangedUp = ["up", "--yes", "--skip-preview", "--expect-no-changes"];

describe("the examples of the COSI proposal of 2020-07-08, on a real store and a real API server", function () {
  this.timeout(600_000);
  let store: Store;
  let admin: StoreAdmin;
  let cluster: Cluster;
  let objects: ExampleObjects202007;
  let servers: ExampleServers;

  before(async () => {
    servers = await ExampleServers.start();
    ({ store, admin, cluster } = servers);
    objects = new ExampleObjects202007(cluster);
  });
  after(() => servers.stop());

  const stackOf = (example: string, config = {}) => servers.stackOf(`cosi-2020-07/${example}`, config);
  const workload = async (namespace: string, secret: string): Promise<ExampleWorkload> =>
    new ExampleWorkload(store, await objects.secret(namespace, secret), {
      accessKeyId: "accessKeyID",
      secretAccessKey: "accessSecretKey",
    });

  describe("greenfield with another vendor's driver, changing only the driver and classes", () => {
    const planted = {
      "the provisioner's key": "PLANTED+of/the=Provisioner&7",
      "the workload's key": "PLANTED<of>the 'Workload' 8",
    };
    const outputs: Record<string, string> = {};
    let stack: Stack;
    let driver: StoringController;

    const run = async (name: string, args: readonly string[]): Promise<string> => {
      const { code, text } = await stack.run(args);
      outputs[name] = text;
      Object.assign(outputs, await openTextsAs(name));
      outputs[`state after ${name}`] = (await stack.state()).text;
      assert.equal(code === 0, name !== "the failing destroy", text);
      return text;
    };
    const openTextsAs = async (name: string): Promise<Record<string, string>> =>
      Object.fromEntries(
        Object.entries(await objects.nonSecretTexts()).map(([kind, text]) => [`${kind} after ${name}`, text]),
      );

    before(async () => {
      driver = await new StoringController().start();
      driver.credentialsFor = () => [
        {
          credentials: {
            $case: "genericCredentials",
            value: {
              credentials: new Map([
                ["accessSecretKey", planted["the workload's key"]],
                ["accessKeyID", "AK-of-the-vendor"],
              ]),
            },
          },
        },
      ];
      await cluster.client.create(secretKind, {
        metadata: { namespace: "default", name: "vendor-admin" },
        stringData: { SecretKey: planted["the provisioner's key"], AccessKeyId: "AK-of-the-admin" },
      });
      stack = await stackOf("greenfield");
      const file = path.join(stack.folder, "index.ts");
      const changes = [
        [`command: ["cosi-driver-s3"]`, `endpoint: "${driver.fake.endpoint}"`],
        ["/s3.pulumi-cosi.dev", "/rgw.example.com"],
        [`releasePolicy: "Delete"`, `provisionerSecret: { namespace: "default", name: "vendor-admin" }`],
        [`policyActions: { allow: ["read", "write"] }`, `policyActions: { allow: ["*"] }`],
      ] as const;
      let program = fs.readFileSync(file, "utf8");
      for (const [from, to] of changes) {
        assert.ok(program.includes(from), from);
        program = program.replace(from, to);
      }
      stack.write(program);
    });
    after(async () => {
      driver.fake.stop();
      await cluster.client.delete(secretKind, { namespace: "default", name: "vendor-admin" });
    });

    it("deploys in one up despite a retried call, and makes no change in a second up [K07-010]", async () => {
      const message = `the key ${planted["the provisioner's key"]} may not grant now`;
      driver.reject("grant", { code: status.INTERNAL, message });
      const up = await run("preview and up", ["up", "--yes"]);
      assert.match(up, /may not grant now/);
      assert.deepEqual(driver.rpcs(), ["create", "grant", "grant"]);
      const [grant] = driver.requests().grant;
      assert.equal(grant?.secrets.get("SecretKey"), planted["the provisioner's key"]);
      const { accessSecretKey } = await objects.secret("shop", "photos-creds");
      assert.equal(accessSecretKey, planted["the workload's key"]);
      driver.forget();
      await run("refresh", ["refresh", "--yes", "--skip-preview"]);
      await run("the second up", unchangedUp);
      assert.deepEqual(driver.rpcs(), []);
    });

    it("survives a rejected revoke, and is deleted by the next destroy", async () => {
      const message = `neither ${Object.values(planted).join(" nor ")} may revoke`;
      driver.reject("revoke", { code: status.PERMISSION_DENIED, message });
      assert.match(await run("the failing destroy", destroy), /may revoke/);
      await run("destroy", destroy);
      assert.deepEqual(driver.rpcs(), ["revoke", "revoke"]);
    });

    it("keeps the secrets of provisioner and workload out of every output, object and state [K07-121]", () => {
      assert.ok(Object.keys(outputs).length > 40);
      assert.deepEqual(new SecretScanner(planted).find(outputs), []);
    });

    it("keeps the bucket under a class that names no policy, as a Released Bucket", async () => {
      assert.deepEqual(await objects.bucket("bucket-photos-shop"), {
        phase: "Released",
        bindings: [],
        finalizers: [],
        isDeleted: false,
      });
      assert.equal(driver.buckets.size, 1);
      await cluster.client.delete(kinds.bucket, { name: "bucket-photos-shop" });
      assert.deepEqual(await objects.names(), ["Secret vendor-admin"]);
    });
  });

  describe("sharing between an owner and a guest", () => {
    const name = "bucket-catalogue-shop";
    const ownEntry = "bucketaccess-editor-shop:shop/catalogue";
    const guestEntry = "bucketaccess-reader-guests:guests/catalogue";
    const released = { phase: "Released", bindings: [], finalizers: [], isDeleted: false };
    let owner: Stack;
    let guest: Stack;
    let ownUp: string;
    let guestUp: string;
    /** The bucket in the store. */
    let bucket: string;
    let editor: ExampleWorkload;
    let reader: ExampleWorkload;

    /** Deploys both stacks and writes data to the bucket. */
    async function share(): Promise<void> {
      ownUp = await owner.up();
      guestUp = await guest.up();
      const { protocol } = (await objects.spec(kinds.bucket, name)) as {
        protocol: { s3: { bucketName: string } };
      };
      bucket = protocol.s3.bucketName;
      editor = await workload("shop", "catalogue-creds");
      reader = await workload("guests", "catalogue-creds");
      await editor.write(bucket, "page", "one");
    }

    /** Deletes a retained bucket as an admin would. */
    async function remove(): Promise<void> {
      await cluster.client.delete(kinds.bucket, { name });
      assert.equal(await objects.bucket(name), undefined);
      await emptyBucket(admin.s3, bucket);
      await admin.removeBucket(bucket);
    }

    before(async () => {
      for (const namespace of ["stores", "shop", "guests"]) await cluster.createNamespace(namespace);
      owner = await stackOf("sharing/owner");
      guest = await stackOf("sharing/guest", { bucketInstance: name });
    });

    describe("under the policy Retain", () => {
      before(share);

      it("has one bucket and two accounts, and grants the guest's from the Bucket's data [K07-088]", async () => {
        const [create, grant, ...more] = tracedCalls(ownUp);
        const [guestGrant, ...others] = tracedCalls(guestUp);
        assert.deepEqual([create?.rpc, grant?.rpc, more], ["CreateBucket", "GrantBucketAccess", []]);
        assert.deepEqual([guestGrant?.rpc, others], ["GrantBucketAccess", []]);
        for (const field of ["bucketName", "requestProtocol", "providerContext"]) {
          assert.notEqual(grant?.request[field], undefined);
          assert.deepEqual(guestGrant?.request[field], grant?.request[field], field);
        }
        assert.equal(grant?.request["bucketName"], bucket);
        const bindings = (await objects.bucket(name))?.bindings ?? [];
        assert.deepEqual([...bindings].sort(), [ownEntry, guestEntry]);
      });

      it("lets the owner write and the guest read, and neither reach another bucket", async () => {
        assert.equal(await reader.read(bucket, "page"), "one");
        await reader.assertCannotWrite(bucket);
        for (const user of [editor, reader]) await user.assertDenied(servers.other, "plan");
      });

      it("has empty second previews in both stacks", async () => {
        for (const stack of [owner, guest]) await stack.succeed(["preview", "--expect-no-changes"]);
      });

      it("remains available to the guest after the owner is destroyed, then becomes Released with its data [K07-097]", async () => {
        const first = await owner.destroy();
        assert.deepEqual(rpcsOf(first), ["RevokeBucketAccess"]);
        assert.match(diagnostics(first), new RegExp(`still bound: ${guestEntry}.* retained`));
        const bound = await objects.bucket(name);
        assert.deepEqual(bound, {
          phase: "Bound",
          bindings: [guestEntry],
          finalizers: ["cosi.io/finalizer"],
          isDeleted: false,
        });
        await editor.assertKeysRevoked(bucket, "page");
        assert.equal(await reader.read(bucket, "page"), "one");

        assert.deepEqual(rpcsOf(await guest.destroy()), ["RevokeBucketAccess"]);
        assert.deepEqual(await objects.bucket(name), released);
        await reader.assertKeysRevoked(bucket, "page");
        assert.equal(await admin.get(bucket, "page"), "one");
        assert.deepEqual(await objects.names(), [`Bucket ${name}`]);
        assert.deepEqual(await servers.createdUsers(), []);
      });

      it("is reused only by a request that names it [K07-089]", async () => {
        const refused = await owner.fail(["up", "--yes", "--skip-preview"]);
        assertCode(refused, "ForeignObject", `bucketInstanceName to "${name}"`);
        assert.deepEqual(rpcsOf(refused), []);
        assert.deepEqual(await objects.bucket(name), released);

        assert.deepEqual(rpcsOf(await guest.up()), ["GrantBucketAccess"]);
        assert.deepEqual(await objects.bucket(name), {
          phase: "Bound",
          bindings: [guestEntry],
          finalizers: ["cosi.io/finalizer"],
          isDeleted: false,
        });
        reader = await workload("guests", "catalogue-creds");
        assert.equal(await reader.read(bucket, "page"), "one");
        assert.deepEqual(rpcsOf(await guest.destroy()), ["RevokeBucketAccess"]);
        assert.deepEqual(await objects.bucket(name), released);
        await remove();
      });
    });

    describe("under the policy Delete", () => {
      before(() => {
        const file = path.join(owner.folder, "index.ts");
        const program = fs.readFileSync(file, "utf8");
        const place = "  additionalPermittedNamespaces:";
        assert.ok(program.includes(place));
        const policy = 'releasePolicy: "Delete", parameters: { emptyOnDelete: "true" },';
        owner.write(program.replace(place, `${policy}\n${place}`));
      });

      it("is deleted with its data when the owner is destroyed after the guest", async () => {
        await share();
        assert.deepEqual(rpcsOf(await guest.destroy()), ["RevokeBucketAccess"]);
        await reader.assertKeysRevoked(bucket, "page");
        assert.equal(await editor.read(bucket, "page"), "one");
        assert.deepEqual((await objects.bucket(name))?.bindings, [ownEntry]);

        assert.deepEqual(rpcsOf(await owner.destroy()), ["RevokeBucketAccess", "DeleteBucket"]);
        assert.equal(await admin.bucketsNamed(bucket), 0);
        assert.deepEqual(await objects.names(), []);
      });

      it("is deleted by the guest if the owner was destroyed first, even after a killed destroy [K07-096]", async () => {
        await share();
        const first = await owner.destroy();
        assert.deepEqual(rpcsOf(first), ["RevokeBucketAccess"]);
        assert.match(diagnostics(first), new RegExp(`still bound: ${guestEntry}.* deleted with the last`));
        assert.deepEqual(await objects.bucket(name), {
          phase: "Bound",
          bindings: [guestEntry],
          finalizers: ["cosi.io/finalizer"],
          isDeleted: true,
        });
        assert.equal(await reader.read(bucket, "page"), "one");

        const interceptor = path.join(
          __dirname,
          "../../../support/models/cosi-2020-07/exit-before-delete.cjs",
        );
        const killed = { PULUMI_COSI_INTERCEPTORS: interceptor };
        await guest.fail(destroy, killed);
        assert.equal((await objects.bucket(name))?.phase, "Deleting");
        assert.equal(await admin.bucketsNamed(bucket), 1);

        assert.deepEqual(rpcsOf(await guest.destroy()), ["DeleteBucket"]);
        assert.equal(await admin.bucketsNamed(bucket), 0);
        for (const stack of [owner, guest]) await servers.assertNothingLeft(stack, objects);
      });
    });
  });
});
