import type * as pulumi from "@pulumi/pulumi";
import { ProgramError } from "../../pulumi/program-error";
import type { DeletionPolicy } from "../../deletion/decision";
import type { BucketInfo } from "../../contracts/contract";
import type { DatabaseSettings } from "../../contracts/extension/database-settings";
import { hasPlainEndpoint } from "../driver/plain-addresses";
import { recordOutputs } from "../driver/record-input";
import type { Driver } from "../driver/driver";
import {
  bucketReplacementOrder,
  rejectDeletedWith,
  replaceWithInput,
  ignoringInputs,
} from "../../pulumi/resource-options";
import { announceRetain } from "../bucket/retain-notice-resource";
import { originInput } from "../../pulumi/origin";
import { DynamicResource, parentUrn } from "../../pulumi/resource";
import { isSecretInput } from "../../pulumi/secret-input";
import { requireArguments } from "../../pulumi/inputs/arguments";
import { dataName } from "../../pulumi/inputs/limits";
import { withGuardedLimits } from "../../pulumi/inputs/missing-outputs";
import type { BucketObjects } from "../../lifecycle/model";
import { withCode } from "../../util/errors";

/** The inputs of a {@link Deployment}. */
export interface DeploymentArgs extends DatabaseSettings {
  /** A driver with the contract `deployment.v1alpha1` or `database.v1alpha1`. */
  driver: Driver;
  /**
   * The name sent to the driver: 1 to 63 characters and at most 128 bytes. Changing it replaces the deployment.
   * Unlike `deployment-driver-postgres`, some drivers return the same deployment to two stacks that use one name,
   * and either stack can then delete it.
   *
   * @default generated from the driver's seed and the resource name, and then kept
   */
  name?: pulumi.Input<string>;
  /**
   * The specification's alias of `name`. Set only one of them.
   *
   * @default `name`
   */
  deploymentName?: pulumi.Input<string>;
  /**
   * Driver-specific parameters, at most 4096 bytes in total unless the Driver has `largeFields`. Changing them
   * replaces the deployment, except for `extensions`, `connectionLimit`, `onDelete` and `ownsDatabase` of the bundled driver.
   *
   * @default the driver's defaults
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * The specification's alias of `parameters`. Set only one of them.
   *
   * @default `parameters`
   */
  deploymentContext?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Whether deleting or replacing the resource deletes the deployment in the backend.
   *
   * @default "Retain"
   */
  deletionPolicy?: pulumi.Input<DeletionPolicy>;
  /**
   * Adopts an existing (brownfield) deployment. Without `takeOwnershipFrom`, it is never deleted, so the policy must
   * be `Retain`.
   *
   * @default the driver creates a deployment
   */
  existingDeploymentId?: pulumi.Input<string>;
  /**
   * With `existingDeploymentId`: makes this stack the owner of a database that `deployment-driver-postgres` created, so
   * that its policy can be `Delete`. The value is the current owner, as `pulumi-cosi inventory` shows it. That owner's
   * `dropOnDelete` and `ownsDatabase` are turned off.
   *
   * @default the database keeps its owner
   */
  takeOwnershipFrom?: pulumi.Input<string>;
  /**
   * Uses the name as the deployment's id, with a warning, if the driver returns an empty id or ALREADY_EXISTS. With
   * an explicit `name`, an existing deployment may belong to someone else. It is then adopted, requires `Retain` and
   * is never deleted.
   *
   * @default false
   */
  nameAsId?: pulumi.Input<boolean>;
  /**
   * Rejects a replacement that would delete the deployment. To allow one, set it to `false` in an earlier update.
   * Also rejects a `connectionLimit` that lowers the limit of another stack's database.
   *
   * @default true
   */
  protectData?: pulumi.Input<boolean>;
  /**
   * Waits until the driver reports the new deployment as ready. If the driver does not implement
   * `DriverGetDeploymentStatus`, a successful create counts as ready.
   *
   * @default false
   */
  waitUntilReady?: pulumi.Input<boolean>;
  /**
   * How long `waitUntilReady` waits. After that, the update fails and the deployment remains in the state.
   *
   * @default 600
   */
  readyTimeoutSeconds?: pulumi.Input<number>;
  /**
   * The class that the parameters and policy were copied from. The copy is kept until this name changes,
   * except that the policy can become `Retain`.
   *
   * @default none
   */
  deploymentClassName?: pulumi.Input<string>;
  /** The policy was not copied from the class, so it can change in place. @internal */
  ownDeletionPolicy?: boolean;
  /** With `existingDeploymentId`, the role of an AppDatabase's `existingDatabase`. @internal */
  __existingRole?: pulumi.Input<string>;
  /** A `SecretTarget` to verify before the create. @internal */
  __secretTarget?: pulumi.Input<object | undefined>;
  /** The Kubernetes objects that describe the deployment. @internal */
  objects?: pulumi.Input<BucketObjects>;
}

/**
 * A database, queue or other service that a Deployment Interface driver creates or adopts.
 *
 * The resource id is the name sent to the driver, and `deploymentId` is the driver's id. A replacement retains the
 * old data if the old or the new policy is `Retain`.
 *
 * @example
 * ```ts
 * const postgres = new cosi.Driver("postgres", {
 *   contract: "deployment.v1alpha1",
 *   command: ["deployment-driver-postgres"],
 * });
 * const orders = new cosi.Deployment("orders", { driver: postgres, deletionPolicy: "Delete" });
 * ```
 */
export class Deployment extends DynamicResource {
  /** The name sent to the driver, or the id of an adopted deployment. */
  declare readonly name: pulumi.Output<string>;
  /** The driver's id for the deployment. */
  declare readonly deploymentId: pulumi.Output<string>;
  /** Connection details, if the deployment is a bucket and the driver returns them. */
  declare readonly deploymentInfo: pulumi.Output<BucketInfo | null>;
  declare readonly deletionPolicy: pulumi.Output<DeletionPolicy>;
  /** Describes the effect of deleting this resource. */
  declare readonly onDelete: pulumi.Output<string>;
  /** The name of the deployment's driver. */
  readonly driverName: pulumi.Output<string>;
  readonly #driver: Driver;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi:Deployment";

  constructor(name: string, args: DeploymentArgs, options: pulumi.CustomResourceOptions = {}) {
    requireArguments("Deployment", name, args);
    args = withGuardedLimits(`Deployment ${name}`, args, options, dataName);
    rejectDeletedWith("Deployment", name, options);
    const opts = ignoringInputs(options, {
      deploymentName: ["name"],
      deploymentContext: ["parameters"],
    });
    const { driver, deploymentName, deploymentContext, ...inputs } = args;
    rejectBoth(name, "name", args.name, "deploymentName", deploymentName);
    rejectBoth(name, "parameters", args.parameters, "deploymentContext", deploymentContext);
    const parameters = args.parameters ?? deploymentContext;
    const outputs = {
      ...recordOutputs,
      deploymentId: undefined,
      deploymentInfo: undefined,
    };
    const props = {
      ...outputs,
      deletionPolicy: undefined,
      onDelete: replaceWithInput(opts),
      ...inputs,
      name: args.name ?? deploymentName,
      parameters,
      driver: driver.reference(),
      plainEndpoint: hasPlainEndpoint(driver.reference()),
      secretParameters: isSecretInput(parameters),
      nameIsSecret: isSecretInput(args.name ?? deploymentName),
      origin: originInput(name, undefined),
      logicalName: name,
      parent: parentUrn(opts),
    };
    super("cosi", "Deployment", "deployment/provider", name, props, bucketReplacementOrder(args, opts));
    this.driverName = driver.driverName;
    this.#driver = driver;
    announceRetain(name, this, args, opts);
  }

  /** @internal */
  driverResource(): Driver {
    return this.#driver;
  }
}

/** DEP-003: an input and its alias are mutually exclusive. */
function rejectBoth(resource: string, name: string, value: unknown, alias: string, other: unknown): void {
  if (value === undefined || other === undefined) return;
  throw new ProgramError(
    withCode(
      "InvalidArgument",
      `Deployment ${resource}: ${name} and ${alias} are aliases. Set only one of them.`,
    ),
  );
}
