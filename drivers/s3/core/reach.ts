// Finds out who can reach a bucket. Sends only read requests.
import type {
  BucketHolder,
  GetBucketReachResponse,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { readPolicy } from "../../../provider/contracts/extension/policy-document";
import type { BucketPermission } from "../../../provider/contracts/extension/policy-rights";
import type { Unchecked } from "../../common/account-service";
import { DriverError } from "../../common/driver-error";
import type { Backend } from "./backend";
import { whyUnchecked } from "./extras";
import { canBeBucket } from "./names";
import { emptiesOnDelete } from "./parameters";
import { tryAnonymously } from "./right-probes";
import { getPolicy } from "./settings/accessors";
import { type SharedRead, unshared } from "./shared-read";
import type { Store } from "./store";
import { type Tags, TAG } from "./tags";
import { quotasOf, type ReportedUsage } from "./usage";
import { accountUserName, isRoleName } from "./user-names";

/** The ways in which a store gives access to a bucket, besides the bucket policy. */
export interface ReachSources {
  readonly searches: readonly HolderSearch[];
  /** Who can have access although no search finds them. Each completes "Not listed:". */
  readonly unlisted: readonly string[];
  /** What the searches cannot determine about this store, and assume to be allowed. Each completes "Not listed:". */
  readonly assumptions?: () => Promise<readonly string[]>;
  /** Whether the denials of a bucket policy apply to keys. Absent if that is unknown. */
  readonly policyRestrictsKeys?: boolean | undefined;
  /** A pattern of the ARNs that name a user in a bucket policy. */
  readonly principalOf?: (user: string) => Promise<string>;
  /** The user ID of the driver's key. Only for a store that may be Ceph, where the ID starts with the user's tenant. */
  readonly administrator?: () => Promise<string>;
  /** The S3 API serves only keys, and the driver has none of its own. */
  readonly servesOnlyKeys?: true;
  /** Only for a store that reports a bucket's use and its quota in one request. */
  readonly usageOf?: (bucket: string, shared?: SharedRead) => Promise<ReportedUsage>;
  /** Only for a store that reports the sizes of all buckets at once. It omits those that it has not measured yet. */
  readonly sizes?: () => Promise<ReadonlyMap<string, number>>;
}

export interface HolderSearch {
  /** For the message of a failure, such as `users`. */
  readonly subject: string;
  /** The permission that the administrator needs for it. */
  readonly permission: string;
  /** It can find anonymous access, so it runs even if the caller has not asked for accounts. */
  readonly findsAnonymous?: true;
  /** It finds none of the accounts that a driver has created. */
  readonly findsNoAccounts?: true;
  /** What it yields before it fails is still reported. */
  readonly find: (bucket: string, scope: SearchScope) => AsyncIterable<Holder>;
}

/** The same for all buckets that a caller asks about. */
export interface SearchScope {
  readonly shared: SharedRead;
  /** A search may skip the other users and roles. */
  readonly isWanted: (name: string) => boolean;
}

export interface Holder {
  /** The name of a user or role, or the ID of a key. Absent for anonymous access. */
  readonly id?: string;
  readonly record?: Tags | undefined;
  readonly source: string;
  readonly permissions: BucketPermission[];
}

/** The caller has checked that the bucket exists. For one that does not, the searches report their failures. */
export async function findReach(
  backend: Backend,
  store: Store,
  bucket: string,
  { withAccounts }: { readonly withAccounts: boolean },
): Promise<GetBucketReachResponse> {
  const { buckets, reach, unsupported } = backend;
  if (!canBeBucket(bucket)) throw new DriverError("not-found", "the store has no such bucket");
  const record = (withAccounts ? await buckets.recordOf(bucket) : undefined) ?? {};
  const anonymousUnchecked: Unchecked[] = [];
  const accountsUnchecked = reach.unlisted.map((reason) => ({ reason, isPermanent: true }));
  let policy: string | undefined;
  try {
    policy = unsupported.policy === undefined ? await getPolicy(store.s3, bucket) : "";
  } catch (error) {
    anonymousUnchecked.push(
      whyUnchecked({ subject: "bucket policies", permission: "s3:GetBucketPolicy" }, error),
    );
  }
  if (readPolicy(policy).problem !== undefined) {
    const reason =
      "the bucket policy is invalid or ambiguous, so the store may allow more than it appears to";
    anonymousUnchecked.push({ reason, isPermanent: true });
  }
  const holders: BucketHolder[] = [];
  for (const search of reach.searches.filter(({ findsAnonymous }) => findsAnonymous ?? withAccounts)) {
    try {
      for await (const holder of search.find(bucket, { shared: unshared, isWanted: () => true })) {
        if (holder.permissions.length > 0) holders.push(toWire(holder));
      }
    } catch (error) {
      (search.findsAnonymous ? anonymousUnchecked : accountsUnchecked).push(whyUnchecked(search, error));
    }
  }
  // A failure of the same requests has already been reported for each holder that they concern.
  const assumed = withAccounts ? await reach.assumptions?.().catch(() => []) : [];
  for (const reason of assumed ?? []) accountsUnchecked.push({ reason, isPermanent: true });
  const isDeletable = TAG.owner in record && !["Retain", "Released"].includes(record[TAG.policy] ?? "");
  const isDeletedWithObjects = isDeletable && emptiesOnDelete(record);
  return {
    policy,
    holders,
    anonymousUnchecked,
    accountsUnchecked,
    isDeletedWithObjects,
    policyRestrictsKeys: reach.policyRestrictsKeys,
    anonymous: reach.servesOnlyKeys ? undefined : await tryAnonymously(store, bucket, reach.administrator),
    quotas: await quotasOf(backend, bucket),
  };
}

function toWire({ id, record = {}, source, permissions }: Holder): BucketHolder {
  const {
    [TAG.driver]: driver,
    [TAG.account]: account,
    [TAG.owner]: owner = "",
    [TAG.origin]: origin = "",
  } = record;
  const foreign = { kind: "foreign", id: id ?? "", source, permissions, owner: "", origin: "" };
  if (id === undefined) return { ...foreign, kind: "anonymous" };
  if (driver === undefined || account === undefined) return foreign;
  // A store may know the user by another form of its name than the grant has returned.
  return {
    ...foreign,
    kind: "account",
    id: isRoleName(id) ? id : accountUserName(driver, account),
    owner,
    origin,
  };
}
