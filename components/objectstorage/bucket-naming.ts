import * as pulumi from "@pulumi/pulumi";
import {
  bucketNamePrefixProblem,
  bucketNameProblem,
} from "../../provider/models/objectstorage-v1alpha1/bucket-name";
import type { ClaimBindingArgs } from "../../provider/models/objectstorage-v1alpha1/claim-binding";
import { bucketKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import { guardName, type ObjectScope } from "../kubernetes/custom-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";
import type { BucketClaimArgs } from "./bucket-claim";

const namingArguments = ["bucketName", "bucketNamePrefix", "bucketNameFormat"] as const;

type NamingArgs = Pick<BucketClaimArgs, (typeof namingArguments)[number]>;

export function rejectSeveralNames(args: NamingArgs): void {
  const given = namingArguments.filter((name) => (args[name] ?? null) !== null);
  if (given.length > 1)
    throw new ProblemError(`${given.join(" and ")} cannot be combined. Keep one of them.`);
}

/**
 * The naming inputs of a claim's binding. A chosen name gets a guard, so that a name that is taken fails the update
 * before the claim's current bucket is replaced.
 */
export function bucketNaming(
  scope: ObjectScope,
  args: NamingArgs,
): Pick<ClaimBindingArgs, "requestedBucketName" | "bucketNamePrefix"> & { guard?: pulumi.Resource } {
  const validated = (argument: keyof NamingArgs, problemOf: (text: string) => string | undefined) =>
    validateInput<unknown, string>(scope, args[argument], (text) => {
      const problem = typeof text === "string" ? problemOf(text) : "must be a string";
      if (problem !== undefined) throw new ProblemError(`${argument} ${problem}.`);
      return String(text);
    });
  if ((args.bucketNamePrefix ?? null) !== null)
    return { bucketNamePrefix: validated("bucketNamePrefix", bucketNamePrefixProblem) };
  if ((args.bucketName ?? null) === null) return {};
  const objectName = validated("bucketName", bucketNameProblem);
  const warnings = pulumi
    .output(pulumi.isSecret(objectName))
    .apply((isSecret) =>
      isSecret ? ["bucketName is secret, but it is stored and shown as a resource ID."] : [],
    );
  // The slash keeps the name apart from those of other claims.
  const logicalName = `${scope.logicalName}/bucket`;
  const guard = guardName({ ...scope, logicalName, objectName, hasDefaultName: false }, bucketKind, {
    warnings,
  });
  return { guard: guard.resource, requestedBucketName: objectName };
}
