import assert from "node:assert/strict";
import * as fs from "node:fs";
import { isRecord } from "../../../../provider/util/values";
import { secretKind } from "../../../../provider/kubernetes/object";
import {
  apiVersion,
  bucketAccessKind,
  bucketClaimKind,
  finalizers,
  modelName,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { cluster, newNamespace, stackId, type Cluster } from "../../kubernetes/shared-cluster";
import { installDefinitions, owner } from "./objects";
import { driverName } from "../../cosi-v1alpha1";
import type { Properties } from "../../lifecycle";
import { quickSettings } from "../../settings";
import { StoringDriver } from "./storing-driver";
import type { ApiProxy } from "../../faults/api-proxy";
import { ClusterProxy } from "../../faults/cluster-proxy";
import { programObject } from "../../faults/program-object";
import { SmallStack, type ProgramResource } from "../../faults/small-stack";
import { closeConnections } from "../../run";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  driverProvider,
  secretProvider,
  claimBindingProvider as bindingProvider,
} from "../../providers";

const secretName = "rw-creds";

/** A stack with one claim and one access, and its namespace. */
export interface ClaimStack {
  readonly stack: SmallStack;
  readonly namespace: string;
}

/**
 * A stateful fake driver and a real API server behind a fault proxy. Programs contain the resources of the
 * objectstorage.k8s.io/v1alpha1 components. Writes that `@pulumi/kubernetes` would send bypass the proxy.
 */
export class ClaimWorld {
  private constructor(
    readonly cluster: Cluster,
    readonly driver: StoringDriver,
    private readonly proxy: ClusterProxy,
  ) {}

  static async start(): Promise<ClaimWorld> {
    const real = await cluster();
    await installDefinitions(real);
    return new ClaimWorld(real, await new StoringDriver().start(), await ClusterProxy.start(real));
  }

  get api(): ApiProxy {
    return this.proxy.api;
  }

  async stop(): Promise<void> {
    await closeConnections();
    this.driver.fake.stop();
    await this.proxy.stop();
  }

  /** A stack in a new namespace: a claim with policy Delete, an access and its Secret. */
  async stack(): Promise<ClaimStack> {
    const namespace = await newNamespace(this.cluster);
    return { namespace, stack: new SmallStack(this.#program(namespace)) };
  }

  /** Counts the driver's buckets and valid access keys. */
  counts(): { buckets: number; keys: number } {
    return { buckets: this.driver.buckets.size, keys: this.driver.liveKeys().length };
  }

  /** Asserts one bucket, and one key that matches the state and the Secret. */
  async assertBound({ stack, namespace }: ClaimStack): Promise<void> {
    assert.deepEqual(this.counts(), { buckets: 1, keys: 1 });
    assert.deepEqual(this.driver.liveKeys(), [stack.outputs("access")["accessKeyId"]]);
    const secret = await this.cluster.client.get(secretKind, { namespace, name: secretName });
    const data = isRecord(secret?.["data"]) ? secret["data"] : {};
    const written = Buffer.from(String(data["key"]), "base64").toString();
    assert.equal(written, stack.outputs("access")["accessSecretKey"]);
  }

  /**
   * Asserts that nothing remains in the state, the driver or the namespace. A custom resource blocked by a
   * finalizer would already have failed the run.
   */
  async assertNothingLeft({ stack, namespace }: ClaimStack): Promise<void> {
    assert.deepEqual([...stack.state().keys()], []);
    assert.deepEqual(this.counts(), { buckets: 0, keys: 0 });
    assert.deepEqual(await this.cluster.client.list(secretKind, { namespace }), []);
  }

  /** Removes a test's hooks and leftovers. */
  reset(): void {
    this.api.at = () => undefined;
    this.api.atRead = () => undefined;
    this.driver.forget();
    this.driver.buckets.clear();
    this.driver.accounts.clear();
  }

  #program(namespace: string): readonly ProgramResource[] {
    const settings = quickSettings(this.driver.fake.endpoint);
    const kubernetes = { kubeconfig: fs.readFileSync(this.api.kubeconfig, "utf8"), stackId };
    const parameters = { tier: "hot" };
    type Outputs = (name: string) => Properties;
    const driver = (outputs: Outputs): Properties => ({
      ...settings,
      driverName,
      seed: outputs("driver")["seed"],
    });
    const claim = (outputs: Outputs): Properties => ({
      namespace,
      name: "photos",
      uid: outputs("BucketClaim")["uid"],
    });
    const bucket = (outputs: Outputs): Properties => ({
      name: outputs("binding")["bucketName"],
      uid: outputs("binding")["bucketUid"],
    });
    return [
      { name: "driver", provider: driverProvider, inputs: () => ({ ...settings, logicalName: namespace }) },
      programObject(this.cluster, "BucketClaim", bucketClaimKind, () => ({
        namespace,
        name: "photos",
        spec: { bucketClassName: "gold", protocols: ["S3"] },
      })),
      {
        name: "binding",
        provider: bindingProvider,
        inputs: (outputs) => ({
          kubernetes,
          owner,
          resource: "photos",
          claim: claim(outputs),
          bucketClass: { name: "gold", driverName, deletionPolicy: "Delete", parameters },
          bucketFields: { deletionPolicy: "Delete", protocols: ["S3"] },
          bucketNameFormat: "v0.2.2",
        }),
      },
      {
        name: "bucket",
        provider: bucketProvider,
        inputs: (outputs) => ({
          driver: driver(outputs),
          logicalName: namespace,
          name: outputs("binding")["bucketName"],
          bucketClassName: "gold",
          parameters,
          deletionPolicy: "Delete",
          objects: { model: modelName, kubernetes, owner, claim: claim(outputs), bucket: bucket(outputs) },
        }),
      },
      programObject(this.cluster, "BucketAccess", bucketAccessKind, () => ({
        namespace,
        name: "rw",
        spec: {
          bucketClaimName: "photos",
          bucketAccessClassName: "keys",
          credentialsSecretName: secretName,
        },
      })),
      {
        name: "access",
        provider: accessProvider,
        inputs: (outputs) => ({
          driver: driver(outputs),
          logicalName: `${namespace}-rw`,
          name: `ba-${String(outputs("BucketAccess")["uid"])}`,
          bucketName: outputs("bucket")["name"],
          bucketId: outputs("bucket")["bucketId"],
          bucketInfo: outputs("bucket")["bucketInfo"],
          objects: {
            model: modelName,
            kubernetes,
            owner,
            access: { namespace, name: "rw", uid: outputs("BucketAccess")["uid"] },
            bucket: bucket(outputs),
            claim: { namespace, name: "photos" },
            secretName,
          },
        }),
      },
      {
        name: "Secret",
        provider: secretProvider,
        inputs: (outputs) => ({
          kubernetes,
          namespace,
          name: secretName,
          owner: {
            apiVersion,
            kind: bucketAccessKind.kind,
            name: "rw",
            uid: outputs("BucketAccess")["uid"],
          },
          data: { key: outputs("access")["accessSecretKey"] },
          finalizer: finalizers.secret,
          model: modelName,
          stack: owner,
        }),
      },
    ];
  }
}
