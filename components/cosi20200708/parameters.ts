import * as pulumi from "@pulumi/pulumi";
import { parametersProblem } from "../../provider/contracts/fields/limits";
import {
  secretNameParameter,
  secretNamespaceParameter,
  secretParametersProblem,
} from "../../provider/models/cosi-2020-07/provisioner-secrets";
import { bothSet, ProblemError, requireValue, validateInput } from "../kubernetes/validation";
import type { Scope } from "./installation";

/** A Secret with the driver's credentials for its store. */
export interface ProvisionerSecret {
  /** Name of the Secret. `${bucket.name}` and `${bucket.namespace}` are expanded for each call. */
  name: pulumi.Input<string>;
  /** Namespace of the Secret. Supports the same placeholders. */
  namespace: pulumi.Input<string>;
}

/** Settings for a driver. */
export interface ParametersArgs {
  /**
   * Parameters for the driver. Keys that start with `cosi.io/` are reserved and are not sent.
   *
   * @default none: the driver's own defaults apply
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * A Secret that is read and sent with each driver call. Sets the parameters `cosi.io/provisioner-secret-name` and
   * `cosi.io/provisioner-secret-namespace`. Pass the `metadata` of a Secret in the program to create it before the
   * first call and delete it after the last.
   *
   * @default none: the driver uses its own credentials
   */
  provisionerSecret?: pulumi.Input<ProvisionerSecret>;
}

/** Merges `parameters` and `provisionerSecret`. */
export function parametersOf(
  scope: Scope,
  { parameters, provisionerSecret }: ParametersArgs,
): pulumi.Output<Record<string, string>> {
  const own = validateInput<Record<string, string> | undefined, Record<string, string>>(
    scope,
    parameters,
    (known = {}) => validParameters("parameters", known),
  );
  if (provisionerSecret === undefined) return own;
  return validateInput(
    scope,
    pulumi.all([own, pulumi.output(provisionerSecret)]),
    ([known, { name, namespace }]) => {
      const both = [secretNameParameter, secretNamespaceParameter].find((key) => key in known);
      if (both !== undefined) throw bothSet("provisionerSecret", `the parameter "${both}"`);
      return validParameters("parameters, with provisionerSecret,", {
        ...known,
        [secretNameParameter]: requireValue("provisionerSecret.name", name),
        [secretNamespaceParameter]: requireValue("provisionerSecret.namespace", namespace),
      });
    },
  );
}

function validParameters(argument: string, parameters: Record<string, string>): Record<string, string> {
  const problem =
    parametersProblem(parameters, { contract: "cosi-2020-07" }) ?? secretParametersProblem(parameters);
  if (problem !== undefined) throw new ProblemError(`${argument} ${problem}`);
  return parameters;
}

export function hasParameters({ parameters, provisionerSecret }: ParametersArgs): boolean {
  return parameters !== undefined || provisionerSecret !== undefined;
}
