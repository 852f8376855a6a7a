import * as sdk from "@aws-sdk/client-iam";
import { readPolicy, textsIn } from "../../../../provider/contracts/extension/policy-document";
import type { Listing } from "../../core/listing";
import type { Holder, HolderSearch, ReachSources } from "../../core/reach";
import { type SharedRead, unshared } from "../../core/shared-read";
import type { Store } from "../../core/store";
import { isUnsupported, kindOf, unlessGone } from "../../core/store-error";
import { isAccountName, isRoleName } from "../../core/user-names";
import { type Policies, userWith } from "../holder-index";
import { UNLISTED_ROLES, aclGrants, indexOfListed } from "../holder-searches";
import { serverHeader } from "./server-header";
import type { IamUsers } from "./users";

/** SeaweedFS gives requests without credentials the rights of this user. */
const ANONYMOUS = "anonymous";

const UNLISTED_POLICY = "inline";

const PERMISSION =
  "iam:ListUsers, and the iam:List* and iam:Get* actions for the policies of all users and groups";

type NamedPolicy = readonly [name: string, document: string | undefined];

/** AWS and SeaweedFS. A user has inline and attached policies, and so has each of its groups. */
export function iamReach(
  { s3, iam }: Store,
  users: IamUsers,
  listing: Listing,
  { isAmazon, writersDelete }: { readonly isAmazon: boolean; readonly writersDelete: () => Promise<boolean> },
): ReachSources {
  async function policiesOf(user: string, shared: SharedPolicies): Promise<Policies> {
    const inline = (await users.policyNames(user).catch(withoutListing)) ?? [];
    const policies: NamedPolicy[] = [];
    for (const name of inline) {
      const document = await users.policyOf(user, name);
      const isInvented = !isAmazon && [`${user}_policy`, UNLISTED_POLICY].includes(name);
      policies.push([name, isInvented ? await asEnforced(document, writersDelete) : document]);
    }
    return new Map([...policies, ...(await shared.of(user))]);
  }
  async function completed(holder: Holder, shared: SharedRead): Promise<Holder> {
    const { id: user = "" } = holder;
    if (isRoleName(user)) return holder;
    for (const { rights } of holder.permissions) {
      // SeaweedFS 4.18 lets every key that can write delete, and does not show that in the policy that it returns.
      if (
        rights.includes("write") &&
        !rights.includes("delete") &&
        (await shared("writers delete", writersDelete))
      )
        rights.splice(rights.indexOf("write") + 1, 0, "delete");
    }
    const needsRecord = holder.permissions.length > 0 && isAccountName(user);
    return needsRecord
      ? { ...holder, record: await shared(`record ${user}`, () => users.recordOf(user)) }
      : holder;
  }
  // A store that does not name itself may be SeaweedFS behind a proxy, so its user counts as public.
  const hasPublicUser = async () => !isAmazon && !/^versitygw/i.test(await serverHeader(s3));
  const anonymous: HolderSearch = {
    subject: `the policies of the user "${ANONYMOUS}"`,
    permission: PERMISSION,
    findsAnonymous: true,
    findsNoAccounts: true,
    async *find(bucket) {
      if ((await unlessGone(iam.send(new sdk.GetUserCommand({ UserName: ANONYMOUS })))) === undefined) return;
      if (!(await hasPublicUser())) return;
      const policies = await policiesOf(ANONYMOUS, new SharedPolicies(iam));
      const { permissions } = await completed(userWith(ANONYMOUS, undefined, policies).on(bucket), unshared);
      yield { source: `the rights of the store's user "${ANONYMOUS}"`, permissions };
    },
  };
  const all: HolderSearch = {
    subject: "all users",
    permission: PERMISSION,
    async *find(bucket, scope) {
      const { shared } = scope;
      const attached = new SharedPolicies(iam);
      const index = await indexOfListed(listing, scope, async (user) => {
        if (user === ANONYMOUS && (await hasPublicUser())) return undefined;
        return userWith(user, undefined, await shared(`policies ${user}`, () => policiesOf(user, attached)));
      });
      const failures: unknown[] = [];
      for (const holder of index.holdersOf(bucket)) {
        const whole = await completed(holder, shared).catch((error: unknown) => void failures.push(error));
        if (whole !== undefined) yield whole;
      }
      if (failures.length > 0) throw failures[0] as Error;
    },
  };
  return {
    searches: [aclGrants(s3), ...(isAmazon ? [] : [anonymous]), all],
    unlisted: [
      isAmazon
        ? "the account's root user, access points and access grants"
        : "service accounts of the users above",
      UNLISTED_ROLES,
      "the ACLs of objects",
    ],
    policyRestrictsKeys: true,
    // Amazon S3 rejects a policy whose principal does not exist. SeaweedFS has one account.
    principalOf: (user) =>
      Promise.resolve(isAmazon ? `arn:*:user/*${user}` : `arn:aws:iam::000000000000:user/${user}`),
  };
}

/**
 * SeaweedFS returns a user's actions, such as `Read:photos`, as a policy that it invents. There, a bucket includes its
 * objects, and `Put*` stands for writing and deleting them. Only up to 4.18 does it also set the bucket's policy.
 */
async function asEnforced(document: string | undefined, isOld: () => Promise<boolean>): Promise<string> {
  const writing = ["s3:PutObject", "s3:DeleteObject"];
  if (document?.includes('"s3:Put*"') === true && (await isOld())) writing.push("s3:PutBucketPolicy");
  const { statements, problem } = readPolicy(document);
  if (problem === "malformed") return document ?? "";
  const Statement = statements.map((statement) => {
    const { Effect, Action, Resource } = statement;
    if (Effect !== "Allow" || Action === undefined || Resource === undefined) return statement;
    return {
      ...statement,
      Action: textsIn(Action).flatMap((action) => (action === "s3:Put*" ? writing : action)),
      Resource: textsIn(Resource).flatMap((arn) => (arn.includes("/") ? arn : [arn, `${arn}/*`])),
    };
  });
  return JSON.stringify({ Statement });
}

/** SeaweedFS 4.18 cannot list a user's policies, and returns all its rights under any name. */
function withoutListing(error: unknown): string[] {
  if (isUnsupported(error)) return [UNLISTED_POLICY];
  throw error;
}

/** Reads each attached policy and each group once, however many users have it. */
class SharedPolicies {
  readonly #read = new Map<string, Promise<NamedPolicy[]>>();

  constructor(private readonly client: sdk.IAMClient) {}

  async of(UserName: string): Promise<NamedPolicy[]> {
    const { client } = this;
    const attached = await pagesOf(sdk.paginateListAttachedUserPolicies({ client }, { UserName }));
    const groups = await pagesOf(sdk.paginateListGroupsForUser({ client }, { UserName }));
    const policies = await this.#attached(attached);
    for (const { GroupName = "" } of groups.flatMap(({ Groups = [] }) => Groups))
      policies.push(...(await this.#once(`group ${GroupName}`, () => this.#ofGroup(GroupName))));
    return policies;
  }

  async #ofGroup(GroupName: string): Promise<NamedPolicy[]> {
    const { client } = this;
    const policies = await this.#attached(
      await pagesOf(sdk.paginateListAttachedGroupPolicies({ client }, { GroupName })),
    );
    const inline = await pagesOf(sdk.paginateListGroupPolicies({ client }, { GroupName }));
    for (const PolicyName of inline.flatMap(({ PolicyNames = [] }) => PolicyNames)) {
      const { PolicyDocument } = await client.send(new sdk.GetGroupPolicyCommand({ GroupName, PolicyName }));
      policies.push([`${GroupName}/${PolicyName}`, decoded(PolicyDocument)]);
    }
    return policies;
  }

  async #attached(
    pages: readonly { AttachedPolicies?: sdk.AttachedPolicy[] | undefined }[],
  ): Promise<NamedPolicy[]> {
    const policies: NamedPolicy[] = [];
    for (const { PolicyArn = "" } of pages.flatMap(({ AttachedPolicies = [] }) => AttachedPolicies)) {
      const read = async (): Promise<NamedPolicy[]> => {
        const { Policy } = await this.client.send(new sdk.GetPolicyCommand({ PolicyArn }));
        const version = new sdk.GetPolicyVersionCommand({ PolicyArn, VersionId: Policy?.DefaultVersionId });
        return [[PolicyArn, decoded((await this.client.send(version)).PolicyVersion?.Document)]];
      };
      policies.push(...(await this.#once(PolicyArn, read)));
    }
    return policies;
  }

  #once(key: string, read: () => Promise<NamedPolicy[]>): Promise<NamedPolicy[]> {
    // A caller may repeat a read that has failed.
    return this.#read.getOrInsertComputed(key, () =>
      read().catch((error: unknown) => {
        this.#read.delete(key);
        throw error;
      }),
    );
  }
}

/** A store without the call has no such objects. SeaweedFS reports a user of its configuration file as missing. */
async function pagesOf<Page>(paginator: AsyncIterable<Page>): Promise<Page[]> {
  const pages: Page[] = [];
  try {
    for await (const page of paginator) pages.push(page);
  } catch (error) {
    if (!isUnsupported(error) && kindOf(error) !== "not-found") throw error;
  }
  return pages;
}

/** AWS URL-encodes a document. Other stores do not. */
function decoded(document: string | undefined): string | undefined {
  return document?.startsWith("%") === true ? decodeURIComponent(document) : document;
}
