import type { ClaimedApi } from "../../provider/models/claimed/claimed-api";
import {
  apiOf,
  defaultGroup,
  kindsOfModel,
  modelNameOf,
  type Kinds,
} from "../../provider/models/deployment/kinds";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { Installations, type DefinitionsArgs, type InstallOptions } from "../kubernetes/installation";
import { componentScope, type ScopeArgs } from "../kubernetes/scope";
import described from "./argument-types.json";

/** Options shared by this module's components on one cluster. */
export interface InstallArgs extends DefinitionsArgs {
  /**
   * API group of the objects, for a cluster with conflicting CRDs in `platform.plural.sh`. A change replaces every
   * object.
   *
   * @default "platform.plural.sh"
   */
  group?: string;
}

const installations = new Installations("deployment", described, { model: modelNameOf(defaultGroup) });

/**
 * Installs the CRDs and sets options for one cluster. Optional: the first component does this with the defaults.
 *
 * @throws RunError if an option is invalid, or if it is called twice or after the first component.
 * @example
 * ```ts
 * cosi.deployment.install({ group: "deployment.example.com" });
 * ```
 */
export function install(args: InstallArgs = {}, opts?: InstallOptions): void {
  installations.requireOptions(args);
  const { group = defaultGroup, ...rest } = args;
  installations.requireGroup(group, "deployment.example.com");
  installations.install(rest, { model: modelNameOf(group) }, opts);
}

/** A component's scope, with the kinds of the installed API group. @internal */
export interface Scope extends ObjectScope {
  readonly kinds: Kinds;
  readonly api: ClaimedApi;
}

/** @internal */
export function createScope(args: ScopeArgs): Scope {
  const scope = componentScope(installations, args);
  const kinds = kindsOfModel(scope.installation.model);
  return { ...scope, kinds, api: apiOf(kinds.group) };
}
