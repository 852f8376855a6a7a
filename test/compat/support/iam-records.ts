import type { Tag } from "@aws-sdk/client-iam";
import type { LocalStore } from "../../../tools/local/store-access";
import { iamClient, s3Client } from "../../../tools/local/stores/clients";
import type { AccountKey, Role, StoreRecords, StoreSnapshot } from "./object-store";

/** Bucket tags, IAM users with their tags and policies, and roles whose description holds the record. */
export function iamRecords(store: LocalStore): StoreRecords {
  const iam = iamClient(store);
  return {
    ...bucketTags(store),
    async readUser(UserName) {
      const { Tags } = await iam.listUserTags({ UserName });
      const { AccessKeyMetadata = [] } = await iam.listAccessKeys({ UserName });
      return {
        tags: sorted(Tags),
        policies: await userPolicies(store, UserName),
        keys: AccessKeyMetadata.length,
      };
    },
    async createUser(UserName, { tags, policies, keys }, key) {
      await iam.createUser({ UserName });
      if (tags.length > 0) await iam.tagUser({ UserName, Tags: tags });
      await putUserPolicies(store, UserName, policies);
      if (key !== undefined) await importKey(store, UserName, key);
      for (let count = key ? 1 : 0; count < keys; count++) await iam.createAccessKey({ UserName });
    },
    roles: {
      async read() {
        const roles: Record<string, Role> = {};
        for (const { RoleName = "" } of (await iam.listRoles()).Roles ?? []) {
          const { Role: role } = await iam.getRole({ RoleName });
          const { PolicyVersion } = await iam.getPolicyVersion({
            PolicyArn: policyArn(RoleName),
            VersionId: "v1",
          });
          roles[RoleName] = {
            policy: decodeURIComponent(PolicyVersion?.Document ?? ""),
            description: role?.Description,
            trustPolicy: decodeURIComponent(role?.AssumeRolePolicyDocument ?? ""),
          };
        }
        return roles;
      },
      async create(RoleName, { policy, description, trustPolicy }) {
        await iam.createRole({ RoleName, Description: description, AssumeRolePolicyDocument: trustPolicy });
        await iam.createPolicy({ PolicyName: RoleName, PolicyDocument: policy });
        await iam.attachRolePolicy({ RoleName, PolicyArn: policyArn(RoleName) });
      },
    },
  };
}

/** SeaweedFS accepts the key as two parameters that the AWS SDK does not know. */
async function importKey(store: LocalStore, UserName: string, key: AccountKey): Promise<void> {
  const iam = iamClient(store);
  const parameters = new URLSearchParams({
    AccessKeyId: key.accessKeyId,
    SecretAccessKey: key.secretAccessKey,
  });
  iam.middlewareStack.add(
    (next) => (args) => {
      (args.request as { body: string }).body += `&${parameters.toString()}`;
      return next(args);
    },
    { step: "build", priority: "high" },
  );
  await iam.createAccessKey({ UserName });
}

function policyArn(name: string): string {
  return `arn:aws:iam:::policy/${name}`;
}

export function bucketTags(store: LocalStore): Pick<StoreRecords, "readTags" | "writeTags"> {
  const s3 = s3Client(store);
  return {
    async readTags(Bucket) {
      const { TagSet } = await s3.getBucketTagging({ Bucket }).catch((error: unknown) => {
        if (error instanceof Error && error.name.startsWith("NoSuchTagSet")) return { TagSet: [] };
        throw error;
      });
      return sorted(TagSet);
    },
    async writeTags(Bucket, TagSet) {
      if (TagSet.length > 0) await s3.putBucketTagging({ Bucket, Tagging: { TagSet } });
    },
  };
}

type Policies = StoreSnapshot["users"][string]["policies"];

export async function userPolicies(store: LocalStore, UserName: string): Promise<Policies> {
  const iam = iamClient(store);
  const policies: Policies = {};
  for (const PolicyName of (await iam.listUserPolicies({ UserName })).PolicyNames ?? []) {
    const { PolicyDocument = "" } = await iam.getUserPolicy({ UserName, PolicyName });
    policies[PolicyName] = decodeURIComponent(PolicyDocument);
  }
  return policies;
}

export async function putUserPolicies(
  store: LocalStore,
  UserName: string,
  policies: Policies,
): Promise<void> {
  for (const [PolicyName, PolicyDocument] of Object.entries(policies)) {
    await iamClient(store).putUserPolicy({ UserName, PolicyName, PolicyDocument });
  }
}

function sorted(tags: readonly Tag[] = []): Tag[] {
  return tags.toSorted(({ Key: a = "" }, { Key: b = "" }) => a.localeCompare(b));
}
