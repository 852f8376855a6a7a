import * as pulumi from "@pulumi/pulumi";
import { DynamicResource } from "../../pulumi/resource";
import { split } from "../../util/select";
import type { DataObjectArgs } from "./data-object";

export interface SecretArgs extends DataObjectArgs {
  /** Unencoded values. Stored as a secret. */
  data: pulumi.Input<Record<string, string>>;
  /** What release 0.3.0 wrote in place of `data`. Must be secret. @default `data` */
  priorData?: pulumi.Input<Record<string, string>> | undefined;
  /** The standard entries that the program or the driver defines. @default unknown */
  __customEntries?: pulumi.Input<string> | undefined;
  /** @default a new key restarts the workloads, if its access has declared this Secret */
  restartWorkloads?: pulumi.Input<boolean> | undefined;
  /** On a rename, creates the new Secret before deleting the old one. @default false */
  moves?: boolean | undefined;
  /** API model whose objects report the Secret in their status. @default none */
  model?: string | undefined;
  /**
   * `<organization>/<project>/<stack>`. If set, the Secret is not deleted once another stack has claimed its
   * owner.
   */
  stack?: string | undefined;
}

/**
 * Unlike the Secret of @pulumi/kubernetes, this one never adopts an existing object, keeps its UID when the
 * data changes, and does not copy the data into an annotation.
 */
export class Secret extends DynamicResource {
  declare readonly namespace: pulumi.Output<string>;
  declare readonly name: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/kubernetes:Secret";

  constructor(name: string, args: SecretArgs, opts?: pulumi.CustomResourceOptions) {
    // The SDK creates an output and four stack traces for every key, even if its value is undefined.
    const [given] = split(args, (_key, value) => value !== undefined);
    const props = { ...given, data: pulumi.secret(args.data) };
    super(
      "cosi/kubernetes",
      "Secret",
      "kubernetes/secret",
      name,
      props,
      pulumi.mergeOptions(opts, {
        additionalSecretOutputs: ["data"],
        // Override the user's option, which would take precedence over the provider's diff.
        ...(args.moves === true ? {} : { deleteBeforeReplace: true }),
      }),
    );
  }
}
