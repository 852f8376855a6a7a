import { randomUUID } from "node:crypto";
import { audience } from "../../stores/token-issuer";
import type { Login } from "../stores/test-store";
import { elements } from "../stores/xml";
import type { StoreReply, StoreRequest } from "../stores/store-proxy";

interface Bucket {
  /** True for an object under retention. */
  readonly objects: Map<string, boolean>;
  /** The text of each configuration document, by its query parameter. */
  readonly documents: Map<string, string>;
}

interface Statement {
  readonly Effect: string;
  readonly Action: readonly string[];
  readonly Resource?: string | readonly string[];
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, string | readonly string[]>>>>;
}

/** The one OpenID provider. All its sessions get the role policy. */
export const fakeProvider = {
  issuer: "https://issuer.invalid",
  roleArn: "arn:minio:iam:::role/fake",
  rolePolicy: "pods",
};

/** Stands in for the signature of a user's request, with its key as JSON. */
export const keyHeader = "x-fake-key";

/** The error code for each document that a bucket does not have, or the document that MinIO returns instead. */
const unset: Readonly<Record<string, string>> = {
  lifecycle: "NoSuchLifecycleConfiguration",
  policy: "NoSuchBucketPolicy",
  tagging: "NoSuchTagSet",
  encryption: "ServerSideEncryptionConfigurationNotFoundError",
  "object-lock": "ObjectLockConfigurationNotFoundError",
  versioning: "<VersioningConfiguration></VersioningConfiguration>",
  notification: "<NotificationConfiguration></NotificationConfiguration>",
};

const objectActions: Readonly<Record<string, string>> = {
  GET: "s3:GetObject",
  PUT: "s3:PutObject",
  DELETE: "s3:DeleteObject",
};

const ok = (body = ""): StoreReply => ({ status: 200, headers: {}, body });
const s3Error = (status: number, code: string, message = code): StoreReply => ({
  ...ok(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`),
  status,
});
const adminError = (status: number, Code: string): StoreReply => ({
  ...ok(JSON.stringify({ Code, Message: Code })),
  status,
});

/**
 * A fake of the parts of MinIO's S3 and admin APIs that the sequences reach. It has no object versions, checks no
 * signatures and encrypts no bodies. Like MinIO, it keeps the policies of a deleted bucket's users,
 * applies no bucket policy to a key, and reports a missing bucket as one without tags.
 */
export class FakeMinio {
  readonly #deploymentId = randomUUID();
  #content = {
    buckets: new Map<string, Bucket>(),
    users: new Map<string, { secretKey: string; status: string; policyName?: string }>(),
    policies: new Map<string, { Statement: Statement[] }>(),
  };

  get users(): string[] {
    return [...this.#content.users.keys()];
  }

  get passwords(): ReadonlyMap<string, string> {
    return new Map([...this.#content.users].map(([name, { secretKey }]) => [name, secretKey]));
  }

  deleteUser(name: string): void {
    this.#content.users.delete(name);
  }

  clear(): void {
    for (const part of Object.values(this.#content)) part.clear();
  }

  /** @returns A function that restores the present content. */
  snapshot(): () => void {
    const content = structuredClone(this.#content);
    return () => {
      this.#content = content;
    };
  }

  /** Answers a request of the administrator, unless it has the header {@link keyHeader}. */
  answer({ method, url, headers, body }: StoreRequest): StoreReply {
    const login = headers[keyHeader];
    if (typeof login === "string") return this.answerUser(JSON.parse(login) as Login, method, url);
    const [path = "", search] = url.split("?");
    const query = new URLSearchParams(search);
    const [, route] = /^\/minio\/admin\/v3\/(.*)/.exec(path) ?? [];
    if (route === "info" && headers.authorization === undefined) return adminError(403, "AccessDenied");
    if (route !== undefined) return this.#admin(route, query, String(body));
    const [, name = "", key = ""] = /^\/([^/]*)\/?(.*)/.exec(path) ?? [];
    const { buckets } = this.#content;
    if (name === "") {
      const listed = [...buckets.keys()].map((each) => `<Bucket><Name>${each}</Name></Bucket>`);
      return ok(`<ListAllMyBucketsResult><Buckets>${listed.join("")}</Buckets></ListAllMyBucketsResult>`);
    }
    const bucket = buckets.get(name);
    const document = Object.keys(unset).find((each) => query.has(each));
    if (method === "PUT" && key === "" && document === undefined) {
      if (bucket !== undefined) return s3Error(409, "BucketAlreadyOwnedByYou");
      buckets.set(name, newBucket(headers["x-amz-bucket-object-lock-enabled"] === "true"));
      return ok();
    }
    if (bucket === undefined)
      return s3Error(404, method === "GET" && document === "tagging" ? "NoSuchTagSet" : "NoSuchBucket");
    if (key !== "") return answerForObject(bucket, method, key);
    if (document !== undefined) return answerForDocument(bucket, method, document, String(body));
    if (method !== "DELETE") return answerForContents(bucket, query, String(body));
    if (bucket.objects.size > 0 && headers["x-minio-force-delete"] !== "true")
      return s3Error(409, "BucketNotEmpty", "The bucket you tried to delete is not empty");
    buckets.delete(name);
    return ok();
  }

  /**
   * Answers a user's request for an object, or for a listing of the whole bucket, which meets no condition on the
   * prefix. The token of a session is its subject.
   */
  answerUser({ accessKeyId, secretAccessKey, sessionToken }: Login, method: string, url: string): StoreReply {
    const user = this.#content.users.get(accessKeyId);
    if (sessionToken === undefined && (user?.secretKey !== secretAccessKey || user.status !== "enabled"))
      return s3Error(403, "InvalidAccessKeyId");
    const policy = sessionToken === undefined ? user?.policyName : fakeProvider.rolePolicy;
    const claims =
      sessionToken === undefined ? {} : { "jwt:sub": sessionToken, "jwt:iss": fakeProvider.issuer };
    const [path = "", listing] = url.slice(1).split("/?");
    const arn = `arn:aws:s3:::${path}`;
    const needed = listing === undefined ? objectActions[method] : "s3:ListBucket";
    const effects = (this.#content.policies.get(policy ?? "")?.Statement ?? [])
      .filter(
        ({ Action, Condition }) =>
          isMet(Condition, claims) && Action.some((action) => matches(action, needed ?? "")),
      )
      .filter(({ Resource = [] }) => [Resource].flat().some((resource) => matches(resource, arn)))
      .map(({ Effect }) => Effect);
    if (!effects.includes("Allow") || effects.includes("Deny")) return s3Error(403, "AccessDenied");
    return this.answer({ method, url, headers: {}, body: "" });
  }

  #admin(route: string, query: URLSearchParams, body: string): StoreReply {
    const { users, policies } = this.#content;
    const name = query.get("name") ?? query.get("accessKey") ?? query.get("userOrGroup") ?? "";
    const [user, policy] = [users.get(name), policies.get(name)];
    const noUser = adminError(404, "XMinioAdminNoSuchUser");
    const noPolicy = adminError(404, "XMinioAdminNoSuchPolicy");
    switch (route) {
      case "info":
        return ok(JSON.stringify({ deploymentID: this.#deploymentId }));
      case "kms/key/status":
        return adminError(501, "NotImplemented");
      case "get-bucket-quota":
        return ok('{"quota":0,"size":0}');
      case "idp-config/openid/_": {
        const { issuer, roleArn: roleARN, rolePolicy: role_policy } = fakeProvider;
        const config_url = `${issuer}/.well-known/openid-configuration`;
        const settings = Object.entries({ config_url, client_id: audience, roleARN, role_policy });
        return ok(JSON.stringify({ info: settings.map(([key, value]) => ({ key, value })) }));
      }
      case "list-canned-policies":
        return ok(JSON.stringify(Object.fromEntries(policies)));
      case "info-canned-policy":
        return policy ? ok(JSON.stringify({ PolicyName: name, Policy: policy })) : noPolicy;
      case "add-canned-policy":
        policies.set(name, JSON.parse(body) as { Statement: Statement[] });
        return ok();
      case "remove-canned-policy":
        if ([...users.values()].some(({ policyName }) => policyName === name))
          return adminError(400, "XMinioIAMPolicyInUse");
        policies.delete(name);
        return ok();
      case "user-info":
        return user ? ok(JSON.stringify({ policyName: user.policyName, status: user.status })) : noUser;
      case "add-user":
        users.set(name, { ...user, ...(JSON.parse(body) as { secretKey: string; status: string }) });
        return ok();
      case "set-user-status":
        if (user === undefined) return noUser;
        user.status = query.get("status") ?? "";
        return ok();
      case "set-user-or-group-policy":
        if (user === undefined) return noUser;
        user.policyName = query.get("policyName") ?? "";
        return policies.has(user.policyName) ? ok() : noPolicy;
      case "remove-user":
        return users.delete(name) ? ok() : noUser;
      default:
        return adminError(426, "XMinioAdminVersionMismatch");
    }
  }
}

function newBucket(isLocked: boolean): Bucket {
  const documents = {
    versioning: "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
    "object-lock":
      "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>",
  };
  return { objects: new Map(), documents: new Map(isLocked ? Object.entries(documents) : []) };
}

function answerForObject({ objects, documents }: Bucket, method: string, key: string): StoreReply {
  if (method === "GET") return objects.has(key) ? ok("data") : s3Error(404, "NoSuchKey");
  if (method === "DELETE") objects.delete(key);
  else objects.set(key, documents.get("object-lock")?.includes("DefaultRetention") === true);
  return ok();
}

function answerForDocument({ documents }: Bucket, method: string, name: string, body: string): StoreReply {
  if (method === "GET") {
    const found = documents.get(name) ?? unset[name] ?? "";
    return /^\w+$/.test(found) ? s3Error(404, found) : ok(found);
  }
  const hasLock = documents.has("object-lock");
  if (name === "versioning" && hasLock && body.includes("Suspended"))
    return s3Error(409, "InvalidBucketState");
  if (name === "object-lock" && !hasLock && documents.get("versioning")?.includes("Enabled") !== true)
    return s3Error(409, "InvalidBucketState");
  if (method === "DELETE") documents.delete(name);
  else documents.set(name, body);
  return ok();
}

/** Lists or deletes objects. */
function answerForContents({ objects }: Bucket, query: URLSearchParams, body: string): StoreReply {
  const listed = (element: string) =>
    [...objects.keys()]
      .sort()
      .map((key) => `<${element}><Key>${key}</Key></${element}>`)
      .join("");
  if (query.has("delete")) {
    const keys = elements(body, "Key");
    for (const key of keys) if (objects.get(key) === false) objects.delete(key);
    const reason =
      "<Code>InvalidRequest</Code><Message>Object is WORM protected and cannot be overwritten</Message>";
    const errors = keys
      .filter((key) => objects.has(key))
      .map((key) => `<Error><Key>${key}</Key>${reason}</Error>`);
    return ok(`<DeleteResult>${errors.join("")}</DeleteResult>`);
  }
  if (query.has("versions")) return ok(`<ListVersionsResult>${listed("Version")}</ListVersionsResult>`);
  if (query.has("list-type")) return ok(`<ListBucketResult>${listed("Contents")}</ListBucketResult>`);
  if (query.has("uploads")) return ok("<ListMultipartUploadsResult></ListMultipartUploadsResult>");
  if (query.has("location") || query.size === 0) return ok("<LocationConstraint></LocationConstraint>");
  return s3Error(501, "NotImplemented");
}

/** Evaluates equality with a claim of the token. No other condition is met. */
function isMet(condition: Statement["Condition"], claims: Partial<Record<string, string>>): boolean {
  return Object.entries(condition ?? {}).every(
    ([operator, values]) =>
      operator.endsWith("StringEquals") &&
      Object.entries(values).every(([key, allowed]) =>
        [allowed].flat().some((value) => key in claims && [claims[key], `\${${key}}`].includes(value)),
      ),
  );
}

/** The driver's policies have wildcards only at the end. */
function matches(pattern: string, value: string): boolean {
  return pattern.endsWith("*") ? value.startsWith(pattern.slice(0, -1)) : pattern === value;
}
