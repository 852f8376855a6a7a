import { ListBucketsCommand } from "@aws-sdk/client-s3";
import type { Store } from "../../core/store";
import type { Tags } from "../../core/tags";
import { type AdminApi, type AdminRequest, member, members, stringMember } from "../admin-api";

/** A bucket as the admin API reports it, whoever owns it. */
export interface BucketInfo {
  /** The owner's user ID, with its tenant. */
  readonly owner: string;
  readonly tags: Tags;
  readonly quota: unknown;
  readonly usage: unknown;
}

/**
 * Ceph's Admin Ops API. S3 requests stay in the administrator's tenant, but this API takes a plain name to be outside
 * all tenants, where it can belong to someone else.
 */
export class CephApi {
  #administrator: string | undefined;

  constructor(
    private readonly api: AdminApi,
    private readonly store: Store,
  ) {}

  call(
    method: AdminRequest["method"],
    resource: "user" | "bucket" | "info" | "metadata/user",
    query: Record<string, string> = {},
    body?: string,
  ): Promise<unknown> {
    return this.api.call({ method, path: `/admin/${resource}`, query: { ...query, format: "json" }, body });
  }

  /** The administrator's user ID, with its tenant. */
  async administrator(): Promise<string> {
    return (this.#administrator ??= stringMember(
      (await this.store.s3.send(new ListBucketsCommand({ MaxBuckets: 1 }))).Owner,
      "ID",
    ));
  }

  /** The prefix of the user IDs in the administrator's tenant, such as `team$`. Empty without a tenant. */
  async userPrefix(): Promise<string> {
    const id = await this.administrator();
    return id.slice(0, id.indexOf("$") + 1);
  }

  /** The prefix of the bucket names in the administrator's tenant, such as `team/`. Empty without a tenant. */
  async bucketPrefix(): Promise<string> {
    return (await this.userPrefix()).replace("$", "/");
  }

  async bucket(name: string): Promise<BucketInfo> {
    const info = await this.call("GET", "bucket", { bucket: (await this.bucketPrefix()) + name });
    const tags = members(member(info, "tagset") ?? {}).map(([key, value]) => [key, String(value)] as const);
    return {
      owner: stringMember(info, "owner"),
      tags: Object.fromEntries(tags),
      quota: member(info, "bucket_quota"),
      usage: member(member(info, "usage"), "rgw.main"),
    };
  }
}
