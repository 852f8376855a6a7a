import assert from "node:assert/strict";
import type { S3 } from "@aws-sdk/client-s3";
import { status } from "@grpc/grpc-js";
import { encryptBody } from "../../../drivers/s3/backends/minio/encryption";
import { unlessGone } from "../../../drivers/s3/core/store-error";
import { accountRoleName } from "../../../drivers/s3/core/user-names";
import { AuthenticationType } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { bundledDriverName } from "../../../provider/contracts/driver-name";
import { directFetch } from "../../../tools/local/direct-fetch";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { adminClient, iamClient } from "../../../tools/local/stores/clients";
import { refusal, type Params } from "../../drivers/s3/support/driver-client";
import type { ProxyAction } from "../../drivers/s3/support/fault-proxy";
import { AccessStack } from "../../support/access-stack";
import { borrowCluster } from "../../support/kubernetes/borrowed-cluster";
import type { Properties } from "../../support/lifecycle";
import { closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { cephHas } from "../../support/stores/ceph-features";
import { inventoryReport } from "../../support/stores/inventory";
import { allowed } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";
import {
  audience,
  nextAudience,
  openSession,
  type RoleValues,
  type TokenIssuer,
} from "../../support/stores/token-issuer";

type RoleGrant = RoleValues & { readonly bucket: string; readonly accountId: string };

const hasRoles = (name: string) => name === "seaweedfs" || name === "minio" || cephHas(name, "roles");

const everything = ["list", "put", "delete"];

/** The operations that a session is allowed. A refused session has none. */
async function rights(s3: S3 | undefined, Bucket: string, Key = "probe"): Promise<string[]> {
  if (s3 === undefined) return [];
  return allowed({
    list: () => s3.listObjectsV2({ Bucket }),
    put: () => s3.putObject({ Bucket, Key, Body: "probe" }),
    delete: () => s3.deleteObject({ Bucket, Key }),
  });
}

describe("access for a ServiceAccount", function () {
  this.timeout(180_000);
  let issuer: TokenIssuer, release: () => Promise<void>;
  const oidc = () => ({ S3_DRIVER_OIDC_ISSUER: issuer.url, S3_DRIVER_OIDC_AUDIENCE: audience });

  before(async () => {
    const loan = await borrowCluster();
    ({ release } = loan);
    ({ issuer } = loan.cluster);
  });
  after(() => release());

  for (const name of STORE_NAMES.filter(hasRoles)) {
    describe(`on ${name}`, () => {
      const cleanup: (() => unknown)[] = [closeConnections];
      let store: LocalStore;
      let driver: StoreDriver;
      /** A second process, behind a proxy. */
      let faulty: StoreDriver;
      let actionFor = (): ProxyAction => "pass";

      async function startDriver(options: Parameters<typeof startStoreDriver>[1]): Promise<StoreDriver> {
        const started = await startStoreDriver(store, options);
        cleanup.unshift(() => started.stop());
        return started;
      }

      before(async function () {
        store = await skipIfUnavailable(this, name, issuer.startStore(name));
        cleanup.unshift(store.stop);
        driver = await startDriver({ env: oidc() });
        faulty = await startDriver({ env: oidc(), actionFor: () => actionFor() });
        // The first grant of a process reads MinIO's providers, which can outlast an idle connection.
        const bucket = await createBucket("first");
        for (const via of [driver, faulty]) {
          const send = () => grant(bucket, "first", "shop/first", {}, via);
          await revoke(await send().catch(send));
        }
      });
      after(async () => {
        for (const stop of cleanup) await stop();
      });

      async function createBucket(bucket: string): Promise<string> {
        return (await driver.client.create(bucket)).bucketId;
      }

      async function grant(
        bucket: string,
        account: string,
        serviceAccount: string,
        parameters: Params = {},
        { client } = driver,
      ): Promise<RoleGrant> {
        const all = { ...parameters, "pulumi-cosi/service-account": serviceAccount };
        const { accountId, credentials } = await client.grant(bucket, account, all, AuthenticationType.IAM);
        return {
          ...(Object.fromEntries(credentials.get("s3")?.secrets ?? []) as RoleValues),
          bucket,
          accountId,
        };
      }

      const revoke = ({ bucket, accountId }: RoleGrant, { client } = driver) =>
        client.revoke(bucket, accountId);

      async function session(role: RoleValues, serviceAccount: string, aud = role.audience) {
        return openSession(role, await issuer.token(serviceAccount, aud));
      }

      async function rightsOf(role: RoleGrant, serviceAccount: string, aud?: string): Promise<string[]> {
        return rights(await session(role, serviceAccount, aud), role.bucket);
      }

      /** The roles and policies whose names or statements mention a word. */
      async function traces(word: string): Promise<string[]> {
        const iam = iamClient(store);
        const entries =
          name === "minio"
            ? Object.entries(
                JSON.parse(await adminClient(store, "minio")("GET", "list-canned-policies")) as object,
              )
            : [
                ...((await unlessGone(iam.listRoles()))?.Roles ?? []),
                ...(name === "seaweedfs" ? ((await iam.listPolicies()).Policies ?? []) : []),
              ];
        return entries.map((entry) => JSON.stringify(entry)).filter((text) => text.includes(word));
      }

      function stackOf(bucket: string, inputs: Properties = {}): AccessStack {
        return new AccessStack({
          driver: driverReference(driver.endpoint, {
            driverName: bundledDriverName,
            verifyCredentials: true,
          }),
          logicalName: bucket,
          bucketName: bucket,
          bucketId: bucket,
          authenticationType: "IAM",
          serviceAccount: { namespace: "shop", name: bucket },
          ...inputs,
        });
      }

      const valuesOf = ({ outputs }: AccessStack) => (outputs["granted"] as { secrets: RoleValues }).secrets;

      // Only the IAM API has a list of roles, for which Ceph returns an error if it is empty.
      if (name !== "minio") {
        it("lists no role in the inventory of a store without one", async () => {
          const { accounts } = await inventoryReport({ ...driverEnvironment(store), ...oidc() });
          assert.deepEqual(
            accounts.filter((entry) => entry.name.endsWith("-role")),
            [],
          );
        });
      }

      it("admits only the named ServiceAccount and audience, and only to its bucket", async () => {
        const role = await grant(await createBucket("photos"), "photos", "shop/app");
        assert.ok(!("accessKeyID" in role) && !("accessSecretKey" in role));
        assert.deepEqual(await rightsOf(role, "shop/app"), everything);
        assert.deepEqual(await rights(await session(role, "shop/app"), await createBucket("other")), []);
        assert.deepEqual(await rightsOf(role, "shop/other"), []);
        assert.deepEqual(await rightsOf(role, "blog/app"), []);
        assert.deepEqual(await rightsOf(role, "shop/app", "vault"), []);
        assert.deepEqual(await rightsOf(role, "shop/app", nextAudience), []);
      });

      it("keeps a session in a repeated grant, and ends it in a revoke", async () => {
        const role = await grant(await createBucket("revoked"), "revoked", "shop/revoked");
        const open = await session(role, "shop/revoked");
        assert.deepEqual(await grant("revoked", "revoked", "shop/revoked"), role);
        assert.deepEqual(await rights(open, "revoked"), everything);
        await revoke(role);
        await revoke(role);
        assert.deepEqual(await rights(open, "revoked"), []);
        assert.deepEqual(await rightsOf(role, "shop/revoked"), []);
        assert.deepEqual(await traces("revoked"), []);

        const successor = await grant("revoked", "revoked", "shop/successor");
        assert.deepEqual(await rights(open, "revoked"), []);
        await revoke(successor);
        const again = await grant("revoked", "revoked", "shop/revoked", { accessMode: "ro" });
        assert.deepEqual(await rightsOf(again, "shop/revoked"), ["list"]);
        // A session of MinIO belongs to the ServiceAccount, and has whatever that is granted now.
        assert.deepEqual(await rights(open, "revoked"), name === "minio" ? ["list"] : []);
      });

      it("applies the parameters of narrow keys", async () => {
        const parameters = { prefix: "team-a/", allowDelete: "false", deletePrefixes: "locks/" };
        const s3 = await session(
          await grant(await createBucket("narrow"), "narrow", "shop/narrow", parameters),
          "shop/narrow",
        );
        assert.deepEqual(await rights(s3, "narrow", "team-a/probe"), ["put"]);
        assert.deepEqual(await rights(s3, "narrow", "team-b/probe"), []);
        assert.equal((await s3?.listObjectsV2({ Bucket: "narrow", Prefix: "team-a/" }))?.KeyCount, 1);
        assert.deepEqual(await rights(s3, "narrow", "team-a/locks/probe"), ["put", "delete"]);
        const listing = { prefix: "team-a/", allowBucketListing: "true" };
        const lister = await session(await grant("narrow", "lister", "shop/lister", listing), "shop/lister");
        assert.deepEqual(await rights(lister, "narrow", "team-b/probe"), ["list"]);
        const wide = await grant("narrow", "narrow-wide", "shop/narrow");
        assert.deepEqual(await rightsOf(wide, "shop/narrow"), everything);
        await revoke(wide);
      });

      it("keeps the accesses of one ServiceAccount apart, also in concurrent processes", async () => {
        const buckets = await Promise.all([0, 1, 2, 3].map((index) => createBucket(`shared-${index}`)));
        const via = (index: number) => (index % 2 === 0 ? driver : faulty);
        const roles = await Promise.all(
          buckets.map((bucket, index) => grant(bucket, bucket, "shop/shared", {}, via(index))),
        );
        const sessions: (S3 | undefined)[] = [];
        // Ceph rejects some of the first requests of a ServiceAccount if they are concurrent.
        for (const role of roles) sessions.push(await session(role, "shop/shared"));
        const current = () => Promise.all(buckets.map((bucket, index) => rights(sessions[index], bucket)));
        assert.deepEqual(await current(), [everything, everything, everything, everything]);
        await Promise.all(roles.slice(0, 2).map((role, index) => revoke(role, via(index))));
        assert.deepEqual(await current(), [[], [], everything, everything]);
        await Promise.all(roles.map((role, index) => revoke(role, via(index))));
        assert.deepEqual(await traces("shared-"), []);
      });

      it("converges after a grant or a revoke is interrupted at any request", async () => {
        const bucket = await createBucket("interrupted");
        const token = await issuer.token("shop/interrupted");
        /** The request takes effect, but neither its response nor any later request arrives. */
        async function interrupted(at: number, call: () => Promise<unknown>): Promise<boolean> {
          let count = 0;
          actionFor = () => (++count < at ? "pass" : count === at ? "lose reply" : "refuse");
          await call().catch(() => undefined);
          actionFor = () => "pass";
          return count >= at;
        }
        let point = 1;
        for (let isCut = true; isCut; point++) {
          const send = () => grant(bucket, "interrupted", "shop/interrupted", {}, faulty);
          isCut = await interrupted(point, send);
          const role = await send();
          const open = await openSession(role, token);
          assert.deepEqual(await rights(open, bucket), everything, `grant, request ${point}`);
          if (await interrupted(point, () => revoke(role, faulty))) isCut = true;
          await revoke(role, faulty);
          assert.deepEqual(await rights(open, bucket), [], `revoke, request ${point}`);
          assert.deepEqual(await traces("interrupted"), [], `revoke, request ${point}`);
        }
        assert.ok(point > 5);
      });

      it("neither adopts nor deletes a foreign role", async () => {
        const bucket = await createBucket("foreign");
        const RoleName = accountRoleName(bundledDriverName, "foreign");
        const policy = (statement: object) =>
          JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect: "Allow", ...statement }] });
        if (name === "minio") {
          const body = policy({ Action: ["s3:GetObject"], Resource: ["arn:aws:s3:::theirs/*"] });
          await adminClient(store, "minio")("PUT", "add-canned-policy", { name: RoleName }, body);
        } else {
          const trust = policy({
            Principal: { Federated: "arn:aws:iam:::oidc-provider/theirs.example.com" },
            Action: ["sts:AssumeRoleWithWebIdentity"],
          });
          await iamClient(store).createRole({ RoleName, AssumeRolePolicyDocument: trust });
        }
        const before = await traces(RoleName);
        await refusal(grant(bucket, "foreign", "shop/app"), status.ALREADY_EXISTS);
        await refusal(driver.client.revoke(bucket, RoleName), status.FAILED_PRECONDITION);
        assert.equal(before.length, 1);
        assert.deepEqual(await traces(RoleName), before);
      });

      it("rejects a name that a key or another ServiceAccount has, and a malformed ServiceAccount", async () => {
        await grant(await createBucket("taken"), "taken", "shop/first");
        await refusal(grant("taken", "taken", "shop/second"), status.ALREADY_EXISTS);
        await refusal(driver.client.grant("taken", "taken"), status.ALREADY_EXISTS);
        await driver.grant("taken", "key");
        await refusal(grant("taken", "key", "shop/first"), status.ALREADY_EXISTS);
        for (const wrong of ["app", "shop/*", "shop/${jwt:sub}", "shop/a:b", "/app"])
          await refusal(grant("taken", "wrong", wrong), status.INVALID_ARGUMENT);
        assert.deepEqual(await traces("wrong"), []);
      });

      it("belongs to one stack, covers additional buckets and appears in the inventory", async () => {
        const [bucket, second] = [await createBucket("owned"), await createBucket("owned-too")];
        const stack = stackOf(bucket, { name: "owned" });
        await stack.up();
        assert.deepEqual(stack.warnings, []);
        const open = await session(valuesOf(stack), "shop/owned");
        await stack.up({ additionalBuckets: [{ bucketName: second, bucketId: second, accessMode: "ro" }] });
        assert.deepEqual(await rights(open, second), ["list"]);

        const reference = driverReference(driver.endpoint, {
          driverName: bundledDriverName,
          seed: "f".repeat(32),
        });
        const other = stackOf(bucket, { name: "owned", driver: reference });
        await assert.rejects(other.up(), /another owner/);
        other.outputs = { ...stack.outputs, driver: reference };
        await other.destroy();
        assert.match(other.warnings.join(), /another owner/);
        assert.deepEqual(await rights(open, bucket), everything);

        const { accounts } = await inventoryReport(driverEnvironment(store));
        const listed = accounts.find((entry) => entry.name === stack.outputs["accountId"]);
        assert.deepEqual([listed?.bucket, listed?.status], [bucket, "other-stack"]);
        await stack.destroy();
        assert.deepEqual([await rights(open, bucket), await rights(open, second)], [[], []]);
      });

      it("follows the Driver's audience, and keeps the role if the store does not know it", async () => {
        const bucket = await createBucket("moved");
        const { endpoint, accessKeyId, secretAccessKey } = store;
        const driverFor = (aud: string) => ({
          driver: {
            contract: "cosi.v1alpha1",
            driverName: bundledDriverName,
            seed: "0".repeat(32),
            s3: { endpoint, accessKeyId, secretAccessKey, oidc: { issuer: issuer.url, audience: aud } },
          },
        });
        const stack = stackOf(bucket, driverFor(audience));
        await stack.up();
        const open = await session(valuesOf(stack), "shop/moved");
        await assert.rejects(stack.up(driverFor("unknown")), /no (active )?OpenID .*correct s3.oidc.issuer/);
        assert.deepEqual(await rights(open, bucket), everything);

        if (name !== "minio") {
          const { OpenIDConnectProviderList: [provider] = [] } =
            await iamClient(store).listOpenIDConnectProviders();
          await iamClient(store).addClientIDToOpenIDConnectProvider({
            OpenIDConnectProviderArn: provider?.Arn,
            ClientID: nextAudience,
          });
        }
        const { checksum } = stack.outputs;
        await stack.up(driverFor(nextAudience));
        assert.equal(valuesOf(stack).audience, nextAudience);
        assert.notEqual(stack.outputs["checksum"], checksum);
        assert.deepEqual(await rights(await session(valuesOf(stack), "shop/moved"), bucket), everything);
        assert.deepEqual(await rights(open, bucket), []);
        assert.equal(await stack.hasChanges(), false);
        await stack.destroy();
        assert.deepEqual(await traces("moved"), []);
      });

      if (name !== "minio") return;

      it("takes the ServiceAccount from the token, whatever the request's headers say", async () => {
        const role = await grant(await createBucket("headers"), "headers", "shop/headers");
        const s3 = await session(role, "shop/other");
        assert.ok(s3 !== undefined);
        s3.middlewareStack.add(
          (next) => (args) => {
            (args.request as { headers: Record<string, string> }).headers["sub"] =
              "system:serviceaccount:shop:headers";
            return next(args);
          },
          { step: "build" },
        );
        assert.deepEqual(await rights(s3, "headers"), []);
        await revoke(role);
      });

      it("rejects a requested duration above an hour, and a key that a session creates", async () => {
        const role = await grant(await createBucket("limits"), "limits", "shop/limits");
        const token = await issuer.token("shop/limits");
        assert.equal(await openSession(role, token, { DurationSeconds: "3601" }), undefined);
        const s3 = await openSession(role, token, { DurationSeconds: "3600" });
        assert.ok(s3 !== undefined);
        const { protocol, hostname, host } = new URL(store.endpoint);
        const body = await encryptBody((await s3.config.credentials()).secretAccessKey, "{}");
        const request = { method: "PUT", path: "/minio/admin/v3/add-service-account", body };
        const { headers } = await (
          await s3.config.signer()
        ).sign({ ...request, protocol, hostname, headers: { host } });
        const response = await directFetch(store.endpoint + request.path, { ...request, headers });
        assert.match(await response.text(), /"AccessDenied"/);
        await revoke(role);
      });

      it("fills one role policy after the other, and then rejects a grant without a trace", async () => {
        const bucket = await createBucket("many");
        const roles: RoleGrant[] = [];
        // Long names fill the policies with fewer grants.
        const app = (index: number) => `${"a".repeat(240)}-${index}`;
        await assert.rejects(async () => {
          while (roles.length < 100)
            roles.push(await grant(bucket, `many-${roles.length}`, `many/${app(roles.length)}`));
        }, /role policies are full/);
        assert.deepEqual(await traces(`many-${roles.length}-`), []);
        assert.ok(
          (await traces(`many:${app(roles.length - 1)}"`)).some((text) => text.startsWith('["pods-2"')),
        );
        for (const [index, role] of roles.entries())
          assert.deepEqual(await rightsOf(role, `many/${app(index)}`), everything);
        for (const role of roles) await revoke(role);
      });

      it("does not write to a role policy with other statements", async () => {
        const Statement = [
          { Effect: "Allow", Action: ["s3:GetObject"], Resource: ["arn:aws:s3:::theirs/*"] },
        ];
        const body = JSON.stringify({ Version: "2012-10-17", Statement });
        await adminClient(store, "minio")("PUT", "add-canned-policy", { name: "pods-2" }, body);
        await refusal(grant(await createBucket("late"), "late", "shop/late"), status.FAILED_PRECONDITION);
        assert.deepEqual(await traces("cosi-late"), []);
      });
    });
  }
});
