import type * as pulumi from "@pulumi/pulumi";
import type { BucketInfo } from "../../provider/contracts/contract";
import { RequestBinding } from "../../provider/models/deployment/request-binding";
import { decidingText } from "../../provider/pulumi/inputs/limits";
import { Deployment as DriverDeployment } from "../../provider/resources/deployment/deployment";
import type { Driver } from "../../provider/resources/driver/driver";
import { select } from "../../provider/util/select";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { Suggested } from "../../provider/util/suggested";
import {
  bindingIgnorePaths,
  claimBucket,
  effectivePolicy,
  inheritedPolicy,
  snapshotClass,
  type ClaimBucket,
} from "../claimed/bucket-object";
import { writeClaim } from "../claimed/claim-object";
import { rejectWithSource, resolveSource } from "../claimed/source";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import { modelInputs, type MetadataArgs } from "../kubernetes/custom-resource";
import { ignoreChangesFor } from "../kubernetes/ignored-changes";
import type { ClusterArgs } from "../kubernetes/installation";
import { publishThroughUrn } from "../kubernetes/public-outputs";
import { requiredInput, requireExactlyOne, validateNow } from "../kubernetes/validation";
import type { Deployment } from "./deployment";
import type { DeploymentClass } from "./deployment-class";
import { createScope } from "./installation";

/** A request for a new or an existing deployment. */
export interface DeploymentRequestArgs extends MetadataArgs, ClusterArgs {
  /** Namespace of the request. */
  namespace: pulumi.Input<string>;
  /**
   * The class to create the deployment from.
   *
   * @default none
   */
  deploymentClass?: DeploymentClass;
  /**
   * A static Deployment to bind, instead of a class.
   *
   * @default none
   */
  existingDeployment?: Deployment;
  /**
   * Name of a DeploymentClass in the cluster, instead of `deploymentClass`. It is read when the deployment is created.
   *
   * @default none
   */
  deploymentClassName?: pulumi.Input<string>;
  /**
   * Name of a static Deployment in the cluster, instead of `existingDeployment`.
   *
   * @default none
   */
  existingDeploymentName?: pulumi.Input<string>;
  /**
   * The driver to call. Required with `deploymentClassName` or `existingDeploymentName`.
   *
   * @default none
   */
  driver?: Driver;
  /**
   * Whether deleting the request deletes the deployment: `Retain` or `Delete`. Overrides the class and changes in
   * place, without a driver call. Not allowed for an existing deployment, which is always retained.
   *
   * @default the policy that the class had when the deployment was created, or `Retain` once the class has it
   */
  deletionPolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
  /**
   * Rejects a replacement that would delete the deployment. To allow one, first apply `false` in a separate update.
   *
   * @default true
   */
  protectData?: pulumi.Input<boolean>;
  /**
   * Waits until a new deployment is ready, if the driver reports readiness. Not allowed for an existing deployment.
   *
   * @default false
   */
  waitUntilReady?: pulumi.Input<boolean>;
  /**
   * Timeout of `waitUntilReady`. On timeout the update fails and the deployment remains in the state. Not allowed
   * for an existing deployment.
   *
   * @default 600
   */
  readyTimeoutSeconds?: pulumi.Input<number>;
}

/**
 * A DeploymentRequest (platform.plural.sh/v1alpha1) and its Deployment. Changing the class, name or namespace
 * replaces the request, the deployment and their accesses.
 *
 * @example
 * ```ts
 * const orders = new cosi.deployment.DeploymentRequest("orders", { namespace: "shop", deploymentClass: small });
 * ```
 */
export class DeploymentRequest extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:deployment:DeploymentRequest";

  /** Namespace of the request. */
  readonly namespace: pulumi.Output<string>;
  /** Name of the object. */
  readonly requestName: pulumi.Output<string>;
  /** Name of the Deployment object. */
  readonly deploymentName: pulumi.Output<string>;
  /** ID of the deployment in the backend. */
  readonly deploymentId: pulumi.Output<string>;
  /** Protocol details, if the deployment is a bucket and the driver returns them. */
  readonly deploymentInfo: pulumi.Output<BucketInfo | null>;
  /** @internal */
  readonly parts: ClaimBucket<DriverDeployment>;

  constructor(name: string, args: DeploymentRequestArgs, opts?: pulumi.ComponentResourceOptions) {
    super(DeploymentRequest.__pulumiType, name, opts);
    args = guardedArguments(this, args, { deletionPolicy: decidingText });
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["deletionPolicy", "protectData", "readyTimeoutSeconds", "waitUntilReady"],
    });
    validateNow(scope, () => {
      const argument = requireExactlyOne(
        args,
        "deploymentClass",
        "deploymentClassName",
        "existingDeployment",
        "existingDeploymentName",
      );
      rejectWithSource(args, argument, ["deletionPolicy", "waitUntilReady", "readyTimeoutSeconds"]);
    });
    const source = resolveSource(scope, {
      api: scope.api,
      classKind: scope.kinds.deploymentClass,
      driver: args.driver,
      bucketClass: args.deploymentClass,
      className: args.deploymentClassName,
      existing: args.existingDeployment?.source,
      existingName: args.existingDeploymentName,
      triggers: { namespace: args.namespace, name: args.name },
      adopt: (existingDeploymentId, rest) =>
        new DriverDeployment(name, { ...rest, existingDeploymentId }, { parent: scope.component }),
    });
    this.namespace = requiredInput(scope, "namespace", args.namespace);
    const requestObject = writeClaim(scope, {
      kind: scope.kinds.deploymentRequest,
      namespace: this.namespace,
      args,
      spec:
        "existing" in source
          ? { existingDeploymentName: source.object.name }
          : { deploymentClassName: source.bucketClass.className },
      exclusiveFields: true,
      warnings: this.namespace.apply(() => []),
      source,
    });
    const binding = new RequestBinding(
      name,
      {
        ...modelInputs(scope),
        resource: scope.resource,
        request: requestObject.claim,
        ...select(args, ["protectData"]),
        ...("existing" in source
          ? { existingDeploymentName: source.object.name }
          : {
              deploymentClass: snapshotClass(source.bucketClass),
              ...inheritedPolicy(args, source.bucketClass),
              deploymentFields: {
                deletionPolicy: effectivePolicy(scope, args, source.bucketClass.deletionPolicy),
              },
            }),
      },
      {
        parent: this,
        dependsOn: [requestObject.object],
        ...ignoreChangesFor(scope, bindingIgnorePaths("deploymentFields")),
      },
    );
    const { request: claim, deploymentClass: copy, deploymentUid: uid } = binding;
    this.parts = claimBucket(scope, {
      args,
      source,
      claimObject: requestObject,
      binding: { resource: binding, claim, copy, uid },
      ignorable: ["readyTimeoutSeconds", "waitUntilReady"],
      create: (bucketArgs, { className }, options) =>
        new DriverDeployment(
          name,
          {
            ...bucketArgs,
            deploymentClassName: className,
            ...select(args, ["waitUntilReady", "readyTimeoutSeconds"]),
          },
          options,
        ),
    });
    const publish = publishThroughUrn(this);
    this.requestName = publish(this.parts.claimName);
    this.deploymentName = publish(this.parts.bucketName);
    this.deploymentId = publish(this.parts.bucket.deploymentId);
    this.deploymentInfo = publish(this.parts.bucket.deploymentInfo);
    this.registerOutputs({
      deploymentName: this.deploymentName,
      deploymentId: this.deploymentId,
      deploymentInfo: this.deploymentInfo,
    });
  }
}
