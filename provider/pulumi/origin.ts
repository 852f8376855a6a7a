import * as pulumi from "@pulumi/pulumi";
import { resolveInput } from "./derive";

/** The `origin` input of a bucket or an access. Its provider does not store it. */
export function originInput(name: string, namespace: pulumi.Input<string> | undefined): pulumi.Inputs {
  return {
    project: pulumi.getProject(),
    stack: pulumi.getStack(),
    namespace: namespace === undefined ? undefined : publicValue(namespace),
    name,
  };
}

/** A bucket must not depend on its namespace: deleting the namespace with its dependents would delete the data. */
async function publicValue(input: pulumi.Input<string>): Promise<string | undefined> {
  const { value, isSecret } = await resolveInput(input);
  return isSecret ? undefined : value;
}
