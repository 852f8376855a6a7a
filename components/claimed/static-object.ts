import * as pulumi from "@pulumi/pulumi";
import type { BucketObjects } from "../../provider/lifecycle/model";
import type { ClaimedApi } from "../../provider/models/claimed/claimed-api";
import { isSecretInput } from "../../provider/pulumi/secret-input";
import type { BucketArgs } from "../../provider/resources/bucket/bucket";
import {
  asInput,
  customResource,
  guardedResource,
  guardName,
  modelInputs,
  uidOf,
  type ObjectScope,
} from "../kubernetes/custom-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";
import type { BucketObjectReference } from "./bucket-object";
import { deletionPolicy } from "./class-object";
import type { StaticClass } from "./source";

export interface StaticParts {
  readonly api: ClaimedApi;
  readonly args: {
    readonly parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  };
  readonly bucketClass: StaticClass;
  /** The spec without driver name and parameters. */
  readonly spec: Record<string, pulumi.Input<unknown>>;
  readonly warnings: pulumi.Output<string[]>;
}

/** Declares a static Bucket object and returns the arguments that adopt its bucket. @internal */
export function writeStatic(
  scope: ObjectScope,
  { api, args, bucketClass, spec, warnings }: StaticParts,
): {
  object: pulumi.Resource;
  reference: BucketObjectReference;
  bucketArgs: Required<Pick<BucketArgs, "parameters" | "objects">>;
} {
  const guard = guardName(scope, api.kinds.bucket, {
    name: pulumi.output(scope.objectName),
    warnings,
    copied: {
      key: bucketClass.className,
      value: bucketClass.parameters.apply((parameters) => parameters ?? {}),
      secret: isSecretInput(bucketClass.parameters),
    },
    remembered: { driverName: bucketClass.driverName },
  });
  const parameters =
    args.parameters === undefined ? guard.resource.copied.value : pulumi.output(args.parameters);
  // OS1-010: omit empty parameters.
  const written = parameters.apply((known) => (Object.keys(known).length === 0 ? undefined : known));
  const isDirect = scope.installation.mode === "direct";
  // The controller rewrites these fields when it binds a claim.
  const rewritten = (isDirect ? [] : ["bucketClaim", "protocols"]).map((argument) => ({
    argument,
    subpath: "",
  }));
  const write = isDirect ? customResource : guardedResource;
  const object = write({ ...scope, ignored: [...scope.ignored, ...rewritten] }, guard, {
    fields: { spec: { driverName: guard.remembered["driverName"], ...spec, parameters: written } },
    dependsOn: [bucketClass.resource],
  });
  const reference = { name: guard.name, uid: uidOf(object) };
  const objects = asInput<BucketObjects>({ ...modelInputs(scope), claim: null, bucket: reference });
  return { object, reference, bucketArgs: { parameters, objects } };
}

/** OS1-068, DEP-095: an existing bucket is never deleted. */
export function requireRetain(
  scope: ObjectScope,
  policy: pulumi.Input<string> | undefined,
  idArgument: string,
): pulumi.Output<string> {
  return validateInput<string, string>(scope, policy ?? "Retain", (value) => {
    if (deletionPolicy(value) === "Retain") return value;
    throw new ProblemError(`deletionPolicy is "Delete", but only "Retain" is allowed with ${idArgument}.`);
  });
}
