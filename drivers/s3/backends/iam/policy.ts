import { isDeepStrictEqual } from "node:util";
import {
  parseRights,
  rightsParameters,
  type RightsParameter,
} from "../../../../provider/contracts/extension/key-rights";
import { warnCaller } from "../../../common/calls/call-warnings";
import { isAmazonIam, policyPartition, type StoreLocation } from "../../aws-partition";
import type { Permission } from "../../core/backend";
import { invalidSetting } from "../../core/settings/setting-refusal";
import { rejectionReason } from "../../core/store-error";
import {
  type PolicyOptions,
  type Statement,
  ATTRIBUTE_ACTIONS,
  accessPolicy,
  bucketArn,
} from "../access-policy";

/** What SeaweedFS cannot enforce while it maps actions to coarse permissions. */
export const COARSE_LIMITS = {
  prefix: "this SeaweedFS version lets a key copy objects from outside its prefix",
  allowDelete: "this SeaweedFS version lets every key that can write delete",
  deletePrefixes: "this SeaweedFS version lets every key that can write delete",
  allowBucketListing: "this SeaweedFS version cannot allow listing without reading",
} satisfies Record<Exclude<RightsParameter, "allowRetention">, string>;

/** SeaweedFS 4.18 maps actions to a few coarse permissions and rejects the actions that it cannot map. */
const COARSE_POLICY: PolicyOptions = {
  // Reading and writing cover all of these. Those for tags would also allow writing tags.
  omit: [
    ...ATTRIBUTE_ACTIONS,
    "s3:ListBucketMultipartUploads",
    "s3:ListMultipartUploadParts",
    "s3:GetObjectTagging",
    "s3:GetObjectVersionTagging",
    // It is mapped to writing.
    "s3:PutObjectRetention",
  ],
  // Write permission on the bucket itself allows DeleteObjects, but also a bucket policy with which `wo` could read.
  objectsOnly: (mode) => (mode === "wo" ? /^s3:/ : /Tagging|Acl/),
};

/** The limit of a user's inline policies on AWS. */
const INLINE_POLICY_LIMIT = 2048;

/**
 * Writes the access policy of a user in the most exact form that the store accepts.
 *
 * @throws DriverError `invalid-argument` if that form cannot express the permissions.
 */
export async function putUserPolicy(
  store: StoreLocation,
  permissions: readonly Permission[],
  add: readonly Statement[],
  put: (document: string) => Promise<void>,
): Promise<void> {
  if (isAmazonIam(store.iamEndpoint)) return put(iamPolicy(store, permissions, INLINE_POLICY_LIMIT));
  const putAs = (options: PolicyOptions) => put(accessPolicy(permissions, "aws", { ...options, add }));
  const isCoarse = (error: unknown) => rejectionReason(error)?.includes("not a valid action") === true;
  try {
    await putAs({});
  } catch (first) {
    if (rejectionReason(first) === undefined) throw first;
    if (isCoarse(first)) requireCoarse(permissions);
    await putAs({ omit: ATTRIBUTE_ACTIONS }).catch((error: unknown) => {
      if (!isCoarse(error)) throw error;
      return putAs(COARSE_POLICY);
    });
  }
}

/** What {@link putUserPolicy} writes, and the KMS rights, which it writes only if they fit. */
export function userPolicy(store: StoreLocation, permissions: readonly Permission[]): [string, Statement[]] {
  if (!isAmazonIam(store.iamEndpoint)) return [accessPolicy(permissions, "aws"), []];
  const partition = policyPartition(store);
  return [
    accessPolicy(permissions, partition, { readsByWildcard: true }),
    [kmsStatement(permissions, partition)],
  ];
}

function requireCoarse(permissions: readonly Permission[]): void {
  const reject = (key: string, reason: string) =>
    invalidSetting(key, `${reason}; upgrade it, or remove the parameter`);
  const unset = parseRights(() => undefined);
  for (const permission of permissions) {
    for (const name of rightsParameters) {
      if (name !== "allowRetention" && !isDeepStrictEqual(permission[name], unset[name]))
        throw reject(name, COARSE_LIMITS[name]);
    }
    if (permission.allowRetention && permission.mode === "ro")
      throw reject("allowRetention", "this SeaweedFS version lets only a key that can write set retention");
  }
}

/**
 * The access policy for a store that knows all actions. On AWS, it includes the KMS rights if they fit.
 *
 * @param limit - the number of characters that AWS allows.
 */
export function iamPolicy(store: StoreLocation, permissions: readonly Permission[], limit: number): string {
  const partition = policyPartition(store);
  if (!isAmazonIam(store.iamEndpoint)) return accessPolicy(permissions, partition);
  const policy = (...add: Statement[]) =>
    accessPolicy(permissions, partition, { readsByWildcard: true, add });
  const complete = policy(kmsStatement(permissions, partition));
  if (complete.length <= limit) return complete;
  warnCaller(
    `the KMS rights for ${permissions.length} buckets do not fit into AWS's policy of ${limit} characters, so the ` +
      "account cannot use objects that are encrypted with a customer managed key; give it fewer buckets",
  );
  return policy();
}

/**
 * Lets S3 use a KMS key for the account, and only for objects of its buckets. No key is named, because a bucket's
 * encryption can change after the grant, and older objects keep their key. Writers need `kms:Decrypt` for multipart
 * uploads. Source: Amazon S3 User Guide, "Using server-side encryption with AWS KMS keys".
 */
function kmsStatement(permissions: readonly Permission[], partition: string): Statement {
  const writes = permissions.some(({ mode }) => mode !== "ro");
  // With an S3 Bucket Key, the encryption context is the bucket instead of the object.
  const contexts = permissions.flatMap(({ bucket, prefix }) => [
    bucketArn(bucket, partition),
    `${bucketArn(bucket, partition)}/${prefix}*`,
  ]);
  return {
    Effect: "Allow",
    Action: ["kms:Decrypt", ...(writes ? ["kms:GenerateDataKey"] : [])],
    Resource: "*",
    Condition: {
      StringLike: { "kms:ViaService": "s3.*.amazonaws.com", "kms:EncryptionContext:aws:s3:arn": contexts },
    },
  };
}
