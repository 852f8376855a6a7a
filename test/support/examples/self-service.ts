import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { delimiter, dirname, join } from "node:path";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { fieldAt, listAt, stringAt } from "../../../provider/kubernetes/fields";
import { deploymentKind, secretKind } from "../../../provider/kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  modelName,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { withoutNodes } from "../../../tools/demo/without-nodes";
import { until } from "../../../tools/load/traffic";
import { startControllers } from "../../../tools/local/control-plane";
import type { ManagedProcess } from "../../../tools/local/managed-process";
import { startLocalStore } from "../../../tools/local/store";
import type { AdminAccess, LocalStore } from "../../../tools/local/store-access";
import { StandInController } from "../models/controller-mode/stand-in-controller";
import { Installation, installDefinitions } from "../models/controller-mode/v1alpha2/installation";
import { runProgram } from "../packaging/installed-package";
import { programWithTsNode } from "../programs/program";
import { customResourceDefinitionsProvider } from "../providers";
import { ctx } from "../run";
import { Stack } from "../stack";
import type { InventoryReport } from "../stores/inventory";
import { startStoreDriver } from "../stores/store-driver";
import { TokenIssuer } from "../stores/token-issuer";

type Config = Readonly<Record<string, string>>;

/** Pulumi deletes a replaced Secret and a removed team's objects in the foreground, which needs a garbage collector. */
const withoutGarbageCollector = `require("@pulumi/pulumi").runtime.registerStackTransformation(({ type, props, opts }: any) => {
  if (!/^kubernetes:.*:(Secret|ServiceAccount|ResourceQuota|(Cluster)?Role(Binding)?)$/.test(type)) return undefined;
  const annotations = { "pulumi.com/deletionPropagationPolicy": "background" };
  return { props: { ...props, metadata: { ...props.metadata, annotations } }, opts };
});
`;

const text = (object: unknown, ...path: string[]) => stringAt(object, ...path) ?? assert.fail(path.join("."));

/** Garage and an API server with COSI's CRDs, and the stacks of examples/self-service on them. */
export class SelfService {
  readonly #stacks: Stack[] = [];
  #stopController: (() => Promise<void>) | undefined;

  private constructor(
    readonly store: LocalStore,
    readonly api: TokenIssuer,
    /** The cluster administrator's. */
    readonly client: KubernetesClient,
    private readonly quotaController: ManagedProcess,
    private readonly runsPods: boolean,
  ) {}

  static async start({ runsPods = false, version = "v1alpha1" } = {}): Promise<SelfService> {
    const store = await startLocalStore("garage");
    const api = await TokenIssuer.start(runsPods, { workloads: runsPods });
    const kubernetes = { kubeconfig: api.plane.kubeconfig };
    const client = await ctx.clusters.connect(kubernetes);
    if (version === "v1alpha2") await installDefinitions({ client, ...kubernetes });
    else await customResourceDefinitionsProvider.create({ kubernetes, model: modelName, owner: "cosi" });
    // A quota controller that is already running would find the CRDs only after 30 seconds.
    const quotas = await startControllers(store.folder, kubernetes.kubeconfig, ["resourcequota-controller"]);
    return new SelfService(store, api, client, quotas, runsPods);
  }

  get garage(): AdminAccess {
    return this.store.admin ?? assert.fail();
  }

  /** The platform's stack, for the teams `shop` and `mail`. @param host - Where the driver reaches Garage. */
  async platform(config: Config, host = "127.0.0.1"): Promise<Stack> {
    const at = (url: string) => `http://${host}:${new URL(url).port}`;
    // Pulumi passes configuration to a program in its environment. The leak check allows that for a variable's value.
    const variables = { KUBECONFIG: this.api.plane.kubeconfig, UNUSED_TOKEN: this.garage.token };
    const stack = await this.#stack("platform", variables, {
      teams: '["shop", "mail"]',
      endpoint: at(this.store.endpoint),
      adminEndpoint: at(this.garage.endpoint),
      ...config,
    });
    this.setToken(stack, this.garage.token);
    return stack;
  }

  /** As in the manual, the token is no argument. */
  setToken({ environment, folder }: Stack, token: string): void {
    execFileSync(environment.pulumi, ["config", "set", "--secret", "adminToken"], {
      cwd: folder,
      env: environment.env,
      input: token,
    });
  }

  /** Replaces the declaration of `buckets` in the platform's bucket-settings.ts. */
  setBucketList({ folder }: Stack, declaration: string): void {
    const file = join(folder, "bucket-settings.ts");
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(/^const buckets.*?^};\n/ms, declaration));
  }

  /** Starts the driver and the stand-in for v1alpha1. A second call restarts both. */
  async startController(): Promise<StandInController> {
    const driver = await this.#startDriver();
    const controller = new StandInController(this.client, driver, undefined);
    this.#stopController = async () => {
      await controller.setBehavior("stuck");
      await driver.stop();
    };
    await controller.start(this.api.plane.kubeconfig);
    return controller;
  }

  /** Starts the driver, the controller of v1alpha2, and its sidecar with the example's ServiceAccount. */
  async startV1alpha2(): Promise<Installation> {
    const driver = await this.#startDriver();
    const installation = new Installation({
      client: this.client,
      kubeconfig: this.api.plane.kubeconfig,
      sidecarKubeconfig: await this.kubeconfigOf("cosi-driver", "sidecar"),
      driverName: (await driver.client.getInfo()).name,
      driverEndpoint: driver.endpoint,
      folder: this.store.folder,
    });
    this.#stopController = async () => {
      await installation.stop();
      await driver.stop();
    };
    await installation.start();
    return installation;
  }

  /** No Pod runs here, so the driver is a process with the variables of its container. */
  async #startDriver() {
    await this.#stopController?.();
    const deployment = await this.client.get(deploymentKind, {
      namespace: "cosi-driver",
      name: "cosi-driver",
    });
    const [container] = listAt(deployment, "spec", "template", "spec", "containers");
    const variables = listAt(container, "env").map(
      (each) => [text(each, "name"), text(each, "value")] as const,
    );
    const driverVariables = {
      ...Object.fromEntries(variables.filter(([name]) => name !== "COSI_ENDPOINT")),
      ...(await this.secret("cosi-driver", text(listAt(container, "envFrom")[0], "secretRef", "name"))),
    };
    return startStoreDriver({ ...this.store, driverVariables });
  }

  /** Runs `pulumi-cosi` in a stack's folder. */
  command(stack: Stack, ...args: string[]) {
    return runProgram(process.execPath, [join(__dirname, "../../../dist/cli/main.js"), ...args], {
      cwd: stack.folder,
      env: { ...stack.environment.env, ...stack.variables },
    });
  }

  async inventory(platform: Stack): Promise<InventoryReport> {
    const { code, text: printed } = await this.command(platform, "inventory", "--claims", "--json");
    assert.equal(code, 0, printed);
    return JSON.parse(printed) as InventoryReport;
  }

  async secret(namespace: string, name: string) {
    return decoded(
      secretFormat,
      (await this.client.get(secretKind, { namespace, name })) ?? assert.fail(name),
    );
  }

  /** The key in the Secret of an `AppBucket`. */
  async keyIn(namespace: string, name = "photos") {
    const data = await this.secret(namespace, name);
    return {
      bucket: text(data, "BUCKET_NAME"),
      endpoint: text(data, "AWS_ENDPOINT_URL_S3"),
      region: text(data, "AWS_REGION"),
      accessKeyId: text(data, "AWS_ACCESS_KEY_ID"),
      secretAccessKey: text(data, "AWS_SECRET_ACCESS_KEY"),
    };
  }

  /** Creates a claim and an access of the same name without Pulumi, and returns the key. */
  async claim(namespace: string, name: string, bucketClassName: string) {
    const spec = { bucketClassName, protocols: ["S3"] };
    await this.client.create(bucketClaimKind, { metadata: { namespace, name }, spec });
    return this.access(namespace, name, name, "read-write");
  }

  async access(namespace: string, name: string, bucketClaimName: string, bucketAccessClassName: string) {
    const metadata = { namespace, name };
    const spec = { bucketClaimName, bucketAccessClassName, credentialsSecretName: name };
    await this.client.create(bucketAccessKind, { metadata, spec });
    await until(
      "a grant",
      async () =>
        fieldAt(await this.client.get(bucketAccessKind, metadata), "status", "accessGranted") === true,
    );
    const info = fieldAt(JSON.parse(text(await this.secret(namespace, name), "BucketInfo")), "spec");
    return {
      bucket: text(info, "bucketName"),
      endpoint: text(info, "secretS3", "endpoint"),
      region: text(info, "secretS3", "region"),
      accessKeyId: text(info, "secretS3", "accessKeyID"),
      secretAccessKey: text(info, "secretS3", "accessSecretKey"),
    };
  }

  /** Whether RBAC allows a request. @param account - `<namespace>:<name>` of a ServiceAccount. */
  async may(account: string, verb: string, group: string, path: string, namespace: string) {
    const [resource, subresource] = path.split("/");
    const spec = {
      user: `system:serviceaccount:${account}`,
      resourceAttributes: { verb, group, resource, subresource, namespace },
    };
    const review = await this.api.send("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {
      spec,
    });
    return fieldAt(review, "status", "allowed");
  }

  /** Runs `sh` in a stack's folder, as the cluster's administrator. @param kubectl - The path of that program. */
  shell({ folder }: Stack, kubectl: string, args: readonly string[]) {
    return runProgram("sh", args, {
      cwd: folder,
      env: {
        PATH: `${dirname(kubectl)}${delimiter}${process.env["PATH"] ?? ""}`,
        HOME: this.store.folder,
        KUBECONFIG: this.api.plane.kubeconfig,
      },
    });
  }

  /** A stack whose only credential is a token of the team's ServiceAccount. */
  async team(namespace: string, config: Config = {}): Promise<Stack> {
    const stack = await this.#stack(
      "team",
      { KUBECONFIG: await this.kubeconfigOf(namespace) },
      { namespace, ...config },
    );
    stack.registerSecret("Garage's token", this.garage.token);
    return stack;
  }

  async kubeconfigOf(team: string, account = "deployer"): Promise<string> {
    const path = `/api/v1/namespaces/${team}/serviceaccounts/${account}/token`;
    const { status } = (await this.api.send("POST", path, { spec: {} })) as { status: { token: string } };
    const config = JSON.parse(fs.readFileSync(this.api.plane.kubeconfig, "utf8")) as { users: object[] };
    const users = config.users.map((entry) => ({ ...entry, user: { token: status.token } }));
    const file = join(this.store.folder, `${team}.kubeconfig`);
    fs.writeFileSync(file, JSON.stringify({ ...config, users }), { mode: 0o600 });
    return file;
  }

  async stop(): Promise<void> {
    await this.#stopController?.();
    for (const stack of this.#stacks) await stack.remove();
    await this.quotaController.stop();
    await Promise.all([this.store.stop(), this.api.plane.stop()]);
  }

  async #stack(project: string, variables: Config, config: Config): Promise<Stack> {
    const stack = await Stack.create(
      { example: `self-service/${project}` },
      { ...variables, ...programWithTsNode },
    );
    this.#stacks.push(stack);
    if (!this.runsPods)
      stack.write(
        withoutNodes + withoutGarbageCollector + fs.readFileSync(join(stack.folder, "index.ts"), "utf8"),
      );
    const values = Object.entries(config).flatMap((entry) => ["--plaintext", entry.join("=")]);
    await stack.succeed(["config", "set-all", ...values]);
    return stack;
  }
}
