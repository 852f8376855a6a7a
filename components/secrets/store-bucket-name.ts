import * as pulumi from "@pulumi/pulumi";
import type { Credentials } from "../../provider/contracts/credentials/credentials";
import type { DeepInput } from "../../provider/pulumi/resource";
import { isAbsent, withValueOf } from "../../provider/pulumi/sdk-workarounds";
import {
  storeBucketName,
  storeBucketNameProblem,
  type NamedBucket,
} from "../../provider/resources/bucket-access/planning/store-bucket-name";
import type { ControlledBucketClaim } from "../../provider/resources/controller/resources";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";
import { derive } from "../../provider/pulumi/derive";

export interface StoreBucketNameArgs {
  /**
   * The bucket's name at the store, for the Secret. Needed only if it cannot be derived, such as for an adopted bucket
   * whose ID is `<region>/<name>`. It does not rename the bucket.
   *
   * @default the name that the driver reports or confirms, else the bucket's ID
   */
  storeBucketName?: pulumi.Input<string>;
}

/** The validated argument. */
export function givenBucketName(
  scope: NamedComponent,
  { storeBucketName: given }: StoreBucketNameArgs,
): pulumi.Output<string> | undefined {
  if (given === undefined) return undefined;
  return validateInput<string, string>(scope, given, (name) => {
    const problem = storeBucketNameProblem(name);
    if (problem !== undefined) throw new ProblemError(`storeBucketName ${problem}`);
    return name;
  });
}

/** See {@link storeBucketName}. The result is not secret merely because the credentials are. */
export function bucketNameOf(
  bucket: DeepInput<NamedBucket>,
  credentials?: pulumi.Output<Credentials>,
): pulumi.Output<string> {
  return derive([bucket, credentials && pulumi.unsecret(credentials)], ([known, granted]) =>
    storeBucketName(known, granted),
  );
}

/** The name that a claim has recorded. The state of release 0.3.0 has only the ID. @internal */
export function claimedBucketName(claim: ControlledBucketClaim): pulumi.Output<string> {
  const { bucketId, bucketName: requestedName } = claim;
  return recordedBucketName(claim, bucketNameOf({ bucketId, requestedName }));
}

/** The name that a claim or an access has recorded, if any. An access of v1alpha2 has the driver's own report. @internal */
export function recordedBucketName(
  { storeBucketName: recorded }: Pick<ControlledBucketClaim, "storeBucketName">,
  otherwise: pulumi.Output<string>,
): pulumi.Output<string> {
  const ifRecorded = withValueOf(recorded, undefined, isAbsent(recorded)) as pulumi.Output<
    string | undefined
  >;
  return derive([ifRecorded, otherwise], ([name, fallback]) => name ?? fallback);
}
