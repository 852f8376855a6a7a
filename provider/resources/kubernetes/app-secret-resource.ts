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
  /** Where Pods must mount the server's CA. Only the Secret of a database has this output. */
  declare readonly __caFolder?: pulumi.Output<string>;
  /** The name of the PostgreSQL role. Only the Secret of an AppDatabaseAccess has this output. */
  declare readonly __roleName?: pulumi.Output<string>;
  /** The address that the key or the login is expected to have. This output exists only in a preview. */
  declare readonly __address?: pulumi.Output<AppSecretInputs["__address"]>;

  constructor(name: string, args: AppSecretArgs, opts: pulumi.CustomResourceOptions) {
    // Pulumi's SDK creates an output and four stack traces for every property, even an undefined one. Leaving those
    // properties out saves time and memory in a large program.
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
