// Which resource a call is about. A dynamic provider receives no URN, so the inputs carry the name and the parent.
import { traitsOf } from "../contracts/traits";
import type { DriverReference } from "../driver/reference";
import { stringAt } from "../kubernetes/fields";
import type { KubernetesTarget } from "../kubernetes/target";
import { qualifiedName, withoutStack } from "../util/type-token";

/**
 * The type, name and parent of a resource. The state keeps those of its create, so after a rename with an alias, the
 * stored ID differs from the program's.
 */
export type ResourceId = string & { readonly brand: "ResourceId" };

export function resourceId(type: string, name: string, parent?: string): ResourceId {
  return JSON.stringify([type, name, parent && withoutStack(parent)]) as ResourceId;
}

/** Names a resource in a message. */
export function describeResource(id: ResourceId): string {
  const [, name, parent] = JSON.parse(id) as [string, string, string | null];
  return qualifiedName(name, parent ?? undefined);
}

/** What the properties of a call say about their resource. */
export interface Identity {
  readonly type: string;
  readonly id: ResourceId;
  /** Its name at the driver or in the cluster, which distinguishes the state entries of one resource. */
  readonly name: string | undefined;
  /** Values that all state entries of an access share, even after a rename. Any one of them identifies it. */
  readonly lineage?: readonly (readonly unknown[])[];
  /** False for a core resource of the plugin. Its URN has another type, so a dynamic resource can have the same ID. */
  readonly isDynamic: boolean;
}

/** A bucket, a deployment or an access in direct mode. */
export interface DriverResource {
  readonly driver: Pick<DriverReference, "contract" | "seed">;
  readonly logicalName: string;
  readonly parent?: string;
  readonly name?: string;
}

export interface DriverAccess extends DriverResource {
  readonly rotation?: { readonly firstName: string };
  readonly lineage?: string;
}

/** A claim of any API model, or an access in controller mode. */
export interface ObjectResource {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  /** URN of the component below the stack. */
  readonly resource: string;
  readonly namespace?: string | null | undefined;
  readonly name: string;
}

export function identifyBucket(bucket: DriverResource): Identity {
  const { driver, logicalName, parent, name } = bucket;
  const type = traitsOf(driver.contract)?.terms.object ?? "bucket";
  return { type, id: resourceId(type, logicalName, parent), name, isDynamic: "__provider" in bucket };
}

export function identifyAccess(access: DriverAccess): Identity {
  const { driver, logicalName, parent, name } = access;
  const { type: object, isDynamic } = identifyBucket(access);
  const type = `${object} access`;
  const [id, first] = [resourceId(type, logicalName, parent), firstAccountOf(access)];
  // An alias changes the ID of the next account, and a rename of the Driver changes the seed.
  return { type, id, name, isDynamic, lineage: [driver.seed, id].map((scope) => [scope, first]) };
}

/** The name of the first account identifies an access across its rotations and replacements. */
export function firstAccountOf({ name, rotation, lineage }: Partial<DriverAccess>): string | undefined {
  return lineage ?? rotation?.firstName ?? name;
}

/** Identifies the one child of this type that a component has. */
export function identifyChild(type: string, { resource, namespace, name }: ObjectResource): Identity {
  return { type, id: resourceId(type, resource), name: `${namespace ?? ""}/${name}`, isDynamic: true };
}

export const controlledClaim = "controlled claim";

/** In controller mode, the name of the controller's first Secret outlasts the rotations and renames of an access. */
export function identifyControlled(inputs: ObjectResource & { spec: object; claimUid?: string }): Identity {
  if (inputs.claimUid === undefined) return identifyChild(controlledClaim, inputs);
  const lineage = [
    [inputs.kubernetes?.stackId, inputs.namespace, stringAt(inputs.spec, "credentialsSecretName")],
  ];
  return { ...identifyChild("controlled access", inputs), lineage };
}
