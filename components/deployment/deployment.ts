import type * as pulumi from "@pulumi/pulumi";
import { reservation } from "../../provider/pulumi/inputs/limits";
import { Deployment as DriverDeployment } from "../../provider/resources/deployment/deployment";
import { select } from "../../provider/util/select";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { Driver } from "../../provider/resources/driver/driver";
import type { Suggested } from "../../provider/util/suggested";
import { rejectWithSource, requireDriver, resolveStaticClass, type StaticSource } from "../claimed/source";
import { requireRetain, writeStatic } from "../claimed/static-object";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import { ignoreChangesFor, sameNames } from "../kubernetes/ignored-changes";
import type { ClusterArgs } from "../kubernetes/installation";
import { direct, publishThroughUrn } from "../kubernetes/public-outputs";
import { requireExactlyOne, requiredInput, validateNow } from "../kubernetes/validation";
import type { DeploymentClass } from "./deployment-class";
import { createScope } from "./installation";

/** The request that a static Deployment is reserved for. */
export interface DeploymentRequestReference {
  namespace: pulumi.Input<string>;
  name: pulumi.Input<string>;
}

/** Arguments of a static {@link Deployment}. */
export interface DeploymentArgs extends MetadataArgs, ClusterArgs {
  /**
   * Provides the driver, and the parameters that grants may need.
   *
   * @default none
   */
  deploymentClass?: DeploymentClass;
  /**
   * Name of a DeploymentClass in the cluster, instead of `deploymentClass`.
   *
   * @default none
   */
  deploymentClassName?: pulumi.Input<string>;
  /**
   * The driver to call. Required with `deploymentClassName`.
   *
   * @default none
   */
  driver?: Driver;
  /** ID of the deployment in the backend. */
  existingDeploymentId: pulumi.Input<string>;
  /**
   * Reserves the Deployment for one request.
   *
   * @default the first request that binds it
   */
  deploymentRequest?: DeploymentRequestReference;
  /**
   * Parameters for the driver.
   *
   * @default those of the class
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Must be `Retain`. An existing deployment is never deleted.
   *
   * @default "Retain"
   */
  deletionPolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
}

/**
 * A static Deployment (platform.plural.sh/v1alpha1), which represents an existing deployment. The deployment is
 * never created or deleted.
 *
 * @example
 * ```ts
 * const ledger = new cosi.deployment.Deployment("ledger", {
 *   deploymentClass: small, existingDeploymentId: "ledger", deploymentRequest: { namespace: "shop", name: "ledger" },
 * });
 * ```
 */
export class Deployment extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:deployment:Deployment";

  /** Name of the object. */
  readonly deploymentName: pulumi.Output<string>;
  /** ID in the backend. */
  readonly deploymentId: pulumi.Output<string>;
  /** @internal */
  readonly source: StaticSource<DriverDeployment>;

  constructor(name: string, args: DeploymentArgs, opts?: pulumi.ComponentResourceOptions) {
    super(Deployment.__pulumiType, name, opts);
    args = guardedArguments(this, args, { existingDeploymentId: undefined, deploymentRequest: reservation });
    const scope = createScope({ component: this, name, args, opts, ignorable: ["parameters"] });
    validateNow(scope, () => {
      rejectWithSource(args, requireExactlyOne(args, "deploymentClass", "deploymentClassName"), []);
    });
    const driver = requireDriver(scope, args.deploymentClass?.driver ?? args.driver, "deploymentClassName");
    const existingDeploymentId = requiredInput(
      scope,
      "existingDeploymentId",
      direct(args.existingDeploymentId),
    );
    const policy = requireRetain(scope, args.deletionPolicy, "existingDeploymentId");

    const deploymentClass = resolveStaticClass(scope, {
      api: scope.api,
      classKind: scope.kinds.deploymentClass,
      driver,
      bucketClass: args.deploymentClass,
      className: args.deploymentClassName,
    });
    const { object, reference, bucketArgs } = writeStatic(scope, {
      api: scope.api,
      args,
      bucketClass: deploymentClass,
      spec: {
        deploymentClassName: deploymentClass.className,
        ...select(args, ["deploymentRequest"]),
        deletionPolicy: policy,
        existingDeploymentID: existingDeploymentId,
      },
      warnings: policy.apply(() => []),
    });
    const publish = publishThroughUrn(this);
    this.deploymentName = publish(reference.name);
    const { driverName, className } = deploymentClass;
    const existing = new DriverDeployment(
      name,
      { ...bucketArgs, driver, existingDeploymentId, deploymentClassName: className },
      { parent: this, dependsOn: [object], ...ignoreChangesFor(scope, sameNames("parameters")) },
    );
    this.source = {
      resource: this,
      driver,
      driverName,
      object: reference,
      existing,
      existingId: existingDeploymentId,
    };
    this.deploymentId = publish(existing.deploymentId);
    this.registerOutputs({ deploymentName: this.deploymentName, deploymentId: this.deploymentId });
  }
}
