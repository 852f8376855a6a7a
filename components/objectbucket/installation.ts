import type * as pulumi from "@pulumi/pulumi";
import type { Mode } from "../../provider/kubernetes/mode";
import { modelName } from "../../provider/models/objectbucket/kinds";
import { withIgnored, withOtherNames } from "../../provider/pulumi/inputs/described";
import { Installations, type DefinitionsArgs, type InstallOptions } from "../kubernetes/installation";
import { componentScope, type ComponentScope, type ScopeArgs } from "../kubernetes/scope";
import types from "./argument-types.json";

/** OBC-032: the design document also calls it `retainPolicy`. */
const named = withOtherNames(types, "StorageClass", { retainPolicy: "reclaimPolicy" });

/** OBC-025: a name that is ignored, with a warning. */
const described = withIgnored(named, "ObjectBucketClaim", "objectBucketName");

/** Options shared by this module's components on one cluster. */
export interface InstallArgs extends DefinitionsArgs {
  /**
   * Default mode of the classes and claims on this cluster.
   *
   * @default "direct"
   */
  mode?: Mode;
  /**
   * On destroy, deletes the ObjectBucketClaim and ObjectBucket CRDs if this stack created them and no objects
   * remain.
   *
   * @default false
   */
  removeCrds?: pulumi.Input<boolean>;
}

/** @internal */
export const installations = new Installations("objectbucket", described, { model: modelName });

/**
 * Installs the CRDs and sets options for one cluster. Optional: the first component does this with the defaults.
 *
 * @throws RunError if an option is invalid, or if it is called twice or after the first component.
 * @example
 * ```ts
 * cosi.objectbucket.install({ removeCrds: true });
 * ```
 */
export function install(args: InstallArgs = {}, opts?: InstallOptions): void {
  installations.requireOptions(args);
  installations.install(args, { mode: args.mode, model: modelName }, opts);
}

export function createScope(args: ScopeArgs): ComponentScope {
  return componentScope(installations, args);
}
