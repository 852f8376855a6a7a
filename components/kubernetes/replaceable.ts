// A rotation replaces the key's resource, so `protect` would reject it and `retainOnDelete` would skip the revoke. On a
// component, both options are meant for its removal. These are transformations because the constructors reject
// `deletedWith`.
import type * as pulumi from "@pulumi/pulumi";
import { appendTransformation, isMocked, isProtected } from "../../provider/pulumi/sdk-workarounds";
import { engineAddress } from "../../provider/util/host-process";
import { select } from "../../provider/util/select";
import { retentionOf } from "./component-resource";

/** Under `retainOnDelete`, retains a child only if its component is deleted too, and not when it is replaced. */
export const retainedOnlyWithComponent: pulumi.ResourceTransformation = (args) => replaceable(args, false);

/**
 * Lets a key be replaced and revoked under `protect` and `retainOnDelete`. Removing a protected component still revokes
 * nothing, because its Secret or anchor depends on the key and is protected.
 */
export const replaceableKey: pulumi.ResourceTransformation = (args) => replaceable(args, true);

function replaceable(
  { resource, props, opts }: pulumi.ResourceTransformationArgs,
  isKey: boolean,
): pulumi.ResourceTransformationResult | undefined {
  const { parent } = opts;
  if (parent === undefined) return undefined;
  const retention = retentionOf(parent);
  const unprotects = isKey && isProtected(parent);
  if (retention === false && !unprotects) return undefined;
  const overrides = (isRetained: boolean) => ({
    ...(unprotects ? { protect: false } : {}),
    ...(isRetained ? { retainOnDelete: false, deletedWith: parent } : {}),
  });
  // The plugin receives inherited options with each request, and registers resources without a language host.
  if (isMocked() || engineAddress() !== undefined)
    return { props, opts: { ...opts, ...overrides(retention === true) } };
  // Only the engine knows an inherited `retainOnDelete`, and older language hosts drop an option that is `false`.
  appendTransformation(resource, (final) => {
    const inEngine: pulumi.ResourceTransform = ({ opts: resolved }) => {
      const isRetained = resolved.retainOnDelete === true;
      if (!isRetained && !unprotects) return undefined;
      // In the engine's copy of the inputs and the trigger, a partly unknown value would become wholly unknown.
      return {
        props: final.props,
        opts: { ...resolved, ...select(final.opts, ["replacementTrigger"]), ...overrides(isRetained) },
      };
    };
    // It returns the program's inputs, so it must follow every transformation and precede every other transform.
    return {
      props: final.props,
      opts: { ...final.opts, transforms: [inEngine, ...(final.opts.transforms ?? [])] },
    };
  });
  return undefined;
}
