import * as fs from "node:fs";
import * as path from "node:path";
import { isRecord } from "../../../provider/util/values";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import {
  customResourceDefinitionKind,
  namespaceKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import { abandoningVersion } from "../../../provider/kubernetes/unserved-version";
import { kindsOf as kindsOf202002 } from "../../../provider/models/cosi-2020-02/kinds";
import { kindsOf } from "../../../provider/models/cosi-2020-07/kinds";
import { defaultGroup, kindsOf as kindsOfDeployment } from "../../../provider/models/deployment/kinds";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  group,
  modelName,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { startControlPlane } from "../../../tools/local/control-plane";
import type { ControlPlane } from "../../../tools/local/control-plane-access";
import { freePorts } from "../../../tools/local/free-ports";
import { forgetCluster, watchCluster } from "../secret-leaks/watched-clusters";
import { ctx } from "../run";
import { customResourceDefinitionsProvider as definitions } from "../providers";

/** The kinds of objectstorage.k8s.io/v1alpha1. */
export const objectStorageKinds: readonly KubernetesKind[] = [
  bucketClassKind,
  bucketAccessClassKind,
  bucketClaimKind,
  bucketKind,
  bucketAccessKind,
];

const kinds202007 = kindsOf("cosi.io");

/** The kinds of the COSI proposal of 2020-07-08. */
export const objectKinds202007: readonly KubernetesKind[] = [
  kinds202007.bucketClass,
  kinds202007.bucketAccessClass,
  kinds202007.bucketRequest,
  kinds202007.bucket,
  kinds202007.bucketAccessRequest,
  kinds202007.bucketAccess,
];

const kinds202002 = kindsOf202002("cosi.io");

/** The kinds of the COSI proposal of 2020-02-27. */
export const objectKinds202002: readonly KubernetesKind[] = [
  kinds202002.bucketClass,
  kinds202002.bucket,
  kinds202002.bucketContent,
];

const deployment = kindsOfDeployment(defaultGroup);

/** The kinds of platform.plural.sh/v1alpha1. */
export const deploymentKinds: readonly KubernetesKind[] = [
  deployment.deploymentClass,
  deployment.deploymentAccessClass,
  deployment.deploymentRequest,
  deployment.deployment,
  deployment.deploymentAccess,
];

const otherKinds: readonly KubernetesKind[] = [
  namespaceKind,
  { apiVersion: "v1", kind: "ConfigMap", plural: "configmaps" },
  { apiVersion: "v1", kind: "Event", plural: "events" },
  { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" },
];

/** A real API server with query helpers. */
export class Cluster {
  private constructor(
    readonly plane: ControlPlane,
    readonly client: KubernetesClient,
  ) {}

  /** @param options Namespace cleanup and garbage collection require the controller manager. */
  static async start(options: { controllerManager: boolean }): Promise<Cluster> {
    const plane = await startControlPlane(options);
    const cluster = new Cluster(plane, await ctx.clusters.connect({ kubeconfig: plane.kubeconfig }));
    watchCluster(cluster);
    return cluster;
  }

  /** Environment variables for commands. */
  get variables(): Record<string, string> {
    return { KUBECONFIG: this.plane.kubeconfig };
  }

  /** Environment variables for a cluster whose address has no listener. */
  async unreachable(folder: string): Promise<Record<string, string>> {
    const [port] = await freePorts(1);
    const text = fs.readFileSync(this.plane.kubeconfig, "utf8");
    const KUBECONFIG = path.join(folder, "unreachable-kubeconfig");
    fs.writeFileSync(KUBECONFIG, text.replaceAll(this.plane.server, `https://127.0.0.1:${String(port)}`));
    return { KUBECONFIG };
  }

  /** @throws Error if the object does not exist. */
  async get(kind: KubernetesKind, name: string, namespace?: string): Promise<KubernetesObject> {
    const found = await this.client.get(kind, { name, namespace });
    if (found === undefined) throw new Error(`there is no ${kind.kind} ${name}`);
    return found;
  }

  createNamespace(name: string): Promise<KubernetesObject> {
    return this.client.create(namespaceKind, { metadata: { name } });
  }

  /** `<kind> <name>` of every object of objectstorage.k8s.io and of every Secret of a namespace. */
  async objects(namespace: string): Promise<string[]> {
    const ofModel = await Promise.all(
      objectStorageKinds.map(async (kind) => named(kind, await this.client.list(kind))),
    );
    return [...ofModel.flat(), ...named(secretKind, await this.client.list(secretKind, { namespace }))];
  }

  /** All objects except Secrets, as text by kind. */
  async textOfAllButSecrets(): Promise<Record<string, string>> {
    const entries = [...objectStorageKinds, ...objectKinds202007, ...deploymentKinds, ...otherKinds].map(
      async (kind) =>
        [`${kind.kind} of ${kind.apiVersion}`, JSON.stringify(await this.#listIfServed(kind))] as const,
    );
    // The other 2020-02 kinds share their names with the 2020-07 kinds.
    const contents = await this.#listIfServed(kinds202002.bucketContent);
    const text = JSON.stringify(contents.map(withoutIdentity));
    return { ...Object.fromEntries(await Promise.all(entries)), "BucketContent of cosi.io/v1alpha1": text };
  }

  #listIfServed(kind: KubernetesKind): Promise<readonly KubernetesObject[]> {
    return abandoningVersion(kind.apiVersion, () => this.client.list(kind));
  }

  /** UID and version of every object that the package could write, by kind and name; any write changes it. */
  async snapshot(): Promise<Record<string, string>> {
    const kinds = [...objectStorageKinds, secretKind, customResourceDefinitionKind];
    const entries = kinds.map(async (kind) =>
      (await this.client.list(kind)).map(
        ({ metadata: { namespace = "", name, uid = "", resourceVersion = "" } }) =>
          [`${kind.kind} ${namespace}/${name}`, `${uid} ${resourceVersion}`] as const,
      ),
    );
    return Object.fromEntries((await Promise.all(entries)).flat());
  }

  /** Installs the objectstorage.k8s.io CRDs, as a stack would. */
  async installDefinitions(): Promise<void> {
    const kubernetes = { kubeconfig: this.plane.kubeconfig };
    await definitions.create({ kubernetes, model: modelName, owner: "organization/base/test" });
  }

  /** Names of the objectstorage.k8s.io CRDs. */
  async definitions(): Promise<string[]> {
    const all = await this.client.list(customResourceDefinitionKind);
    return all.map(({ metadata }) => metadata.name).filter((name) => name.endsWith(`.${group}`));
  }

  async stop(): Promise<void> {
    forgetCluster(this);
    await this.plane.stop();
  }
}

function named({ kind }: KubernetesKind, objects: readonly KubernetesObject[]): string[] {
  return objects.map(({ metadata }) => `${kind} ${metadata.name}`);
}

/**
 * Removes a BucketContent's account identifiers. The proposal requires them, and they are not enough to log
 * in (K02-043, K02-107).
 */
function withoutIdentity({ spec, ...object }: KubernetesObject): Record<string, unknown> {
  const { protocolS3, protocolGcs, protocolAzureBlob, ...others } = isRecord(spec) ? spec : {};
  const blocks = [protocolS3, protocolGcs, protocolAzureBlob].filter(isRecord).map((block) => {
    return Object.fromEntries(Object.entries(block).filter(([field]) => !identityFields.includes(field)));
  });
  return { ...object, spec: { ...others, blocks } };
}

const identityFields: readonly string[] = [
  "accessKeyId",
  "userName",
  "privateKeyName",
  "serviceAccount",
  "storageAccountName",
];
