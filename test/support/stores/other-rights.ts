// The ways in which an administrator can let an account read its bucket without the driver's policy.
import type { StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { adminClient, iamClient } from "../../../tools/local/stores/clients";
import type { Grant } from "./store-driver";

/** Gives the right, and returns the step that takes it away. */
type Way = (account: Pick<Grant, "accountId" | "bucket">) => Promise<() => Promise<unknown>>;

function readPolicy(bucket: string): string {
  const Resource = [`arn:aws:s3:::${bucket}`, `arn:aws:s3:::${bucket}/*`];
  const Statement = [{ Effect: "Allow", Action: ["s3:GetObject", "s3:ListBucket"], Resource }];
  return JSON.stringify({ Version: "2012-10-17", Statement });
}

/** The ways that a store with policies has, each with a name. */
export function otherWaysToRead(store: LocalStore, name: StoreName | "aws"): [string, Way][] {
  if (store.backend === "minio") return [["group", minioGroup(store)]];
  const iam = iamClient(store);
  const inline: Way = async ({ accountId: UserName, bucket }) => {
    const policy = { UserName, PolicyName: "readers" };
    await iam.putUserPolicy({ ...policy, PolicyDocument: readPolicy(bucket) });
    return () => iam.deleteUserPolicy(policy);
  };
  if (store.backend === "ceph" || name === "versitygw") return [["inline", inline]];
  const managed = async (PolicyName: string, bucket: string) =>
    (await iam.createPolicy({ PolicyName, PolicyDocument: readPolicy(bucket) })).Policy?.Arn;
  const attached: Way = async ({ accountId: UserName, bucket }) => {
    const attachment = { UserName, PolicyArn: await managed("user-reads", bucket) };
    await iam.attachUserPolicy(attachment);
    return () => iam.detachUserPolicy(attachment);
  };
  const group: Way = async ({ accountId: UserName, bucket }) => {
    const GroupName = "readers";
    await iam.createGroup({ GroupName });
    await iam.attachGroupPolicy({ GroupName, PolicyArn: await managed("group-reads", bucket) });
    await iam.addUserToGroup({ GroupName, UserName });
    return () => iam.removeUserFromGroup({ GroupName, UserName });
  };
  return Object.entries({ inline, attached, group });
}

function minioGroup(store: LocalStore): Way {
  const admin = adminClient(store, "minio");
  return async ({ accountId, bucket }) => {
    const name = "readers";
    const update = (isRemove: boolean) =>
      admin(
        "PUT",
        "update-group-members",
        {},
        JSON.stringify({ group: name, members: [accountId], isRemove, groupStatus: "enabled" }),
      );
    await admin("PUT", "add-canned-policy", { name }, readPolicy(bucket));
    await update(false);
    await admin("PUT", "set-user-or-group-policy", { policyName: name, userOrGroup: name, isGroup: "true" });
    return () => update(true);
  };
}
