// Pulumi applies most options only to a component's own entry in the state, which has no inputs and no provider.
import * as pulumi from "@pulumi/pulumi";
import {
  ignoredEverywhere,
  warnOfIgnoredOptions,
  type IgnoredOptions,
} from "../../provider/pulumi/ignored-options";
import { withCode } from "../../provider/util/errors";

const noReplacement =
  "Pulumi replaces no child of a component for it. To replace a key, change rotation.trigger.";
const noUpdate = "Pulumi updates the component's children, but never the component.";
const noPlugin = "To choose the Kubernetes plugin, pass a provider in providers.";

const ignored: IgnoredOptions = {
  ...ignoredEverywhere,
  replaceOnChanges: noReplacement,
  replacementTrigger: noReplacement,
  replaceWith: noReplacement,
  hideDiffs: "Pulumi shows the diffs of the component's children. To hide a value, make it a secret.",
  version: noPlugin,
  pluginDownloadURL: noPlugin,
  "hooks.beforeUpdate": noUpdate,
  "hooks.afterUpdate": noUpdate,
  "hooks.onError": "Pulumi does not run it for an error of the component's children.",
  urn: "The component declares its children as if it were new. Pass the existing component instead.",
  // The types exclude these, but JavaScript and other languages can pass them.
  deleteBeforeReplace: "The component chooses the order for each child.",
  additionalSecretOutputs: "Wrap the output in pulumi.secret() instead.",
  import: "The component creates new resources. To adopt existing ones, follow docs/moving-in.md.",
};

/** Warns of the options that have no effect on a component. */
export function warnOfComponentOptions(
  className: string,
  name: string,
  opts: pulumi.ComponentResourceOptions,
): void {
  warnOfIgnoredOptions(`${className} ${name}`, opts, ignored);
}

/**
 * Warns of a `beforeDelete` hook, whatever the deletion policy is, because a class or a controller can set that outside
 * the program. The hook is not moved to the children, where it would also run for their replacements.
 */
export function warnOfLateHook(
  className: string,
  name: string,
  { hooks }: pulumi.ComponentResourceOptions,
): void {
  if (!hooks?.beforeDelete?.length) return;
  const hasNoData = /(Class|Access|AccessRequest|Role|Mirror|Installation)$/.test(className);
  const loss = hasNoData ? "" : " With the policy Delete, the data is already deleted when the hook runs.";
  const text =
    `${className} ${name}: the beforeDelete hook runs too late to stop the deletion, because Pulumi deletes a ` +
    `component's children first.${loss} Move the hook to a resource that depends on this one ` +
    "(docs/resource-options.md#run-a-hook-before-a-deletion).";
  void pulumi.log.warn(withCode("HookTooLate", text));
}
