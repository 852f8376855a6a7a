import type * as pulumi from "@pulumi/pulumi";
import { select } from "../../provider/util/select";
import { withoutNulls } from "../../provider/util/values";
import { guardedArguments } from "../kubernetes/component-resource";
import { ProblemError, requireExactlyOne, validateNow } from "../kubernetes/validation";
import { AppWorkload } from "./app-workload";
import type { AppBucketArgs } from "./args";
import { bucketClassStorage, storageClassStorage } from "./class-storage";
import { driverStorage } from "./driver-storage";
import { describeBucketSecret } from "./hidden-secrets";
import { createScope, requireArguments, requireSupported, type AppScope } from "./scope";
import type { Storage } from "./storage";
import { workloadSecret } from "./workload-secret";

/** The access class is absent: ignoring a narrower one would leave the key its wider rights. */
const ignorable = ["bucketClassName", "deletionPolicy", "protectData", "settings", "storageClassName"];

/**
 * A bucket, a key for it, and a Secret that a workload reads with `envFrom`.
 *
 * The bucket comes from a `driver`, from the cluster's COSI controller (`bucketClassName`) or from a bucket operator
 * (`storageClassName`). The Secret has the same keys in each case: `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY`,
 * `AWS_REGION`, `AWS_DEFAULT_REGION`, `AWS_ENDPOINT_URL_S3`, `S3_ENDPOINT_URL`, `BUCKET_NAME` and `S3_FORCE_PATH_STYLE`.
 * An http endpoint adds `AWS_ALLOW_HTTP`, and `prefix` adds `BUCKET_PREFIX`. With `serviceAccountName`,
 * `AWS_ROLE_ARN`, `AWS_WEB_IDENTITY_TOKEN_FILE` and `AWS_ENDPOINT_URL_STS` replace the key.
 *
 * @example
 * ```ts
 * const photos = new cosi.AppBucket("photos", { namespace: "shop", driver, bucketName: "shop-photos" });
 * // In the Pod template: envFrom: photos.envFrom, and annotations: photos.podAnnotations
 * ```
 */
export class AppBucket extends AppWorkload {
  /** @internal */
  static readonly __pulumiType = "cosi:index:AppBucket";

  /** @internal It can have a kubeconfig, and only the prefix keeps it out of a stack output that has this component. */
  readonly __scope: AppScope;
  /** @internal */
  readonly storage: Storage;

  constructor(name: string, args: AppBucketArgs, opts?: pulumi.ComponentResourceOptions) {
    super(AppBucket.__pulumiType, name, opts);
    args = guardedArguments(this, args);
    const named = { component: this, logicalName: name };
    requireArguments(named, "AppBucket", args);
    const given = withoutNulls(args);
    const source = validateNow(named, () => {
      rejectDriverWithClass(given);
      const chosen = requireExactlyOne(given, "driver", "bucketClassName", "storageClassName");
      requireSupported(chosen, given);
      return chosen;
    });
    const place = { namespace: given.namespace, cluster: select(given, ["kubeconfig", "context"]) };
    const scope = createScope(named, place, opts, ignorable);
    const declareSecret = workloadSecret(scope, given);
    this.__scope = scope;
    if (given.driver !== undefined) this.storage = driverStorage(scope, given, given.driver);
    else if (source === "bucketClassName") this.storage = bucketClassStorage(scope, given);
    else this.storage = storageClassStorage(scope, given);
    Object.assign(this, declareSecret(this.storage.grant(scope, given), this.storage.bucketName));
    describeBucketSecret(this, name, given, this.storage);
    this.registerOutputs({ bucketName: this.bucketName, secretName: this.secretName });
  }
}

/** A claim takes both, but here a class name selects a controller. Removing `driver` would wait for one in vain. */
function rejectDriverWithClass({ driver, bucketClassName, storageClassName }: AppBucketArgs): void {
  if (driver === undefined || (bucketClassName ?? storageClassName) === undefined) return;
  const [input, controller, claim] =
    bucketClassName === undefined
      ? ["storageClassName", "a bucket operator, such as Rook,", "objectbucket.ObjectBucketClaim"]
      : ["bucketClassName", "COSI's controller", "objectstorage.BucketClaim and BucketAccess"];
  throw new ProblemError(
    `driver and ${input} are both set. An AppBucket's class names need ${controller} in the cluster. With one, remove driver. ` +
      `Without one, remove the class names, or use cosi.${claim} with driver and the class names.`,
  );
}
