// The searches for the holders of a bucket that several stores share.
import { GetBucketAclCommand, type S3Client } from "@aws-sdk/client-s3";
import { pLimit } from "../../../gen/libraries";
import { readPolicy } from "../../../provider/contracts/extension/policy-document";
import {
  type BucketRight,
  onWholeBucket,
  permissionsIn,
} from "../../../provider/contracts/extension/policy-rights";
import { permissionsOf } from "../core/accounts";
import type { ListedEntry, Listing } from "../core/listing";
import type { Holder, HolderSearch, SearchScope } from "../core/reach";
import { isUnsupported } from "../core/store-error";
import { TAG } from "../core/tags";
import { isRoleName } from "../core/user-names";
import { accessPolicy } from "./access-policy";
import { type Candidate, HolderIndex } from "./holder-index";
import { DriverError } from "../../common/driver-error";

/** Source: Amazon S3, "Mapping of ACL permissions and access policy permissions". */
const RIGHTS_OF_ACL: Readonly<Record<string, readonly BucketRight[]>> = {
  READ: ["list"],
  WRITE: ["write", "delete"],
  WRITE_ACP: ["configure"],
  FULL_CONTROL: ["list", "write", "delete", "configure"],
};

/** AWS throttles IAM requests. */
const CONCURRENT_USERS = 4;

/** The grants of a bucket's ACL. The owner's own is left out, because most stores invent it. */
export function aclGrants(s3: S3Client): HolderSearch {
  async function* find(Bucket: string): AsyncIterable<Holder> {
    const acl = await s3.send(new GetBucketAclCommand({ Bucket })).catch((error: unknown) => {
      if (!isUnsupported(error)) throw error;
    });
    for (const { Grantee, Permission = "" } of acl?.Grants ?? []) {
      const id = Grantee?.URI ?? Grantee?.ID ?? Grantee?.EmailAddress;
      if (id === undefined || id === acl?.Owner?.ID) continue;
      const permissions = onWholeBucket(RIGHTS_OF_ACL[Permission] ?? []);
      yield { ...(!id.endsWith("/global/AllUsers") && { id }), source: "the bucket's ACL", permissions };
    }
  }
  return {
    subject: "the grants of ACLs",
    permission: "s3:GetBucketAcl",
    findsAnonymous: true,
    findsNoAccounts: true,
    find,
  };
}

/** Reads each wanted user of a listing, once for all buckets. The driver's roles have the rights of their record. */
export function indexOfListed(
  listing: Listing,
  { shared, isWanted }: SearchScope,
  readUser: (user: string) => Promise<Candidate | undefined>,
): Promise<HolderIndex> {
  return shared("holders", async () => {
    const index = new HolderIndex();
    const reads = pLimit(CONCURRENT_USERS);
    const read = async (entry: ListedEntry) =>
      isRoleName(entry.name) ? roleOf(entry) : reads(() => readUser(entry.name));
    for await (const { entries, incomplete } of listing.users()) {
      if (incomplete !== undefined) index.fail(new DriverError("failed-precondition", incomplete));
      index.add(await Promise.allSettled(entries.filter(({ name }) => isWanted(name)).map(read)));
    }
    return index;
  });
}

function roleOf({ name, record }: ListedEntry): Candidate | undefined {
  const bucket = record?.[TAG.bucket];
  if (record === undefined || bucket === undefined) return undefined;
  const policy = accessPolicy(permissionsOf(bucket, record, []), "aws");
  const permissions = permissionsIn(readPolicy(policy).statements, bucket);
  return { buckets: [bucket], on: () => ({ id: name, record, source: "its role", permissions }) };
}

export const UNLISTED_ROLES =
  "roles that the driver did not create, and roles that have this as an additional bucket";
