import { controllerDeployment, modelName } from "../../provider/models/objectstorage-v1alpha1/kinds";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { Installations, type DefinitionsArgs, type InstallOptions } from "../kubernetes/installation";
import { componentScope, type ScopeArgs } from "../kubernetes/scope";
import described from "./argument-types.json";

/** Options shared by this module's components on one cluster. */
export interface InstallArgs extends DefinitionsArgs {
  /**
   * Skips the check for a running COSI controller or sidecar. Neither has an option to ignore this program's objects: the
   * controller competes for each claim, and the driver's sidecar repeats each grant, which can invalidate keys. Set this
   * only if the check has mistaken another Deployment or Lease for one of them.
   *
   * @default false
   */
  allowController?: boolean;
  /**
   * Default mode of the classes and claims on this cluster: `direct` or `controller`.
   *
   * @default "direct"
   */
  mode?: string;
}

/** @internal */
export const installations = new Installations("objectstorage", described, {
  model: modelName,
  conflictingDeployment: controllerDeployment,
});

/**
 * Installs the CRDs and sets options for one cluster. Optional: the first component does this with the defaults.
 *
 * @throws RunError if an option is invalid, or if it is called twice or after the first component.
 * @example
 * ```ts
 * cosi.objectstorage.install({ removeCrds: true });
 * ```
 */
export function install(args: InstallArgs = {}, opts?: InstallOptions): void {
  installations.requireOptions(args);
  const { mode = "direct", allowController = false, ...rest } = args;
  const conflictingDeployment = allowController ? undefined : controllerDeployment;
  installations.install(rest, { mode, model: modelName, conflictingDeployment }, opts);
}

export function createScope(args: ScopeArgs): ObjectScope {
  return componentScope(installations, args);
}
