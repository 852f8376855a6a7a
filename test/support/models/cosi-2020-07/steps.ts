import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { ownerAnnotation, stackIdAnnotation } from "../../../../provider/kubernetes/ownership";
import { accessNameOf, bucketNameOf } from "../../../../provider/models/cosi-2020-07/names";
import type { AccessClassCopy, BucketClassCopy } from "../../../../provider/models/cosi-2020-07/specs";
import { protocolOf } from "../../../../provider/models/cosi-proposals/protocols";
import { stackId } from "../../kubernetes/shared-cluster";
import { model202007, kinds } from "./crds";
import { createOwned, owner } from "../objectstorage/objects";
import { controllerReference } from "../../cosi-2020-07";
import { Lifecycle, type Properties } from "../../lifecycle";
import { beginRun } from "../../run";
import type { Workflow202007 } from "./workflow";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  secretProvider,
  accessRequestBindingProvider202007 as accessRequestProvider,
  bucketBindingProvider202007 as bindingProvider,
  requestBindingProvider202007 as requestProvider,
} from "../../providers";

/** The package's providers, called as Pulumi's provider host calls them. */
export const lifecycles = {
  request: new Lifecycle(requestProvider),
  bucket: new Lifecycle(bucketProvider),
  accessRequest: new Lifecycle(accessRequestProvider),
  access: new Lifecycle(accessProvider),
  secret: new Lifecycle(secretProvider),
  binding: new Lifecycle(bindingProvider),
} as const;

/** A resource that is in the state. */
export interface StoredResource {
  readonly inputs: Properties;
  outputs: Properties;
  readonly id: string;
}

/** A BucketRequest and the resources created for it. */
export interface RequestSteps {
  readonly request: { namespace: string; name: string; uid: string };
  /** Name of the Bucket object. */
  readonly bucketName: string;
  readonly binding: StoredResource;
  /** The backend bucket; `undefined` if the request names an existing Bucket. */
  bucket?: StoredResource;
}

/** A BucketAccessRequest and the resources created for it. */
export interface AccessSteps {
  readonly request: { namespace: string; name: string; uid: string };
  readonly binding: StoredResource;
  readonly access: StoredResource;
  readonly secrets: readonly StoredResource[];
  readonly bound: StoredResource;
}

export interface RequestOptions {
  readonly bucketClass?: Partial<BucketClassCopy>;
  readonly bucketPrefix?: string;
  readonly bucketInstanceName?: string;
  readonly secretName?: string;
  /** Additional RequestBinding inputs. With `bucketClass: null`, the class is looked up. */
  readonly inputs?: Properties;
}

export interface AccessOptions {
  readonly accessClass?: Partial<AccessClassCopy>;
  readonly accessSecretName?: string;
  readonly serviceAccountName?: string;
  readonly inputs?: Properties;
}

/**
 * Runs the components' steps individually, so that tests can stop, fail or repeat one, or interleave two
 * stacks. This class writes objects in place of @pulumi/kubernetes. All other steps use the package's
 * providers.
 */
export class Steps202007 {
  readonly #owner: string;
  readonly #target: Properties;

  /** @param stack Distinguishes the stacks of one test. */
  constructor(
    private readonly workflow: Workflow202007,
    readonly namespace = workflow.namespace,
    stack = "test",
  ) {
    this.#owner = stack === "test" ? owner : `organization/shop/${stack}`;
    this.#target = { ...workflow.cluster.target, stackId: stack === "test" ? stackId : `id-of-${stack}` };
  }

  /** The request's copy of a class. */
  bucketClass(changes: Partial<BucketClassCopy> = {}): BucketClassCopy {
    return {
      name: `gold-${this.namespace}`,
      provisioner: this.workflow.provisioner,
      protocol: "s3",
      releasePolicy: "Delete",
      anonymousAccessMode: "private",
      additionalPermittedNamespaces: [],
      parameters: { tier: "gold" },
      ...changes,
    };
  }

  accessClass(changes: Partial<AccessClassCopy> = {}): AccessClassCopy {
    return {
      name: `keys-${this.namespace}`,
      provisioner: this.workflow.provisioner,
      protocol: "s3",
      policyActions: null,
      parameters: { role: "writer" },
      ...changes,
    };
  }

  /** Creates only the BucketRequest object, and prepares the inputs of the next step. */
  async request(
    name: string,
    options: RequestOptions = {},
  ): Promise<{ request: RequestSteps["request"]; inputs: Properties }> {
    const { namespace } = this;
    const { bucketPrefix, bucketInstanceName, secretName } = options;
    const object = await this.#create(kinds.bucketRequest, name, {
      protocol: "s3",
      ...(bucketPrefix === undefined ? {} : { bucketPrefix }),
      ...(bucketInstanceName === undefined ? {} : { bucketInstanceName }),
      ...(secretName === undefined ? {} : { secretName }),
    });
    const request = { namespace, name, uid: object.metadata.uid };
    const inputs = {
      ...this.#common(name),
      request,
      protocol: options.bucketClass?.protocol ?? "s3",
      bucketPrefix,
      bucketInstanceName,
      ...(bucketInstanceName === undefined ? { bucketClass: this.bucketClass(options.bucketClass) } : {}),
      provisioner: this.workflow.provisioner,
      ...options.inputs,
    };
    return { request, inputs };
  }

  /** Creates a BucketRequest and its Bucket object without calling the driver. */
  async bindRequest(name: string, options: RequestOptions = {}): Promise<RequestSteps> {
    const { request, inputs } = await this.request(name, options);
    const binding = await createResource(lifecycles.request, inputs);
    const bucketName = options.bucketInstanceName ?? bucketNameOf(request);
    return { request, bucketName, binding };
  }

  bucketInputs({ request, binding, bucketName }: RequestSteps, options: RequestOptions = {}): Properties {
    const copy = binding.outputs["bucketClass"] as BucketClassCopy;
    return {
      driver: controllerReference(this.workflow.driver.fake.endpoint, { driverName: copy.provisioner }),
      logicalName: request.name,
      name: `${options.bucketPrefix ?? ""}${request.uid}`,
      protocol: protocolOf(copy.protocol),
      anonymousAccess: copy.anonymousAccessMode,
      bucketClassName: copy.name,
      parameters: copy.parameters,
      deletionPolicy: copy.releasePolicy,
      objects: {
        model: model202007,
        kubernetes: this.#target,
        owner: this.#owner,
        claim: request,
        bucket: { name: bucketName, uid: "" },
        secretName: options.secretName ?? null,
      },
    };
  }

  /** Creates a request and its backend bucket. */
  async create(name: string, options: RequestOptions = {}): Promise<RequestSteps> {
    const steps = await this.bindRequest(name, options);
    if (options.bucketInstanceName !== undefined) return steps;
    return { ...steps, bucket: await createResource(lifecycles.bucket, this.bucketInputs(steps, options)) };
  }

  /** Creates a BucketAccessRequest and its BucketAccess without calling the driver. */
  async bindAccess(
    name: string,
    { request: bucketRequest, bucketName, bucket }: RequestSteps,
    options: AccessOptions = {},
  ): Promise<Pick<AccessSteps, "request" | "binding">> {
    const { namespace } = this;
    const { serviceAccountName } = options;
    const accessSecretName =
      serviceAccountName === undefined ? (options.accessSecretName ?? `${name}-creds`) : undefined;
    const object = await this.#create(kinds.bucketAccessRequest, name, {
      bucketInstance: bucketName,
      bucketAccessClassName: `keys-${namespace}`,
      ...(serviceAccountName === undefined ? { accessSecretName } : { serviceAccountName }),
    });
    const request = { namespace, name, uid: object.metadata.uid };
    const binding = await createResource(lifecycles.accessRequest, {
      ...this.#common(name),
      request,
      bucketRequest: { namespace: bucketRequest.namespace, name: bucketRequest.name },
      bucketInstance: bucketName,
      bucketResource: bucket?.outputs["name"] ?? bucketName,
      accessClass: this.accessClass(options.accessClass),
      provisioner: this.workflow.provisioner,
      ...(serviceAccountName === undefined ? { accessSecretName } : { serviceAccountName }),
      ...options.inputs,
    });
    return { request, binding };
  }

  accessInputs({ request, binding }: Pick<AccessSteps, "request" | "binding">): Properties {
    const { accessClass, bucketRequest, bucketInstance, bucketResource, bucketId, bucketInfo, ...rest } =
      binding.outputs;
    const copy = accessClass as AccessClassCopy;
    const serviceAccountName = rest["serviceAccountName"] as string | null;
    return {
      driver: controllerReference(this.workflow.driver.fake.endpoint, { driverName: copy.provisioner }),
      logicalName: request.name,
      bucketName: bucketResource,
      bucketId,
      bucketInfo,
      name: accessNameOf(request),
      authenticationType: serviceAccountName === null ? "Key" : "IAM",
      bucketAccessClassName: copy.name,
      parameters: copy.parameters,
      policyActions: copy.policyActions,
      serviceAccount:
        serviceAccountName === null ? null : { namespace: request.namespace, name: serviceAccountName },
      objects: {
        model: model202007,
        kubernetes: this.#target,
        owner: this.#owner,
        access: request,
        bucket: { name: bucketInstance, uid: "" },
        claim: bucketRequest,
        secretName: rest["accessSecretName"] ?? "",
        serviceAccountName,
        account: { name: accessNameOf(request), uid: binding.id },
      },
    };
  }

  /** Creates the Secrets and the binding of a granted access. */
  async complete(steps: Pick<AccessSteps, "request" | "binding" | "access">): Promise<AccessSteps> {
    const { request, binding, access } = steps;
    const name = accessNameOf(request);
    const account = { name, uid: binding.id };
    const data = { accessKeyID: String(access.outputs["accessKeyId"]) };
    const { accessSecretName, bucketInstance, bucketRequest } = binding.outputs;
    const secrets: StoredResource[] = [];
    if (typeof accessSecretName === "string") {
      const [namespace = ""] = this.workflow.provisioner.split("/");
      const common = { kubernetes: this.#target, data, model: model202007 };
      const { apiVersion } = kinds;
      const source = { apiVersion, kind: kinds.bucketAccess.kind, ...account };
      const copy = { apiVersion, kind: kinds.bucketAccessRequest.kind, name: request.name, uid: request.uid };
      secrets.push(await createResource(lifecycles.secret, { ...common, namespace, name, owner: source }));
      const own = { namespace: request.namespace, name: accessSecretName, owner: copy, moves: true };
      secrets.push(await createResource(lifecycles.secret, { ...common, ...own }));
    }
    const bound = await createResource(lifecycles.binding, {
      kubernetes: this.#target,
      owner: this.#owner,
      model: model202007,
      bucket: bucketInstance,
      access: account,
      accessRequest: request,
      bucketRequest,
      provisioner: this.workflow.provisioner,
    });
    return { ...steps, secrets, bound };
  }

  /** Runs all steps for an access. */
  async grant(name: string, to: RequestSteps, options: AccessOptions = {}): Promise<AccessSteps> {
    const steps = await this.bindAccess(name, to, options);
    return this.complete({
      ...steps,
      access: await createResource(lifecycles.access, this.accessInputs(steps)),
    });
  }

  /** Deletes the binding and the Secrets of an access: the first steps of a destroy. */
  async deleteBindingAndSecrets({ bound, secrets }: AccessSteps): Promise<void> {
    beginRun();
    await lifecycles.binding.delete(bound.outputs);
    for (const secret of secrets) await lifecycles.secret.delete(secret.outputs);
  }

  /** Deletes an access and its objects. */
  async destroyAccess(steps: AccessSteps): Promise<void> {
    await this.deleteBindingAndSecrets(steps);
    await lifecycles.access.delete(steps.access.outputs);
    await lifecycles.accessRequest.delete(steps.binding.outputs);
    await this.#delete(kinds.bucketAccessRequest, steps.request.name);
  }

  /** Deletes a request. Its objects determine whether the bucket is deleted too. */
  async destroyRequest({ binding, bucket, request }: RequestSteps): Promise<void> {
    beginRun();
    if (bucket !== undefined) await lifecycles.bucket.delete(bucket.outputs);
    await lifecycles.request.delete(binding.outputs);
    await this.#delete(kinds.bucketRequest, request.name);
  }

  #common(name: string): Properties {
    return { kubernetes: this.#target, owner: this.#owner, resource: name, model: model202007 };
  }

  #create(kind: (typeof kinds)["bucketRequest"], name: string, spec: object): ReturnType<typeof createOwned> {
    const annotations = {
      [ownerAnnotation]: this.#owner,
      [stackIdAnnotation]: String(this.#target["stackId"]),
    };
    return createOwned(this.workflow.cluster, kind, { namespace: this.namespace, name, spec, annotations });
  }

  /**
   * Deletes an object and waits for its finalizers, like @pulumi/kubernetes.
   *
   * @throws Error if a finalizer remains.
   */
  async #delete(kind: (typeof kinds)["bucketRequest"], name: string): Promise<void> {
    const { client } = this.workflow.cluster;
    const reference = { namespace: this.namespace, name };
    await client.delete(kind, reference);
    const left = await client.get(kind, reference);
    if (left === undefined) return;
    throw new Error(`${kind.kind} ${name} is held by ${left.metadata.finalizers?.join(", ") ?? "nobody"}`);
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
