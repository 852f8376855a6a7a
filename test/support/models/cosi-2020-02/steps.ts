import type { KubernetesObject, ObjectIdentity } from "../../../../provider/kubernetes/object";
import { ownerAnnotation, stackIdAnnotation } from "../../../../provider/kubernetes/ownership";
import { contentNameOf } from "../../../../provider/models/cosi-2020-02/content-state";
import {
  caseOfClass,
  driverParameters,
  type BucketClassCopy,
} from "../../../../provider/models/cosi-2020-02/specs";
import {
  bucketNameField,
  protocolOf,
  type ApiProtocol,
} from "../../../../provider/models/cosi-proposals/protocols";
import { stackId } from "../../kubernetes/shared-cluster";
import { model202002, kinds } from "./crds";
import { createOwned, owner } from "../objectstorage/objects";
import { handlerReference, provisioner } from "../../cosi-2020-02";
import { Lifecycle, type Properties } from "../../lifecycle";
import { beginRun } from "../../run";
import type { Workflow202002 } from "./workflow";
import {
  bucketProvider,
  bucketBindingProvider202002 as bindingProvider,
  contentBindingProvider202002 as contentProvider,
  sourceSecretProvider202002 as sourceProvider,
} from "../../providers";

/** The package's providers, called as Pulumi's provider host calls them. */
export const lifecycles = {
  content: new Lifecycle(contentProvider),
  bucket: new Lifecycle(bucketProvider),
  source: new Lifecycle(sourceProvider),
  binding: new Lifecycle(bindingProvider),
} as const;

/** A resource that is in the state. */
export interface StoredResource {
  readonly inputs: Properties;
  outputs: Properties;
  readonly id: string;
}

/** A Bucket and the resources created for it so far. */
export interface BucketSteps {
  readonly bucket: ObjectIdentity;
  readonly content: StoredResource;
  /** The backend bucket; `undefined` for a static Bucket. */
  created?: StoredResource;
  source?: StoredResource;
  bound?: StoredResource;
}

export interface BucketOptions {
  readonly bucketClass?: Partial<BucketClassCopy>;
  readonly requestProtocol?: ApiProtocol;
  readonly bucketPrefix?: string;
  /** @default `<name>-creds` */
  readonly secretName?: string;
  /** Additional ContentBinding inputs. With `bucketClass: null`, the class is looked up. */
  readonly inputs?: Properties;
}

/**
 * Runs the steps of the Bucket component individually, so that tests can stop, fail or repeat one. This class
 * writes the Bucket object in place of @pulumi/kubernetes. All other steps use the package's providers.
 */
export class Steps202002 {
  readonly #target: Properties;

  constructor(
    private readonly workflow: Workflow202002,
    readonly namespace = workflow.namespace,
  ) {
    this.#target = { ...workflow.cluster.target, stackId };
  }

  /** The Bucket's copy of a greenfield class. */
  bucketClass(changes: Partial<BucketClassCopy> = {}): BucketClassCopy {
    return {
      name: `gold-${this.namespace}`,
      provisioner,
      supportedProtocols: ["s3"],
      accessMode: "rw",
      releasePolicy: "Delete",
      bucketIdentifier: null,
      secretRef: null,
      parameters: { tier: "gold" },
      ...changes,
    };
  }

  /** Creates only the Bucket object, and prepares the inputs of the next step. */
  async bucket(
    name: string,
    options: BucketOptions = {},
  ): Promise<{ bucket: ObjectIdentity; inputs: Properties }> {
    const { namespace } = this;
    const { bucketPrefix, requestProtocol = "s3", secretName = `${name}-creds` } = options;
    const bucketClass = this.bucketClass(options.bucketClass);
    const object = await createOwned(this.workflow.cluster, kinds.bucket, {
      namespace,
      name,
      spec: {
        requestProtocol,
        bucketClassName: bucketClass.name,
        secretName,
        ...(bucketPrefix === undefined ? {} : { bucketPrefix }),
      },
      annotations: { [ownerAnnotation]: owner, [stackIdAnnotation]: stackId },
    });
    const bucket = { namespace, name, uid: object.metadata.uid };
    const isManaged = caseOfClass(bucketClass) !== "static";
    const inputs = {
      kubernetes: this.#target,
      owner,
      resource: name,
      model: model202002,
      bucket,
      requestProtocol,
      bucketPrefix,
      bucketClass,
      isManaged,
      ...(isManaged ? { provisioner } : {}),
      secretName,
      secretTimeoutSeconds: 1,
      sourceNamespace: this.workflow.sourceNamespace,
      ...options.inputs,
    };
    return { bucket, inputs };
  }

  /** Creates a Bucket and its BucketContent without calling the driver. */
  async bindContent(name: string, options: BucketOptions = {}): Promise<BucketSteps> {
    const { bucket, inputs } = await this.bucket(name, options);
    return { bucket, content: await createResource(lifecycles.content, inputs) };
  }

  bucketInputs({ bucket, content }: BucketSteps): Properties {
    const copy = content.outputs["bucketClass"] as BucketClassCopy;
    const protocol = content.outputs["requestProtocol"] as ApiProtocol;
    const { bucketIdentifier } = copy;
    const existing = bucketIdentifier?.[bucketNameField(protocol)];
    return {
      // Dozens at once, on a machine that is busy, are not answered within the short deadline of other tests.
      driver: handlerReference(this.workflow.driver.fake.endpoint, {
        callTimeoutSeconds: 30,
        retryBudgetSeconds: 60,
      }),
      logicalName: bucket.name,
      name: `${(content.outputs["bucketPrefix"] as string | null) ?? ""}${bucket.uid}`,
      ...(bucketIdentifier === null ? {} : { existingBucketId: existing, bucketIdentifier }),
      protocol: protocolOf(protocol),
      accessMode: copy.accessMode,
      bucketClassName: copy.name,
      parameters: driverParameters(copy, protocol),
      deletionPolicy: copy.releasePolicy,
      objects: {
        model: model202002,
        kubernetes: this.#target,
        owner,
        claim: bucket,
        bucket: { name: this.contentName({ bucket, content }), uid: "" },
        secretName: null,
      },
    };
  }

  /** Creates a Bucket and its backend bucket. */
  async create(name: string, options: BucketOptions = {}): Promise<BucketSteps> {
    const steps = await this.bindContent(name, options);
    return { ...steps, created: await createResource(lifecycles.bucket, this.bucketInputs(steps)) };
  }

  /** Inputs of the source Secret. */
  sourceInputs(steps: BucketSteps): Properties {
    return {
      kubernetes: this.#target,
      owner,
      model: model202002,
      content: this.contentName(steps),
      bucket: steps.bucket,
      namespace: this.workflow.sourceNamespace,
      data: steps.created?.outputs["credentials"],
      provisioner,
    };
  }

  /** Inputs of the last step. */
  bindingInputs(steps: BucketSteps): Properties {
    const { secretRef } = steps.content.outputs["bucketClass"] as BucketClassCopy;
    const name = this.contentName(steps);
    return {
      kubernetes: this.#target,
      owner,
      model: model202002,
      content: name,
      bucket: steps.bucket,
      secretName: steps.content.outputs["secretName"],
      secretTimeoutSeconds: 1,
      source: secretRef ?? { namespace: this.workflow.sourceNamespace, name },
      revision: steps.created?.outputs["checksum"],
      provisioner,
    };
  }

  /** Runs all steps for a Bucket. */
  async up(name: string, options: BucketOptions = {}): Promise<BucketSteps> {
    const steps = await this.bindContent(name, options);
    return this.complete(steps);
  }

  /** Runs the remaining steps for a Bucket. */
  async complete(steps: BucketSteps): Promise<BucketSteps> {
    if (steps.content.outputs["isManaged"] === true) {
      steps.created ??= await createResource(lifecycles.bucket, this.bucketInputs(steps));
      steps.source ??= await createResource(lifecycles.source, this.sourceInputs(steps));
    }
    steps.bound ??= await createResource(lifecycles.binding, this.bindingInputs(steps));
    return steps;
  }

  /** Deletes a Bucket as `destroy` does. A resource whose deletion fails remains in the state. */
  async destroy(steps: BucketSteps): Promise<void> {
    beginRun();
    const { bound, source, created } = steps;
    if (bound !== undefined) await lifecycles.binding.delete(bound.outputs);
    delete steps.bound;
    if (source !== undefined) await lifecycles.source.delete(source.outputs);
    delete steps.source;
    if (created !== undefined) await lifecycles.bucket.delete(created.outputs);
    delete steps.created;
    await lifecycles.content.delete(steps.content.outputs);
    await this.#delete(steps.bucket);
  }

  contentName({ bucket, content }: Pick<BucketSteps, "bucket" | "content">): string {
    const { name } = content.outputs["bucketClass"] as BucketClassCopy;
    return contentNameOf(name, bucket);
  }

  /**
   * Deletes an object and waits for its finalizers, like @pulumi/kubernetes.
   *
   * @throws Error if a finalizer remains.
   */
  async #delete({ namespace, name }: ObjectIdentity): Promise<void> {
    const { client } = this.workflow.cluster;
    await client.delete(kinds.bucket, { namespace, name });
    const left = await client.get(kinds.bucket, { namespace, name });
    if (left === undefined) return;
    throw new Error(`Bucket ${name} is held by ${left.metadata.finalizers?.join(", ") ?? "nobody"}`);
  }
}

/** Creates a resource as `up` does. */
export async function createResource(lifecycle: Lifecycle, inputs: Properties): Promise<StoredResource> {
  const { id, outputs } = await lifecycle.create(inputs);
  return { id, inputs, outputs };
}

export function specOf(object: KubernetesObject | undefined): Properties {
  return (object?.["spec"] ?? {}) as Properties;
}

export function statusOf(object: KubernetesObject | undefined): Properties {
  return (object?.["status"] ?? {}) as Properties;
}
