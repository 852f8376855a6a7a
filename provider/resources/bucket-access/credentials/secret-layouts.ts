import { CosiError, type Message } from "../../../util/errors";

/**
 * A ready-made configuration for an S3 client:
 *
 * - `aws-credentials`: the key `cloud`, an AWS credentials and config file for `AWS_CONFIG_FILE`. The JavaScript SDK
 *   ignores its CA and path style, so use `NODE_EXTRA_CA_CERTS` and `forcePathStyle` there.
 * - `velero`: the key `cloud`, with only the key. Velero takes the other values from its storage location.
 * - `thanos`: the key `objstore.yml`, which includes any `prefix`.
 * - `rclone`: the key `rclone.conf`, with the remotes `store:` and `bucket:`, and `prefix:` if the key has one.
 *   A private CA needs rclone 1.71.
 * - `service-binding`: the keys `type`, `uri`, `host`, `port`, `username`, `password`, `bucket`, `prefix`, `region`,
 *   `path-style` and `certificates`, following the Service Binding specification. The Secret's type remains `Opaque`.
 *
 * Without a key, only `aws-credentials` and `rclone` work. rclone then also needs the Secret's `AWS_*` variables.
 */
export type SecretLayout = "aws-credentials" | "velero" | "thanos" | "rclone" | "service-binding";

/** The content of a Secret cannot be generated. The message never contains credentials. */
export class LayoutError extends CosiError {
  constructor(detail: Message) {
    super("InvalidSecretContent", detail);
  }
}

/** The values that layouts and templates refer to by name. */
export interface Variables {
  has(name: string): boolean;
  /** @throws LayoutError if the access has no such value. */
  get(name: string): string;
}

export const layouts: Readonly<
  Record<SecretLayout, (values: Variables, prefix: string) => Record<string, string>>
> = {
  "aws-credentials": awsCredentials,
  velero: (values) => ({ cloud: lines(...awsProfile(values)) }),
  thanos,
  rclone,
  "service-binding": serviceBinding,
};

/** A double-quoted string that is valid in both JSON and YAML. */
export function quoteString(value: string): string {
  return JSON.stringify(value).replace(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

function awsEntry(values: Variables, key: string, name: string): string {
  const value = values.get(name);
  // The format has no escapes, and SDKs strip quotes, surrounding spaces and inline comments.
  if (/\p{Cc}|^[\s"'#;]|\s$|\s[#;]/u.test(value)) throw unrepresentable(name, "an AWS credentials file");
  return `${key} = ${value}`;
}

/** Velero copies this one key out of the Secret, so its file must not refer to another, such as `ca.crt`. */
function awsProfile(values: Variables): string[] {
  return [
    "[default]",
    awsEntry(values, "aws_access_key_id", "accessKeyId"),
    awsEntry(values, "aws_secret_access_key", "secretAccessKey"),
  ];
}

function awsCredentials(values: Variables): Record<string, string> {
  const entry = (key: string, name: string): string => awsEntry(values, key, name);
  const keyless = isKeyless(values);
  const role = () => [entry("role_arn", "roleArn"), entry("web_identity_token_file", "tokenFile")];
  return {
    cloud: lines(
      ...(keyless ? ["[default]", ...role(), "services = store"] : awsProfile(values)),
      values.has("region") && entry("region", "region"),
      // `endpoint_url` redirects every AWS service, not only S3. On AWS, Velero also calls EC2 with this file, so the
      // line is omitted for Amazon's own endpoint.
      !usesDefaultAwsEndpoint(values) && entry("endpoint_url", "endpointUrl"),
      values.has("caBundle") && entry("ca_bundle", "caFile"),
      values.get("pathStyle") === "true" && "s3 =\n  addressing_style = path",
      keyless && `\n[services store]\nsts =\n  ${entry("endpoint_url", "stsEndpoint")}`,
    ),
  };
}

function thanos(values: Variables, prefix: string): Record<string, string> {
  const entry = (key: string, name: string): string => `  ${key}: ${quoteString(values.get(name))}`;
  if (new URL(values.get("endpointUrl")).pathname !== "/") {
    throw new LayoutError("Thanos does not support an endpoint with a path. Set endpointOverride.");
  }
  return {
    "objstore.yml": lines(
      "type: S3",
      "config:",
      entry("bucket", "bucketName"),
      entry("endpoint", "hostPort"),
      values.has("region") && entry("region", "region"),
      entry("access_key", "accessKeyId"),
      entry("secret_key", "secretAccessKey"),
      `  insecure: ${values.get("insecure")}`,
      `  bucket_lookup_type: ${values.get("pathStyle") === "true" ? "path" : "virtual-hosted"}`,
      values.has("caBundle") && `  http_config:\n    tls_config:\n    ${entry("ca_file", "caFile")}`,
      prefix !== "" && `prefix: ${quoteString(prefix.slice(0, -1))}`,
    ),
  };
}

function rclone(values: Variables, prefix: string): Record<string, string> {
  const entry = (key: string, name: string, format = (value: string) => value): string => {
    const value = format(values.get(name));
    // rclone expands %(name)s even inside quotes.
    if (/\p{Cc}|%\(.+\)s/u.test(value)) throw unrepresentable(name, "rclone.conf");
    return `${key} = ${/^[\s`"]|\s$/.test(value) ? `"""${value}"""` : value}`;
  };
  const csv = (value: string): string => (/[",]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value);
  const isAws = usesDefaultAwsEndpoint(values);
  return {
    "rclone.conf": lines(
      "[store]",
      "type = s3",
      `provider = ${isAws ? "AWS" : "Other"}`,
      ...(isKeyless(values)
        ? ["env_auth = true"]
        : [entry("access_key_id", "accessKeyId"), entry("secret_access_key", "secretAccessKey")]),
      !isAws && entry("endpoint", "endpointUrl"),
      values.has("region") && entry("region", "region"),
      entry("force_path_style", "pathStyle"),
      // Otherwise rclone calls CreateBucket before an upload, which the key may not do.
      "no_check_bucket = true",
      values.has("caBundle") && entry("override.ca_cert", "caFile", csv),
      "",
      "[bucket]",
      "type = alias",
      entry("remote", "bucketName", (bucket) => `store:${bucket}`),
      // The prefix gets a remote of its own. Users' existing paths below `bucket:` already start with the prefix, so
      // adding it to that remote would double it.
      prefix !== "" &&
        `\n[prefix]\ntype = alias\n${entry("remote", "bucketName", (bucket) => `store:${bucket}/${prefix}`)}`,
    ),
  };
}

/**
 * Uses the entry names that the Service Binding specification defines, such as `uri` and `username`, where it has one.
 */
function serviceBinding(values: Variables, prefix: string): Record<string, string> {
  return {
    type: "s3",
    uri: values.get("endpointUrl"),
    host: values.get("host"),
    port: values.get("port"),
    username: values.get("accessKeyId"),
    password: values.get("secretAccessKey"),
    bucket: values.get("bucketName"),
    ...(prefix === "" ? {} : { prefix }),
    "path-style": values.get("pathStyle"),
    ...(values.has("region") ? { region: values.get("region") } : {}),
    ...(values.has("caBundle") ? { certificates: values.get("caBundle") } : {}),
  };
}

function isKeyless(values: Variables): boolean {
  return values.has("tokenFile") && !values.has("accessKeyId");
}

function usesDefaultAwsEndpoint(values: Variables): boolean {
  return /^s3(\.[a-z0-9-]+)?\.amazonaws\.(com|com\.cn|eu)$/.test(values.get("host"));
}

function lines(...entries: (string | false)[]): string {
  return `${entries.filter((entry) => entry !== false).join("\n")}\n`;
}

function unrepresentable(name: string, format: string): LayoutError {
  return new LayoutError(
    `The value of ${name} contains characters that ${format} cannot represent. Use secretKeys instead.`,
  );
}
