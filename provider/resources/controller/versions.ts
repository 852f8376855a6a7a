// A cluster serves COSI's kinds in one version. A create finds out which, and every later operation uses the stored one.
import type { KubernetesClient } from "../../kubernetes/client";
import type { KubernetesKind } from "../../kubernetes/object";
import { apiVersion as v1alpha2 } from "../../models/objectstorage-v1alpha2/kinds";
import { servedKind } from "../../models/objectstorage-v1alpha2/served-kind";
import { stateFormat, v1alpha2StateFormat } from "../../pulumi/state-format";
import type { ControlledKind } from "./kind";
import type { ControlledOutputs } from "./state";

/** The versions of one kind. The first has the shape of the stored `spec`. */
export type ControlledKinds = readonly [ControlledKind, ...ControlledKind[]];

type Versioned = Pick<ControlledOutputs, "servedVersion">;

export function modelOf(models: ControlledKinds, { servedVersion }: Versioned): ControlledKind {
  return models.find(({ kind }) => kind.apiVersion === servedVersion) ?? models[0];
}

/** The version for a new object. */
export async function servedModel(
  client: KubernetesClient,
  models: ControlledKinds,
): Promise<ControlledKind> {
  if (models.length === 1) return models[0];
  return modelOf(models, { servedVersion: (await servedKind(client, models[0].kind)).apiVersion });
}

/** The outputs that record the version. Release 0.12.0 would take a v1alpha2 object for a deleted one. */
export function versionOutputs({ kind }: ControlledKind): Versioned & { schemaVersion: number } {
  return kind.apiVersion === v1alpha2
    ? { servedVersion: v1alpha2, schemaVersion: v1alpha2StateFormat }
    : { schemaVersion: stateFormat };
}

/** A kind of COSI, in the version of a stored claim or access. */
export function storedKind(kind: KubernetesKind, { servedVersion }: Versioned): KubernetesKind {
  return { ...kind, apiVersion: servedVersion ?? kind.apiVersion };
}
