// The searches for the holders of a bucket that several stores share.
import { GetBucketAclCommand, type S3Client } from "@aws-sdk/client-s3";
import { pLimit } from "../../../gen/libraries";
import { readPolicy } from "../../../provider/contracts/extension/policy-document";
import {
  type BucketRight,
  onWholeBucket,
  permissionsIn,
} from "../../../provider/contracts/extension/policy-rights";
import { quote } from "../../common/text";
import { permissionsOf } from "../core/accounts";
import type { ListedEntry, Listing } from "../core/listing";
import type { Holder, HolderSearch } from "../core/reach";
import { isUnsupported } from "../core/store-error";
import { type Tags, TAG } from "../core/tags";
import { isRoleName } from "../core/user-names";
import { accessPolicy } from "./access-policy";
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
  return { subject: "the grants of ACLs", permission: "s3:GetBucketAcl", findsAnonymous: true, find };
}

/** A user's policy documents, by name. */
export type Policies = ReadonlyMap<string, unknown>;

/** The rights that a user has through its policies. A denial in one of them also limits the others. */
export function holderWith(id: string, record: Tags | undefined, policies: Policies, bucket: string): Holder {
  const all = [...policies].map(([name, policy]) => {
    const { document, problem } = readPolicy(policy);
    if (problem === "malformed") {
      throw new DriverError(
        "failed-precondition",
        `policy ${quote(name)} of ${quote(id)} is not a valid JSON policy, so its rights are unknown`,
      );
    }
    const withName = JSON.stringify(document ?? {}).replaceAll("${aws:username}", () =>
      JSON.stringify(id).slice(1, -1),
    );
    return { name, statements: readPolicy(withName).statements };
  });
  const granting = all.filter(({ statements }) => permissionsIn(statements, bucket).length > 0);
  return {
    id,
    record,
    source: granting.map(({ name }) => `policy ${quote(name)}`).join(", "),
    permissions: permissionsIn(
      all.flatMap(({ statements }) => statements),
      bucket,
    ),
  };
}

/**
 * Reads each user of a listing. A user that cannot be read does not hide the others, and fails the search at its end.
 * The driver's roles have the rights of their record.
 */
export async function* listedHolders(
  listing: Listing,
  bucket: string,
  holdersOf: (user: string) => Promise<Holder[]>,
): AsyncIterable<Holder> {
  const reads = pLimit(CONCURRENT_USERS);
  const read = async (entry: ListedEntry) =>
    isRoleName(entry.name) ? roleHolders(entry, bucket) : reads(() => holdersOf(entry.name));
  const failures: unknown[] = [];
  for await (const { entries, incomplete } of listing.users()) {
    if (incomplete !== undefined) failures.push(new DriverError("failed-precondition", incomplete));
    for (const result of await Promise.allSettled(entries.map(read))) {
      if (result.status === "fulfilled") yield* result.value;
      else failures.push(result.reason);
    }
  }
  if (failures.length > 0) throw failures[0] as Error;
}

function roleHolders({ name, record }: ListedEntry, bucket: string): Holder[] {
  if (record?.[TAG.bucket] !== bucket) return [];
  const policy = accessPolicy(permissionsOf(bucket, record, []), "aws");
  return [
    {
      id: name,
      record,
      source: "its role",
      permissions: permissionsIn(readPolicy(policy).statements, bucket),
    },
  ];
}

export const UNLISTED_ROLES =
  "roles that the driver did not create, and roles that have this as an additional bucket";
