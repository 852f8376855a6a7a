import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request as forward, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { LocalStore } from "../../../tools/local/store-access";
import { assertCode } from "../../support/errors";
import type { Executor, StackExecutor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

describe("MinIO behind a fake of Silo's Server header and CORS API, with the simulated engine", () => {
  const corsRules = [{ allowedMethods: ["GET"], allowedOrigins: ["https://shop.example.org"] }];
  const running: { stop(): unknown }[] = [];
  let store: LocalStore, executor: Executor, stack: StackExecutor, front: Server;
  let server: string;
  /** The CORS document of the bucket. Undefined leaves the API to MinIO, which lacks it as an older Silo does. */
  let cors: string | undefined;
  let count = 0;

  before(async function () {
    running.push((store = await startStoreOrSkip(this, "minio")));
    const { hostname, port } = new URL(store.endpoint);
    front = createServer({ keepAliveTimeout: 0 }, (message, response) => {
      void buffer(message).then((body) => {
        const { method, url: path = "", headers } = message;
        if (cors !== undefined && path.includes("?cors") && (method !== "GET" || cors !== "")) {
          if (method !== "GET") cors = String(body);
          response.end(method === "GET" ? cors : "");
          return;
        }
        forward({ hostname, port, method, path, headers }, (reply) => {
          // Only the responses in which MinIO names itself.
          const renamed = reply.headers["server"] === "MinIO" && { server };
          reply.pipe(response.writeHead(reply.statusCode ?? 502, { ...reply.headers, ...renamed }));
        }).end(body);
      });
    });
    await once(front.listen(0, "127.0.0.1"), "listening");
    running.unshift((executor = await simulatedExecutor()), {
      stop() {
        front.close().closeAllConnections();
      },
    });
    // A driver reports the store only if it has detected it within a second, so each is started in advance.
    for (server of ["MinIO", "Silo", "nginx"]) {
      stack = await executor.createStack(server);
      await up("succeeded", {});
    }
  });
  after(async () => {
    for (const each of running) await each.stop();
  });
  beforeEach(async () => {
    [server, cors] = ["Silo", ""];
    stack = await executor.createStack(`stack${++count}`);
  });

  async function up(expected: "succeeded" | "failed", settings: object, variables = {}): Promise<string> {
    const { accessKeyId, secretAccessKey } = store;
    const endpoint = `http://127.0.0.1:${(front.address() as AddressInfo).port}`;
    const program = [
      { type: "Driver", name: "store", args: { s3: { endpoint, accessKeyId, secretAccessKey } } },
      { type: "Bucket", name: "data", args: { driver: { $resource: "store" }, settings } },
      {
        type: "BucketAccess",
        name: "app",
        args: { bucket: { $resource: "data" }, parameters: { prefix: "app/" } },
      },
    ];
    // With `s3`, this variable only makes the executor keep a separate driver process for each server.
    const shell = { ...variables, S3_DRIVER_S3_ENDPOINT: server };
    const { status, output } = await stack.run({ command: "up", program, variables: shell });
    assert.equal(status, expected, output);
    return output;
  }

  it("writes corsRules, and gives MinIO's warnings under Silo's name", async () => {
    const Statement = [
      { Effect: "Deny", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::${bucket}/*" },
    ];
    const output = await up("succeeded", {
      corsRules,
      publicRead: true,
      policy: JSON.stringify({ Version: "2012-10-17", Statement }),
    });
    assert.match(cors ?? "", /<AllowedOrigin>https:\/\/shop\.example\.org</);
    assert.match(output, /on Silo, an account with a prefix/);
    assert.match(output, /Silo applies a bucket policy only/);
  });

  it("reports the rejection of a release without CORS [DATA-012]", async () => {
    cors = undefined;
    assertCode(await up("failed", { corsRules }), "SettingRejected", "corsRules", "NotImplemented");
  });

  it("names the missing KMS when it rejects encryption", async () => {
    const output = await up("failed", { encryption: { algorithm: "AES256" } });
    assertCode(output, "UnsupportedFeature", "encryption on Silo", "needs a KMS");
  });

  it("counts as MinIO if a proxy replaces the header", async () => {
    server = "nginx";
    assertCode(await up("failed", { corsRules }), "UnsupportedFeature", "corsRules on MinIO");
  });

  it("changes nothing in a stack that recorded MinIO, and allows corsRules after the advised check [DATA-010]", async () => {
    server = "MinIO";
    await up("succeeded", { versioning: true });
    const recorded = await stack.state();
    server = "Silo";
    assert.equal(await up("succeeded", { versioning: true }), "");
    assert.deepEqual(await stack.state(), recorded);

    const settings = { versioning: true, corsRules };
    assertCode(await up("failed", settings), "UnsupportedFeature", "PULUMI_COSI_RECHECK_CAPABILITIES=1");
    await up("succeeded", settings, { PULUMI_COSI_RECHECK_CAPABILITIES: "1" });
    assert.match(cors ?? "", /shop\.example\.org/);
  });
});
