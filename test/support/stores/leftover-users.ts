import type { IAM } from "@aws-sdk/client-iam";
import type { StoreAccess } from "../../../tools/local/store-access";
import { iamClient } from "../../../tools/local/stores/clients";

/**
 * On SeaweedFS and moto, deletes the users that each test of a suite leaves behind. SeaweedFS rewrites all users for
 * every change of one, and an inventory asks for the keys of each, so leftovers make the later tests much slower.
 */
export function deleteLeftoverUsers(name: string, store: () => StoreAccess): void {
  if (name !== "seaweedfs" && name !== "moto") return;
  let iam: IAM | undefined;
  let earlier: string[] = [];
  const client = () => (iam ??= iamClient(store()));
  const users = async () => ((await client().listUsers({})).Users ?? []).map(({ UserName = "" }) => UserName);

  beforeEach(async () => {
    earlier = await users();
  });
  afterEach(async () => {
    for (const UserName of await users()) {
      if (earlier.includes(UserName)) continue;
      await deleteUser(client(), UserName);
    }
  });
}

/** IAM deletes only a user without keys and policies. */
async function deleteUser(iam: IAM, UserName: string): Promise<void> {
  for (const { AccessKeyId } of (await iam.listAccessKeys({ UserName })).AccessKeyMetadata ?? [])
    await iam.deleteAccessKey({ UserName, AccessKeyId });
  for (const PolicyName of (await iam.listUserPolicies({ UserName })).PolicyNames ?? [])
    await iam.deleteUserPolicy({ UserName, PolicyName });
  await iam.deleteUser({ UserName });
}
