import * as pulumi from "@pulumi/pulumi";
import { valueWithoutDependencies } from "./sdk-workarounds";

/** The `origin` input of a bucket or an access. Its provider does not store it. */
export function originInput(name: string, namespace: pulumi.Input<string> | undefined): pulumi.Inputs {
  return {
    project: pulumi.getProject(),
    stack: pulumi.getStack(),
    namespace: namespace === undefined ? undefined : publicValue(pulumi.output(namespace)),
    name,
  };
}

/** A bucket must not depend on its namespace: deleting the namespace with its dependents would delete the data. */
async function publicValue(output: pulumi.Output<string>): Promise<string | undefined> {
  return (await pulumi.isSecret(output)) ? undefined : valueWithoutDependencies(output);
}
