// Pulumi accepts every option on every resource. These warnings name the ones that do less than on a native resource.
import * as pulumi from "@pulumi/pulumi";
import { withCode } from "../util/errors";

type Options = pulumi.ComponentResourceOptions & pulumi.CustomResourceOptions;

/** Why each option has no effect, and what to do instead. */
export type IgnoredOptions = Readonly<
  Partial<Record<keyof Options | `hooks.${Hook}`, string | PartlyIgnored>>
>;

/** An option that has no effect only within `scope`. */
interface PartlyIgnored {
  readonly scope: string;
  readonly advice: string;
}

type Hook = keyof pulumi.ResourceHookBinding;

/** The options that neither a component nor a dynamic resource supports. */
export const ignoredEverywhere = {
  customTimeouts:
    "Set the Driver's callTimeoutSeconds, or the resource's own timeout argument, such as timeoutSeconds.",
} satisfies IgnoredOptions;

const noPlugin = "The resource's provider is part of the installed pulumi-cosi package.";

/** The options that a dynamic resource does not support. */
export const ignoredByDynamicResources: IgnoredOptions = {
  ...ignoredEverywhere,
  version: noPlugin,
  pluginDownloadURL: noPlugin,
  replaceOnChanges: {
    scope: "on an input that changes in place",
    advice:
      'But "*" replaces the resource after a failed create or update, and with any value a Bucket or Deployment is ' +
      "deleted before its replacement is created. Remove the option, and use replacementTrigger.",
  },
};

/**
 * Warns in every preview and update. The warning is not attached to the resource, because it would then wait for the
 * registration, and be lost if that fails.
 *
 * @param subject The resource's type and name.
 */
export function warnOfIgnoredOptions(subject: string, opts: Options, ignored: IgnoredOptions): void {
  for (const [path, reason] of Object.entries(ignored)) {
    if (!hasOption(opts, path)) continue;
    const rest = typeof reason === "string" ? `. ${reason}` : ` ${reason.scope}. ${reason.advice}`;
    const text = `${subject}: the option ${path} has no effect${rest} See docs/resource-options.md.`;
    void pulumi.log.warn(withCode("OptionIgnored", text));
  }
}

/** @param path An option, or `hooks.<name>`. */
export function hasOption(opts: Options, path: string): boolean {
  const [option = "", hook] = path.split(".");
  const value: unknown = hook === undefined ? Reflect.get(opts, option) : opts.hooks?.[hook as Hook];
  if (option === "replacementTrigger") return (value ?? null) !== null;
  return pulumi.Output.isInstance(value) || value instanceof Promise || !isEmpty(value);
}

/** The SDKs of other languages send an absent option as an empty one. */
function isEmpty(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return !value;
  return Object.values(value).every((member) => member === undefined || member === "");
}
