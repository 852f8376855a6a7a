// Pulumi applies most options only to a component's own entry in the state, which has no inputs and no provider.
import { fromStackConfiguration } from "../../provider/contracts/extension/database-settings";
import * as pulumi from "@pulumi/pulumi";
import {
  hasOption,
  ignoredEverywhere,
  warnOfIgnoredOptions,
  type IgnoredOptions,
} from "../../provider/pulumi/ignored-options";
import type { ProgramStop } from "../../provider/pulumi/program-stop";
import { withCode } from "../../provider/util/errors";
import { split } from "../../provider/util/select";

const noReplacement = "Pulumi replaces no child of a component for it.";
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

const replacing = ["replacementTrigger", "replaceWith", "replaceOnChanges"] as const;
const selecting = ["import", "urn"] as const;

/** An option that selects data or ends a key on a native resource. */
export type DecisiveOption = (typeof replacing)[number] | (typeof selecting)[number];

const rotate = "To replace the key, change rotation.trigger.";
const rotateLogin = "To replace the login, change rotation.trigger.";
const rename = "To replace it, change the input name.";
const adoptKey = "To use an existing key, set existingAccount.";

/** The inputs that do what those options would, for each component that has data or a key and is not frozen. */
const alternatives: Readonly<Record<string, { readonly replace: string; readonly select: string }>> = {
  "cosi:index:AppBucket": { replace: rotate, select: "To use an existing bucket, set existingBucketId." },
  "cosi:index:AppBucketAccess": { replace: rotate, select: adoptKey },
  "cosi:index:AppDatabase": {
    replace: rotateLogin,
    select: `To use an existing database, set existingDeploymentId, or existingDatabase if the driver did not create it. ${fromStackConfiguration}`,
  },
  "cosi:index:AppDatabaseAccess": {
    replace: rotateLogin,
    select: "The component always creates a login. To write it to an existing Secret, set adoptSecret.",
  },
  "cosi:objectstorage:BucketClaim": {
    replace: rename,
    select:
      "To use an existing bucket, set existingBucket or existingBucketName, or in controller mode adopt.",
  },
  "cosi:objectstorage:BucketAccess": {
    replace: rotate,
    select: "To use an existing key, set existingAccount, or in controller mode adopt.",
  },
  "cosi:objectbucket:ObjectBucketClaim": { replace: rotate, select: "To use an existing claim, set adopt." },
  "cosi:deployment:DeploymentRequest": {
    replace: rename,
    select: "To use an existing deployment, set existingDeployment or existingDeploymentName.",
  },
  "cosi:deployment:DeploymentAccess": { replace: rotateLogin, select: adoptKey },
};

/** The options among `opts` that a component of this type rejects. */
export function decisiveOptions(type: string, opts: pulumi.ResourceOptions): DecisiveOption[] {
  return type in alternatives ? [...selecting, ...replacing].filter((option) => hasOption(opts, option)) : [];
}

/** The error for the first of the {@link decisiveOptions}. */
export function optionStop(
  type: string,
  name: string,
  [option]: readonly DecisiveOption[],
): ProgramStop | undefined {
  const inputs = alternatives[type];
  if (option === undefined || inputs === undefined) return undefined;
  const [effect, advice] = selecting.some((each) => each === option)
    ? ["it would be created as if it were new", inputs.select]
    : ["nothing would be replaced", inputs.replace];
  const text = `${classNameOf(type)} ${name}: the option ${option} has no effect on a component, so ${effect}. Remove the option. ${advice}`;
  return { code: "UnsupportedOption", text };
}

export function classNameOf(type: string): string {
  return type.slice(type.lastIndexOf(":") + 1);
}

/** Warns of the other options that have no effect on a component. */
export function warnOfComponentOptions(
  type: string,
  name: string,
  opts: pulumi.ComponentResourceOptions,
): void {
  const rejected: readonly string[] = decisiveOptions(type, opts);
  const [, others] = split(opts, (option) => rejected.includes(option));
  warnOfIgnoredOptions(`${classNameOf(type)} ${name}`, others, ignored);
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
