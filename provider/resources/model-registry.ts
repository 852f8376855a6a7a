import { createRequire } from "node:module";
import type { CustomResourceDefinition } from "../kubernetes/crd";
import { AccessLifecycle } from "../lifecycle/access-lifecycle";
import { BucketLifecycle } from "../lifecycle/bucket-lifecycle";
import type { SecretHooks } from "../lifecycle/hooks";
import type { AccessObjects, BucketObjects, CreateRequest, Model, SecretObjects } from "../lifecycle/model";
import { descriptors } from "../models/descriptors";
import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";

/** Loads a model by its stored name. Descriptors cannot import their models, because the policy pack loads them too. */
export function modelNamed(name: string): Model {
  const descriptor = descriptors.find(({ storedName }) =>
    storedName.endsWith(":") ? name.startsWith(storedName) : name === storedName,
  );
  if (descriptor === undefined) {
    throw new CosiError(
      "UnsupportedState",
      `Unknown API model ${name}. Install the version of pulumi-cosi that wrote the state.`,
    );
  }
  const { createModel } = createRequire(__filename)(`../models/${descriptor.folder}/model`) as {
    createModel: (group: string) => Model;
  };
  return createModel(name.slice(descriptor.storedName.length));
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

export function takesGrantsAtCreate(model: string, grantsAtCreate: boolean): boolean {
  const wanted = modelNamed(model).grantsAtCreate;
  return wanted === "either" || wanted === grantsAtCreate;
}

export function crdsOf(model: string): readonly CustomResourceDefinition[] {
  return modelNamed(model).crds;
}
