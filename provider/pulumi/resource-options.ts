import * as pulumi from "@pulumi/pulumi";
import { companionOf } from "./internal-properties";

/**
 * Refuses the option `deletedWith` where a delete tells a driver something. Pulumi would drop the resource from its state as
 * deleted and call nobody: a bucket of policy Delete stays, and keys live on.
 *
 * @throws RunError that names the resource.
 */
export function rejectDeletedWith(
  type: string,
  name: string,
  opts: pulumi.ResourceOptions | undefined,
): void {
  if (opts?.deletedWith === undefined) return;
  throw new pulumi.RunError(
    `${type} ${name}: the option deletedWith is given, and Pulumi would take it out of the state without a call: what it has at ` +
      "the driver, a bucket or the keys of an account, would live on. Next: leave the option out",
  );
}

/**
 * The options of a resource, with `ignoreChanges` by the names of its inputs: Pulumi compares these, and an argument may have
 * another name than the input that carries it.
 *
 * @param inputs The inputs by their argument; what is not in it has one name.
 */
export function ignoringInputs(
  opts: pulumi.CustomResourceOptions,
  inputs: Readonly<Record<string, readonly string[]>>,
): pulumi.CustomResourceOptions {
  const { ignoreChanges } = opts;
  if (ignoreChanges === undefined) return opts;
  const named = ignoreChanges.flatMap((path) => {
    const [argument = ""] = /^\w+/.exec(path) ?? [];
    const carriers = Object.hasOwn(inputs, argument) ? inputs[argument] : undefined;
    return carriers?.map((input) => `${input}${path.slice(argument.length)}`) ?? [path];
  });
  return { ...opts, ignoreChanges: named };
}

/** Names of the internal properties that the option leaves as they are: those that tell something of what it names. */
export function ignoredInternally({ ignoreChanges = [] }: pulumi.CustomResourceOptions): string[] {
  return ignoreChanges.map(companionOf).filter((name) => name !== undefined);
}
