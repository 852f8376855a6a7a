import type { CallTarget, InputAdvice } from "../../contracts/contract";
import { foreignDatabaseAdvice } from "../../contracts/extension/database-settings";
import { contractTerms } from "../../contracts/registry";
import { driverNameOf } from "../driver/driver-reference";
import { modelNamed } from "../model-registry";
import type { CheckedInputs } from "./state";
import type { RunContext } from "../../run/context";
import { isAppAccessUrn, isAppBucketUrn, isAppDatabaseUrn } from "../../util/type-token";

const appBucketAdvice: InputAdvice = {
  policyInput: "deletionPolicy",
  existingId: "existingBucketId",
  nameTaken: "choose another bucketName, or adopt the bucket with existingBucketId instead",
};

const appDatabaseAdvice: InputAdvice = {
  policyInput: "deletionPolicy",
  existingId: "existingDeploymentId",
  nameTaken:
    "choose another databaseName, or adopt a database of this driver with existingDeploymentId instead. If the " +
    `driver did not create the database, ${foreignDatabaseAdvice}`,
};

/** The advice for a child of an app component, which has other inputs than the core resources. */
export function appAdvice(parent: unknown): { advice?: InputAdvice } {
  if (isAppDatabaseUrn(parent)) return { advice: appDatabaseAdvice };
  return isAppBucketUrn(parent) || isAppAccessUrn(parent) ? { advice: appBucketAdvice } : {};
}

/** Called before each retry of a driver call, with the reason, in which secrets are masked. */
export type Retrying = (what: string) => void;

/**
 * Names the bucket and the driver of a call, for the call's messages and for the lock that serializes calls on one
 * bucket.
 *
 * @param bucket The bucket's id, or its name while the id is unknown.
 */
export function targetOf(
  ctx: RunContext,
  { name, driver, objects, parent }: CheckedInputs,
  bucket: string,
  retrying?: Retrying,
): CallTarget {
  const claim = objects?.claim ?? null;
  const kind = objects === undefined ? "" : modelNamed(objects.model).requests.bucket;
  const claimSuffix = claim === null ? "" : ` of ${kind} ${claim.namespace}/${claim.name}`;
  return {
    bucket,
    subject: `${contractTerms(driver).object} ${name}${claimSuffix}`,
    driverName: driverNameOf(ctx, driver),
    ...appAdvice(parent),
    ...(objects === undefined ? {} : { advice: modelNamed(objects.model).advice }),
    retrying,
  };
}

/** Options of a driver call. Only a bucket with Kubernetes objects has `secrets` and `retrying`. */
export interface CallOptions {
  /** An earlier run sent the same call, which may have succeeded. @default false */
  readonly earlierAttempt?: boolean;
  readonly secrets?: Secrets | undefined;
  readonly retrying?: Retrying | undefined;
}

/** Store credentials that a class passes to the driver with each call. */
export type Secrets = Readonly<Record<string, string>>;
