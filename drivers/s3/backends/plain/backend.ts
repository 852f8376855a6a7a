import { Readable } from "node:stream";
import { ListBucketsCommand } from "@aws-sdk/client-s3";
import { forEveryRight } from "../../../../provider/contracts/extension/key-rights";
import { DriverError } from "../../../common/driver-error";
import { isAtAmazon, partitionOf } from "../../aws-partition";
import { type Backend, type UserStore, SUPPORTED } from "../../core/backend";
import { amazonNotifications } from "../amazon-notifications";
import { amazonPolicy } from "../amazon-policy";
import type { BackendContext } from "../context";
import { aclGrants } from "../holder-searches";
import { listS3Buckets } from "../listed-buckets";
import { PlainBuckets } from "./buckets";
import { hostedStore, isHosted } from "./hosted-stores";
import { sendOnlyContentMd5 } from "./requests";

const NO_USERS = "the s3 backend has no API for users and keys";
const NO_QUOTAS = "the S3 API has no quotas";

/** Any store, with nothing but an S3 key. It manages buckets and their settings, but no accounts. */
export function plainBackend(context: BackendContext): Backend {
  const { s3 } = context.store;
  const { s3Endpoint, region } = context.config;
  const hosted = hostedStore(s3Endpoint);
  const isAmazon = s3Endpoint !== undefined && isAtAmazon(s3Endpoint);
  sendOnlyContentMd5(s3);
  const buckets = new PlainBuckets(context, hosted, {
    versioning: SUPPORTED,
    objectLock: SUPPORTED,
    encryption: SUPPORTED,
    lifecycleRules: SUPPORTED,
    corsRules: SUPPORTED,
    website: SUPPORTED,
    tags: SUPPORTED,
    emptyOnDelete: SUPPORTED,
    policy: SUPPORTED,
    owner: NO_USERS,
    additionalBuckets: NO_USERS,
    ...forEveryRight(() => NO_USERS),
    maxSize: NO_QUOTAS,
    maxObjects: NO_QUOTAS,
    corsOriginLists: "some stores return all origins of a rule in one header, which browsers reject",
    notifications: isAmazon
      ? SUPPORTED
      : "some stores add to a bucket's notifications instead of replacing them",
    ...hosted.unsupported,
  });
  return {
    buckets,
    intents: buckets.intents,
    users: noUsers,
    hasNoUsers: true,
    listing: {
      buckets: () =>
        listS3Buckets(s3, { omitsPageSize: hosted.omitsPageSize, region: isAmazon ? region : undefined }),
      users: () => Readable.from([{ entries: [], incomplete: NO_USERS }]),
    },
    reach: {
      searches: [aclGrants(s3)],
      unlisted: [`keys, and public access that is set outside S3, because ${NO_USERS}`],
      async administrator() {
        const request = new ListBucketsCommand(hosted.omitsPageSize ? {} : { MaxBuckets: 1 });
        return (await s3.send(request)).Owner?.ID ?? "";
      },
    },
    unsupported: buckets.unsupported,
    recordsAreOptional: true,
    isEventuallyConsistent: hosted.isEventuallyConsistent === true,
    mayInheritExpiry: !isHosted(s3Endpoint),
    ...(hosted.lifecycleDialect && { lifecycleDialect: hosted.lifecycleDialect }),
    ...(isAmazon && {
      accessors: { policy: amazonPolicy(partitionOf(region).name), notifications: amazonNotifications },
    }),
    getQuota: () => Promise.resolve({}),
    setQuota: () => Promise.reject(new DriverError("invalid-argument", NO_QUOTAS)),
  };
}

/** A revoke fails too: another backend may have issued the key, and it would stay valid. */
function rejectAccount(): Promise<never> {
  return Promise.reject(
    new DriverError("failed-precondition", `${NO_USERS}, so it cannot issue or revoke one`, {
      advice: "create the key in the store and pass it as existingAccount, " + "or change S3_DRIVER_BACKEND",
    }),
  );
}

const noUsers: UserStore = {
  recordOf: rejectAccount,
  create: rejectAccount,
  setRecord: rejectAccount,
  issueKey: rejectAccount,
  grantedKeys: rejectAccount,
  revokeKeys: rejectAccount,
  setPermissions: rejectAccount,
  inspect: rejectAccount,
  narrow: rejectAccount,
  resetKey: rejectAccount,
  remove: rejectAccount,
  removeUnused: rejectAccount,
  hasKey: rejectAccount,
  removalStep: rejectAccount,
};
