import type { KubernetesKind, ObjectReference } from "../../../../provider/kubernetes/object";
import {
  apiVersion,
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  finalizers,
  modelName,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { createOwned, owner } from "./objects";
import { Lifecycle, type Properties } from "../../lifecycle";
import { driverReference } from "../../settings";
import type { Workflow } from "./workflow";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  secretProvider,
  claimBindingProvider as bindingProvider,
} from "../../providers";

export const lifecycles = {
  binding: new Lifecycle(bindingProvider),
  bucket: new Lifecycle(bucketProvider),
  access: new Lifecycle(accessProvider),
  secret: new Lifecycle(secretProvider),
} as const;

export interface ClassOptions {
  readonly deletionPolicy?: "Delete" | "Retain";
  readonly parameters?: Record<string, string>;
}

/** A claim, its Bucket object, and the inputs of the resource that creates the bucket. */
export interface ClaimSteps {
  readonly claim: { namespace: string; name: string; uid: string };
  readonly bucket: { name: string; uid: string };
  /** Outputs of the ClaimBinding. */
  readonly binding: Properties;
  /** Inputs of the Bucket resource. */
  readonly inputs: Properties;
}

/** A BucketAccess, and the inputs of the resources that grant access and write the Secret. */
export interface AccessSteps {
  readonly access: { namespace: string; name: string; uid: string };
  /** Inputs of the BucketAccess resource. */
  readonly inputs: Properties;
  /** Inputs of the Secret resource. */
  readonly secret: Properties;
}

/**
 * Runs the components' steps individually, so that tests can stop, fail or repeat one. This class writes
 * objects in place of @pulumi/kubernetes. All other steps use the package's providers.
 */
export class Steps {
  constructor(private readonly workflow: Workflow) {}

  /** Creates this namespace's classes as the components would. */
  async classes({ deletionPolicy = "Delete", parameters = {} }: ClassOptions = {}): Promise<void> {
    const { client } = this.workflow.cluster;
    const driverName = this.workflow.driver.name;
    await client.create(bucketClassKind, {
      metadata: { name: this.#className("gold") },
      driverName,
      deletionPolicy,
      parameters,
    });
    await client.create(bucketAccessClassKind, {
      metadata: { name: this.#className("keys") },
      driverName,
      authenticationType: "Key",
    });
  }

  /** Creates a claim, its binding and its Bucket object without calling the driver. */
  async claim(
    name: string,
    { deletionPolicy = "Delete", parameters = {} }: ClassOptions = {},
  ): Promise<ClaimSteps> {
    const { cluster, namespace, driver } = this.workflow;
    const bucketClassName = this.#className("gold");
    const protocols = ["S3"];
    const claimObject = await createOwned(cluster, bucketClaimKind, {
      namespace,
      name,
      spec: { bucketClassName, protocols },
    });
    const claim = { namespace, name, uid: claimObject.metadata.uid };
    const { id, outputs: binding } = await lifecycles.binding.create({
      kubernetes: cluster.target,
      owner,
      resource: name,
      claim,
      bucketClass: { name: bucketClassName, driverName: driver.name, deletionPolicy, parameters },
      bucketFields: { deletionPolicy, protocols },
      bucketNameFormat: "v0.2.2",
    });
    const bucket = { name: id, uid: String(binding["bucketUid"]) };
    const inputs = {
      driver: driverReference(driver.fake.endpoint, { driverName: driver.name }),
      logicalName: name,
      name: id,
      bucketClassName,
      parameters,
      deletionPolicy,
      objects: { model: modelName, kubernetes: cluster.target, owner, claim, bucket },
    };
    return { claim, bucket, binding, inputs };
  }

  /**
   * Creates a BucketAccess object for a provisioned claim without calling the driver.
   *
   * @param bucket Outputs of the Bucket resource.
   */
  async access(
    name: string,
    { claim, bucket: bucketObject }: Pick<ClaimSteps, "claim" | "bucket">,
    bucket: Properties,
    parameters: Record<string, string> = {},
  ): Promise<AccessSteps> {
    const { cluster, namespace } = this.workflow;
    const secretName = `${name}-creds`;
    const bucketAccessClassName = this.#className("keys");
    const created = await createOwned(cluster, bucketAccessKind, {
      namespace,
      name,
      spec: { bucketClaimName: claim.name, bucketAccessClassName, credentialsSecretName: secretName },
    });
    const { uid } = created.metadata;
    const access = { namespace, name, uid };
    const inputs = {
      driver: bucket["driver"],
      logicalName: name,
      bucketName: bucket["name"],
      bucketId: bucket["bucketId"],
      bucketInfo: bucket["bucketInfo"],
      name: `ba-${uid}`,
      bucketAccessClassName,
      authenticationType: "Key",
      parameters,
      objects: {
        model: modelName,
        kubernetes: cluster.target,
        access,
        bucket: bucketObject,
        claim: { namespace, name: claim.name },
        secretName,
      },
    };
    const secret = {
      kubernetes: cluster.target,
      namespace,
      name: secretName,
      owner: { apiVersion, kind: bucketAccessKind.kind, name, uid },
      data: { BucketInfo: "{}" },
      finalizer: finalizers.secret,
      model: modelName,
    };
    return { access, inputs, secret };
  }

  /**
   * Deletes an object and waits for its finalizers, like @pulumi/kubernetes.
   *
   * @throws Error if a finalizer remains.
   */
  async deleteObject(kind: KubernetesKind, reference: ObjectReference): Promise<void> {
    const { client } = this.workflow.cluster;
    await client.delete(kind, reference);
    const left = await client.get(kind, reference);
    if (left === undefined) return;
    throw new Error(
      `${kind.kind} ${reference.name} is held by ${left.metadata.finalizers?.join(", ") ?? "nobody"}`,
    );
  }

  /** Classes are cluster-scoped, so their names include the namespace to isolate tests. */
  #className(name: string): string {
    return `${name}-${this.workflow.namespace}`;
  }
}
