import {
  CreateRoleCommand,
  DeleteRoleCommand,
  GetRoleCommand,
  type Role as IamRole,
} from "@aws-sdk/client-iam";
import type { OidcSettings } from "../../../../provider/contracts/extension/roles";
import { DriverError } from "../../../common/driver-error";
import type { Permission, Role, RoleStore } from "../../core/backend";
import { isDeleteConflict, isUnsupported, unlessGone, unlessTaken } from "../../core/store-error";
import { type Tags, TAG, withoutTag } from "../../core/tags";
import { type Trust, trustIn } from "../../core/trust";
import type { BackendContext } from "../context";
import { decodeRecord, encodeRecord } from "../record-text";
import { readBackRemoval } from "./read-back";
import { findProvider, trustPolicy } from "./trust-policy";

/** In characters, on AWS and Ceph. */
const DESCRIPTION_LIMIT = 1000;

/** The differences between stores that have IAM roles. */
export interface RoleDialect {
  /** Whether a trust policy names the provider's ARN, or else the issuer's URL. */
  readonly trustsProviderArn: boolean;
  /** Sends a request that changes nothing, and that versions without usable roles do not implement. */
  probe(): Promise<unknown>;
  putPolicy(name: string, permissions: readonly Permission[], role: IamRole): Promise<void>;
  /** A missing policy is no error. */
  deletePolicy(name: string, role: IamRole): Promise<void>;
}

/**
 * IAM roles. The record is the role's description, because SeaweedFS has no tags on roles. A session is bound to the
 * role's unique ID, so a later role of the same name does not revive it.
 */
export class IamRoles implements RoleStore {
  readonly oidc: OidcSettings | undefined;

  constructor(
    private readonly context: BackendContext,
    private readonly dialect: RoleDialect,
  ) {
    this.oidc = context.config.oidc;
  }

  /** Any other failure is left to the grant, which explains it. */
  isSupported(): Promise<boolean> {
    return this.dialect.probe().then(
      () => true,
      (error: unknown) => !isUnsupported(error),
    );
  }

  async requireTrusted(trust: Trust): Promise<void> {
    if (!(await this.isSupported()))
      throw new DriverError("failed-precondition", "this version of the store cannot grant roles", {
        advice: "upgrade it, or use Key",
      });
    await findProvider(this.context.store.iam, trust);
  }

  async recordOf(role: string, expected = false): Promise<Tags | undefined> {
    if (expected) this.context.recent.expect(role);
    const found = await this.#find(role);
    return found && decodeRecord(found.Description ?? "");
  }

  async create(role: string, record: Tags): Promise<boolean> {
    const { store, config, recent } = this.context;
    const trust = trustIn(record);
    const provider = this.dialect.trustsProviderArn ? await findProvider(store.iam, trust) : undefined;
    const command = new CreateRoleCommand({
      RoleName: role,
      Description: descriptionOf(record),
      AssumeRolePolicyDocument: trustPolicy(trust, provider),
      Path: config.iamPath,
      PermissionsBoundary: config.permissionsBoundary,
    });
    const isNew = await unlessTaken(store.once.iam.send(command));
    recent.note(role);
    return isNew;
  }

  async setPermissions(role: string, permissions: readonly Permission[]): Promise<Role> {
    const found = await this.#find(role);
    if (found?.Arn === undefined || found.RoleId === undefined)
      throw new DriverError("unavailable", `IAM role "${role}" is not visible yet`, { advice: "try again" });
    await this.dialect.putPolicy(role, permissions, found);
    return { arn: found.Arn, id: found.RoleId };
  }

  /** The role holds the record, so it is deleted last. */
  async remove(role: string): Promise<void> {
    const { config, store, recent } = this.context;
    const found = await this.#find(role);
    if (found === undefined) return;
    const removeAll = async () => {
      await this.dialect.deletePolicy(role, found);
      await unlessGone(store.iam.send(new DeleteRoleCommand({ RoleName: role })));
    };
    try {
      // AWS may still count the policy as attached.
      await recent.retryStale(role, removeAll, "failed-precondition");
    } catch (error) {
      if (!isDeleteConflict(error)) throw error;
      throw new DriverError(
        "failed-precondition",
        `the driver's policy is detached from role "${role}", but the role has other policies, or the policy has ` +
          "other users",
        { advice: "detach them, then revoke again", cause: error },
      );
    }
    recent.forget(role);
    await readBackRemoval(config, role, async () => (await this.#find(role)) !== undefined);
  }

  async #find(role: string): Promise<IamRole | undefined> {
    const { store, recent } = this.context;
    const reply = await unlessGone(
      recent.retryStale(role, () => store.iam.send(new GetRoleCommand({ RoleName: role }))),
    );
    if (reply === undefined) recent.forget(role);
    return reply?.Role;
  }
}

/** A role works without its origin and its lineage, so they must not make a grant fail. */
function descriptionOf(record: Tags): string {
  const shorter = withoutTag(record, TAG.origin);
  const fitting = [record, shorter].map(encodeRecord).find(({ length }) => length <= DESCRIPTION_LIMIT);
  return fitting ?? encodeRecord(withoutTag(shorter, TAG.lineage));
}
