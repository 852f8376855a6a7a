import {
  AttachRolePolicyCommand,
  CreatePolicyCommand,
  CreatePolicyVersionCommand,
  CreateRoleCommand,
  DeletePolicyCommand,
  DeletePolicyVersionCommand,
  DeleteRoleCommand,
  DetachRolePolicyCommand,
  GetRoleCommand,
  ListPolicyVersionsCommand,
  ListRolesCommand,
  type Role as IamRole,
} from "@aws-sdk/client-iam";
import type { OidcSettings } from "../../../../provider/contracts/extension/roles";
import { DriverError } from "../../../common/driver-error";
import { isAmazonIam, policyPartition } from "../../aws-partition";
import type { StoreConfig } from "../../config";
import type { Permission, Role, RoleStore } from "../../core/backend";
import type { RecentWrites } from "../../core/recent-writes";
import type { Store } from "../../core/store";
import { isDeleteConflict, isUnsupported, kindOf, unlessGone } from "../../core/store-error";
import type { Tags } from "../../core/tags";
import { type Trust, trustIn } from "../../core/trust";
import { decodeRecord, encodeRecord } from "../record-text";
import { iamPolicy } from "./policy";
import { findProvider, trustPolicy } from "./trust-policy";

/** In characters, on AWS. */
const MANAGED_POLICY_LIMIT = 6144;

/**
 * IAM roles. The record is the role's description and the permissions are a managed policy of the same name, because
 * SeaweedFS has neither tags nor inline policies on roles. A session is bound to the role's unique ID, so a later role
 * of the same name does not revive it.
 */
export class IamRoles implements RoleStore {
  readonly oidc: OidcSettings | undefined;

  constructor(
    private readonly store: Store,
    private readonly config: StoreConfig,
    private readonly recent: RecentWrites,
  ) {
    this.oidc = config.oidc;
  }

  /** Old versions of SeaweedFS have no roles. Any other failure is left to the grant, which explains it. */
  isSupported(): Promise<boolean> {
    return this.store.once.iam.send(new ListRolesCommand({ MaxItems: 1 })).then(
      () => true,
      (error: unknown) => !isUnsupported(error),
    );
  }

  async requireTrusted(trust: Trust): Promise<void> {
    await findProvider(this.store.iam, trust);
  }

  async recordOf(role: string, expected = false): Promise<Tags | undefined> {
    if (expected) this.recent.expect(role);
    const found = await this.#find(role);
    return found && decodeRecord(found.Description ?? "");
  }

  async create(role: string, record: Tags): Promise<boolean> {
    const { iamEndpoint, iamPath: Path, permissionsBoundary: PermissionsBoundary } = this.config;
    const trust = trustIn(record);
    const provider = isAmazonIam(iamEndpoint) ? await findProvider(this.store.iam, trust) : undefined;
    const command = new CreateRoleCommand({
      RoleName: role,
      Description: encodeRecord(record),
      AssumeRolePolicyDocument: trustPolicy(trust, provider),
      Path,
      PermissionsBoundary,
    });
    const isNew = await unlessTaken(this.store.once.iam.send(command));
    this.recent.note(role);
    return isNew;
  }

  async setPermissions(role: string, permissions: readonly Permission[]): Promise<Role> {
    const { iam } = this.store;
    const found = await this.#find(role);
    if (found?.Arn === undefined || found.RoleId === undefined)
      throw new DriverError("unavailable", `IAM role "${role}" is not visible yet; try again`);
    const PolicyArn = this.#policyArn(role, found);
    const PolicyDocument = iamPolicy(this.config, permissions, MANAGED_POLICY_LIMIT);
    const create = new CreatePolicyCommand({ PolicyName: role, Path: found.Path, PolicyDocument });
    if (!(await unlessTaken(iam.send(create)))) {
      await this.#deleteOldVersions(PolicyArn);
      await iam.send(new CreatePolicyVersionCommand({ PolicyArn, PolicyDocument, SetAsDefault: true }));
    }
    this.recent.note(role);
    await this.recent.retryStale(role, () =>
      iam.send(new AttachRolePolicyCommand({ RoleName: role, PolicyArn })),
    );
    return { arn: found.Arn, id: found.RoleId };
  }

  /** The role holds the record, so it is deleted last. */
  async remove(role: string): Promise<void> {
    const { iam } = this.store;
    const found = await this.#find(role);
    if (found === undefined) return;
    const PolicyArn = this.#policyArn(role, found);
    const removeAll = async () => {
      await unlessGone(iam.send(new DetachRolePolicyCommand({ RoleName: role, PolicyArn })));
      await unlessGone(this.#deleteOldVersions(PolicyArn));
      await unlessGone(iam.send(new DeletePolicyCommand({ PolicyArn })));
      await unlessGone(iam.send(new DeleteRoleCommand({ RoleName: role })));
    };
    try {
      // AWS may still count the policy as attached.
      await this.recent.retryStale(role, removeAll, "failed-precondition");
    } catch (error) {
      if (!isDeleteConflict(error)) throw error;
      throw new DriverError(
        "failed-precondition",
        `the driver's policy is detached from role "${role}", but the role has other policies, or the policy has ` +
          "other users; detach them, then revoke again",
        { cause: error },
      );
    }
    this.recent.forget(role);
  }

  async #find(role: string): Promise<IamRole | undefined> {
    const reply = await unlessGone(
      this.recent.retryStale(role, () => this.store.iam.send(new GetRoleCommand({ RoleName: role }))),
    );
    if (reply === undefined) this.recent.forget(role);
    return reply?.Role;
  }

  /** AWS keeps five versions of a policy at most, and deletes only a policy that has one. */
  async #deleteOldVersions(PolicyArn: string): Promise<void> {
    const { iam } = this.store;
    const { Versions = [] } = await iam.send(new ListPolicyVersionsCommand({ PolicyArn }));
    for (const { VersionId } of Versions.filter(({ IsDefaultVersion }) => IsDefaultVersion === false)) {
      await unlessGone(iam.send(new DeletePolicyVersionCommand({ PolicyArn, VersionId })));
    }
  }

  /** The ARNs of SeaweedFS have no account. */
  #policyArn(name: string, { Arn = "", Path = "/" }: IamRole): string {
    const [, account = ""] = /:iam::(\d+):/.exec(Arn) ?? [];
    return `arn:${policyPartition(this.config)}:iam::${account}:policy${Path}${name}`;
  }
}

/** Returns false if the name of a create request exists. */
async function unlessTaken(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (kindOf(error) !== "already-exists") throw error;
    return false;
  }
}
