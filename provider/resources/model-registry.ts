import * as february from "../models/cosi-2020-02/kinds";
import * as july from "../models/cosi-2020-07/kinds";
import * as deployment from "../models/deployment/kinds";
import { modelName as objectBucketModelName } from "../models/objectbucket/kinds";
import type { CustomResourceDefinition } from "../kubernetes/crd";
import { AccessLifecycle } from "../lifecycle/access-lifecycle";
import { BucketLifecycle } from "../lifecycle/bucket-lifecycle";
import type { SecretHooks } from "../lifecycle/hooks";
import type { AccessObjects, BucketObjects, CreateRequest, Model, SecretObjects } from "../lifecycle/model";
import { cosi202002Model } from "../models/cosi-2020-02/model";
import { cosi202007Model } from "../models/cosi-2020-07/model";
import { deploymentModel } from "../models/deployment/model";
import { objectBucketModel } from "../models/objectbucket/model";
import { objectstorageV1alpha1 } from "../models/objectstorage-v1alpha1/model";
import type { RunContext } from "../run/context";

const models = new Map<string, Model>([
  ["objectstorage.k8s.io/v1alpha1", objectstorageV1alpha1],
  [objectBucketModelName, objectBucketModel],
]);

function modelNamed(name: string): Model {
  const model = models.get(name) ?? inGroup(name);
  if (model !== undefined) return model;
  throw new Error(
    `the API model ${name} is not known to this release of pulumi-cosi (it knows ${knownNames().join(", ")}); ` +
      "install the release that wrote the state",
  );
}

/** The models whose group the program chooses. */
const inAnyGroup = [
  { ...july, model: cosi202007Model },
  { ...february, model: cosi202002Model },
  { ...deployment, model: deploymentModel },
];

function inGroup(name: string): Model | undefined {
  for (const { groupOfModel, model } of inAnyGroup) {
    const group = groupOfModel(name);
    if (group !== undefined) return model(group);
  }
  return undefined;
}

function knownNames(): string[] {
  const inTheirGroup = inAnyGroup.map(({ modelNameOf, defaultGroup }) => modelNameOf(defaultGroup));
  return [...models.keys(), ...inTheirGroup];
}

export function bucketLifecycle(
  ctx: RunContext,
  objects: BucketObjects,
  request: CreateRequest,
): BucketLifecycle {
  return new BucketLifecycle(ctx, modelNamed(objects.model).bucket(ctx, objects, request), request);
}

export function accessLifecycle(ctx: RunContext, objects: AccessObjects): AccessLifecycle {
  const hooks = modelNamed(objects.model).access?.(ctx, objects);
  if (hooks === undefined) throw new Error(`The API model ${objects.model} has no access objects.`);
  return new AccessLifecycle(ctx, hooks, objects);
}

export function secretHooks(ctx: RunContext, objects: SecretObjects): SecretHooks | undefined {
  return modelNamed(objects.model).secret?.(ctx, objects);
}

/** What the kinds of a model are called that ask for something. @throws Error for a model that this release does not know. */
export function requestsOf(model: string): Model["requests"] {
  return modelNamed(model).requests;
}

/** True if the classes of a model name the driver that serves them. @throws Error for a model that is not known. */
export function namesProvisioners(model: string): boolean {
  return modelNamed(model).namesProvisioners;
}

/**
 * True if a contract fits the model by whether its buckets come with an account.
 *
 * @throws Error for a model that is not known.
 */
export function takesGrantsAtCreate(model: string, grantsAtCreate: boolean): boolean {
  const wanted = modelNamed(model).grantsAtCreate;
  return wanted === "either" || wanted === grantsAtCreate;
}

/** How the data of a bucket is kept whose replacement is refused. @throws Error for a model that this release does not know. */
export function wayToKeepData(model: string): string {
  return modelNamed(model).wayToKeepData;
}

/** The inputs that messages may recommend for a model. @throws Error for an unknown model. */
export function adviceOf(model: string): Model["advice"] {
  return modelNamed(model).advice;
}

/** The definitions of a model's kinds. @throws Error for a model that this release does not know. */
export function definitionsOf(model: string): readonly CustomResourceDefinition[] {
  return modelNamed(model).definitions;
}

/** The finalizers that this package sets in an API model. @throws Error for an unknown model. */
export function finalizersOf(model: string): readonly string[] {
  return modelNamed(model).finalizers;
}
