import * as pulumi from "@pulumi/pulumi";
import type { Limits } from "../../provider/pulumi/inputs/limits";
import { guardLimits } from "../../provider/pulumi/inputs/missing-outputs";
import { noteGivenSettings } from "../../provider/pulumi/inputs/unset-filters";
import { beginComponent, declaredStops, declareStop, endComponent } from "../../provider/pulumi/program-stop";
import { rejectDeletedWith } from "../../provider/pulumi/resource-options";
import {
  appendTransformation,
  internalsOf,
  registerWithoutTraces,
  saveTraceSettings,
  transformationCount,
  valueWithoutDependencies,
} from "../../provider/pulumi/sdk-workarounds";
import { isRecord } from "../../provider/util/values";
import "../../testing/default-outputs";
import {
  classNameOf,
  decisiveOptions,
  optionStop,
  warnOfComponentOptions,
  warnOfLateHook,
  type DecisiveOption,
} from "./component-options";
import { applyKeepingSource } from "./public-outputs";

/** What the SDK does not keep of a component. */
interface Registration {
  readonly type: string;
  readonly name: string;
  /** The decisive options that a transformation has given the component, but so far no descendant. */
  ineffective: DecisiveOption[];
  /** The options after all transformations. */
  opts: pulumi.ComponentResourceOptions;
  readonly descendants: pulumi.Resource[];
}

const registrations = new WeakMap<pulumi.Resource, Registration>();

/** Base class of the components. */
export abstract class ComponentResource extends pulumi.ComponentResource {
  static {
    registerWithoutTraces(this.prototype);
  }

  protected constructor(type: string, name: string, given: pulumi.ComponentResourceOptions | undefined) {
    const opts = given ?? {};
    const className = classNameOf(type);
    rejectDeletedWith(className, name, opts);
    // Before the transformations, which often give one option to every resource of a stack.
    warnOfComponentOptions(type, name, opts);
    const registration: Registration = { type, name, opts, ineffective: [], descendants: [] };
    const transformations = [recording(registration), ...(opts.transformations ?? [])];
    const restoreTraceSettings = saveTraceSettings();
    try {
      super(type, name, {}, { ...neverReplaced(opts), transformations });
    } finally {
      restoreTraceSettings();
    }
    registrations.set(this, registration);
    warnOfLateHook(className, name, registration.opts);
    beginComponent(this);
    const own = decisiveOptions(type, opts);
    if (own.length + registration.ineffective.length === 0) return;
    // By then, the constructor has declared the children.
    const stop = Promise.resolve().then(() => optionStop(type, name, [...own, ...registration.ineffective]));
    declareStop(this, stop);
  }

  /** Pulumi runs `afterCreate` hooks when it gets the outputs, so with such a hook they wait for every child. */
  protected override registerOutputs(outputs: pulumi.Inputs = {}): void {
    endComponent(this);
    const { opts, descendants = [] } = registrations.get(this) ?? {};
    const created = () => Promise.allSettled(descendants.map(({ urn }) => valueWithoutDependencies(urn)));
    const stored = pulumi.runtime.isDryRun() ? outputs : withoutUnknowns(outputs);
    super.registerOutputs(opts?.hooks?.afterCreate?.length ? created().then(() => stored) : stored);
  }
}

/**
 * Under `--continue-on-error`, the outputs of a failed child are unknown, and Pulumi would store them so. The next saved
 * plan would then expect no change of them, and its update would violate it.
 */
async function withoutUnknowns(outputs: pulumi.Inputs): Promise<pulumi.Inputs> {
  const known: pulumi.Inputs = {};
  for (const [name, value] of Object.entries<unknown>(outputs)) {
    // A failed output reports its error when it is registered.
    const isKnown = !pulumi.Output.isInstance(value) || (await internalsOf(value).isKnown.catch(() => true));
    if (isKnown) known[name] = value;
  }
  return known;
}

/**
 * Call before the component declares its children, and use the result in place of `given`. A missing output in an argument
 * that is a limit then stops the children.
 */
export function guardedArguments<Args>(component: ComponentResource, given: Args, exceptions?: Limits): Args {
  const { type = "", name = "" } = registrations.get(component) ?? {};
  const { args, stop } = guardLimits(`${classNameOf(type)} ${name}`, given, exceptions, applyKeepingSource);
  if (stop !== undefined) declareStop(component, stop);
  noteGivenSettings(component, given);
  // A claim or an access takes the values of its class from the program, also if `--target` skips the class.
  for (const [key, value] of Object.entries(isRecord(given) ? given : {}))
    if (key.endsWith("Class") && isRecord(value)) declareStop(component, ...declaredStops(value));
  return args;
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
  return ({ resource, opts: own }) => {
    if (hasSeenComponent) recordDescendant(registration, resource, own);
    else if (transformationCount(resource) > 1)
      appendTransformation(resource, ({ props, opts }) => {
        registration.opts = opts;
        registration.ineffective = decisiveOptions(registration.type, opts);
        return { props, opts: neverReplaced(opts) };
      });
    hasSeenComponent = true;
    return undefined;
  };
}

/** A transformation often gives one option to every resource of a stack. The option then works on the descendants. */
function recordDescendant(
  registration: Registration,
  resource: pulumi.Resource,
  own: pulumi.ResourceOptions,
): void {
  registration.descendants.push(resource);
  if (registration.ineffective.length === 0) return;
  appendTransformation(resource, ({ opts }) => {
    const effective = decisiveOptions(registration.type, opts).filter(
      (option) => Reflect.get(opts, option) !== Reflect.get(own, option),
    );
    registration.ineffective = registration.ineffective.filter((option) => !effective.includes(option));
    return undefined;
  });
}

/** The `retainOnDelete` option of a component. */
export function retentionOf(component: pulumi.Resource): boolean | "inherited" {
  const opts = registrations.get(component)?.opts;
  if (opts === undefined) return "inherited";
  return opts.retainOnDelete ?? (opts.parent === undefined ? false : "inherited");
}
