import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { refusal } from "./support/driver-client";
import { type DriverProcess, type Folders, makeFolders, startDriver } from "./support/driver-process";
import { type FakeStore, iamOk, startFakeStore, storeError } from "./support/fake-store";
import { LOOPBACK_CERTIFICATE } from "./support/loopback-certificate";

const SECRET = "secret-of-the-administrator";

describe("the S3 driver as a process", () => {
  let store: FakeStore;
  let folders: Folders;
  let env: Record<string, string>;
  const running: DriverProcess[] = [];

  before(async () => {
    store = await startFakeStore();
  });

  after(() => store.stop());

  beforeEach(() => {
    folders = makeFolders();
    store.answer = () => storeError(403, "AccessDenied");
    env = {
      AWS_REGION: "eu-test-1",
      AWS_ACCESS_KEY_ID: "admin",
      AWS_SECRET_ACCESS_KEY: SECRET,
      S3_DRIVER_S3_ENDPOINT: store.endpoint,
      S3_DRIVER_BACKEND: "iam",
    };
  });

  afterEach(async () => {
    await Promise.all(running.splice(0).map((driver) => driver.stop("SIGKILL")));
    folders.remove();
  });

  /** The driver reads a bucket's tags before it creates the bucket, and its lifecycle rules afterwards. */
  const missing = (url: string) =>
    storeError(404, url.includes("lifecycle") ? "NoSuchLifecycleConfiguration" : "NoSuchBucket");

  async function start() {
    const started = await startDriver(folders.socket, { env, workFolder: folders.workFolder });
    running.push(started.driver);
    return started;
  }

  it("applies its configuration from the first call [GRPC-118]", async () => {
    for (const [name, region] of [
      ["s3.one.test", "eu-test-1"],
      ["s3.two.test", "eu-test-2"],
    ] as const) {
      store.answer = ({ method, url, action }) =>
        action !== undefined ? iamOk(action) : method === "GET" ? missing(url) : { status: 200, body: "" };
      env = { ...env, S3_DRIVER_NAME: name, AWS_REGION: region };
      const { driver, client } = await start();
      assert.deepEqual(await client.getInfo(), { name });
      const { bucketInfo } = await client.create("photos", { region });
      assert.equal(bucketInfo?.type?.$case === "s3" && bucketInfo.type.value.region, region);
      await refusal(client.create("photos", { region: "eu-test-3" }), status.OUT_OF_RANGE);
      client.close();
      await driver.stop();
    }
  });

  it("finishes every step of a create whose caller hung up [GRPC-057]", async () => {
    const { driver, client } = await start();
    const asked = new Promise<void>((resolve) => {
      store.answer = async ({ method, url, action }) => {
        resolve();
        await new Promise((done) => setTimeout(done, 100));
        return action === undefined && method === "GET" ? missing(url) : iamOk(action ?? "");
      };
    });
    const before = store.requests.length;
    await refusal(client.create("photos", {}, 10), status.DEADLINE_EXCEEDED);
    await asked;
    client.close();
    assert.deepEqual(await driver.stop(), { code: 0, signal: null });
    assert.deepEqual(
      store.requests.slice(before).map(({ method, url, action }) => action ?? `${method} ${url}`),
      [
        "GET /photos/?tagging=",
        "CreateUser",
        "TagUser",
        "PUT /photos/",
        "GET /photos/?lifecycle=",
        "PUT /photos/?tagging=",
        "DeleteUser",
      ],
    );
  });

  it("sends nothing to a store with an untrusted certificate, and works once its CA is configured [GRPC-094]", async () => {
    const secure = await startFakeStore(LOOPBACK_CERTIFICATE);
    secure.answer = () => storeError(403, "AccessDenied");
    env["S3_DRIVER_S3_ENDPOINT"] = secure.endpoint;
    const first = await start();
    const { details } = await refusal(first.client.create("photos"), status.UNAVAILABLE);
    assert.match(details, /"photos".*certificate/);
    assert.deepEqual(secure.requests, []);
    first.client.close();
    await first.driver.stop();

    const authorities = join(folders.workFolder, "ca.pem");
    writeFileSync(authorities, LOOPBACK_CERTIFICATE.cert);
    env["S3_DRIVER_CA_FILE"] = authorities;
    const second = await start();
    await refusal(second.client.create("photos"), status.PERMISSION_DENIED);
    assert.ok(secure.requests.length > 0);
    second.client.close();
    await secure.stop();
  });
});
