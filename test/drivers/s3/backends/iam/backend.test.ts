import assert from "node:assert/strict";
import { Metadata } from "@grpc/grpc-js";
import { collectWarnings } from "../../../../../drivers/common/calls/call-warnings";
import { withOrigin } from "../../../../../drivers/common/calls/origin";
import { createLog } from "../../../../../drivers/common/log";
import { decodeRecord } from "../../../../../drivers/s3/backends/record-text";
import type { StoreConfig } from "../../../../../drivers/s3/config";
import { createDriver, type Driver } from "../../../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../../../drivers/s3/core/recent-writes";
import { kindOf, reasonOf } from "../../../../../drivers/s3/core/store-error";
import { formatOrigin, originMetadata } from "../../../../../provider/contracts/origin";
import { CertificateAuthority } from "../../../../support/certificate-authority";
import {
  type Answer,
  type FakeStore,
  type StoreRequest,
  startFakeStore,
  storeError,
} from "../../support/fake-store";
import { fakeStoreConfig } from "../../support/fake-store-config";
import { SmallStore, listOf } from "../../support/small-store";

const NONE = new Map<string, string>();

describe("the iam backend, on a fake store", () => {
  let store: FakeStore;
  let small: SmallStore;
  let driver: Driver;
  let fault: (request: StoreRequest) => Answer | undefined;

  beforeEach(async () => {
    store = await startFakeStore();
    small = new SmallStore();
    fault = () => undefined;
    store.answer = (request) => fault(request) ?? small.answer(request);
    restart();
  });
  afterEach(() => store.stop());

  function restart(config: Partial<StoreConfig> = {}, patienceMs = 0): void {
    const log = createLog("error", () => undefined);
    driver = createDriver(
      "s3.test.dev",
      { ...fakeStoreConfig(store.endpoint), ...config },
      log,
      new RecentWrites(patienceMs),
    );
  }

  const create = () => driver.buckets.create("photos", NONE);
  const grant = (owner?: string) => driver.accounts.grant("photos", "app", NONE, owner);
  const failure = (call: Promise<unknown>) =>
    call.then(
      () => "none",
      (error: unknown) => `${kindOf(error)}: ${reasonOf(error)}`,
    );

  function deny(...actions: string[]): void {
    fault = ({ action = "" }) => (actions.includes(action) ? storeError(403, "AccessDenied") : undefined);
  }

  function staleTagsOnce(code: string): void {
    let left = 1;
    fault = ({ method, url }) =>
      method === "GET" && url.includes("tagging") && left-- > 0 ? storeError(404, code) : undefined;
  }

  for (const code of ["NoSuchBucket", "NoSuchTagSet"]) {
    it(`retries a stale ${code} for a bucket that it has just created`, async () => {
      restart({}, 5_000);
      await create();
      for (const call of [grant, create, () => driver.buckets.delete("photos")]) {
        staleTagsOnce(code);
        await call();
      }
      assert.equal(small.buckets.size, 0);
    });

    it(`asks for a retry after a stale ${code} for a bucket of an earlier process`, async () => {
      await create();
      restart();
      for (const call of [create, () => driver.buckets.delete("photos")]) {
        staleTagsOnce(code);
        assert.match(await failure(call()), /^unavailable/);
        await call();
      }
      assert.deepEqual([small.buckets.size, small.users.size], [0, 0]);
    });
  }

  it("sets the path and permissions boundary on intent and account users", async () => {
    const permissionsBoundary = "arn:aws:iam::123456789012:policy/s3-only";
    restart({ iamPath: "/cosi/", permissionsBoundary });
    await create();
    await grant();
    const sent = store.requests
      .filter(({ action }) => action === "CreateUser")
      .map(({ body }) => ["Path", "PermissionsBoundary"].map((key) => new URLSearchParams(body).get(key)));
    assert.deepEqual(sent, Array(2).fill(["/cosi/", permissionsBoundary]));
  });

  it("finishes an interrupted create despite automatic tags, unless they name another owner", async () => {
    fault = ({ method, url }) =>
      method === "PUT" && url.includes("tagging") ? storeError(409, "OperationAborted") : undefined;
    assert.match(await failure(create()), /^aborted/);
    fault = () => undefined;
    const bucket = small.buckets.get("photos") ?? assert.fail("no bucket");
    for (const key of ["cosi-driver", "aws:cloudformation:stack-name"]) {
      bucket.tags = { [key]: "other" };
      assert.match(await failure(create()), /^already-exists/);
    }
    bucket.tags = { creator: "ci" };
    await create();
    assert.deepEqual(bucket.tags, { creator: "ci", "cosi-driver": "s3.test.dev", "cosi-parameters": "" });
  });

  for (const action of ["CreateUser", "TagUser", "PutUserPolicy", "ListAccessKeys", "CreateAccessKey"]) {
    it(`names a denied ${action} and leaves no user`, async () => {
      await create();
      deny(action);
      assert.match(
        await failure(grant()),
        new RegExp(`^permission-denied.*${action} at ${store.endpoint}.*administrator rights`),
      );
      assert.equal(small.users.size, 0);
    });
  }

  it("names the user that it may not delete after a rejected grant", async () => {
    await create();
    deny("PutUserPolicy", "DeleteUser");
    assert.match(
      await failure(grant()),
      /^permission-denied.*PutUserPolicy.*"cosi-app-\w+" could not be deleted/,
    );
  });

  it("keeps the account and its key when a repeated grant is rejected", async () => {
    await create();
    const { key } = await grant();
    deny("PutUserPolicy");
    assert.match(await failure(grant()), /^permission-denied/);
    assert.deepEqual(small.keysByBucket(), { photos: [key.id] });
  });

  it("works without user tags, and keeps its records when the store gains them", async () => {
    small.takesTags = false;
    fault = ({ action = "" }) => (action.includes("Tag") ? storeError(405, "MethodNotAllowed") : undefined);
    await create();
    const { accountId } = await grant("aa");
    assert.match(await failure(grant("bb")), /^already-exists.*another owner/);
    fault = () => undefined;
    restart();
    await grant();
    assert.match(await failure(grant("bb")), /^already-exists.*another owner/);
    await driver.accounts.revoke("photos", accountId);
    assert.equal(small.users.size, 0);
  });

  for (const [server, hasTags, version] of [
    ["SeaweedFS 30GB 4.18", false, "old"],
    ["SeaweedFS 30GB 4.53", true, "new"],
    ["nginx", true, "new"],
    ["nginx", false, "unknown"],
  ] as const) {
    it(`takes the version as ${version} with the header "${server}" and ${hasTags ? "" : "no "}user tags`, async () => {
      const policy = { Effect: "Allow", Action: "s3:PutObject", Resource: "arn:aws:s3:::photos/*" };
      const policies = new Map([["write", JSON.stringify({ Statement: [policy] })]]);
      await create();
      small.users.set("camera", { tags: {}, policies, keys: [] });
      fault = ({ url, action = "" }) => {
        if (action === "ListUsers") return listOf(action, "Users", ["<UserName>camera</UserName>"]);
        if (action.includes("Tag") && !hasTags) return storeError(501, "NotImplemented");
        if (!url.includes("max-buckets")) return undefined;
        return { status: 200, headers: { server }, body: "<ListAllMyBucketsResult/>" };
      };
      const warnings: string[] = [];
      const capabilities = await collectWarnings(warnings, () => driver.settings.capabilities());
      assert.equal(capabilities.includes("prefix"), version !== "old");
      assert.equal(warnings.join().includes("version is unknown"), version === "unknown");

      const { holders, accountsUnchecked } = await driver.reachOf("photos", { withAccounts: true });
      const rights = holders.flatMap(({ permissions }) => permissions.flatMap((found) => found.rights));
      assert.deepEqual(rights, version === "new" ? ["write"] : ["write", "delete"]);
      assert.equal(JSON.stringify(accountsUnchecked).includes("version is unknown"), version === "unknown");
    });
  }

  for (const status of [401, 403]) {
    it(`is not assumed when a proxy rejects the admin paths of another store with ${status}`, async () => {
      restart({ backend: undefined });
      fault = ({ url, action }) => {
        if (url.includes("/admin/")) return { status, body: "<html><body>Forbidden</body></html>" };
        return action ? storeError(400, "InvalidParameterValue") : undefined;
      };
      assert.match(await failure(create()), /^unavailable: .*is not from a store.*S3_DRIVER_BACKEND/);
      fault = ({ url }) => (url.includes("/admin/") ? { status, body: "" } : undefined);
      assert.equal(await failure(create()), "none");
    });
  }

  for (const [ingress, body] of Object.entries({
    Traefik: "404 page not found\n",
    nginx:
      "<html>\r\n<head><title>404 Not Found</title></head>\r\n<body>\r\n<hr><center>nginx</center>\r\n</body>\r\n</html>",
    Envoy: "",
    Kong: '{"message":"no Route matched with those values"}',
  })) {
    it(`is unavailable, and not detected, while ${ingress} returns its own 404`, async () => {
      fault = () => ({ status: 404, body });
      assert.match(await failure(create()), /^unavailable: .*404 that is not from the store/);
      assert.match(await failure(driver.buckets.delete("photos")), /^unavailable/);
      restart({ backend: undefined });
      assert.match(await failure(create()), /^unavailable: .*is not from a store.*S3_DRIVER_BACKEND/);
      fault = () => undefined;
      assert.equal(await failure(create()), "none");
    });

    it(`is detected by its IAM API if ${ingress} always hides the admin paths`, async () => {
      restart({ backend: undefined });
      const hidden = ({ url }: StoreRequest) => (url.includes("/admin/") ? { status: 404, body } : undefined);
      fault = (request) => (request.action ? storeError(403, "AccessDenied") : hidden(request));
      assert.match(await failure(create()), /^unavailable: .*is not from a store/);
      fault = hidden;
      await create();
      await grant();
      assert.equal(small.keysByBucket()["photos"]?.length, 1);
    });
  }

  it("is not chosen for a Ceph gateway that starts between the admin requests and the IAM request", async () => {
    restart({ backend: undefined });
    let isStarted = false;
    fault = ({ url, action }) => {
      isStarted ||= action !== undefined;
      if (!isStarted) return { status: 404, body: "" };
      return url.startsWith("/admin/") ? { status: 403, body: '{"Code":"AccessDenied"}' } : undefined;
    };
    assert.notEqual(await failure(create()), "none");
    assert.ok(!store.requests.some(({ action }) => action === "CreateUser"));
  });

  it("trusts an intermediate CA without its root, and reports an untrusted certificate as a TLS failure", async () => {
    const root = new CertificateAuthority("root");
    const intermediate = new CertificateAuthority("intermediate", root);
    await store.stop();
    store = await startFakeStore(intermediate.issue(["127.0.0.1"]));
    store.answer = (request) => small.answer(request);
    restart({ certificateAuthorities: new CertificateAuthority("sibling", root).cert });
    assert.match(await failure(create()), /certificate .* is not trusted .*S3_DRIVER_CA_FILE/);
    restart({ certificateAuthorities: intermediate.cert });
    assert.equal(await failure(create()), "none");
  });

  it("omits the origin from a role's description only if IAM would reject the length", async () => {
    restart({ oidc: { issuer: `https://${"i".repeat(60)}`, audience: "sts" } });
    await create();
    const provider = `<Arn>arn:aws:iam:::oidc-provider/${"i".repeat(60)}</Arn>`;
    const answers: Record<string, Answer | undefined> = {
      ListOpenIDConnectProviders: listOf("ListOpenIDConnectProviders", "OpenIDConnectProviderList", [
        provider,
      ]),
      GetOpenIDConnectProvider: listOf("GetOpenIDConnectProvider", "ClientIDList", ["sts"]),
    };
    fault = ({ action = "" }) => answers[action];
    const metadata = new Metadata();
    metadata.set(
      originMetadata,
      formatOrigin({ project: "p".repeat(50), stack: "s".repeat(46), name: "n".repeat(63) }),
    );
    async function descriptionFor(prefix: string): Promise<string> {
      const subject = `system:serviceaccount:shop:${"a".repeat(200)}`;
      const parameters = new Map([["prefix", prefix]]);
      // The fake has no roles, so only the request is of interest.
      await failure(
        withOrigin(metadata, () => driver.accounts.grantRole("photos", "a".repeat(63), subject, parameters)),
      );
      const request = store.requests.findLast(({ action }) => action === "CreateRole");
      return new URLSearchParams(request?.body).get("Description") ?? "";
    }
    assert.ok("cosi-origin" in decodeRecord(await descriptionFor("a/")));
    const prefix = `${"a".repeat(127)}/`;
    const long = await descriptionFor(prefix);
    assert.ok(long.length <= 1000, `${long.length} characters`);
    assert.equal(decodeRecord(long)["cosi-parameters"], `prefix=${prefix}`);
  });

  for (const status of [301, 302, 307]) {
    it(`follows no redirect with status ${status}, whichever store it expects`, async () => {
      const target = await startFakeStore();
      try {
        fault = ({ url }) => ({ status, headers: { location: target.endpoint + url }, body: "" });
        const garage = { backend: "garage", adminToken: "token", adminEndpoint: store.endpoint } as const;
        const others = ([undefined, "minio", "ceph", "iam", "s3"] as const).map((backend) => ({ backend }));
        for (const config of [garage, ...others]) {
          restart(config);
          const sent = store.requests.length;
          await failure(driver.settings.capabilities());
          assert.notEqual(await failure(create()), "none");
          assert.ok(store.requests.length > sent);
        }
        assert.deepEqual(target.requests, []);
      } finally {
        await target.stop();
      }
    });
  }

  it("is detected once, and not from a failed request", async () => {
    restart({ backend: undefined });
    fault = () => storeError(503, "ServiceUnavailable");
    assert.match(await failure(create()), /^unavailable/);
    fault = () => undefined;
    await Promise.all([create(), grant()]);
    assert.deepEqual(
      store.requests.filter(({ url }) => url.includes("admin")).map(({ method, url }) => `${method} ${url}`),
      ["GET /minio/admin/v3/info", "GET /minio/admin/v3/info", "GET /admin/user?format=json"],
    );
  });
});
