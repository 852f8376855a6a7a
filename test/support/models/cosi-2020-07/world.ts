import assert from "node:assert/strict";
import * as fs from "node:fs";
import { isRecord } from "../../../../provider/util/values";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { accessNameOf, bucketNameOf } from "../../../../provider/models/cosi-2020-07/names";
import { readBucket, readStatus } from "../../../../provider/models/cosi-2020-07/records";
import { cluster, newNamespace, stackId, type Cluster } from "../../kubernetes/shared-cluster";
import { installCrds202007, model202007, kinds } from "./crds";
import { createOwned, owner } from "../objectstorage/objects";
import { controllerReference } from "../../cosi-2020-07";
import type { ApiProxy } from "../../faults/api-proxy";
import { ClusterProxy } from "../../faults/cluster-proxy";
import { SmallStack, type ProgramResource } from "../../faults/small-stack";
import type { Properties } from "../../lifecycle";
import { keysOf, StoringController } from "./storing-controller";
import { closeConnections } from "../../run";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  secretProvider,
  accessRequestBindingProvider202007 as accessRequestProvider,
  bucketBindingProvider202007 as bindingProvider,
  requestBindingProvider202007 as requestProvider,
} from "../../providers";

/** A stack with one request and one access, and its namespaces. */
export interface RequestStack {
  readonly stack: SmallStack;
  readonly namespace: string;
  /** The namespace of the source Secret. */
  readonly driverNamespace: string;
}

/** A driver, and the parameters of its class. */
interface Backend {
  readonly endpoint: string;
  readonly parameters: Readonly<Record<string, string>>;
}

const accessSecretName = "web-creds";

/**
 * A stateful fake driver and a real API server behind a fault proxy. Programs contain the resources of the
 * 2020-07-08 components. Writes that `@pulumi/kubernetes` would send bypass the proxy.
 */
export class World202007 {
  private constructor(
    readonly cluster: Cluster,
    readonly driver: StoringController,
    private readonly proxy: ClusterProxy,
  ) {}

  static async start(): Promise<World202007> {
    const real = await cluster();
    await installCrds202007(real);
    return new World202007(real, await new StoringController().start(), await ClusterProxy.start(real));
  }

  get api(): ApiProxy {
    return this.proxy.api;
  }

  async stop(): Promise<void> {
    await closeConnections();
    this.driver.fake.stop();
    await this.proxy.stop();
  }

  /** A stack in new namespaces: a bucket request with policy Delete, and an access. */
  stack(): Promise<RequestStack> {
    return this.stackOn({ endpoint: this.driver.fake.endpoint, parameters: { tier: "gold" } });
  }

  /** The same stack with another driver. */
  async stackOn(backend: Backend): Promise<RequestStack> {
    const namespace = await newNamespace(this.cluster);
    const driverNamespace = await newNamespace(this.cluster);
    return {
      namespace,
      driverNamespace,
      stack: new SmallStack(this.#program(namespace, driverNamespace, backend)),
    };
  }

  /**
   * Asserts one bucket that matches the state, one account whose key is in both Secrets, one binding, and
   * Bound objects.
   */
  async assertBound({ stack, namespace, driverNamespace }: RequestStack): Promise<void> {
    const { client } = this.cluster;
    const access = accessNameOf({ namespace, name: "web" });
    assert.deepEqual([...this.driver.buckets.keys()], [stack.outputs("bucket")["name"]]);
    assert.deepEqual([...this.driver.accounts.keys()], [access]);
    const { credentials } = keysOf(access);
    const issued =
      credentials?.$case === "genericCredentials" ? credentials.value.credentials.get("accessKeyID") : "";
    for (const reference of [
      { namespace, name: accessSecretName },
      { namespace: driverNamespace, name: access },
    ]) {
      const secret = await client.get(secretKind, reference);
      const data = isRecord(secret?.["data"]) ? secret["data"] : {};
      assert.equal(Buffer.from(String(data["key"]), "base64").toString(), issued);
    }
    const bucketName = bucketNameOf({ namespace, name: "photos" });
    const objects = [
      await client.get(kinds.bucketRequest, { namespace, name: "photos" }),
      await client.get(kinds.bucket, { name: bucketName }),
      await client.get(kinds.bucketAccessRequest, { namespace, name: "web" }),
      await client.get(kinds.bucketAccess, { name: access }),
    ].filter((object) => object !== undefined);
    assert.deepEqual(
      objects.map((object) => readStatus(object).phase),
      ["Bound", "Bound", "Bound", "Bound"],
    );
    const { bindings } = readBucket(objects[1] ?? assert.fail("there is no Bucket"));
    assert.deepEqual(bindings, [`${access}:${namespace}/photos`]);
  }

  /** Asserts that nothing remains in the state, the driver or the cluster. */
  async assertNothingLeft({ stack, namespace, driverNamespace }: RequestStack): Promise<void> {
    assert.deepEqual([...stack.state().keys()], []);
    assert.deepEqual([this.driver.buckets.size, this.driver.accounts.size], [0, 0]);
    const inNamespaces = await Promise.all([
      ...[namespace, driverNamespace].map((each) => this.#names(secretKind, each)),
      ...[kinds.bucketRequest, kinds.bucketAccessRequest].map((kind) => this.#names(kind, namespace)),
    ]);
    // Other tests leave objects behind. This program's objects are named after its namespace.
    const ofCluster = await Promise.all([kinds.bucket, kinds.bucketAccess].map((kind) => this.#names(kind)));
    const own = ofCluster.flat().filter((name) => name.endsWith(`-${namespace}`));
    assert.deepEqual([...inNamespaces.flat(), ...own], []);
  }

  /** Removes a test's hooks and leftovers. */
  reset(): void {
    this.api.at = () => undefined;
    this.driver.forget();
    this.driver.buckets.clear();
    this.driver.accounts.clear();
  }

  async #names({ kind, ...rest }: KubernetesKind, namespace?: string): Promise<string[]> {
    const scope = namespace === undefined ? undefined : { namespace };
    const found: readonly KubernetesObject[] = await this.cluster.client.list({ kind, ...rest }, scope);
    return found.map(({ metadata }) => `${kind} ${metadata.name}`);
  }

  #program(
    namespace: string,
    driverNamespace: string,
    { endpoint, parameters }: Backend,
  ): readonly ProgramResource[] {
    const kubernetes = { kubeconfig: fs.readFileSync(this.api.kubeconfig, "utf8"), stackId };
    const provisioner = `${driverNamespace}/rgw.example.com`;
    const driver = controllerReference(endpoint, { driverName: provisioner });
    const common = { kubernetes, owner, model: model202007 };
    const bucketName = bucketNameOf({ namespace, name: "photos" });
    const accessName = accessNameOf({ namespace, name: "web" });
    const { apiVersion } = kinds;
    type Outputs = (name: string) => Properties;
    const bucketRequest = (outputs: Outputs): Properties => ({
      namespace,
      name: "photos",
      uid: outputs("BucketRequest")["uid"],
    });
    const accessRequest = (outputs: Outputs): Properties => ({
      namespace,
      name: "web",
      uid: outputs("BucketAccessRequest")["uid"],
    });
    const account = (outputs: Outputs): Properties => ({
      name: accessName,
      uid: outputs("accessRequest")["accessUid"],
    });
    const secret = (name: string, inputs: (outputs: Outputs) => Properties): ProgramResource => ({
      name,
      provider: secretProvider,
      inputs: (outputs) => ({
        kubernetes,
        model: model202007,
        data: { key: outputs("access")["accessKeyId"] },
        ...inputs(outputs),
      }),
    });
    return [
      this.#object("BucketRequest", kinds.bucketRequest, () => ({
        namespace,
        name: "photos",
        spec: { protocol: "s3" },
      })),
      {
        name: "request",
        provider: requestProvider,
        inputs: (outputs) => ({
          ...common,
          resource: "photos",
          request: bucketRequest(outputs),
          protocol: "s3",
          bucketClass: {
            name: "gold",
            provisioner,
            protocol: "s3",
            releasePolicy: "Delete",
            anonymousAccessMode: "private",
            additionalPermittedNamespaces: [],
            parameters,
          },
          provisioner,
        }),
      },
      {
        name: "bucket",
        provider: bucketProvider,
        inputs: (outputs) => ({
          driver,
          logicalName: "photos",
          name: outputs("BucketRequest")["uid"],
          protocol: "S3",
          anonymousAccess: "private",
          bucketClassName: "gold",
          parameters,
          deletionPolicy: "Delete",
          objects: {
            ...common,
            claim: bucketRequest(outputs),
            bucket: { name: bucketName, uid: "" },
            secretName: null,
          },
        }),
      },
      this.#object("BucketAccessRequest", kinds.bucketAccessRequest, () => ({
        namespace,
        name: "web",
        spec: { bucketInstance: bucketName, bucketAccessClassName: "keys", accessSecretName },
      })),
      {
        name: "accessRequest",
        provider: accessRequestProvider,
        inputs: (outputs) => ({
          ...common,
          resource: "web",
          request: accessRequest(outputs),
          bucketRequest: { namespace, name: "photos" },
          bucketInstance: bucketName,
          bucketResource: outputs("bucket")["name"],
          accessClass: { name: "keys", provisioner, protocol: "s3", policyActions: null, parameters: {} },
          provisioner,
          accessSecretName,
        }),
      },
      {
        name: "access",
        provider: accessProvider,
        inputs: (outputs) => ({
          driver,
          logicalName: "web",
          bucketName: outputs("bucket")["name"],
          bucketId: outputs("bucket")["bucketId"],
          bucketInfo: outputs("bucket")["bucketInfo"],
          name: accessName,
          authenticationType: "Key",
          bucketAccessClassName: "keys",
          parameters: {},
          policyActions: null,
          serviceAccount: null,
          objects: {
            ...common,
            access: accessRequest(outputs),
            bucket: { name: bucketName, uid: "" },
            claim: { namespace, name: "photos" },
            secretName: accessSecretName,
            serviceAccountName: null,
            account: account(outputs),
          },
        }),
      },
      secret("source", (outputs) => ({
        namespace: driverNamespace,
        name: accessName,
        owner: { apiVersion, kind: kinds.bucketAccess.kind, ...account(outputs) },
      })),
      secret("copy", (outputs) => ({
        namespace,
        name: accessSecretName,
        owner: {
          apiVersion,
          kind: kinds.bucketAccessRequest.kind,
          name: "web",
          uid: outputs("BucketAccessRequest")["uid"],
        },
        moves: true,
      })),
      {
        name: "binding",
        provider: bindingProvider,
        inputs: (outputs) => ({
          ...common,
          bucket: bucketName,
          access: account(outputs),
          accessRequest: accessRequest(outputs),
          bucketRequest: { namespace, name: "photos" },
          provisioner,
        }),
      },
    ];
  }

  /** Emulates a `@pulumi/kubernetes` custom resource. Deletion waits briefly for finalizers. */
  #object(
    name: string,
    kind: KubernetesKind,
    inputs: () => { namespace: string; name: string; spec: object },
  ): ProgramResource {
    const { client } = this.cluster;
    const { spec, ...reference } = inputs();
    const provider = {
      check: (_olds: Properties, news: Properties) => Promise.resolve({ inputs: news }),
      diff: () => Promise.resolve({ changes: false }),
      create: async (news: Properties) => {
        const created = await createOwned(this.cluster, kind, { ...reference, spec });
        return { id: created.metadata.name, outs: { ...news, uid: created.metadata.uid } };
      },
      delete: async () => {
        await client.delete(kind, reference);
        const held = await client.get(kind, reference);
        if (held === undefined) return;
        throw new Error(`${name} is held by ${(held.metadata.finalizers ?? []).join()}`);
      },
    };
    return { name, provider, inputs: () => ({ ...reference }) };
  }
}
