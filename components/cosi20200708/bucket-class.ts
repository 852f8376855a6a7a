import type * as pulumi from "@pulumi/pulumi";
import type { AnonymousAccess } from "../../provider/contracts/contract";
import { DefaultClassGuard } from "../../provider/models/cosi-2020-07/default-class";
import type { BucketClassCopy, PermittedNamespace } from "../../provider/models/cosi-2020-07/specs";
import {
  readProtocol,
  type ApiProtocol,
  type ReleasePolicy,
} from "../../provider/models/cosi-proposals/protocols";
import type { DeepInput } from "../../provider/pulumi/resource";
import { secretFlag } from "../../provider/pulumi/secret-input";
import type { Driver } from "../../provider/resources/driver/driver";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { Suggested } from "../../provider/util/suggested";
import { policyWarnings, validProtocol, validReleasePolicy } from "../cosi-proposals/values";
import { ComponentResource } from "../kubernetes/component-resource";
import {
  guardedResource,
  guardName,
  modelInputs,
  stableName,
  type MetadataArgs,
} from "../kubernetes/custom-resource";
import { ignoreChangesFor } from "../kubernetes/ignored-changes";
import type { ClusterArgs } from "../kubernetes/installation";
import { validArgument, validateInput } from "../kubernetes/validation";
import { registerDefaultClass } from "./default-classes";
import { createScope } from "./installation";
import { hasParameters, parametersOf, type ParametersArgs } from "./parameters";
import { provisionerOf, type ProvisionerArgs } from "./provisioner";
import { isDefaultClass, validAccessMode, validNamespaces, type PermittedNamespaceArgs } from "./values";

/** Arguments of a {@link BucketClass}. */
export interface BucketClassArgs extends ProvisionerArgs, ParametersArgs, MetadataArgs, ClusterArgs {
  /** Protocol of its buckets: `s3`, `gcs` or `azureBlob`. A store with several protocols gets a class for each. */
  protocol: pulumi.Input<string>;
  /**
   * Use this class for requests of its protocol that specify no class. A cluster can have one default per protocol.
   *
   * @default false
   */
  isDefaultBucketClass?: pulumi.Input<boolean>;
  /**
   * Anonymous access: `private` (none), `ro` or `publicRead` (list and read), `wo` (write), `rw` or
   * `publicReadWrite` (both).
   *
   * @default "private"
   */
  anonymousAccessMode?: pulumi.Input<string>;
  /**
   * Namespaces that may bind to a bucket, in addition to the namespace of its request.
   *
   * @default none
   */
  additionalPermittedNamespaces?: pulumi.Input<pulumi.Input<PermittedNamespaceArgs>[]>;
  /**
   * Whether deleting a request retains the bucket and its data (`Retain`) or deletes them (`Delete`).
   *
   * @default "Retain"
   */
  releasePolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
}

/**
 * A BucketClass of the COSI proposal of 2020-07-08. Each bucket copies its class at creation, so later edits do not
 * affect it. Changing the provisioner, protocol or parameters replaces the class object.
 *
 * @example
 * ```ts
 * const gold = new cosi.cosi20200708.BucketClass("gold", { driver, protocol: "s3", releasePolicy: "Delete" });
 * ```
 */
export class BucketClass extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:cosi20200708:BucketClass";

  /** Name of the object. */
  readonly className: pulumi.Output<string>;
  /** Name of the driver. */
  readonly provisioner: pulumi.Output<string>;
  readonly protocol: pulumi.Output<ApiProtocol>;
  readonly releasePolicy: pulumi.Output<ReleasePolicy>;
  readonly anonymousAccessMode: pulumi.Output<AnonymousAccess>;
  readonly additionalPermittedNamespaces: pulumi.Output<PermittedNamespace[]>;
  /** All parameters, including those set by `provisionerSecret`. */
  readonly parameters: pulumi.Output<Record<string, string>>;
  /** @internal */
  readonly driver: Driver | undefined;

  constructor(name: string, args: BucketClassArgs, opts?: pulumi.ComponentResourceOptions) {
    super(BucketClass.__pulumiType, name, opts);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: [
        "additionalPermittedNamespaces",
        "anonymousAccessMode",
        "isDefaultBucketClass",
        "releasePolicy",
      ],
    });
    const { installation, kinds } = scope;
    this.driver = args.driver;
    this.provisioner = provisionerOf(scope, args);
    this.protocol = validArgument(scope, args, "protocol", validProtocol);
    this.releasePolicy = validArgument(scope, args, "releasePolicy", validReleasePolicy);
    this.anonymousAccessMode = validArgument(scope, args, "anonymousAccessMode", validAccessMode);
    this.additionalPermittedNamespaces = validateInput<unknown, PermittedNamespace[]>(
      scope,
      args.additionalPermittedNamespaces,
      (value) => (value === undefined ? [] : validNamespaces("additionalPermittedNamespaces", value)),
    );
    this.parameters = parametersOf(scope, args);
    const isDefault = validateInput<unknown, boolean>(scope, args.isDefaultBucketClass, isDefaultClass);

    const guard = guardName(scope, kinds.bucketClass, {
      warnings: policyWarnings(this.releasePolicy, "BucketRequest"),
      remembered: { provisioner: this.provisioner },
    });
    this.className = stableName(guard, args);
    let defaultGuard: DefaultClassGuard | undefined;
    if (args.isDefaultBucketClass !== undefined && args.isDefaultBucketClass !== false) {
      defaultGuard = new DefaultClassGuard(
        name,
        {
          ...modelInputs(scope),
          resource: scope.resource,
          className: this.className,
          protocol: this.protocol,
          isDefault,
        },
        {
          parent: this,
          dependsOn: [guard.resource],
          ...ignoreChangesFor(scope, { isDefaultBucketClass: ["isDefault"] }),
        },
      );
      // If the flag is an output, requests cannot select this class yet.
      const isPlain = args.isDefaultBucketClass === true;
      registerDefaultClass(installation, {
        bucketClass: this,
        protocol: isPlain ? readProtocol(args.protocol) : undefined,
      });
    }
    const fixed = {
      provisioner: guard.remembered["provisioner"],
      protocol: this.protocol,
      ...(hasParameters(args) ? { parameters: this.parameters } : {}),
    };
    guardedResource(scope, guard, {
      name: this.className,
      fields: {
        ...fixed,
        isDefaultBucketClass: isDefault,
        anonymousAccessMode: this.anonymousAccessMode,
        releasePolicy: this.releasePolicy,
        additionalPermittedNamespaces:
          args.additionalPermittedNamespaces === undefined ? undefined : this.additionalPermittedNamespaces,
      },
      immutable: fixed,
      dependsOn: [defaultGuard],
    });
    this.registerOutputs({ className: this.className, provisioner: this.provisioner });
  }

  /** The fields that a request copies. @internal */
  copy(): DeepInput<BucketClassCopy> {
    return {
      name: this.className,
      provisioner: this.provisioner,
      protocol: this.protocol,
      releasePolicy: this.releasePolicy,
      anonymousAccessMode: this.anonymousAccessMode,
      additionalPermittedNamespaces: this.additionalPermittedNamespaces,
      parameters: this.parameters,
      secretParameters: secretFlag(this.parameters),
    };
  }
}
