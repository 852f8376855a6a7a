import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { load } from "js-yaml";
import { KubernetesClient } from "../../../../../provider/kubernetes/client";
import {
  customResourceDefinitionKind,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../../../../provider/kubernetes/object";
import { openTransport } from "../../../../../provider/kubernetes/transport";
import { Logger } from "../../../../../provider/util/logger";
import { until } from "../../../../../tools/load/traffic";
import { startProcess } from "../../../../../tools/local/managed-process";
import { definitions, group, kinds } from "./crds";
import { StandInController } from "./stand-in-controller";
import { isReady } from "./stand-in-program";
import { StandInSidecar, type SidecarRecord } from "./stand-in-sidecar";

/**
 * A folder with upstream's programs `controller` and `sidecar`, and its CRDs in `crds/`. They then take the place of
 * the stand-ins and the test CRDs.
 */
export const upstreamFolder = process.env["PULUMI_COSI_TEST_UPSTREAM"];

type Program = "controller" | "sidecar";

interface Servers {
  readonly client: KubernetesClient;
  readonly kubeconfig: string;
  /** @default kubeconfig */
  readonly sidecarKubeconfig?: string;
  readonly driverName: string;
  readonly driverEndpoint: string;
  /** For the logs of upstream's programs. */
  readonly folder: string;
}

/** COSI v1alpha2 in one cluster: the CRDs, the classes, the controller and the sidecar. */
export class Installation implements SidecarRecord {
  /** Only the stand-in records and injects calls. */
  readonly calls: string[] = [];
  inject: SidecarRecord["inject"] = () => undefined;
  readonly #errors: string[] = [];
  readonly #running = new Map<Program, { stop(): unknown }>();

  constructor(private readonly servers: Servers) {}

  /** See {@link installDefinitions}. */
  installDefinitions(wanted?: readonly KubernetesObject[]): Promise<void> {
    return installDefinitions(this.servers, wanted);
  }

  /** Creates the classes `gold` (Delete), `safe` (Retain) and `keys`. */
  async createClasses(): Promise<void> {
    const { client, driverName } = this.servers;
    for (const [name, deletionPolicy] of Object.entries({ gold: "Delete", safe: "Retain" }))
      await client.create(kinds.bucketClass, { metadata: { name }, spec: { driverName, deletionPolicy } });
    const spec = { driverName, authenticationType: "Key" };
    await client.create(kinds.accessClass, { metadata: { name: "keys" }, spec });
  }

  /** Starts a program, or both, unless it is running. The sidecar then repeats every create and grant. */
  async start(only?: Program): Promise<void> {
    for (const program of programs(only)) {
      if (!this.#running.has(program)) this.#running.set(program, await this.#run(program));
    }
  }

  /** Kills a program, or both. */
  async stop(only?: Program): Promise<void> {
    for (const program of programs(only)) {
      await this.#running.get(program)?.stop();
      this.#running.delete(program);
    }
  }

  /** Does not wait for the repeats, which {@link calls} shows. */
  async restartSidecar(): Promise<void> {
    await this.stop("sidecar");
    await this.start("sidecar");
  }

  /** The running stand-in for the controller. */
  get controller(): StandInController {
    const running = this.#running.get("controller");
    if (running instanceof StandInController) return running;
    throw new Error("No stand-in for the controller is running.");
  }

  /** What the programs have logged. A retried error appears nowhere else (OS2-043). */
  log(): string {
    const files = programs().map((program) => path.join(this.servers.folder, `cosi-${program}.log`));
    const logs = files.filter((file) => fs.existsSync(file)).map((file) => fs.readFileSync(file, "utf8"));
    return [...this.#errors, ...logs].join("\n");
  }

  /** Waits for `Provisioned=True`, and returns the object. */
  async ready(kind: KubernetesKind, reference: ObjectReference): Promise<KubernetesObject> {
    let found: KubernetesObject | undefined;
    await until(`${kind.kind} ${reference.name}`, async () =>
      isReady((found = await this.servers.client.get(kind, reference))),
    ).catch((error: unknown) => {
      throw new Error(`${JSON.stringify(found)} is not ready:\n${this.log().slice(-4000)}`, { cause: error });
    });
    return found ?? assert.fail();
  }

  async #run(program: Program): Promise<{ stop(): unknown }> {
    const { driverEndpoint, folder, sidecarKubeconfig } = this.servers;
    const kubeconfig = (program === "sidecar" ? sidecarKubeconfig : undefined) ?? this.servers.kubeconfig;
    if (upstreamFolder !== undefined) {
      return startProcess({
        name: `cosi-${program}`,
        command: path.join(upstreamFolder, program),
        args: ["--health-probe-bind-address=0"],
        env: { KUBECONFIG: kubeconfig, COSI_ENDPOINT: driverEndpoint },
        folder,
        stopSignal: "SIGKILL",
      });
    }
    const client = await KubernetesClient.open(await openTransport(new Logger(), kubeconfig, undefined));
    const standIn =
      program === "controller"
        ? new StandInController(client, this.#errors)
        : new StandInSidecar(client, this.#errors, driverEndpoint, this);
    await standIn.start(kubeconfig);
    return standIn;
  }
}

/**
 * Deletes the group's CRDs with all their objects, and installs those of v1alpha2 (OS2-060). An object that still
 * has a finalizer makes this time out.
 */
export async function installDefinitions(
  { client, kubeconfig }: Pick<Servers, "client" | "kubeconfig">,
  wanted = upstreamDefinitions() ?? definitions,
): Promise<void> {
  const installed = async () =>
    (await client.list(customResourceDefinitionKind)).filter(({ metadata }) =>
      metadata.name.endsWith(`.${group}`),
    );
  for (const { metadata } of await installed()) await client.delete(customResourceDefinitionKind, metadata);
  await until("the deletion of the CRDs", async () => (await installed()).length === 0);
  await Promise.all(wanted.map((crd) => client.create(customResourceDefinitionKind, crd)));
  // The server updates its handlers, its discovery and its OpenAPI document separately.
  const transport = await openTransport(new Logger(), kubeconfig, undefined);
  const { apiVersion } = kinds.claim;
  const about = { verb: "get", kind: kinds.claim, reference: { name: "*" } };
  const read = (url: string) =>
    transport.send({ method: "GET", path: url, about }).then(JSON.stringify, () => "");
  await until("the CRDs of v1alpha2", async () => {
    const documents = [await read(`/apis/${apiVersion}`), await read(`/openapi/v3/apis/${apiVersion}`)];
    for (const { kind, plural } of Object.values(kinds)) {
      if (!documents.every((one) => one.includes(`"${kind}"`))) return false;
      if ((await read(`/apis/${apiVersion}/${plural}`)) === "") return false;
    }
    return true;
  });
}

const programs = (only?: Program): Program[] => (only ? [only] : ["controller", "sidecar"]);

function upstreamDefinitions(): KubernetesObject[] | undefined {
  if (upstreamFolder === undefined) return undefined;
  // The loader of @kubernetes/client-node renames the fields of a schema, and the server would drop its rules.
  return fs
    .globSync(path.join(upstreamFolder, "crds", `${group}_*.yaml`))
    .map((file) => load(fs.readFileSync(file, "utf8")) as KubernetesObject);
}
