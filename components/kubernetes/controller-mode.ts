import * as pulumi from "@pulumi/pulumi";
import type { Mode } from "../../provider/kubernetes/mode";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import type { ControlledResource } from "../../provider/resources/controller/resources";
import { select } from "../../provider/util/select";
import type { ObjectScope } from "./custom-resource";
import { ignoreChangesFor, sameNames } from "./ignored-changes";
import { ProblemError } from "./validation";

/** Selects the mode of a class or claim. */
export interface ModeArgs {
  /**
   * Who provisions buckets: Pulumi through a `Driver` (`direct`), or the cluster's COSI controller or bucket operator
   * (`controller`). The mode of an existing claim cannot change.
   *
   * @default the mode of the claim's class, then the one passed to `install`, then "direct"
   */
  mode?: Mode;
}

/** Arguments of a claim or access in controller mode. */
export interface ControllerArgs {
  /**
   * Controller mode: how long to wait for the controller to provision or delete the object.
   *
   * @default 600
   */
  timeoutSeconds?: pulumi.Input<number>;
  /**
   * Controller mode: adopts an existing object. It is never replaced or deleted. Removing it from the program leaves it
   * in the cluster.
   *
   * @default false
   */
  adopt?: boolean;
}

const commonArguments = [
  "mode",
  "namespace",
  "name",
  "labels",
  "annotations",
  "kubeconfig",
  "context",
  "timeoutSeconds",
  "adopt",
];

/** Uses an allowlist, so that a new direct-mode argument is never silently ignored. */
export function requireControllerArguments(args: object, supported: readonly string[]): void {
  const others = Object.keys(args).filter(
    (name) => !commonArguments.includes(name) && !supported.includes(name),
  );
  rejectInMode("controller", args, others);
}

export function rejectInMode(mode: Mode, args: object, names: readonly string[]): void {
  const rejected = names.filter((name) => (Reflect.get(args, name) ?? null) !== null).join(", ");
  if (rejected === "") return;
  throw new ProblemError(
    `${rejected} cannot be used in ${mode} mode. Remove ${rejected} or change mode.`,
    "UnsupportedInMode",
  );
}

/** @param argument The argument that holds `other`. */
export function requireSameMode(
  mode: Mode,
  argument: string,
  other: { readonly mode: Mode } | undefined,
): void {
  if (!other || other.mode === mode) return;
  throw new ProblemError(
    `${argument} is in ${other.mode} mode, but this resource is in ${mode} mode. Use one mode for both.`,
    "UnsupportedInMode",
  );
}

/** The inputs that all controller-mode resources share. */
export function controlledInputs(scope: ObjectScope, args: ControllerArgs, namespace: pulumi.Input<string>) {
  return {
    ...scope.metadata,
    ...select(args, ["adopt", "timeoutSeconds"]),
    kubernetes: scope.installation.target,
    owner: scope.installation.owner,
    resource: scope.resource,
    namespace,
    name: scope.objectName,
    isDefaultName: scope.hasDefaultName,
  };
}

/** @param directType Type of the component's first child in direct mode. See `rejectModeChange`. */
export function controlledOptions(
  scope: ObjectScope,
  directType: string,
  source: pulumi.Resource | undefined,
): pulumi.CustomResourceOptions {
  return {
    parent: scope.component,
    aliases: [{ type: directType }],
    dependsOn: source ? [source] : [],
    ...ignoreChangesFor(scope, {
      ...sameNames("labels", "annotations", "protectData", "rotation"),
      additionalConfig: ["spec.additionalConfig"],
    }),
  };
}

/** Inputs of the component's own Secret or ConfigMap. The claim owns it, because a rotation replaces the access. @internal */
export function workloadObject(
  scope: ObjectScope,
  { apiVersion, kind }: KubernetesKind,
  claim: ControlledResource,
  namespace: pulumi.Input<string>,
) {
  return {
    kubernetes: scope.installation.target,
    namespace,
    owner: { apiVersion, kind, name: claim.name, uid: claim.id },
  };
}

/** The default name of that object. */
export function workloadName(base: pulumi.Input<string>): pulumi.Output<string> {
  return pulumi.interpolate`${base}-app`;
}

/** Makes the users of `value` depend on `resources`. */
export function after<T>(
  resources: readonly (pulumi.CustomResource | undefined)[],
  value: pulumi.Output<T>,
): pulumi.Output<T> {
  // `value` is listed too, so that a preview keeps its dependencies and secretness while an ID is unknown.
  return pulumi.all<unknown>([value, ...resources.map((resource) => resource?.id)]).apply(() => value);
}
