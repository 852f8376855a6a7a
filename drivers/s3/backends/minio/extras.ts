import type { Extra } from "../../../common/account-service";
import { command, quote } from "../../../common/text";
import type { ExtraSearch } from "../../core/backend";
import type { Store } from "../../core/store";
import { list, member, members, stringMember } from "../admin-api";
import type { MinioApi } from "./api";
import { decryptBody, plainLength } from "./encryption";

/** @param info - the response to `user-info`. */
export function groupsIn(info: unknown): string[] {
  return list(member(info, "memberOf") ?? []).map(String);
}

/** Finds the groups and the service accounts of MinIO users. */
export class MinioExtras {
  #listing: { readonly searchId: string; readonly byUser: Promise<Map<string, unknown>> } | undefined;

  constructor(
    private readonly api: MinioApi,
    private readonly store: Store,
  ) {}

  /** @param info - the response to `user-info`. */
  searches(user: string, info: unknown): ExtraSearch[] {
    const group = (name: string): Extra => ({
      kind: "group",
      name,
      description: `a membership in the group ${quote(name)}`,
      remedy: `run ${command`mc admin group rm ALIAS ${name} ${user}`}`,
    });
    const serviceAccount = (name: string): Extra => ({
      kind: "key",
      name,
      description: `the service account ${quote(name)}`,
      remedy: `run ${command`mc admin user svcacct rm ALIAS ${name}`}`,
    });
    return [
      {
        subject: "groups",
        permission: "admin:GetUser",
        find: () => groupsIn(info).map(group),
      },
      {
        subject: "service accounts",
        permission: "admin:ListServiceAccounts and admin:ListUsers",
        find: async (searchId) => {
          if (this.#listing?.searchId !== searchId) this.#listing = { searchId, byUser: this.#list() };
          const keys = (await this.#listing.byUser).get(user);
          return list(member(keys, "serviceAccounts") ?? []).map((one) =>
            serviceAccount(stringMember(one, "accessKey")),
          );
        },
      },
    ];
  }

  /** Each response is slow to decrypt, so one request covers all users. */
  async #list(): Promise<Map<string, unknown>> {
    const { secretAccessKey } = await this.store.s3.config.credentials();
    const decode = (body: Buffer) =>
      plainLength(body) === "{}".length ? "{}" : decryptBody(secretAccessKey, body);
    const query = { listType: "svcacc-only", all: "true" };
    return new Map(members(await this.api.call("GET", "list-access-keys-bulk", query, undefined, decode)));
  }
}
