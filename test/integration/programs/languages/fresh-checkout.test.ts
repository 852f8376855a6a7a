import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import { packageVersion } from "../../../../provider/util/package-info";
import { Stack } from "../../../../tools/local/stack";
import { Page } from "../../../support/docs/page";
import { runProgram } from "../../../support/packaging/installed-package";

/**
 * The hosts that the tests build predate `pulumi package add`. It is the CLI that records and resolves packages, so this
 * fake only saves the schema in place of an SDK. sdks.full.test.ts runs the generators.
 */
const fakeLanguageHost = `#!${process.execPath}
const { Server, ServerCredentials } = require(${JSON.stringify(require.resolve("@grpc/grpc-js"))});
const { GeneratePackageRequest } = require(${JSON.stringify(require.resolve("@pulumi/pulumi/proto/language_pb"))});
const [server, same] = [new Server(), (bytes) => bytes];
for (const method of ["GetPluginInfo", "GeneratePackage", "Link", "InstallDependencies"]) {
  const handle = ({ request }, done) => {
    if (method === "GeneratePackage") {
      const parsed = GeneratePackageRequest.deserializeBinary(request);
      require("node:fs").writeFileSync(parsed.getDirectory() + "/schema.json", parsed.getSchema());
    }
    done(null, Buffer.alloc(0));
  };
  server.register("/pulumirpc.LanguageRuntime/" + method, handle, same, same, "unary");
}
server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (_, port) => console.log(String(port)));
`;

describe("the manual's commands that generate an SDK, followed by those for a fresh checkout", () => {
  const [generate = ""] = new Page("docs/other-languages.md").blocks("sh");
  const [install = ""] = new Page("docs/installation.md")
    .commands()
    .filter((line) => line.includes("--no-plugins"));
  const downloads: unknown[] = [];
  const fakeReleases = http.createServer(({ url }, response) => {
    downloads.push(url);
    response.writeHead(404).end();
  });
  let stack: Stack;

  before(async () => {
    await once(fakeReleases.listen(0, "127.0.0.1"), "listening");
    stack = await Stack.create({ example: "other-languages/python" }, {}, { kubernetesPlugin: false });
  });
  after(async () => {
    await fakeReleases[Symbol.asyncDispose]();
    await stack.remove();
  });

  it("records no package by name, and downloads nothing", async () => {
    const { env: base, folder } = stack.environment;
    fs.writeFileSync(path.join(folder, "pulumi-language-python"), fakeLanguageHost, { mode: 0o755 });
    const env = {
      ...base,
      PATH: [folder, base["PATH"]].join(path.delimiter),
      PULUMI_DISABLE_REGISTRY_RESOLVE: "true",
      PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES: `.*=http://127.0.0.1:${(fakeReleases.address() as AddressInfo).port}`,
    };
    for (const script of [generate, install]) {
      const { code, text } = await runProgram("sh", ["-ec", script], { cwd: stack.folder, env });
      assert.equal(code, 0, text);
    }
    const schema = fs.readFileSync(path.join(stack.folder, "sdks/cosi/schema.json"), "utf8");
    assert.equal((JSON.parse(schema) as { version: string }).version, packageVersion());
    assert.doesNotMatch(fs.readFileSync(path.join(stack.folder, "Pulumi.yaml"), "utf8"), /^packages:/m);
    assert.deepEqual(downloads, []);
  });
});
