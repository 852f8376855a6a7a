import type * as pulumi from "@pulumi/pulumi";
import {
  defaultGroup,
  defaultSourceNamespace,
  kindsOfModel,
  modelNameOf,
  type Kinds,
} from "../../provider/models/cosi-2020-02/kinds";
import { withOtherNames } from "../../provider/pulumi/inputs/described";
import type { ObjectScope } from "../kubernetes/custom-resource";
import {
  Installations,
  type DefinitionsArgs,
  type InstallOptions,
  type Installation,
} from "../kubernetes/installation";
import { componentScope, type ScopeArgs } from "../kubernetes/scope";
import { namespaceInput } from "../kubernetes/validation";
import types from "./argument-types.json";

/** K02-055: the proposal uses `bucketIdentifier` in its text and `bucketContentRef` in its YAML. */
const described = withOtherNames(types, "BucketClass", { bucketContentRef: "bucketIdentifier" });

/** Options of {@link install}. */
export interface InstallArgs extends DefinitionsArgs {
  /**
   * API group of the objects. Both 2020 proposals define the same kinds, so one of them needs another group to
   * share a cluster. Changing it replaces every object.
   *
   * @default "cosi.io"
   */
  group?: string;
  /**
   * Namespace of the source Secrets, from which the workloads' Secrets are copied. It must exist.
   *
   * @default "cosi-system"
   */
  sourceSecretNamespace?: pulumi.Input<string>;
}

const installations = new Installations("cosi20200227", described, { model: modelNameOf(defaultGroup) });
const sourceNamespaces = new WeakMap<Installation, pulumi.Input<string>>();

/**
 * Installs the CRDs on a cluster. Components do this automatically. To set options, call it before the first
 * component.
 *
 * @throws RunError if the cluster is already set up or an option is invalid.
 *
 * @example
 * ```ts
 * cosi.cosi20200227.install({ group: "february.cosi.io" });
 * ```
 */
export function install(args: InstallArgs = {}, opts?: InstallOptions): void {
  installations.requireOptions(args);
  const { group = defaultGroup, sourceSecretNamespace, ...rest } = args;
  installations.requireGroup(group, "february.cosi.io");
  const installation = installations.install(rest, { model: modelNameOf(group) }, opts);
  if (sourceSecretNamespace !== undefined) sourceNamespaces.set(installation, sourceSecretNamespace);
}

export interface Scope extends ObjectScope {
  readonly kinds: Kinds;
}

/** K02-020: the namespace of the source Secrets. The class's setting overrides the installation's. */
export function sourceNamespaceOf(
  scope: Scope,
  override: pulumi.Input<string> | undefined,
): pulumi.Output<string> {
  const namespace = override ?? sourceNamespaces.get(scope.installation) ?? defaultSourceNamespace;
  return namespaceInput(scope, "sourceSecretNamespace", namespace);
}

export function createScope(args: ScopeArgs): Scope {
  const scope = componentScope(installations, args);
  return { ...scope, kinds: kindsOfModel(scope.installation.model) };
}
