// How `Retain` in the program's class reaches the existing claims of that class.
import * as pulumi from "@pulumi/pulumi";
import type { KubernetesKind } from "../../provider/kubernetes/object";
import { resolveInput } from "../../provider/pulumi/derive";
import type { ObjectScope } from "./custom-resource";
import type { Installation } from "./installation";

interface DeclaredClass {
  readonly kind: string;
  /** The values with which a claim can name the class. They are never awaited, because a class may depend on a claim. */
  readonly names: readonly unknown[];
  readonly policy: pulumi.Output<string>;
}

const classes = new WeakMap<Installation, readonly DeclaredClass[]>();

/** Records a class for the claims that name it instead of passing it. */
export function declareClassPolicy(
  { installation, objectName }: ObjectScope,
  { kind }: KubernetesKind,
  className: pulumi.Output<string>,
  policy: pulumi.Output<string>,
): void {
  const declared = { kind, names: [objectName, className], policy };
  classes.set(installation, [...(classes.get(installation) ?? []), declared]);
}

/** The policy of the program's class with this name, or `undefined` if the program declares no such class. */
export function namedClassPolicy(
  { installation }: ObjectScope,
  { kind }: KubernetesKind,
  name: unknown,
): pulumi.Output<string | undefined> {
  const find = () =>
    classes.get(installation)?.find((one) => one.kind === kind && one.names.includes(name))?.policy;
  // The class may be declared after the claim.
  return pulumi.output(Promise.resolve().then(find));
}

/**
 * `Retain` if the class has it now, and otherwise the policy that was stored for the claim. A preview thus shows the
 * `Retain`, and `destroy --run-program` sees it. The result does not depend on the class, and stays known while the
 * class's policy is unknown.
 */
export function retainedByClass<Policy extends string>(
  declared: pulumi.Input<string | undefined>,
  stored: pulumi.Output<Policy>,
): pulumi.Output<Policy | "Retain"> {
  return pulumi
    .output(resolveInput(declared))
    .apply(({ value, isSecret }): pulumi.Output<Policy | "Retain"> => {
      if (value !== "Retain") return stored;
      return isSecret ? pulumi.secret<"Retain">("Retain") : pulumi.output<"Retain">("Retain");
    });
}
