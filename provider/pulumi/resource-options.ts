import * as pulumi from "@pulumi/pulumi";
import { ProgramError } from "./program-error";
import { companionOf } from "./internal-properties";
import { withCode } from "../util/errors";

/** With `deletedWith`, Pulumi would skip the provider's `delete` and orphan buckets and keys. @throws RunError */
export function rejectDeletedWith(
  type: string,
  name: string,
  opts: pulumi.ResourceOptions | undefined,
): void {
  if (opts?.deletedWith === undefined) return;
  throw new ProgramError(
    withCode(
      "UnsupportedOption",
      `${type} ${name}: the deletedWith option is not supported. Pulumi would skip the driver call and leave ` +
        `buckets or keys behind. Remove the option.`,
    ),
  );
}

/**
 * A placeholder input that depends on the resources in `replaceWith`. Before Pulumi deletes one of them, it diffs this
 * resource with that input unknown. The option alone would delete this resource without any earlier provider call.
 */
export function replaceWithInput({
  replaceWith = [],
}: pulumi.ResourceOptions): pulumi.Output<string> | undefined {
  const urns = replaceWith
    .filter((resource) => pulumi.CustomResource.isInstance(resource))
    .map(({ urn }) => urn);
  return urns.length === 0 ? undefined : pulumi.all(urns).apply(() => "");
}

// The option `deleteBeforeReplace` overrides the order that `diff` chooses. It is also the only order that a forced
// replacement knows, which has no effect if it creates the same name first.

/** Deletes an access with a fixed name first, unless it rotates or adopts its key. `diff` then chooses the order. */
export function accessReplacementOrder(
  args: Partial<Record<"name" | "objects" | "rotation" | "existingAccount", unknown>>,
  opts: pulumi.CustomResourceOptions,
): pulumi.CustomResourceOptions {
  const isFixed =
    (args.name ?? args.objects ?? undefined) !== undefined &&
    args.rotation === undefined &&
    args.existingAccount === undefined;
  return isFixed ? pulumi.mergeOptions({ deleteBeforeReplace: true }, opts) : opts;
}

/** Deletes the bucket of a claim first, and one whose options can force a replacement. */
export function bucketReplacementOrder(
  { objects }: { readonly objects?: unknown },
  opts: pulumi.CustomResourceOptions,
): pulumi.CustomResourceOptions {
  const { replaceOnChanges = [], replaceWith = [] } = opts;
  const isForced = opts.replacementTrigger !== undefined || replaceOnChanges.length + replaceWith.length > 0;
  return objects !== undefined || isForced ? pulumi.mergeOptions({ deleteBeforeReplace: true }, opts) : opts;
}

/**
 * Translates `ignoreChanges` and `hideDiffs` from argument names to the input names that Pulumi compares.
 *
 * @param inputs Maps each argument to its inputs, where the names differ.
 */
export function ignoringInputs(
  opts: pulumi.CustomResourceOptions,
  inputs: Readonly<Record<string, readonly string[]>>,
): pulumi.CustomResourceOptions {
  const { ignoreChanges, hideDiffs } = opts;
  const translate = (path: string) => {
    const [argument = ""] = /^\w+/.exec(path) ?? [];
    const carriers = Object.hasOwn(inputs, argument) ? inputs[argument] : undefined;
    return carriers?.map((input) => `${input}${path.slice(argument.length)}`) ?? [path];
  };
  return {
    ...opts,
    ...(ignoreChanges && { ignoreChanges: ignoreChanges.flatMap(translate) }),
    // It also hides outputs, which have the arguments' names.
    ...(hideDiffs && { hideDiffs: [...new Set([...hideDiffs, ...hideDiffs.flatMap(translate)])] }),
  };
}

/** The internal flags that `ignoreChanges` must preserve along with their public inputs. */
export function ignoredInternally({ ignoreChanges = [] }: pulumi.CustomResourceOptions): string[] {
  return ignoreChanges.map(companionOf).filter((name) => name !== undefined);
}
