import * as pulumi from "@pulumi/pulumi";
import { appendTransformation, valueWithoutDependencies } from "../../provider/pulumi/sdk-workarounds";
import type { ControlledBucketClaim } from "../../provider/resources/controller/resources";
import { select } from "../../provider/util/select";

/**
 * Lets the rotation after a move to COSI v1alpha2 create the new key first.
 *
 * An access without `rotation` has the option `deleteBeforeReplace`, which overrides the order that its provider chooses.
 * Only the claim's state shows that the option must go, and only a transform can change an option that late. The SDK reads
 * the list of transforms after the inputs have resolved, so other stacks get no transform at all. If the option stays
 * nevertheless, the provider stops before the old key ends.
 */
export function rotatableAfterMove(claim: ControlledBucketClaim): pulumi.ResourceTransformation {
  return ({ resource, opts }) => {
    if ((opts as pulumi.CustomResourceOptions).deleteBeforeReplace !== true) return undefined;
    appendTransformation(resource, (final) => {
      const inEngine: pulumi.ResourceTransform = ({ opts: resolved }) => {
        const unordered = { ...resolved, ...select(final.opts, ["replacementTrigger"]) };
        Reflect.deleteProperty(unordered, "deleteBeforeReplace");
        // In the engine's copy of the inputs and the trigger, a partly unknown value would become wholly unknown.
        return { props: final.props, opts: unordered };
      };
      const transforms = [...(final.opts.transforms ?? [])];
      const isDecided = valueWithoutDependencies(claim.__isMoving).then((isMoving) => {
        // It returns the program's inputs, so it must precede the program's transforms.
        if (isMoving === true) transforms.unshift(inEngine);
      });
      const claimUid = pulumi.all<unknown>([final.props["claimUid"], isDecided]).apply(([uid]) => uid);
      return { props: { ...final.props, claimUid }, opts: { ...final.opts, transforms } };
    });
    return undefined;
  };
}
