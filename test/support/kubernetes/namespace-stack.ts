import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { namespaceKind } from "../../../provider/kubernetes/object";
import { runProgram } from "../packaging/installed-package";
import { quickProgram } from "../programs/program";
import { Stack } from "../stack";
import { startStoreOrSkip } from "../stores/start-or-skip";
import { Cluster } from "./cluster";

const volumeKind = { apiVersion: "v1", kind: "PersistentVolumeClaim", plural: "persistentvolumeclaims" };

/** Gives each test a CLI stack whose program creates a namespace with a volume claim, in a cluster with two addresses. */
export function useNamespaceStack(moreVariables?: () => Promise<Record<string, string>>) {
  const cleanup: (() => unknown)[] = [];
  let cluster: Cluster, stack: Stack, endpoint: string, variables: Record<string, string>, settings: string;
  const settingsFile = () => {
    const name = fs.readdirSync(stack.folder).find((file) => /^Pulumi\..+\.yaml$/.test(file));
    return path.join(stack.folder, name ?? assert.fail("The stack has no settings."));
  };

  before(async function () {
    const store = await startStoreOrSkip(this, "minio");
    cleanup.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    ({ endpoint } = store);
    const key = { STORE_ACCESS_KEY_ID: store.accessKeyId, STORE_SECRET_ACCESS_KEY: store.secretAccessKey };
    variables = { ...cluster.variables, ...key, ...quickProgram, ...(await moreVariables?.()) };
  });
  beforeEach(async () => {
    const created = await Stack.create({ source: "" }, variables);
    cleanup.unshift(() => created.remove());
    stack = created;
    settings = fs.readFileSync(settingsFile(), "utf8");
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  return {
    stack: () => stack,
    endpoint: () => endpoint,

    /** Installs the Kubernetes plugin under another version too, and returns the option that selects it. */
    newVersion(): string {
      const plugins = path.join(stack.environment.env["PULUMI_HOME"] ?? "", "plugins");
      const installed =
        fs.readdirSync(plugins).find((name) => /^resource-kubernetes-v[\d.]+$/.test(name)) ?? assert.fail();
      fs.cpSync(path.join(plugins, installed), path.join(plugins, "resource-kubernetes-v4.25.99"), {
        recursive: true,
      });
      return '{ version: "4.25.99" }';
    },

    /** The text of a kubeconfig. @param user Gives its user entry another name, as a new login does. */
    kubeconfig(address: "127.0.0.1" | "localhost", user = "first"): string {
      const text = fs
        .readFileSync(cluster.plane.kubeconfig, "utf8")
        .replace(
          '"server": "https://127.0.0.1:',
          `"tls-server-name": "kubernetes", "server": "https://${address}:`,
        );
      const config = JSON.parse(text) as { users: object[]; contexts: { context: object }[] };
      return JSON.stringify({
        ...config,
        users: config.users.map((entry) => ({ ...entry, name: user })),
        contexts: config.contexts.map((entry) => ({ ...entry, context: { ...entry.context, user } })),
      });
    },

    /** Sets the stack's `kubernetes:` settings. Each kubeconfig gets a file of its own. */
    configure(kubeconfig: string, clusterIdentifier?: string): void {
      const file = path.join(fs.mkdtempSync(path.join(stack.folder, "cluster-")), "kubeconfig");
      fs.writeFileSync(file, kubeconfig, { mode: 0o600 });
      const config = { "kubernetes:kubeconfig": file, "kubernetes:clusterIdentifier": clusterIdentifier };
      fs.writeFileSync(settingsFile(), `${settings}config: ${JSON.stringify(config)}\n`);
    },

    /** @param start Declares `opts`. @param body Can use `namespace`, `driver` and `opts`. */
    write(name: string, start: string, body: string): void {
      stack.write(`
import { readFileSync } from "node:fs";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
${start}
const namespace = new k8s.core.v1.Namespace("${name}", { metadata: { name: "${name}" } }, opts).metadata.name;
const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const metadata = { namespace, name: "data", annotations: { "pulumi.com/skipAwait": "true" } };
new k8s.core.v1.PersistentVolumeClaim("data", { metadata, spec }, opts);
const driver = new cosi.Driver("store", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "STORE" } });
${body}
`);
    },

    /** The UIDs of the namespace and its volume claim. Fails if either is being deleted. */
    async objects(namespace: string): Promise<unknown[]> {
      const all = [
        await cluster.get(namespaceKind, namespace),
        await cluster.get(volumeKind, "data", namespace),
      ];
      for (const { metadata } of all) assert.equal(metadata.deletionTimestamp, undefined);
      return all.map(({ metadata }) => metadata.uid);
    },

    /** Runs the command that an error prints. */
    async repair(error: string): Promise<void> {
      const [repair = ""] = /node_modules\/\.bin\/pulumi-cosi repair-provider .*/.exec(error) ?? [];
      // The test's project has no installed commands.
      const script = repair.replace(/^\S+/, `node ${path.resolve("dist/cli/main.js")}`);
      const env = { ...stack.environment.env, ...stack.variables };
      const PATH = [path.dirname(stack.environment.pulumi), env["PATH"]].join(path.delimiter);
      const repaired = await runProgram("sh", ["-ec", script], { cwd: stack.folder, env: { ...env, PATH } });
      assert.equal(repaired.code, 0, repaired.text);
    },
  };
}
