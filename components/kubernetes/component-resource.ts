import * as pulumi from "@pulumi/pulumi";
import { rejectDeletedWith } from "../../provider/pulumi/resource-options";
import {
  appendTransformation,
  transformationCount,
  valueWithoutDependencies,
} from "../../provider/pulumi/sdk-workarounds";
import "../../testing/default-outputs";
import { warnOfComponentOptions, warnOfLateHook } from "./component-options";

/** What the SDK does not keep of a component. */
interface Registration {
  /** The options after all transformations. */
  opts: pulumi.ComponentResourceOptions;
  readonly descendants: pulumi.Resource[];
}

const registrations = new WeakMap<pulumi.Resource, Registration>();

/** Base class of the components. */
export abstract class ComponentResource extends pulumi.ComponentResource {
  protected constructor(type: string, name: string, given: pulumi.ComponentResourceOptions | undefined) {
    const opts = given ?? {};
    const className = type.slice(type.lastIndexOf(":") + 1);
    rejectDeletedWith(className, name, opts);
    // Before the transformations, which often give one option to every resource of a stack.
    warnOfComponentOptions(className, name, opts);
    const registration: Registration = { opts, descendants: [] };
    const transformations = [recording(registration), ...(opts.transformations ?? [])];
    super(type, name, {}, { ...neverReplaced(opts), transformations });
    registrations.set(this, registration);
    warnOfLateHook(className, name, registration.opts);
  }

  /** Pulumi runs `afterCreate` hooks when it gets the outputs, so with such a hook they wait for every child. */
  protected override registerOutputs(outputs: pulumi.Inputs = {}): void {
    const { opts, descendants = [] } = registrations.get(this) ?? {};
    const created = () => Promise.allSettled(descendants.map(({ urn }) => valueWithoutDependencies(urn)));
    super.registerOutputs(opts?.hooks?.afterCreate?.length ? created().then(() => outputs) : outputs);
  }
}

/**
 * Pulumi would replace only the component's own entry. Under `retainOnDelete`, a key has `deletedWith` the component, so
 * it would be replaced too, but never revoked.
 */
function neverReplaced(opts: pulumi.ComponentResourceOptions): pulumi.ComponentResourceOptions {
  return { ...opts, replacementTrigger: undefined, replaceWith: [] };
}

/** A transformation that sees the component first, and then each descendant. */
function recording(registration: Registration): pulumi.ResourceTransformation {
  let hasSeenComponent = false;
  return ({ resource }) => {
    if (hasSeenComponent) registration.descendants.push(resource);
    else if (transformationCount(resource) > 1)
      appendTransformation(resource, ({ props, opts }) => {
        registration.opts = opts;
        return { props, opts: neverReplaced(opts) };
      });
    hasSeenComponent = true;
    return undefined;
  };
}

/** The `retainOnDelete` option of a component. */
export function retentionOf(component: pulumi.Resource): boolean | "inherited" {
  const opts = registrations.get(component)?.opts;
  if (opts === undefined) return "inherited";
  return opts.retainOnDelete ?? (opts.parent === undefined ? false : "inherited");
}
