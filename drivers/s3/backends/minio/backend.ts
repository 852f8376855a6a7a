import { randomBytes } from "node:crypto";
import { GetBucketLocationCommand } from "@aws-sdk/client-s3";
import { DriverError } from "../../../common/driver-error";
import type { Access, AccessKey, Backend, Permission, UserState, UserStore } from "../../core/backend";
import type { Store } from "../../core/store";
import { isUnsupported, unlessGone } from "../../core/store-error";
import type { Tags } from "../../core/tags";
import { plainUserName } from "../../core/user-names";
import { ATTRIBUTE_ACTIONS, policyDocument, recordStatement } from "../access-policy";
import { list, member } from "../admin-api";
import type { BackendContext } from "../context";
import { type StoredStatement, comparePolicy, narrowedPolicy, statementsIn } from "../policy-comparison";
import { FOREIGN, decodeRecord } from "../record-text";
import { TaggedBuckets } from "../tagged-buckets";
import { userIntents } from "../user-intents";
import { type MinioApi, isUnknownRoute } from "./api";
import { encryptBody } from "./encryption";
import { minioListing } from "./listing";
import { CHANGE_OWN_SECRET, type MinioServer, minioPolicy, warnOfUnenforcedLimits } from "./policy";
import { MinioRoles } from "./roles";

/** The groups of actions that only some releases know. */
const NEWER_ACTIONS = [ATTRIBUTE_ACTIONS, [CHANGE_OWN_SECRET]];

/** MinIO and Silo, through their admin API. */
export function minioBackend(context: BackendContext, api: MinioApi, server: MinioServer): Backend {
  const { driver, store } = context;
  const users = new MinioUsers(api, store, server);
  return {
    buckets: new MinioBuckets(store),
    intents: userIntents(users, driver),
    users,
    roles: new MinioRoles(context, api),
    listing: minioListing(store, api),
    product: server,
    unsupported: {
      owner: `bucket owners are not supported on ${server}`,
      maxObjects: `${server} has no object quota`,
      website: `${server} has no website hosting`,
      ...(server === "MinIO" && { corsRules: "MinIO configures CORS only for the whole server" }),
      abortIncompleteMultipartUploadDays: `${server} ignores this lifecycle action`,
    },
    async instanceIds() {
      const reply = await api.call("GET", "info");
      // RustFS wraps the document.
      const id = member(member(reply, "info") ?? reply, "deploymentID");
      return typeof id === "string" && id !== "" ? [id] : [];
    },
    probeUnsupported: () =>
      api.call("GET", "kms/key/status").then(
        () => ({}),
        (error: unknown) => (isUnsupported(error) ? { encryption: `${server} has no KMS configured` } : {}),
      ),
    async getQuota(bucket) {
      const quota = await api.call("GET", "get-bucket-quota", { bucket });
      // Older versions use the second name.
      return { maxSize: [member(quota, "size"), member(quota, "quota")].find(Boolean) };
    },
    async setQuota(bucket, { quota }) {
      if (quota === undefined) return;
      await api.call(
        "PUT",
        "set-bucket-quota",
        { bucket },
        `{"size":${quota.bytes},"quota":${quota.bytes},"quotatype":"hard"}`,
      );
    },
  };
}

/** MinIO reports a missing bucket as one without tags. */
class MinioBuckets extends TaggedBuckets {
  protected override async tags(name: string): Promise<Tags | undefined> {
    const tags = await super.tags(name);
    if (tags === undefined || Object.keys(tags).length > 0) return tags;
    return unlessGone(this.store.s3.send(new GetBucketLocationCommand({ Bucket: name })).then(() => tags));
  }
}

/**
 * An account is a policy and a user of the same name. The policy holds the record, so it is created first and deleted last.
 * A MinIO user is its access key, and therefore exists only once a key is issued.
 */
class MinioUsers implements UserStore {
  constructor(
    private readonly api: MinioApi,
    private readonly store: Store,
    private readonly server: MinioServer,
  ) {}

  async recordOf(user: string): Promise<Tags | undefined> {
    const policy = await this.#policyOf(user);
    if (policy !== undefined) return decodeRecord(JSON.stringify(policy));
    return (await this.exists(user)) ? FOREIGN : undefined;
  }

  async exists(user: string): Promise<boolean> {
    return (await this.#infoOf(user)) !== undefined;
  }

  async create(user: string, record: Tags): Promise<boolean> {
    // MinIO overwrites an existing policy without an error.
    if ((await this.#policyOf(user)) !== undefined) return false;
    await this.setRecord(user, record);
    return true;
  }

  async setRecord(user: string, record: Tags): Promise<void> {
    await this.api.call(
      "PUT",
      "add-canned-policy",
      { name: plainUserName(user) },
      policyDocument(recordStatement(record)),
    );
  }

  async setPermissions(user: string, permissions: readonly Permission[], record: Tags): Promise<void> {
    warnOfUnenforcedLimits(this.server, permissions);
    // A rejection is not remembered, because the server can be upgraded while the driver runs.
    const put = async (omit: readonly string[]): Promise<void> => {
      const policy = minioPolicy(permissions, [recordStatement(record)], omit);
      try {
        await this.api.call("PUT", "add-canned-policy", { name: plainUserName(user) }, policy);
      } catch (error) {
        // Releases report an unknown action with various codes.
        const isRejected = (action: string) => !omit.includes(action) && String(error).includes(action);
        const unknown = NEWER_ACTIONS.find((actions) => actions.some(isRejected));
        if (unknown === undefined) throw error;
        await put([...omit, ...unknown]);
      }
    };
    await put(this.server === "RustFS" ? [CHANGE_OWN_SECRET] : []);
  }

  async issueKey(user: string, access: Access): Promise<AccessKey> {
    const name = plainUserName(user);
    await this.setPermissions(user, [access], access.record);
    const key = await this.#putUser(name, "enabled");
    await this.#assignPolicy(name);
    return key;
  }

  async inspect(user: string, permissions: readonly Permission[]): Promise<UserState | undefined> {
    const info = await this.#infoOf(user);
    if (info === undefined) return undefined;
    const key = member(info, "status") === "disabled" ? "disabled" : undefined;
    const rights = comparePolicy(await this.#attachedTo(info), minioPolicy(permissions, []));
    const groups = list(member(info, "memberOf") ?? []).join(", ");
    if (groups === "" || rights.extra.length + rights.lost.length > 0) return { key, rights };
    return {
      key,
      rights: { reason: `the policies of its groups are not compared: ${groups}`, isPermanent: true },
    };
  }

  /** The user's own policy becomes its only one, and takes over the restrictions of the others. */
  async narrow(user: string, permissions: readonly Permission[]): Promise<void> {
    const name = plainUserName(user);
    const record = decodeRecord(JSON.stringify(await this.#policyOf(user)));
    const actual = [{ ...recordStatement(record) }, ...(await this.#attachedTo(await this.#infoOf(user)))];
    const policy = narrowedPolicy(actual, minioPolicy(permissions, [], [CHANGE_OWN_SECRET]));
    await this.api.call("PUT", "add-canned-policy", { name }, policy);
    await this.#assignPolicy(name);
  }

  async resetKey(user: string): Promise<AccessKey> {
    const status = member(await this.#infoOf(user), "status");
    if (typeof status !== "string") throw new DriverError("not-found", "the store has no such user");
    return this.#putUser(plainUserName(user), status);
  }

  /** An existing user keeps its policies. */
  async #putUser(name: string, status: string): Promise<AccessKey> {
    const secret = randomBytes(20).toString("hex");
    const body = await this.#encrypted({ secretKey: secret, status });
    await this.api.call("PUT", "add-user", { accessKey: name }, body).catch(explainLdap);
    return { id: name, secret };
  }

  #infoOf(user: string): Promise<unknown> {
    return unlessGone(this.api.call("GET", "user-info", { accessKey: plainUserName(user) }));
  }

  /** The statements of all policies that a user has. */
  async #attachedTo(info: unknown): Promise<StoredStatement[]> {
    const policies = policyNamesIn(info).map(async (name) => {
      const reply = await unlessGone(this.api.call("GET", "info-canned-policy", { name, v: "2" }));
      // Older releases return the policy itself.
      const policy = member(reply, "Policy") ?? member(reply, "policy") ?? reply;
      return statementsIn(typeof policy === "string" ? policy : JSON.stringify(policy));
    });
    return (await Promise.all(policies)).flat();
  }

  async remove(user: string): Promise<void> {
    await unlessGone(this.api.call("DELETE", "remove-user", { accessKey: plainUserName(user) }));
    await this.removeUnused(user);
  }

  async removeUnused(user: string): Promise<void> {
    await unlessGone(this.api.call("DELETE", "remove-canned-policy", { name: plainUserName(user) }));
  }

  /**
   * Makes the policy of the same name the user's only one. The older request is tried first: it replaces all policies
   * at once, while the server encrypts the response to an attach with Argon2id.
   */
  async #assignPolicy(user: string): Promise<void> {
    try {
      const query = { policyName: user, userOrGroup: user, isGroup: "false" };
      await this.api.call("PUT", "set-user-or-group-policy", query);
      return;
    } catch (error) {
      if (!isUnknownRoute(error)) throw error;
    }
    const attached = policyNamesIn(await this.api.call("GET", "user-info", { accessKey: user }));
    const changes = {
      // MinIO rejects a change that has no effect.
      attach: attached.includes(user) ? [] : [user],
      detach: attached.filter((name) => name !== user),
    };
    for (const [change, policies] of Object.entries(changes)) {
      if (policies.length === 0) continue;
      const body = await this.#encrypted({ user, policies });
      await this.api.call("POST", `idp/builtin/policy/${change}`, {}, body, () => "");
    }
  }

  async #encrypted(content: object): Promise<Buffer> {
    const { secretAccessKey } = await this.store.s3.config.credentials();
    return encryptBody(secretAccessKey, JSON.stringify(content));
  }

  #policyOf(user: string): Promise<unknown> {
    return unlessGone(this.api.call("GET", "info-canned-policy", { name: plainUserName(user), v: "2" }));
  }
}

function policyNamesIn(info: unknown): string[] {
  const names = member(info, "policyName");
  return typeof names === "string" ? names.split(",").filter(Boolean) : [];
}

/** With this code, `add-user` is rejected for every administrator. */
function explainLdap(error: unknown): never {
  if (!(error instanceof Error && error.name === "XMinioIAMActionNotAllowed")) throw error;
  throw new DriverError(
    "failed-precondition",
    "MinIO creates no users while LDAP is enabled; create a key in MinIO and pass it as existingAccount",
    { cause: error },
  );
}
