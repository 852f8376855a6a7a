import * as pulumi from "@pulumi/pulumi";
import type { PolicyActions } from "../../provider/contracts/contract";
import { permissionsProblem } from "../../provider/contracts/cosi-2020-07/permissions";
import type { AccessClassCopy } from "../../provider/models/cosi-2020-07/specs";
import type { ApiProtocol } from "../../provider/models/cosi-proposals/protocols";
import type { DeepInput } from "../../provider/pulumi/resource";
import { secretFlag } from "../../provider/pulumi/secret-input";
import type { Driver } from "../../provider/resources/driver/driver";
import { isRecord } from "../../provider/util/values";
import { validProtocol } from "../cosi-proposals/values";
import { ComponentResource } from "../kubernetes/component-resource";
import { guardedResource, guardName, stableName, type MetadataArgs } from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { unlessEmpty } from "../kubernetes/transformed-metadata";
import { invalidValue, ProblemError, validArgument, validateInput } from "../kubernetes/validation";
import { createScope } from "./installation";
import { hasParameters, parametersOf, type ParametersArgs } from "./parameters";
import { provisionerOf, type ProvisionerArgs } from "./provisioner";

/** Permissions of an account. The driver defines the action names. */
export interface PolicyActionsArgs {
  /**
   * Actions that are allowed.
   *
   * @default not sent: the driver's own default
   */
  allow?: pulumi.Input<pulumi.Input<string>[]>;
  /**
   * Actions that are denied.
   *
   * @default not sent: the driver's own default
   */
  deny?: pulumi.Input<pulumi.Input<string>[]>;
}

/** Arguments of a {@link BucketAccessClass}. */
export interface BucketAccessClassArgs extends ProvisionerArgs, ParametersArgs, MetadataArgs, ClusterArgs {
  /** Protocol of the buckets to access: `s3`, `gcs` or `azureBlob`. */
  protocol: pulumi.Input<string>;
  /**
   * Permissions of each account.
   *
   * @default not sent: the driver's own default
   */
  policyActions?: pulumi.Input<PolicyActionsArgs>;
}

/**
 * A BucketAccessClass of the COSI proposal of 2020-07-08. Specifies the permissions of accounts and the driver that
 * grants them. Edits do not affect existing accesses.
 *
 * @example
 * ```ts
 * const writers = new cosi.cosi20200708.BucketAccessClass("writers", {
 *   driver, protocol: "s3", policyActions: { allow: ["read", "write"] },
 * });
 * ```
 */
export class BucketAccessClass extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:cosi20200708:BucketAccessClass";

  /** Name of the object. */
  readonly className: pulumi.Output<string>;
  /** Name of the driver. */
  readonly provisioner: pulumi.Output<string>;
  readonly protocol: pulumi.Output<ApiProtocol>;
  /** The permissions; `null` if none are set. */
  readonly policyActions: pulumi.Output<PolicyActions | null>;
  /** All parameters, including those set by `provisionerSecret`. */
  readonly parameters: pulumi.Output<Record<string, string>>;
  /** @internal */
  readonly driver: Driver | undefined;

  constructor(name: string, args: BucketAccessClassArgs, opts?: pulumi.ComponentResourceOptions) {
    super(BucketAccessClass.__pulumiType, name, opts);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["parameters", "policyActions"],
    });
    const { kinds } = scope;
    this.driver = args.driver;
    this.provisioner = provisionerOf(scope, args);
    this.protocol = validArgument(scope, args, "protocol", validProtocol);
    this.policyActions = validArgument(scope, args, "policyActions", validActions);
    this.parameters = validateInput(
      scope,
      pulumi.all([parametersOf(scope, args), this.policyActions]),
      ([parameters, policyActions]) => {
        const problem = permissionsProblem({ parameters, policyActions });
        if (problem !== undefined) throw new ProblemError(problem);
        return parameters;
      },
    );

    const guard = guardName(scope, kinds.bucketAccessClass, {
      warnings: this.parameters.apply(() => []),
      remembered: { provisioner: this.provisioner },
    });
    this.className = stableName(guard, args);
    guardedResource(scope, guard, {
      name: this.className,
      fields: {
        provisioner: guard.remembered["provisioner"],
        protocol: this.protocol,
        policyActions:
          args.policyActions === undefined
            ? undefined
            : this.policyActions.apply((actions) => actions ?? undefined),
        parameters: hasParameters(args) ? this.parameters.apply(unlessEmpty) : undefined,
      },
    });
    this.registerOutputs({ className: this.className, provisioner: this.provisioner });
  }

  /** The fields that a request copies. @internal */
  copy(): DeepInput<AccessClassCopy> {
    return {
      name: this.className,
      provisioner: this.provisioner,
      protocol: this.protocol,
      policyActions: this.policyActions,
      parameters: this.parameters,
      secretParameters: secretFlag(this.parameters),
    };
  }
}

/** K07-077: `null` if no action is listed. */
function validActions(argument: string, value: unknown): PolicyActions | null {
  if (value === undefined || value === null) return null;
  if (!isRecord(value)) throw invalidValue(argument, value, "{ allow?, deny? }");
  const actions: { allow?: string[]; deny?: string[] } = {};
  for (const [key, entry] of Object.entries(value)) {
    if (key !== "allow" && key !== "deny") {
      throw new ProblemError(`${argument} has ${JSON.stringify(key)}. Use only "allow" and "deny".`);
    }
    const list: unknown = entry ?? [];
    if (
      !Array.isArray(list) ||
      !list.every((item): item is string => typeof item === "string" && item !== "")
    ) {
      throw invalidValue(`${argument}.${key}`, list, "a list of strings");
    }
    if (list.length > 0) actions[key] = list;
  }
  return Object.keys(actions).length === 0 ? null : actions;
}
