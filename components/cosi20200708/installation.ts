import {
  defaultGroup,
  kindsOfModel,
  modelNameOf,
  type Kinds,
} from "../../provider/models/cosi-2020-07/kinds";
import { withOtherNames } from "../../provider/pulumi/inputs/described";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { Installations, type DefinitionsArgs, type InstallOptions } from "../kubernetes/installation";
import { componentScope, type ScopeArgs } from "../kubernetes/scope";
import types from "./argument-types.json";

/** K07-053: one protocol for each class. */
const described = withOtherNames(types, "BucketClass", { supportedProtocol: "protocol" });

/** Options of {@link install}. */
export interface InstallArgs extends DefinitionsArgs {
  /**
   * API group of the objects. Both 2020 proposals define the same kinds, so one of them needs another group to
   * share a cluster. Changing it replaces every object.
   *
   * @default "cosi.io"
   */
  group?: string;
}

const installations = new Installations("cosi20200708", described, { model: modelNameOf(defaultGroup) });

/**
 * Installs the CRDs on a cluster. Components do this automatically. To set options, call it before the first
 * component.
 *
 * @throws RunError if the cluster is already set up or an option is invalid.
 *
 * @example
 * ```ts
 * cosi.cosi20200708.install({ group: "july.cosi.io" });
 * ```
 */
export function install(args: InstallArgs = {}, opts?: InstallOptions): void {
  installations.requireOptions(args);
  const { group = defaultGroup, ...rest } = args;
  installations.requireGroup(group, "july.cosi.io");
  installations.install(rest, { model: modelNameOf(group) }, opts);
}

export interface Scope extends ObjectScope {
  readonly kinds: Kinds;
}

export function createScope(args: ScopeArgs): Scope {
  const scope = componentScope(installations, args);
  return { ...scope, kinds: kindsOfModel(scope.installation.model) };
}
