import {
  AttachRolePolicyCommand,
  CreatePolicyCommand,
  CreatePolicyVersionCommand,
  DeletePolicyCommand,
  DeletePolicyVersionCommand,
  DetachRolePolicyCommand,
  ListPolicyVersionsCommand,
  ListRolesCommand,
  type Role,
} from "@aws-sdk/client-iam";
import { isAmazonIam, policyPartition } from "../../aws-partition";
import { unlessGone, unlessTaken } from "../../core/store-error";
import type { BackendContext } from "../context";
import { iamPolicy } from "./policy";
import type { RoleDialect } from "./roles";

/** In characters, on AWS. */
const MANAGED_POLICY_LIMIT = 6144;

/** Roles on AWS and SeaweedFS. Each has a managed policy of the same name, because SeaweedFS has no inline ones. */
export function managedPolicies({ store, config, recent }: BackendContext): RoleDialect {
  const { iam } = store;

  /** The ARNs of SeaweedFS have no account. */
  function arnOf(name: string, { Arn = "", Path = "/" }: Role): string {
    const [, account = ""] = /:iam::(\d+):/.exec(Arn) ?? [];
    return `arn:${policyPartition(config)}:iam::${account}:policy${Path}${name}`;
  }

  /** AWS keeps five versions of a policy at most, and deletes only a policy that has one. */
  async function deleteOldVersions(PolicyArn: string): Promise<void> {
    const { Versions = [] } = await iam.send(new ListPolicyVersionsCommand({ PolicyArn }));
    for (const { VersionId } of Versions.filter(({ IsDefaultVersion }) => IsDefaultVersion === false)) {
      await unlessGone(iam.send(new DeletePolicyVersionCommand({ PolicyArn, VersionId })));
    }
  }

  return {
    trustsProviderArn: isAmazonIam(config.iamEndpoint),
    probe: () => store.once.iam.send(new ListRolesCommand({ MaxItems: 1 })),
    async putPolicy(RoleName, permissions, role) {
      const PolicyArn = arnOf(RoleName, role);
      const PolicyDocument = iamPolicy(config, permissions, MANAGED_POLICY_LIMIT);
      const create = new CreatePolicyCommand({ PolicyName: RoleName, Path: role.Path, PolicyDocument });
      if (!(await unlessTaken(iam.send(create)))) {
        await deleteOldVersions(PolicyArn);
        await iam.send(new CreatePolicyVersionCommand({ PolicyArn, PolicyDocument, SetAsDefault: true }));
      }
      recent.note(RoleName);
      await recent.retryStale(RoleName, () => iam.send(new AttachRolePolicyCommand({ RoleName, PolicyArn })));
    },
    async deletePolicy(RoleName, role) {
      const PolicyArn = arnOf(RoleName, role);
      await unlessGone(iam.send(new DetachRolePolicyCommand({ RoleName, PolicyArn })));
      await unlessGone(deleteOldVersions(PolicyArn));
      await unlessGone(iam.send(new DeletePolicyCommand({ PolicyArn })));
    },
  };
}
