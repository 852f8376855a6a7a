import type * as pulumi from "@pulumi/pulumi";
import { DynamicResource } from "../../pulumi/resource";
import { decideDeletion, observedPolicy } from "../../deletion/decision";
import { derive } from "../../pulumi/derive";

interface DeclaredPolicy {
  readonly deletionPolicy?: pulumi.Input<string> | undefined;
}

/**
 * Passes the program's `Retain` to the provider in `pulumi destroy --run-program`.
 *
 * That command never calls `check`, so the provider would see only the stored `Delete`. It does perform resource reads.
 * So if the bucket's output says `Delete` and the program says `Retain`, this function reads a `RetainNotice` resource,
 * whose provider records the `Retain`. After an ordinary update the output has the new policy, and no notice is read.
 */
export function announceRetain(
  name: string,
  bucket: pulumi.CustomResource & Required<DeclaredPolicy>,
  { deletionPolicy = "Retain" }: DeclaredPolicy,
  { ignoreChanges = [] }: pulumi.CustomResourceOptions,
): void {
  if (ignoreChanges.includes("deletionPolicy") || ignoreChanges.includes("*")) return;
  derive([bucket.deletionPolicy, deletionPolicy], ([state, program]) => {
    const facts = { state: observedPolicy(state), program: observedPolicy(program) };
    if (facts.state !== "unknown" && decideDeletion(facts).reason === "program")
      new RetainNotice(name, bucket);
  });
}

class RetainNotice extends DynamicResource {
  constructor(name: string, bucket: pulumi.CustomResource) {
    const opts = { id: bucket.id, parent: bucket, protect: false };
    super("cosi", "RetainNotice", "resources/bucket/retain-notice", name, {}, opts);
  }
}
