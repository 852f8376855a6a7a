import type * as pulumi from "@pulumi/pulumi";
import { select } from "../../provider/util/select";

/** What happens to the workloads of a claim when its Secret changes. */
export interface RestartArgs {
  /**
   * Which changes restart the Deployments, StatefulSets and DaemonSets that use the Secret, whoever deployed them.
   * `true`: any change of its data, and a denied restart fails the update. `false`: none, which suits an application
   * that rereads its mounted Secret. Setting this input restarts nothing. In controller mode, only a BucketAccess has
   * it, and it concerns only the second Secret.
   *
   * @default a new key restarts the workloads that would keep the old one
   */
  restartWorkloads?: pulumi.Input<boolean>;
}

/** The input with which the resource of a key takes part in restarts. It is not stored, so it causes no diff. */
export function restartInput(args: RestartArgs): { __claimSecret: RestartArgs } {
  return { __claimSecret: select(args, ["restartWorkloads"]) };
}
