import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { load } from "js-yaml";
import { createRunFolder } from "../../../tools/local/run-folder";
import { kubeconfigOfAccount, rowOf, runStatus } from "../../support/cli/status";
import { withEnvironment } from "../../support/environment";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("pulumi-cosi status without the files and variables of the last update", () => {
  const { store, cluster, state, up } = useSimulatedStack("minio");
  const namespace = "staging";
  let folder: Awaited<ReturnType<typeof createRunFolder>>;
  before(async () => {
    folder = await createRunFolder("machine");
  });
  after(() => folder.remove());

  function write(name: string, text: string): string {
    fs.writeFileSync(path.join(folder.path, name), text);
    return path.join(folder.path, name);
  }
  const status = (resources: readonly object[], variables: Record<string, string | undefined>) =>
    withEnvironment({ HOME: folder.path, KUBERNETES_SERVICE_HOST: undefined, ...variables }, () =>
      runStatus(resources),
    );
  const program = (s3: object, args: object = {}) => [
    { type: "Driver", name: "store", args: { s3: { endpoint: store().server.endpoint, ...s3 } } },
    { type: "AppBucket", name: "photos", args: { driver: { $resource: "store" }, namespace, ...args } },
  ];

  it("uses the local kubeconfig in place of a runner's file, only if it leads to the recorded cluster", async () => {
    const { issuer } = cluster();
    const config = load(fs.readFileSync(issuer.plane.kubeconfig, "utf8")) as { contexts: object[] };
    const named = (name: string) => ({ ...config, contexts: [{ ...config.contexts[0], name }] });
    const onRunner = { kubeconfig: write("runner", JSON.stringify(named("prod"))), context: "prod" };
    const { accessKeyId, secretAccessKey } = store().server;
    await cluster().createSecret(namespace, "admin", {
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    });
    await up(program({ credentialsFromSecret: { namespace, name: "admin", ...onRunner } }, onRunner));
    const resources = await state();
    fs.rmSync(onRunner.kubeconfig);

    // The first has the recorded context, which is not its current one. The second has another name for it.
    for (const KUBECONFIG of [write("local", JSON.stringify(named("prod"))), issuer.plane.kubeconfig]) {
      const result = await status(resources, { KUBECONFIG });
      assert.deepEqual([result.code, rowOf(result, "photos")["STATUS"]], [0, "ok"], result.out);
    }

    const { metadata } = (await issuer.send("GET", "/api/v1/namespaces/kube-system")) as {
      metadata: { uid: string };
    };
    const elsewhere = JSON.stringify(resources).replaceAll(metadata.uid, crypto.randomUUID());
    const other = await status(JSON.parse(elsewhere) as object[], cluster().variables);
    const KUBECONFIG = write("no-role", await kubeconfigOfAccount(issuer, namespace, "no-role"));
    const unidentified = await status(resources, { KUBECONFIG });
    assert.deepEqual([other.code, unidentified.code], [3, 3]);
    for (const check of ["key", "Secret"]) {
      assert.match(other.out, new RegExp(`Failed to check .*${check}.*leads to another cluster`));
      assert.match(
        unidentified.out,
        new RegExp(`Failed to check .*${check}.*may not read the namespace kube-system`),
      );
    }
  });

  it("names pulumi env run if a variable is missing, as when an ESC environment sets it", async () => {
    const { accessKeyId, secretAccessKey } = store().server;
    const key = { ESC_ACCESS_KEY_ID: accessKeyId, ESC_SECRET_ACCESS_KEY: secretAccessKey };
    const variables = { ...store().variables, ...cluster().variables, ...key };
    await up(program({ credentialsFromEnv: "ESC" }), { variables });
    const resources = await state();
    for (const missing of ["ESC_SECRET_ACCESS_KEY", "KUBECONFIG"]) {
      const { code, out, err } = await status(resources, { ...variables, [missing]: undefined });
      assert.equal(code, 3, out);
      assert.match(err, /`pulumi env run <environment> -- node_modules\/.bin\/pulumi-cosi status`/, out);
    }
    const rejected = await status(resources, { ...variables, ESC_SECRET_ACCESS_KEY: "a-wrong-secret" });
    assert.deepEqual([rejected.code, rejected.err.includes("env run")], [3, false]);
    const { code, err } = await status(resources, variables);
    assert.deepEqual([code, err], [0, ""]);
  });
});
