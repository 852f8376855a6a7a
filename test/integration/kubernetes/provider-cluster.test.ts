import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { dumpYaml } from "@kubernetes/client-node";
import { configMapKind, secretKind } from "../../../provider/kubernetes/object";
import { administratorOf } from "../../../tools/local/stores/administrator";
// The leak check of the tests' own Stack would report the copy of each kubeconfig that @pulumi/kubernetes writes for Helm.
import { Stack } from "../../../tools/local/stack";
import { upgradesWithProvider } from "../../support/kubernetes/provider-upgrade";
import { inCluster, useTwoClusters, type Site } from "../../support/kubernetes/two-clusters";
import { quickProgram } from "../../support/programs/program";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";

/** The settings of each provider. They all name west, and the shell's current context is east. */
const forms = {
  object: `{ kubeconfig: pulumi.secret(JSON.parse(read("west.json"))) }`,
  "object-context": `{ kubeconfig: pulumi.secret(JSON.parse(read("both.json"))), context: "west" }`,
  json: `{ kubeconfig: pulumi.secret(read("west.json")) }`,
  yaml: `{ kubeconfig: pulumi.secret(read("west.yaml")) }`,
  "relative-path": `{ kubeconfig: "west.yaml" }`,
  "utf-16": `{ kubeconfig: path.resolve("utf-16.yaml") }`,
  "home-path": `{ kubeconfig: "~/" + path.relative(require("node:os").userInfo().homedir, "west.json") }`,
  context: `{ context: "west" }`,
  "empty-kubeconfig": `{ kubeconfig: "", context: "west" }`,
};

const program = (endpoint: string) => `
const [pulumi, k8s, cosi] = [require("@pulumi/pulumi"), require("@pulumi/kubernetes"), require("pulumi-cosi")];
const path = require("node:path");
const read = (file) => require("node:fs").readFileSync(file, "utf8");
const providers = { ${Object.entries(forms)
  .map(([name, args]) => `"${name}": new k8s.Provider("${name}", ${args})`)
  .join()} };
const { service, credentialsFromSecret } = ${JSON.stringify(inCluster)};
const opts = { provider: providers.object };
const driver = new cosi.Driver("secret", { s3: { endpoint: "${endpoint}", credentialsFromSecret } }, opts);
const behindService = new cosi.Driver("service", { s3: { service, credentialsFromSecret } }, opts);
new cosi.Bucket("served", { driver: behindService, name: "served" });
for (const [name, provider] of Object.entries(providers)) {
  new k8s.core.v1.ConfigMap(name, { metadata: { namespace: "forms", name } }, { provider });
  new cosi.AppBucket(name, { namespace: "forms", driver }, { provider });
}
`;

describe("a Kubernetes provider for another cluster than the shell's", function () {
  this.timeout(600_000);
  const clusters = useTwoClusters();

  it("gets each Secret where the real plugin writes its ConfigMap, and leads a Driver there", async () => {
    const { east, west } = clusters();
    await Promise.all([east, west].map(({ cluster }) => cluster.createNamespace("forms")));
    const named = (list: "clusters" | "users") =>
      Object.entries({ east, west }).map(([name, { parsed }]) => ({ ...parsed[list][0], name }));
    const contexts = ["east", "west"].map((name) => ({ name, context: { cluster: name, user: name } }));
    const both = {
      ...east.parsed,
      clusters: named("clusters"),
      users: named("users"),
      contexts,
      "current-context": "east",
    };
    const yaml = `${dumpYaml(west.parsed)}---\n`;
    const files = {
      "both.json": JSON.stringify(both),
      "west.json": JSON.stringify(west.parsed),
      "west.yaml": yaml,
      "utf-16.yaml": Buffer.from(`\uFEFF${yaml}`, "utf16le"),
    };
    const stack = await Stack.create({ source: program(west.store.endpoint) }, quickProgram);
    try {
      for (const [name, content] of Object.entries(files))
        fs.writeFileSync(path.join(stack.folder, name), content, { mode: 0o600 });
      // An explicit provider ignores the stack's settings.
      const up = ["up", "--yes", "--skip-preview", "--config", `kubernetes:kubeconfig=${east.file}`];
      const output = await stack.succeed(up, { KUBECONFIG: path.join(stack.folder, "both.json") });
      const token = west.cluster.plane.token ?? assert.fail();
      assert.ok(!(output + (await stack.state()).text).includes(token), "the kubeconfig is not secret");
    } finally {
      await stack.remove();
    }

    const contentsOf = async ({ client, store }: Site) => {
      const lists = await Promise.all(
        [configMapKind, secretKind].map((kind) => client.list(kind, { namespace: "forms" })),
      );
      const hasBucket = (await administratorOf(store).buckets()).includes("served");
      return [...lists.map((list) => list.map(({ metadata }) => metadata.name).sort()), hasBucket];
    };
    const all = Object.keys(forms).sort();
    assert.deepEqual(await contentsOf(west), [all, all, true]);
    assert.deepEqual(await contentsOf(east), [[], [], false]);
  });

  // provider-upgrade.full.test.ts repeats these with the CLI and the release itself.
  describe("after a fake of release 0.8.0, on a simulated engine", () => {
    let executor: Executor;
    before(async () => {
      executor = await simulatedExecutor();
    });
    after(() => executor.stop());

    const ignoreKubeconfig = "provider.kubeconfig = provider.kubeconfig.apply(() => undefined);";
    upgradesWithProvider(
      clusters,
      async () => {
        const stack = await executor.createStack("staging");
        return async ({ start, body, isReleased, ...options }) => {
          const source = start + (isReleased ? ignoreKubeconfig : "") + body;
          const script = { type: "Script", name: "program", args: { source } };
          const { status, output } = await stack.run({ command: "up", program: [script], ...options });
          return { hasFailed: status !== "succeeded", output };
        };
      },
      { hasPlugin: false },
    );
  });
});
