import * as pulumi from "@pulumi/pulumi";
import { Driver } from "pulumi-cosi";
import { AcmeAppBucket } from "../src";

export interface TeamStorageArgs {
  /** The team that owns the data. */
  team: string;
  /** Namespace of the Secret. */
  namespace: pulumi.Input<string>;
  /** Protects the bucket. With `storeEndpoint`, also retains its data. */
  production: boolean;
  /**
   * For a stack that has the administrator's key in `STORE_ACCESS_KEY_ID` and `STORE_SECRET_ACCESS_KEY`. Without it, the
   * bucket comes from the cluster's classes.
   */
  storeEndpoint?: string;
}

/** A team's bucket and credentials. A package cannot take the program's Driver, so an instance creates its own. */
export class TeamStorage extends pulumi.ComponentResource {
  /** Name of the Secret for `envFrom`. */
  readonly secretName: pulumi.Output<string>;

  constructor(name: string, args: TeamStorageArgs, opts?: pulumi.ComponentResourceOptions) {
    super("storage:index:TeamStorage", name, args, opts);
    const { team, namespace, production, storeEndpoint: endpoint } = args;
    const options = { parent: this };
    const driver =
      endpoint === undefined
        ? undefined
        : new Driver(name, { s3: { endpoint, credentialsFromEnv: "STORE" } }, options);
    const environment = production ? "production" : "development";
    this.secretName = new AcmeAppBucket(name, { team, namespace, environment, driver }, options).secretName;
    this.registerOutputs({ secretName: this.secretName });
  }
}
