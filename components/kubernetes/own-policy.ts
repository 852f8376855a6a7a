import type * as pulumi from "@pulumi/pulumi";
import type { DeletionPolicy } from "../../provider/resources/bucket/state";
import type { NamedComponent } from "./custom-resource";
import { ProblemError } from "./problem";
import { judge } from "./scope";

/**
 * Validates the policy with which a claim overrides its class.
 *
 * @param input The name of the argument.
 * @param isExisting The bucket existed before the claim, so it is never deleted.
 * @returns `undefined` if the claim has no policy of its own.
 */
export function ownPolicy(
  scope: NamedComponent,
  input: string,
  policy: pulumi.Input<string> | null | undefined,
  isExisting: pulumi.Input<boolean>,
): pulumi.Output<DeletionPolicy> | undefined {
  if (policy === undefined || policy === null) return undefined;
  // A plain value other than "Delete" does not depend on the class, which a preview may not know.
  const existing = typeof policy === "string" && policy !== "Delete" ? false : isExisting;
  return judge<{ policy: string; existing: boolean }, DeletionPolicy>(
    scope,
    { policy, existing },
    (known) => {
      if (known.policy === "Retain" || (known.policy === "Delete" && !known.existing)) return known.policy;
      throw new ProblemError(
        known.policy === "Delete"
          ? `${input} is "Delete", but an existing bucket is never deleted. Remove ${input} or set it to "Retain"`
          : `${input} is ${JSON.stringify(known.policy)}. Use "Retain" or "Delete"`,
      );
    },
  );
}
