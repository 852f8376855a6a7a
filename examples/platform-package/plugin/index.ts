import * as pulumi from "@pulumi/pulumi";
import { Driver } from "pulumi-cosi/core";
import { AcmeAppBucket, StoragePlatform } from "../src";

export interface TeamStorageArgs {
  /** The team that owns the data. */
  team: string;
  /** Namespace of the claim and its Secret. */
  namespace: pulumi.Input<string>;
  /** Retains the data and protects the claim. */
  production: boolean;
}

/** A team's classes, bucket and credentials. A package cannot take the program's Driver, so each instance has its own. */
export class TeamStorage extends pulumi.ComponentResource {
  /** Name of the Secret for `envFrom`. */
  readonly secretName: pulumi.Output<string>;

  constructor(name: string, args: TeamStorageArgs, opts?: pulumi.ComponentResourceOptions) {
    super("storage:index:TeamStorage", name, args, opts);
    const { team, namespace, production } = args;
    const options = { parent: this };
    // The driver's endpoint comes from COSI_ENDPOINT.
    const driver = new Driver(name, {}, options);
    const environment = production ? "production" : "development";
    const platform = new StoragePlatform(
      name,
      { environment, driver, classPrefix: `${team}-${name}` },
      options,
    );
    this.secretName = new AcmeAppBucket(name, { platform, team, namespace }, options).secretName;
    this.registerOutputs({ secretName: this.secretName });
  }
}
