import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { promisify } from "node:util";
import { runInNewContext } from "node:vm";
import { Client, credentials, status } from "@grpc/grpc-js";
import { withFreePorts } from "../../../tools/local/free-ports";
import { startProcess } from "../../../tools/local/managed-process";
import { createRunFolder } from "../../../tools/local/run-folder";
import type { Store } from "../../../tools/local/store-access";
import { canWriteObjects } from "../../../tools/local/store-probe";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { Page } from "../../support/docs/page";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";

const [program = ""] = new Page("docs/getting-started.md").blocks("ts");
const portFlags = ["s3", "master", "volume", "filer"].flatMap((part) => [
  `${part}.port`,
  `${part}.port.grpc`,
]);

describe("the store of docs/getting-started.md, with the page's arguments and variables", () => {
  const cleanups: (() => unknown)[] = [];
  const password = randomUUID();
  const literal = (form: RegExp): unknown =>
    runInNewContext(`(${form.exec(program)?.[1] ?? assert.fail(form.source)})`, { password });
  let store: Store;
  let identityPort: number;

  before(async () => {
    const { path: command } = await provideTool("weed");
    const { path: folder, remove } = await createRunFolder("guide-store");
    cleanups.unshift(remove);
    const args = (literal(/args: (\[.*?\])/s) as string[]).map((arg) =>
      arg.replace("0.0.0.0", "127.0.0.1").replace("/data", folder),
    );
    await withFreePorts(portFlags.length, async (ports) => {
      identityPort = ports[1] ?? 0;
      const endpoint = `http://127.0.0.1:${ports[0] ?? 0}`;
      store = { endpoint, region: "us-east-1", accessKeyId: "admin", secretAccessKey: password } as Store;
      const server = await startProcess({
        name: "weed",
        command,
        args: [...args, ...portFlags.map((flag, index) => `-${flag}=${ports[index] ?? 0}`)],
        folder,
        cwd: folder,
        env: { HOME: folder, TMPDIR: folder, ...(literal(/stringData: (\{.*?\})/s) as object) },
        ready: () => canWriteObjects(store),
        readyTimeoutMs: 120_000,
        stopSignal: "SIGKILL",
      });
      cleanups.unshift(() => server.stop());
    });
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  // Without a signing key, SeaweedFS trusts local callers. Behind a port forward or a sidecar proxy, every caller is local.
  it("rejects a call without a token at its identity port", async () => {
    const client = new Client(`127.0.0.1:${identityPort}`, credentials.createInsecure(), {
      "grpc.enable_http_proxy": 0,
    });
    cleanups.unshift(client.close.bind(client));
    const method = "/messaging_pb.SeaweedS3IamCache/ListPolicies";
    const same = (bytes: Buffer) => bytes;
    const call = promisify((done: (error: Error | null) => void) => {
      client.makeUnaryRequest(method, same, same, Buffer.alloc(0), done);
    });
    await assert.rejects(call(), { code: status.UNAUTHENTICATED });
  });

  it("lets the driver grant a key that opens only its own bucket, and revoke it", async () => {
    const executor = await simulatedExecutor();
    cleanups.unshift(() => executor.stop());
    const stack = await executor.createStack("dev");
    const { endpoint, accessKeyId, secretAccessKey } = store;
    const driver = { $resource: "store" };
    const declarations = [
      { type: "Driver", name: "store", args: { s3: { endpoint, accessKeyId, secretAccessKey } } },
      { type: "Bucket", name: "photos", args: { driver, name: "photos" } },
      { type: "BucketAccess", name: "web", args: { bucket: { $resource: "photos" } } },
    ];
    const run = async (command: "up" | "destroy") => {
      const result = await stack.run({ command, program: declarations, variables: {} });
      assert.equal(result.status, "succeeded", result.output);
    };
    await run("up");
    await administratorOf(store).createBucket("other");
    const { outputs } = (await stack.state()).find(({ urn }) => urn.endsWith("::web")) ?? assert.fail();
    const key = {
      accessKeyId: String(outputs["accessKeyId"]),
      secretAccessKey: String(outputs["accessSecretKey"]),
    };
    const put = (Bucket: string) => s3Client({ ...store, ...key }).putObject({ Bucket, Key: "a", Body: "a" });
    await put("photos");
    await assert.rejects(put("other"), { name: "AccessDenied" });
    await run("destroy");
    await assert.rejects(put("photos"), { name: "InvalidAccessKeyId" });
  });
});
