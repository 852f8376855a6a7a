import { DeleteUserCommand } from "@aws-sdk/client-iam";
import { DeleteObjectsCommand, HeadBucketCommand, S3Client } from "@aws-sdk/client-s3";
import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createLog } from "../../../../drivers/common/log";
import { AdminApi } from "../../../../drivers/s3/backends/admin-api";
import { createRequestHandler } from "../../../../drivers/s3/core/request-handler";
import { connectStore } from "../../../../drivers/s3/core/store";
import { probeBucket } from "../../../../provider/resources/bucket-access/checking/s3-probe";
import { TunnelProxy } from "../../../support/tunnel-proxy";
import { refusal } from "../support/driver-client";
import { DriverProcess, type Folders, makeFolders, startDriver } from "../support/driver-process";
import { type FakeStore, startFakeStore, storeError } from "../support/fake-store";
import { fakeStoreConfig } from "../support/fake-store-config";
import { LOOPBACK_CERTIFICATE } from "../support/loopback-certificate";

describe("requests of the S3 driver", () => {
  let fake: FakeStore;
  beforeEach(async () => {
    fake = await startFakeStore();
    fake.answer = () => ({ status: 200, body: "<DeleteResult/>" });
  });
  afterEach(() => fake.stop());

  it("carry a signed Content-MD5", async () => {
    const { s3 } = connectStore(fakeStoreConfig(fake.endpoint), createLog("error"));
    await s3.send(new DeleteObjectsCommand({ Bucket: "photos", Delete: { Objects: [{ Key: "ä" }] } }));
    const md5 = createHash("md5").update(fake.requests[0]?.body ?? "");
    const [headers = {}] = fake.headers;
    assert.equal(headers["content-md5"], md5.digest("base64"));
    assert.match(headers.authorization ?? "", /SignedHeaders=\S*content-md5/);
  });

  it("to an admin API are repeated after a reset connection if they read, but not if they write", async () => {
    const methods: unknown[] = [];
    const fakeApi = createServer((request, response) => {
      if (methods.push(request.method) % 2 === 1) response.destroy();
      else response.end("{}");
    });
    await once(fakeApi.listen(0, "127.0.0.1"), "listening");
    try {
      const endpoint = `http://127.0.0.1:${(fakeApi.address() as AddressInfo).port}`;
      const store = connectStore(fakeStoreConfig(endpoint), createLog("error"));
      const admin = new AdminApi(store, endpoint, "sigv4", createLog("error"));
      assert.deepEqual(await admin.call({ method: "GET", path: "/admin/quota" }), {});
      await assert.rejects(admin.call({ method: "PUT", path: "/admin/quota" }));
      assert.deepEqual(methods, ["GET", "GET", "PUT"]);
    } finally {
      fakeApi.close();
    }
  });

  it("sign no header that a proxy may drop, also in a retry, and still have their length", async () => {
    const store = connectStore(fakeStoreConfig(fake.endpoint), createLog("error"));
    const admin = new AdminApi(store, fake.endpoint, "sigv4", createLog("error"));
    fake.answer = () =>
      fake.requests.length === 1 ? storeError(503, "SlowDown") : { status: 200, body: "" };
    await store.s3.send(new DeleteObjectsCommand({ Bucket: "photos", Delete: { Objects: [{ Key: "a" }] } }));
    await store.iam.send(new DeleteUserCommand({ UserName: "app" }));
    for (const method of ["PUT", "POST", "DELETE"] as const)
      await admin.call({ method, path: "/admin/user" });
    const key = { accessKeyId: "app", secretAccessKey: "secret" };
    await probeBucket({ ...key, endpoint: fake.endpoint, region: "eu", bucket: "photos", pathStyle: true });

    assert.equal(fake.requests.length, 7);
    for (const [index, { method, body }] of fake.requests.entries()) {
      const { authorization = "", "content-length": length } = fake.headers[index] ?? {};
      const signed = /SignedHeaders=([^,]+)/.exec(authorization)?.[1]?.split(";") ?? [];
      assert.deepEqual(
        signed.filter((name) => !/^(content-(md5|type)|x-amz-.*)$/.test(name)),
        ["host"],
      );
      assert.equal(length, ["PUT", "POST"].includes(method) ? String(body.length) : undefined);
    }
  });

  describe("with a proxy", () => {
    /** Still loopback, but not exempt from proxying. */
    const named = (endpoint: string) => endpoint.replace("127.0.0.1", "store.localhost");

    function head(endpoint: string, env: Record<string, string>): Promise<unknown> {
      return new S3Client({
        endpoint,
        region: "eu-test-1",
        forcePathStyle: true,
        maxAttempts: 1,
        credentials: { accessKeyId: "admin", secretAccessKey: "secret" },
        requestHandler: createRequestHandler({ certificateAuthorities: LOOPBACK_CERTIFICATE.cert }, env),
      }).send(new HeadBucketCommand({ Bucket: "photos" }));
    }

    it("use HTTP_PROXY, except for a loopback address", async () => {
      await head(named(fake.endpoint), { HTTP_PROXY: fake.endpoint });
      await head(fake.endpoint, { HTTP_PROXY: fake.endpoint });
      const urls = fake.requests.map(({ url }) => url);
      assert.deepEqual(urls, [`${named(fake.endpoint)}/photos/`, "/photos/"]);
    });

    it("tunnel through HTTPS_PROXY and verify the store's certificate", async () => {
      const store = await startFakeStore(LOOPBACK_CERTIFICATE);
      const { host, port } = new URL(named(store.endpoint));
      const proxy = await TunnelProxy.start(() => Number(port));
      try {
        // The host name is checked only after the configured authority has been accepted.
        await assert.rejects(head(`https://${host}`, { HTTPS_PROXY: proxy.url }), {
          message: /certificate of https:\S+ is for another host.*S3_DRIVER_S3_ENDPOINT/,
        });
        assert.deepEqual(proxy.requested, [host]);
      } finally {
        proxy.stop();
        await store.stop();
      }
    });

    it("reject an invalid proxy URL without quoting it", async () => {
      await assert.rejects(head(named(fake.endpoint), { HTTP_PROXY: "http://user:password@" }), {
        message: "HTTPS_PROXY and HTTP_PROXY must be http:// or https:// URLs",
      });
    });
  });

  describe("without keys in the environment", () => {
    let folders: Folders;
    beforeEach(() => {
      folders = makeFolders();
    });
    afterEach(() => {
      folders.remove();
    });
    const options = () => ({
      workFolder: folders.workFolder,
      env: {
        COSI_ENDPOINT: `unix://${folders.socket}`,
        HOME: folders.workFolder,
        AWS_REGION: "eu-test-1",
        S3_DRIVER_S3_ENDPOINT: fake.endpoint,
      },
    });

    it("are signed with the default profile", async () => {
      mkdirSync(join(folders.workFolder, ".aws"));
      writeFileSync(
        join(folders.workFolder, ".aws/credentials"),
        "[default]\naws_access_key_id = from-profile\naws_secret_access_key = secret\n",
      );
      fake.answer = () => storeError(403, "AccessDenied");
      const { driver, client } = await startDriver(folders.socket, options());
      try {
        await refusal(client.create("photos"), status.PERMISSION_DENIED);
        assert.match(fake.headers.at(-1)?.authorization ?? "", /Credential=from-profile\//);
      } finally {
        client.close();
        await driver.stop();
      }
    });

    it("are never sent if there are no credentials: the driver exits with status 78", async () => {
      const driver = new DriverProcess(options());
      assert.equal((await driver.exited).code, 78);
      assert.match(driver.stderr, /^cosi-driver-s3: AWS_ACCESS_KEY_ID: is not set.*AWS_PROFILE\n$/);
    });
  });
});
