import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Policy {
  readonly Statement: readonly {
    readonly Sid?: string;
    readonly Effect: string;
    readonly Action: string | readonly string[];
    readonly Resource: string | readonly string[];
    readonly Condition?: Record<string, Record<string, string | string[]>>;
  }[];
}

/** What IAM is asked about a request. */
export interface Permission {
  readonly action: string;
  readonly resource: string;
  readonly context?: Record<string, string | undefined>;
}

export function publishedPolicy(name: "administrator-policy" | "bucket-access-boundary"): Policy {
  return JSON.parse(
    readFileSync(join(__dirname, "../../../../drivers/s3/aws", `${name}.json`), "utf8"),
  ) as Policy;
}

/** A fake of IAM's evaluation, for policies that have only Allow statements and string conditions. */
export function allows({ Statement }: Policy, { action, resource, context = {} }: Permission): boolean {
  return Statement.some(({ Effect, Action, Resource, Condition = {} }) => {
    if (Effect !== "Allow" || Object.keys(Condition).some((test) => !/^String(Equals|Like)$/.test(test)))
      throw new Error("The fake cannot evaluate this statement.");
    const conditions = Object.values(Condition).flatMap((all) => Object.entries(all));
    return (
      matches(Action, action) &&
      matches(Resource, resource) &&
      conditions.every(([key, value]) => matches(value, context[key]))
    );
  });
}

function matches(patterns: string | readonly string[], value: string | undefined): boolean {
  const expression = (pattern: string) =>
    new RegExp(`^${pattern.replace(/[.+?()[\]]/g, "\\$&").replaceAll("*", ".*")}$`);
  return value !== undefined && [patterns].flat().some((pattern) => expression(pattern).test(value));
}

/** The actions for GET, PUT and DELETE of each subresource. Source: the permission notes of the S3 API reference. */
const BUCKET_ACTIONS: Record<string, string> = {
  "": "ListBucket CreateBucket DeleteBucket",
  tagging: "GetBucketTagging PutBucketTagging PutBucketTagging",
  versioning: "GetBucketVersioning PutBucketVersioning",
  lifecycle: "GetLifecycleConfiguration PutLifecycleConfiguration PutLifecycleConfiguration",
  cors: "GetBucketCORS PutBucketCORS PutBucketCORS",
  website: "GetBucketWebsite PutBucketWebsite DeleteBucketWebsite",
  policy: "GetBucketPolicy PutBucketPolicy DeleteBucketPolicy",
  encryption: "GetEncryptionConfiguration PutEncryptionConfiguration PutEncryptionConfiguration",
  "object-lock": "GetBucketObjectLockConfiguration PutBucketObjectLockConfiguration",
  publicAccessBlock: "GetBucketPublicAccessBlock PutBucketPublicAccessBlock PutBucketPublicAccessBlock",
  versions: "ListBucketVersions",
  uploads: "ListBucketMultipartUploads",
  replication: "GetReplicationConfiguration",
  notification: "GetBucketNotification PutBucketNotification",
  logging: "GetBucketLogging",
  acl: "GetBucketAcl",
};

/** The permissions of one of the driver's S3 requests. An unknown request needs an action that no policy has. */
export function s3Permissions(
  bucket: string | undefined,
  method: string,
  url: string,
  body: string,
  locks: boolean,
): Permission[] {
  const { pathname, searchParams: query } = new URL(url, "http://store");
  const on = (resource: string, ...actions: string[]) =>
    actions.map((action) => ({ action: `s3:${action}`, resource }));
  if (bucket === undefined) return on("*", "ListAllMyBuckets");
  const arn = `arn:aws:s3:::${bucket}`;
  const deletion = (isVersion: boolean) => (isVersion ? "DeleteObjectVersion" : "DeleteObject");
  if (query.has("delete")) return on(`${arn}/key`, deletion(body.includes("<VersionId>")));
  if (pathname !== "/") {
    const action = query.has("uploadId") ? "AbortMultipartUpload" : deletion(query.has("versionId"));
    return on(arn + pathname, method === "DELETE" ? action : "Unknown");
  }
  const [first = ""] = [...query.keys()].filter(
    (key) => !/^(x-id|list-type|max-|encoding-type|prefix)|marker$/.test(key),
  );
  const action =
    BUCKET_ACTIONS[first]?.split(" ")[{ HEAD: 0, GET: 0, PUT: 1, DELETE: 2 }[method] ?? 3] ?? "Unknown";
  if (action !== "CreateBucket") return on(arn, action);
  return on(
    arn,
    action,
    ...(body.includes("<Tags>") ? ["TagResource"] : []),
    ...(locks ? ["PutBucketObjectLockConfiguration", "PutBucketVersioning"] : []),
  );
}

/** Derives the permissions of IAM requests. IAM knows the path and the boundary only of an entity that exists. */
export class IamPermissions {
  readonly #entities = new Map<string, { path: string; boundary: string | undefined }>();

  of(form: URLSearchParams): Permission {
    const action = form.get("Action") ?? "";
    const kind = form.has("UserName") ? "user" : form.has("RoleName") ? "role" : "policy";
    const name = form.get("UserName") ?? form.get("RoleName") ?? form.get("PolicyName");
    const key = `${kind} ${name}`;
    if (/^Create(User|Role|Policy)$/.test(action))
      this.#entities.set(key, {
        path: form.get("Path") ?? "/",
        boundary: form.get("PermissionsBoundary") ?? undefined,
      });
    const { path = "/", boundary } = this.#entities.get(key) ?? {};
    if (/^Delete(User|Role)$/.test(action)) this.#entities.delete(key);
    const resource =
      name === null ? (form.get("PolicyArn") ?? "*") : `arn:aws:iam::123456789012:${kind}${path}${name}`;
    const hasBoundary = /^(Create(User|Role)|(Put|Delete)UserPolicy|(At|De)tachRolePolicy)$/.test(action);
    return {
      action: `iam:${action}`,
      resource,
      context: { "iam:PermissionsBoundary": hasBoundary ? boundary : undefined },
    };
  }
}
