import * as pulumi from "@pulumi/pulumi";
import { AdminBucket } from "../../provider/models/cosi-2020-07/admin-bucket";
import type { ApiProtocol } from "../../provider/models/cosi-proposals/protocols";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { Suggested } from "../../provider/util/suggested";
import { retainOnly } from "../cosi-proposals/values";
import { ComponentResource } from "../kubernetes/component-resource";
import { modelInputs, type MetadataArgs } from "../kubernetes/custom-resource";
import { ignoreChangesFor, sameNames } from "../kubernetes/ignored-changes";
import type { ClusterArgs } from "../kubernetes/installation";
import { publishThroughUrn } from "../kubernetes/public-outputs";
import { validArgument, validateInput } from "../kubernetes/validation";
import { bucketProtocol, type BucketProtocol, type BucketProtocolArgs } from "./bucket-protocol";
import { createScope } from "./installation";
import { hasParameters, parametersOf, type ParametersArgs } from "./parameters";
import { provisionerOf, type ProvisionerArgs } from "./provisioner";
import { validAccessMode, validNamespaces, type PermittedNamespaceArgs } from "./values";

/** Arguments of a {@link Bucket}. */
export interface BucketArgs extends ProvisionerArgs, ParametersArgs, MetadataArgs, ClusterArgs {
  /** The protocol, name and location of the bucket. */
  protocol: pulumi.Input<BucketProtocolArgs>;
  /** Namespaces from which requests may bind to it; an empty list permits none. */
  permittedNamespaces: pulumi.Input<pulumi.Input<PermittedNamespaceArgs>[]>;
  /**
   * Documents the bucket's anonymous access without changing it: `private` (none), `ro` or `publicRead` (list and
   * read), `wo` (write), `rw` or `publicReadWrite` (both).
   *
   * @default "private"
   */
  anonymousAccessMode?: pulumi.Input<string>;
  /**
   * Must be `Retain`, because an existing bucket is never deleted.
   *
   * @default "Retain"
   */
  releasePolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
}

/**
 * An administrator's Bucket of the COSI proposal of 2020-07-08, which represents an existing bucket. It calls no
 * driver, and deleting it removes only the object. Requests refer to it with `bucketInstanceName`.
 *
 * @example
 * ```ts
 * const archive = new cosi.cosi20200708.Bucket("archive", {
 *   provisioner: "stores/s3.example.com",
 *   protocol: { s3: { bucketName: "archive-2019", region: "eu-1" } },
 *   permittedNamespaces: [{ name: "shop" }],
 * });
 * ```
 */
export class Bucket extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:cosi20200708:Bucket";

  /** Name of the object, for `bucketInstanceName` of a request. */
  readonly bucketName: pulumi.Output<string>;
  /** The bucket's name in the backend. */
  readonly bucketId: pulumi.Output<string>;
  /** Name of the driver. */
  readonly provisioner: pulumi.Output<string>;
  readonly protocol: pulumi.Output<ApiProtocol>;

  constructor(name: string, args: BucketArgs, opts?: pulumi.ComponentResourceOptions) {
    super(Bucket.__pulumiType, name, opts);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["anonymousAccessMode", "parameters", "permittedNamespaces"],
    });
    const { installation } = scope;
    const publish = publishThroughUrn(this);
    const provisioner = provisionerOf(scope, args);
    this.provisioner = publish(provisioner);
    const checked = validateInput<unknown, BucketProtocol>(scope, args.protocol, bucketProtocol);
    this.protocol = checked.apply(({ protocol }) => protocol);
    this.bucketId = checked.apply(({ fields }) => fields["bucketName"] ?? fields["containerName"] ?? "");
    const object = new AdminBucket(
      name,
      {
        ...modelInputs(scope),
        resource: scope.resource,
        name: scope.objectName,
        ...(scope.hasDefaultName ? { isDefaultName: true } : {}),
        ...scope.metadata,
        provisioner,
        releasePolicy: validArgument(scope, args, "releasePolicy", retainOnly),
        anonymousAccessMode: validArgument(scope, args, "anonymousAccessMode", validAccessMode),
        permittedNamespaces: validArgument(scope, args, "permittedNamespaces", validNamespaces),
        protocol: this.protocol,
        protocolFields: checked.apply(({ fields }) => fields),
        ...(hasParameters(args) ? { parameters: parametersOf(scope, args) } : {}),
      },
      {
        parent: this,
        dependsOn: [installation.crds],
        ...ignoreChangesFor(
          scope,
          sameNames("annotations", "anonymousAccessMode", "labels", "parameters", "permittedNamespaces"),
        ),
      },
    );
    // The URN waits for the object and is known in previews.
    this.bucketName = publish(pulumi.all([object.name, object.urn]).apply(([known]) => known));
    this.registerOutputs({ bucketName: this.bucketName, bucketId: this.bucketId });
  }
}
