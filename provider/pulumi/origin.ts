import * as pulumi from "@pulumi/pulumi";

/** The `origin` input of a bucket or an access. Its provider does not store it. */
export function originInput(name: string, namespace: pulumi.Input<string> | undefined): pulumi.Inputs {
  return { project: pulumi.getProject(), stack: pulumi.getStack(), namespace, name };
}
