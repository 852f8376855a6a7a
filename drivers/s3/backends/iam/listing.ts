import { type IAMClient, paginateListRoles, paginateListUsers } from "@aws-sdk/client-iam";
import type { ListedPage, Listing } from "../../core/listing";
import type { Store } from "../../core/store";
import { isUnsupported, kindOf, reasonOf } from "../../core/store-error";
import { isRoleName } from "../../core/user-names";
import { listS3Buckets } from "../listed-buckets";
import { decodeRecord } from "../record-text";

/** Lists buckets through S3, and users and the driver's roles through IAM. */
export function iamListing({ s3, iam }: Store, grantsRoles: boolean, region: string | undefined): Listing {
  return {
    buckets: () => listS3Buckets(s3, { region }),
    async *users() {
      try {
        for await (const { Users = [] } of paginateListUsers({ client: iam, pageSize: 1000 }, {})) {
          const entries = Users.flatMap(({ UserName: name, CreateDate: createdAt }) =>
            name === undefined ? [] : { name, createdAt },
          );
          yield { entries };
        }
      } catch (error) {
        // An account that forbids IAM users can still have roles.
        if (kindOf(error) !== "permission-denied") throw error;
        yield { entries: [], incomplete: reasonOf(error) };
      }
      yield* listRoles(iam, grantsRoles);
    },
  };
}

/** Lists the roles that the driver has named. */
export async function* listRoles(iam: IAMClient, grantsRoles: boolean): AsyncIterable<ListedPage> {
  try {
    for await (const { Roles = [] } of paginateListRoles({ client: iam, pageSize: 1000 }, {})) {
      const entries = Roles.flatMap(({ RoleName: name = "", Description = "" }) =>
        isRoleName(name) ? { name, record: decodeRecord(Description) } : [],
      );
      yield { entries };
    }
  } catch (error) {
    // A driver that grants no roles needs neither the API nor the permission.
    if (!grantsRoles || isUnsupported(error)) return;
    // Ceph reports an empty list as missing.
    if (kindOf(error) === "not-found") return;
    if (kindOf(error) !== "permission-denied") throw error;
    yield { entries: [], incomplete: reasonOf(error) };
  }
}
