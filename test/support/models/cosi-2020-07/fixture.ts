import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import {
  namespaceKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { accessNameOf, bucketNameOf } from "../../../../provider/models/cosi-2020-07/names";
import { readBucket, readStatus } from "../../../../provider/models/cosi-2020-07/records";
import type { ProgramStack } from "../../program-stack";
import { newNamespace } from "../../kubernetes/shared-cluster";
import { ModelFixture } from "../model-fixture";
import { installCrds202007, kinds } from "./crds";
import { keysOf, StoringController } from "./storing-controller";
import { Tenant, type Parts } from "./tenant";

/** A stack with one request and one access, and its namespaces. */
export interface RequestStack {
  readonly stack: ProgramStack;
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

const labels = {
  driver: "cosi:Driver::store",
  BucketRequest: "v1alpha1:BucketRequest::photos",
  request: "cosi20200708:RequestBinding::photos",
  bucket: "cosi:Bucket::photos",
  BucketAccessRequest: "v1alpha1:BucketAccessRequest::web",
  accessRequest: "cosi20200708:AccessRequestBinding::web",
  access: "cosi:BucketAccess::web",
  source: "kubernetes:Secret::web-source",
  copy: "kubernetes:Secret::web",
  binding: "cosi20200708:BucketBinding::web",
};

/** The components of the proposal of 2020-07-08. */
export class Fixture202007 extends ModelFixture<StoringController> {
  /** The driver's name in the programs of tenants. */
  readonly provisioner = "default/rgw.example.com";
  #tenants = 0;

  static async start(): Promise<Fixture202007> {
    return new Fixture202007(
      await this.startServers(installCrds202007),
      await new StoringController().start(),
    );
  }

  override reset(): void {
    super.reset();
    this.driver.contextOf = (request) => request.providerContext;
    this.driver.bucketNameOf = (name) => name;
    this.driver.credentialsFor = (access) => [keysOf(access)];
  }

  /** An empty stack. @param namespace Defaults to a new one. */
  async tenant(namespace?: string): Promise<Tenant> {
    const own = namespace ?? (await newNamespace(this.cluster));
    const stack = await this.stackOf("", labels, `stack-${++this.#tenants}`);
    // A hook of the driver can await a whole run of another stack.
    const args = { contract: "cosi-2020-07", driverName: this.provisioner, callTimeoutSeconds: 60 };
    return new Tenant(stack, own, this.cluster.client, (more) => this.programHead(own, { ...args, ...more }));
  }

  /** A deployed stack in a new namespace. */
  async deployed(parts: Parts = {}): Promise<Tenant> {
    const tenant = await this.tenant();
    await tenant.up(parts);
    return tenant;
  }

  /**
   * A deployed stack, and an empty one in a permitted namespace whose program requests access to the same bucket.
   *
   * @param parts The owner's program, which has no access by default.
   */
  async sharing(parts: Parts = {}): Promise<{ owner: Tenant; guest: Tenant }> {
    const guest = await this.tenant();
    const bucketClass = { additionalPermittedNamespaces: [{ name: guest.namespace }], ...parts.bucketClass };
    const owner = await this.deployed({ access: null, ...parts, bucketClass });
    guest.write({ request: { bucketInstanceName: owner.bucketName } });
    return { owner, guest };
  }

  /** Creates a Bucket as an admin would. It has the name that `tenant.get("bucket")` reads. */
  async createAdminBucket({ bucketName: name, namespace }: Tenant, changes: object = {}): Promise<void> {
    const spec = {
      provisioner: this.provisioner,
      permittedNamespaces: [await this.permitted(namespace)],
      protocol: { protocolSignature: "s3", s3: { bucketName: "legacy", region: "eu-2" } },
      ...changes,
    };
    await this.cluster.client.create(kinds.bucket, { metadata: { name }, spec });
  }

  /** A namespace's entry in `permittedNamespaces`. */
  async permitted(name: string): Promise<{ name: string; uid: string | undefined }> {
    return { name, uid: (await this.cluster.client.get(namespaceKind, { name }))?.metadata.uid };
  }

  /** A stack in new namespaces: a bucket request with policy Delete, and an access. */
  stack(): Promise<RequestStack> {
    return this.stackOn({ endpoint: this.driver.fake.endpoint, parameters: { tier: "gold" } });
  }

  /** The same stack with another driver. */
  async stackOn({ endpoint, parameters }: Backend): Promise<RequestStack> {
    const namespace = await newNamespace(this.cluster);
    const driverNamespace = await newNamespace(this.cluster);
    const driverName = `${driverNamespace}/rgw.example.com`;
    const program = `
      ${this.programHead(namespace, { endpoint, contract: "cosi-2020-07", driverName })}
      const { BucketAccessClass, BucketAccessRequest, BucketClass, BucketRequest } = cosi.cosi20200708;
      const bucketClass = new BucketClass("gold", {
        driver, name: "gold-" + namespace, protocol: "s3", releasePolicy: "Delete", parameters: ${JSON.stringify(parameters)},
      });
      const bucketAccessClass = new BucketAccessClass("keys", { driver, name: "keys-" + namespace, protocol: "s3" });
      const bucketRequest = new BucketRequest("photos", { namespace, protocol: "s3", bucketClass });
      new BucketAccessRequest("web", { namespace, bucketRequest, bucketAccessClass, accessSecretName: "${accessSecretName}" });`;
    return { namespace, driverNamespace, stack: await this.stackOf(program, labels) };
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
      assert.ok(secret !== undefined, `there is no Secret ${reference.name}`);
      assert.equal(decoded(secretFormat, secret)["accessKeyID"], issued);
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

  async #names({ kind, ...rest }: KubernetesKind, namespace?: string): Promise<string[]> {
    const scope = namespace === undefined ? undefined : { namespace };
    const found: readonly KubernetesObject[] = await this.cluster.client.list({ kind, ...rest }, scope);
    return found.map(({ metadata }) => `${kind} ${metadata.name}`);
  }
}
