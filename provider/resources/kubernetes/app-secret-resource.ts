import * as pulumi from "@pulumi/pulumi";
import { DynamicResource, type DeepInput } from "../../pulumi/resource";
import { split } from "../../util/select";
import type { AppSecretInputs } from "./app-secret";
import { secretOf } from "../../pulumi/derive";

export type AppSecretArgs = { [Key in keyof AppSecretInputs]: DeepInput<AppSecretInputs[Key]> | undefined };

/** A Secret that belongs to the stack instead of a Kubernetes object. Previews and tools treat it like `Secret`. */
export class AppSecret extends DynamicResource {
  declare readonly namespace: pulumi.Output<string>;
  declare readonly name: pulumi.Output<string>;
  /** The value for `podAnnotations`. */
  declare readonly __checksum: pulumi.Output<string>;
  /** Registered only for a database. */
  declare readonly __caFolder?: pulumi.Output<string>;
  /** Registered only for an AppDatabaseAccess. */
  declare readonly __roleName?: pulumi.Output<string>;
  /** Registered only in a preview. */
  declare readonly __address?: pulumi.Output<AppSecretInputs["__address"]>;

  constructor(name: string, args: AppSecretArgs, opts: pulumi.CustomResourceOptions) {
    // The SDK creates an output and four stack traces for every key, even if its value is undefined.
    const [given] = split(args, (_key, value) => value !== undefined);
    super(
      "cosi/kubernetes",
      "Secret",
      "resources/kubernetes/app-secret",
      name,
      {
        ...given,
        data: secretOf(args.data),
        ...(pulumi.runtime.isDryRun() ? { __address: undefined } : {}),
      },
      { ...opts, additionalSecretOutputs: ["data"] },
    );
  }
}
