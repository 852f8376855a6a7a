import type { KubernetesClient } from "../../kubernetes/client";
import { KubernetesError } from "../../kubernetes/kubernetes-error";
import {
  describe,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../kubernetes/object";
import { CosiError } from "../../util/errors";
import type { Logger } from "../../util/logger";
import type { Provisioned } from "./state";

export interface RelatedObject extends ObjectReference {
  readonly kind: KubernetesKind;
}

/** An object, and what the controller has created for it so far. */
export interface Observation {
  readonly object: KubernetesObject;
  /** In the order of {@link ControlledKind.generated}. */
  readonly generated: readonly (KubernetesObject | undefined)[];
  /** `undefined` if it is missing or may not be read. */
  readonly bucket: KubernetesObject | undefined;
}

/** The parts of controller mode that differ by kind. */
export interface ControlledKind {
  readonly kind: KubernetesKind;
  /** For a claim: the cluster-scoped object that represents its bucket. */
  readonly bucket?: {
    readonly kind: KubernetesKind;
    readonly policyField: string;
    name(claim: KubernetesObject): string | null;
    isReady?(bucket: KubernetesObject): boolean;
  };
  /** The class or static bucket that the object names. */
  source(object: KubernetesObject): RelatedObject;
  /** The Secret and ConfigMap that the controller creates. */
  generated(object: KubernetesObject): RelatedObject[];
  isReady(object: KubernetesObject): boolean;
  read(observation: Observation): Provisioned;
  /** Explains why the object is not ready or, if it is terminating, not deleted. */
  likelyCause(observation: Observation, client: KubernetesClient): string | Promise<string>;
  /** @param source `undefined` if it may not be read. */
  beforeCreate(
    client: KubernetesClient,
    object: KubernetesObject,
    source: KubernetesObject | undefined,
    log: Logger,
  ): void | Promise<void>;
  beforeDelete?(client: KubernetesClient, object: KubernetesObject): Promise<void>;
}

/** Returns the class or static bucket that an object names, or `undefined` if it may not be read. */
export async function requireSource(
  client: KubernetesClient,
  model: ControlledKind,
  desired: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  const source = model.source(desired);
  const found = await ifAllowed(client.get(source.kind, source));
  if (found === undefined) {
    throw new CosiError(
      source.kind === model.bucket?.kind ? "ObjectMissing" : "ClassNotFound",
      `${describe(model.kind, desired.metadata)} needs ${describe(source.kind, source)}, which does not exist. Check the name, and that the controller is installed.`,
    );
  }
  return found ?? undefined;
}

/** OS1-087, OBC-007: reads outside the namespace are optional. Returns `null` if the user lacks the permission. */
export async function ifAllowed<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof KubernetesError && error.forbidden) return null;
    throw error;
  }
}
