import * as pulumi from "@pulumi/pulumi";
import type { AccessMode } from "../../provider/contracts/contract";
import { caseOf, type BucketCase, type BucketClassCopy } from "../../provider/models/cosi-2020-02/specs";
import type { ReleasePolicy } from "../../provider/models/cosi-proposals/protocols";
import type { DeepInput } from "../../provider/pulumi/resource";
import { secretFlag } from "../../provider/pulumi/secret-input";
import type { Driver } from "../../provider/resources/driver/driver";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { Suggested } from "../../provider/util/suggested";
import { resolveProvisioner } from "../cosi-proposals/driver-name";
import { policyWarnings, retainOnly, validReleasePolicy } from "../cosi-proposals/values";
import { ComponentResource } from "../kubernetes/component-resource";
import { guardedResource, guardName, stableName, type MetadataArgs } from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { ProblemError, validArgument, validateInput, validateNow } from "../kubernetes/validation";
import { createScope, sourceNamespaceOf } from "./installation";
import {
  driverRules,
  hasSecretRef,
  plainIdentifier,
  validAccessMode,
  validIdentifier,
  validProtocolList,
  validSecretRef,
  validStringMap,
  type IdentifiedClass,
  type NamedSecret,
  type ProvisionerArgs,
  type SecretReferenceArgs,
} from "./values";

/**
 * Arguments of a {@link BucketClass}. Without `bucketIdentifier`, the class creates new buckets (greenfield). With
 * it, the driver grants access to an existing bucket (brownfield). With `secretRef` as well, no driver is called
 * (static).
 */
export interface BucketClassArgs extends ProvisionerArgs, MetadataArgs, ClusterArgs {
  /** Protocols that the store supports, such as `s3`, `gcs` and `azureBlob`. Case-insensitive. */
  supportedProtocols: pulumi.Input<pulumi.Input<string>[]>;
  /**
   * Permissions of the credentials: `ro` (read), `wo` (write) or `rw` (both).
   *
   * @default "rw"
   */
  accessMode?: pulumi.Input<Suggested<AccessMode>>;
  /**
   * Whether deleting a Bucket retains the bucket and its data (`Retain`) or deletes them (`Delete`). Existing
   * buckets are always retained.
   *
   * @default "Retain"
   */
  releasePolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
  /**
   * Identifies an existing bucket by `bucketName` (`containerName` for `azureBlob`). Optional fields are `region`,
   * `endpoint`, `accessKeyId`, `userName` and `signatureVersion` for s3, `projectId` and `serviceAccount` for gcs,
   * and `storageAccountName` for azureBlob. Other keys are sent to the driver as parameters. The values can be
   * outputs, but the object itself cannot. An empty object counts as not set.
   *
   * @default none: new buckets are created
   */
  bucketIdentifier?: Record<string, pulumi.Input<string>>;
  /**
   * A Secret with static credentials, copied unchanged for each Bucket. Accepts the `metadata` of a Secret in the
   * program. Requires `bucketIdentifier`.
   *
   * @default none: a driver issues credentials
   */
  secretRef?: SecretReferenceArgs;
  /**
   * Parameters for the driver, sent unchanged.
   *
   * @default none: the driver's own defaults apply
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Namespace of the source Secrets, which hold the credentials that the driver issues. It must exist.
   *
   * @default the option of `install`, else "cosi-system"
   */
  sourceSecretNamespace?: pulumi.Input<string>;
}

/**
 * A BucketClass of the COSI proposal of 2020-02-27. Each Bucket copies its class at creation, so later edits do not
 * affect it. Changing the provisioner, identifier or parameters replaces the class object.
 *
 * @example New buckets
 * ```ts
 * const gold = new cosi.cosi20200227.BucketClass("gold", { driver, supportedProtocols: ["s3"], releasePolicy: "Delete" });
 * ```
 * @example An existing bucket, to which the driver grants access
 * ```ts
 * const archive = new cosi.cosi20200227.BucketClass("archive", {
 *   driver, supportedProtocols: ["s3"], bucketIdentifier: { bucketName: "archive-2019", region: "eu-1" },
 * });
 * ```
 * @example An existing bucket with an admin's credentials
 * ```ts
 * const shared = new cosi.cosi20200227.BucketClass("shared", {
 *   supportedProtocols: ["s3"], bucketIdentifier: { bucketName: "shared" }, secretRef: keys.metadata,
 * });
 * ```
 */
export class BucketClass extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:cosi20200227:BucketClass";

  /** Name of the object. */
  readonly className: pulumi.Output<string>;
  /** Name of the driver; `null` for a static class without one. */
  readonly provisioner: pulumi.Output<string | null>;
  /** Whether the class is greenfield, brownfield or static. */
  readonly bucketCase: BucketCase;
  readonly supportedProtocols: pulumi.Output<string[]>;
  readonly accessMode: pulumi.Output<AccessMode>;
  readonly releasePolicy: pulumi.Output<ReleasePolicy>;
  /** Empty for a class without parameters. */
  readonly parameters: pulumi.Output<Record<string, string>>;
  /** Namespace of the source Secrets. */
  readonly sourceSecretNamespace: pulumi.Output<string>;
  /** @internal */
  readonly driver: Driver | undefined;
  readonly #bucketIdentifier: pulumi.Output<Record<string, string>> | null;
  readonly #secretRef: NamedSecret | null;

  constructor(name: string, args: BucketClassArgs, opts?: pulumi.ComponentResourceOptions) {
    super(BucketClass.__pulumiType, name, opts);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["accessMode", "releasePolicy", "secretRef", "supportedProtocols"],
    });
    const { kinds } = scope;
    const { bucketCase, identifier, secretRef } = validateNow(scope, () => classify(args));
    this.bucketCase = bucketCase;
    this.driver = args.driver;
    const provisioner = hasProvisioner(args)
      ? resolveProvisioner(scope, args, driverRules, missingProvisioner)
      : undefined;
    this.provisioner = provisioner ?? pulumi.output(null);
    this.supportedProtocols = validArgument(scope, args, "supportedProtocols", validProtocolList);
    this.accessMode = validArgument(scope, args, "accessMode", validAccessMode);
    this.releasePolicy = validArgument(
      scope,
      args,
      "releasePolicy",
      bucketCase === "greenfield" ? validReleasePolicy : retainOnly,
    );
    this.parameters = validArgument(scope, args, "parameters", validStringMap);
    this.sourceSecretNamespace = sourceNamespaceOf(scope, args.sourceSecretNamespace);
    const { supportedProtocols, parameters } = this;
    this.#bucketIdentifier =
      identifier === undefined
        ? null
        : validateInput<IdentifiedClass, Record<string, string>>(
            scope,
            { value: identifier, bucketCase, supportedProtocols, parameters },
            validIdentifier,
          );
    this.#secretRef = secretRef === undefined ? null : validSecretRef(scope, secretRef);

    const guard = guardName(scope, kinds.bucketClass, {
      warnings: policyWarnings(this.releasePolicy, "Bucket"),
      remembered: provisioner === undefined ? {} : { provisioner },
    });
    this.className = stableName(guard, args);
    const fixed = {
      ...(provisioner === undefined ? {} : { provisioner: guard.remembered["provisioner"] }),
      ...(this.#bucketIdentifier === null ? {} : { bucketIdentifier: this.#bucketIdentifier }),
      ...(args.parameters === undefined ? {} : { parameters: this.parameters }),
    };
    guardedResource(scope, guard, {
      name: this.className,
      fields: {
        ...fixed,
        supportedProtocols: this.supportedProtocols,
        accessMode: this.accessMode,
        releasePolicy: this.releasePolicy,
        secretRef: this.#secretRef ?? undefined,
      },
      immutable: fixed,
      exclusiveFields: true,
    });
    this.registerOutputs({ className: this.className, provisioner: this.provisioner });
  }

  /** The fields that a Bucket copies. @internal */
  copy(): DeepInput<BucketClassCopy> {
    return {
      name: this.className,
      provisioner: this.provisioner,
      supportedProtocols: this.supportedProtocols,
      accessMode: this.accessMode,
      releasePolicy: this.releasePolicy,
      bucketIdentifier: this.#bucketIdentifier,
      secretRef: this.#secretRef,
      parameters: this.parameters,
      // Both are sent to the driver as parameters.
      secretParameters: secretFlag([this.parameters, this.#bucketIdentifier]),
    };
  }
}

interface Classification {
  readonly bucketCase: BucketCase;
  readonly identifier: Record<string, unknown> | undefined;
  readonly secretRef: SecretReferenceArgs | undefined;
}

/**
 * K02-050, K02-055, K02-057, K02-060 to K02-063: `bucketIdentifier` and `secretRef` decide whether a class is for new,
 * existing or static buckets.
 */
function classify(args: BucketClassArgs): Classification {
  const identifier = plainIdentifier(args.bucketIdentifier);
  const secretRef = hasSecretRef(args.secretRef) ? args.secretRef : undefined;
  const bucketCase = caseOf(identifier !== undefined, secretRef !== undefined);
  if (bucketCase === undefined) {
    throw new ProblemError(
      "secretRef is set without bucketIdentifier. Name the bucket in bucketIdentifier, or remove secretRef.",
    );
  }
  if (bucketCase !== "static" && !hasProvisioner(args)) throw new ProblemError(missingProvisioner);
  return { bucketCase, identifier, secretRef };
}

const missingProvisioner =
  "provisioner is missing. Set driver or provisioner. For a static bucket, set secretRef and bucketIdentifier.";

function hasProvisioner({ driver, provisioner }: ProvisionerArgs): boolean {
  return driver !== undefined || (provisioner ?? undefined) !== undefined;
}
