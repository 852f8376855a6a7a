import * as pulumi from "@pulumi/pulumi";
import { classRestrictionProblem } from "../../provider/contracts/extension/declared";
import type { BucketSettings, Settings } from "../../provider/contracts/extension/settings";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";

/**
 * The `settings` argument for a claim's bucket, validated against the claim's class.
 *
 * @param allowed The class's allow list, if its API model has one.
 */
export function claimSettings(
  scope: NamedComponent,
  settings: pulumi.Input<BucketSettings> | undefined,
  classParameters: () => pulumi.Output<object | undefined>,
  allowed?: readonly string[],
): { settings?: pulumi.Input<BucketSettings> } {
  if (settings === undefined) return {};
  const validate = (input: unknown, parameters: unknown) =>
    validateInput<unknown, Settings>(scope, [input, parameters], (values) => {
      const [known, fixed] = values as [Settings, object | undefined];
      const problem = classRestrictionProblem(known, fixed ?? {}, allowed);
      if (problem !== undefined) throw new ProblemError(problem, "SettingNotAllowed");
      return known;
    });
  // The allow list comes first, because a preview may not know the parameters. Their values do not reach the result.
  return { settings: validate(validate(settings, {}), pulumi.unsecret(classParameters())) };
}
