import type { OidcSettings } from "../../../../provider/contracts/extension/roles";
import { readPolicy } from "../../../../provider/contracts/extension/policy-document";
import { DriverError } from "../../../common/driver-error";
import type { Permission, Role, RoleStore } from "../../core/backend";
import { unlessGone } from "../../core/store-error";
import type { Tags } from "../../core/tags";
import { type Trust, trustIn } from "../../core/trust";
import { policyDocument, recordStatement } from "../access-policy";
import { list, member, members, stringMember } from "../admin-api";
import type { BackendContext } from "../context";
import { decodeRecord } from "../record-text";
import type { MinioApi } from "./api";
import { decryptBody } from "./encryption";
import { minioPolicy, warnOfUnenforcedLimits } from "./policy";
import {
  type Policies,
  type RoleStatement,
  fits,
  foreignStatements,
  outdated,
  restrictTo,
  targetsOf,
} from "./role-policies";

/** How often the role policies are written while other processes keep changing them. */
const MAX_ROUNDS = 10;

/** The one role that MinIO derives from an OpenID provider. */
interface Provider {
  readonly roleArn: string;
  readonly rolePolicies: readonly string[];
}

/**
 * MinIO has one role per OpenID provider, so all accounts share the policies in its `role_policy`. It cannot update a
 * policy conditionally. Each account therefore has a policy of its own, which holds its record and statements and is
 * attached to nobody. The role policies are derived from these, and every writer compares them again after its write,
 * so the last one repairs what concurrent writers have overwritten.
 */
export class MinioRoles implements RoleStore {
  readonly oidc: OidcSettings | undefined;
  /** MinIO changes its providers only in a restart, and each response is slow to decrypt. */
  #provider: Promise<Provider> | undefined;

  constructor(
    private readonly context: BackendContext,
    private readonly api: MinioApi,
  ) {
    this.oidc = context.config.oidc;
  }

  isSupported(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async requireTrusted(trust: Trust): Promise<void> {
    await this.#providerFor(trust);
  }

  async recordOf(role: string): Promise<Tags | undefined> {
    const query = { name: role, v: "2" };
    const policy = await unlessGone(this.api.call("GET", "info-canned-policy", query));
    return policy === undefined ? undefined : decodeRecord(JSON.stringify(policy));
  }

  async create(role: string, record: Tags): Promise<boolean> {
    // MinIO overwrites an existing policy without an error.
    if ((await this.recordOf(role)) !== undefined) return false;
    await this.#put(role, policyDocument(recordStatement(record)));
    return true;
  }

  async setPermissions(role: string, permissions: readonly Permission[], record: Tags): Promise<Role> {
    const trust = trustIn(record);
    const { roleArn, rolePolicies } = await this.#providerFor(trust);
    warnOfUnenforcedLimits("MinIO", permissions);
    const allowed = statementsOf(role, minioPolicy(permissions, []));
    const statements = (target: string) => [recordStatement(record), ...restrictTo(trust, allowed, target)];
    await this.#exclusively(async () => {
      const policies = await this.#policies();
      requireUnused(policies, rolePolicies);
      // Moving to another policy would interrupt the access.
      const current = targetsOf(policies.get(role)).filter((name) => rolePolicies.includes(name));
      const target = [...new Set([...current, ...rolePolicies])].find((name) =>
        fits(new Map(policies).set(role, statements(name)), name),
      );
      if (target === undefined) {
        throw new DriverError(
          "failed-precondition",
          `MinIO's role policies are full (${rolePolicies.join(", ")})`,
          { advice: "add a name to its role_policy, then " + "restart MinIO and the driver" },
        );
      }
      await this.#put(role, policyDocument(...statements(target)));
      await this.#publish();
    });
    return { arn: roleArn, id: role };
  }

  /** The account's policy holds the record, so it is deleted last. Its statements may outlive a manual deletion. */
  async remove(role: string): Promise<void> {
    const record = await this.recordOf(role);
    await this.#exclusively(async () => {
      if (record !== undefined) await this.#put(role, policyDocument(recordStatement(record)));
      await this.#publish();
    });
    if (record === undefined) return;
    const query = { name: role };
    await unlessGone(this.api.call("DELETE", "remove-canned-policy", query));
  }

  async #publish(): Promise<void> {
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const changes = outdated(await this.#policies());
      if (changes.length === 0) return;
      for (const [name, document] of changes) await this.#put(name, document);
    }
    throw new DriverError("aborted", "MinIO's role policies keep changing; try again");
  }

  #exclusively(task: () => Promise<void>): Promise<void> {
    return this.context.lock.run("role policies", task);
  }

  async #policies(): Promise<Policies> {
    const listed = await this.api.call("GET", "list-canned-policies");
    return new Map(members(listed).map(([name, policy]) => [name, statementsOf(name, policy)]));
  }

  async #put(name: string, body: string): Promise<void> {
    await this.api.call("PUT", "add-canned-policy", { name }, body);
  }

  /** Accounts of an earlier issuer or audience are granted again before anything else changes them. */
  async #providerFor({ issuer, audience }: Trust): Promise<Provider> {
    if (issuer !== this.oidc?.issuer || audience !== this.oidc.audience) {
      throw new DriverError(
        "failed-precondition",
        `the account was granted for ${issuer} and the audience "${audience}", which the driver no longer uses`,
        { advice: "replace the access" },
      );
    }
    return (this.#provider ??= this.#findProvider(this.oidc).catch((error: unknown) => {
      this.#provider = undefined;
      throw error;
    }));
  }

  async #findProvider({ issuer, audience }: OidcSettings): Promise<Provider> {
    const { secretAccessKey } = await this.context.store.s3.config.credentials();
    const get = (name: string) =>
      this.api.call("GET", `idp-config/${name}`, {}, undefined, (body) => decryptBody(secretAccessKey, body));
    const configUrl = `${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`;
    for await (const name of providerNames(() => get("openid"))) {
      const info = list(member(await get(`openid/${name}`), "info") ?? []);
      const settings = new Map(info.map((entry) => [member(entry, "key"), member(entry, "value")]));
      // Only an active provider has a role.
      const [roleArn, names] = [settings.get("roleARN"), settings.get("role_policy")];
      if (typeof roleArn !== "string" || typeof names !== "string") continue;
      if (settings.get("config_url") === configUrl && settings.get("client_id") === audience)
        return { roleArn, rolePolicies: names.match(/[^\s,]+/g) ?? [] };
    }
    throw new DriverError(
      "failed-precondition",
      `MinIO has no active OpenID provider with config_url=${configUrl}, client_id=${audience} and a role_policy`,
      { advice: "configure one, or correct S3_DRIVER_OIDC_ISSUER and S3_DRIVER_OIDC_AUDIENCE" },
    );
  }
}

/** Starts with the default provider, which usually saves the list. */
async function* providerNames(listAll: () => Promise<unknown>): AsyncIterable<string> {
  yield "_";
  const names = list(await listAll()).map((provider) => stringMember(provider, "name"));
  yield* names.filter((name) => name !== "_");
}

/** Role policies are rewritten from these statements, so none may be missing. MinIO returns every element as a list. */
function statementsOf(name: string, policy: unknown): readonly RoleStatement[] {
  const { statements, problem } = readPolicy(policy);
  if (problem === "malformed")
    throw new DriverError("failed-precondition", `MinIO's policy "${name}" cannot be read`, {
      advice: "correct or remove it",
    });
  return statements as readonly RoleStatement[];
}

/** Another statement in a role policy would apply to every ServiceAccount, and the policy may have other users. */
function requireUnused(policies: Policies, rolePolicies: readonly string[]): void {
  const foreign = rolePolicies.find((name) => foreignStatements(policies, name).length > 0);
  if (foreign === undefined) return;
  throw new DriverError(
    "failed-precondition",
    `MinIO's role policy "${foreign}" has statements that the driver did not write`,
    { advice: "remove them, or set role_policy to unused names" },
  );
}
