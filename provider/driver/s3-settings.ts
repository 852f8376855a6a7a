import { oidcVariables, type OidcSettings } from "../contracts/extension/roles";
import { isRecord } from "../util/values";

/** The admin API through which `cosi-driver-s3` manages accounts. `s3` is none: it manages only buckets. */
export type S3Backend = "iam" | "minio" | "garage" | "ceph" | "s3";

/** The variable of `cosi-driver-s3` for each setting. */
export const s3Variables = {
  backend: "S3_DRIVER_BACKEND",
  endpoint: "S3_DRIVER_S3_ENDPOINT",
  region: "AWS_REGION",
  accessKeyId: "AWS_ACCESS_KEY_ID",
  secretAccessKey: "AWS_SECRET_ACCESS_KEY",
  sessionToken: "AWS_SESSION_TOKEN",
  profile: "AWS_PROFILE",
  adminEndpoint: "S3_DRIVER_ADMIN_ENDPOINT",
  adminToken: "S3_DRIVER_ADMIN_TOKEN",
  clientEndpoint: "S3_DRIVER_CLIENT_ENDPOINT",
  iamEndpoint: "S3_DRIVER_IAM_ENDPOINT",
  iamPath: "S3_DRIVER_IAM_PATH",
  permissionsBoundary: "S3_DRIVER_IAM_PERMISSIONS_BOUNDARY",
  pathStyle: "S3_DRIVER_PATH_STYLE",
  caFile: "S3_DRIVER_CA_FILE",
} as const;

/** Each input below `s3` with its variable. */
export const s3Inputs: readonly (readonly [input: string, variable: string])[] = [
  ...Object.entries(s3Variables),
  ...Object.entries(oidcVariables).map(([key, variable]) => [`oidc.${key}`, variable] as const),
];

/** Replaces the driver's variables in a message with the `s3` inputs, because a Driver with `s3` ignores the variables. */
export function withInputNames(message: string): string {
  return message.replace(
    /\b((?:S3_DRIVER|AWS)_\w+)(?:=([\w-]+))?/g,
    (text, variable: string, value?: string) => {
      const input = s3Inputs.find(([, name]) => name === variable)?.[0];
      if (input === undefined) return text;
      return value === undefined ? `s3.${input}` : `s3.${input} to "${value}"`;
    },
  );
}

/** The resolved `S3StoreArgs`. */
export type S3Settings = Partial<
  Record<Exclude<keyof typeof s3Variables, "pathStyle"> | "credentialsFromEnv", string> & {
    pathStyle: boolean;
    oidc: OidcSettings;
  }
>;

/** The settings that are credentials, each with the suffix of its variable under `credentialsFromEnv`. */
export const credentialSuffixes = {
  accessKeyId: "_ACCESS_KEY_ID",
  secretAccessKey: "_SECRET_ACCESS_KEY",
  sessionToken: "_SESSION_TOKEN",
  adminToken: "_ADMIN_TOKEN",
} as const;

/** Applies `mark` to each credential that is set. Unknown settings are returned unchanged. */
export function markCredentials<T>(settings: T, mark: (value: unknown) => unknown): T {
  if (!isRecord(settings)) return settings;
  const present = Object.keys(credentialSuffixes).filter((key) => (settings[key] ?? null) !== null);
  return { ...settings, ...Object.fromEntries(present.map((key) => [key, mark(settings[key])])) };
}

/** The settings that locate the store. */
export function s3Location(settings: S3Settings | undefined): unknown {
  return isRecord(settings) ? (settings.endpoint?.replace(/\/$/, "") ?? settings.region) : settings;
}

/** True for a URL of Amazon S3, including its FIPS and VPC endpoints. */
export function isAmazonEndpoint(url: string): boolean {
  return /\.amazonaws\.(com|com\.cn|eu)$/.test(URL.parse(url)?.hostname ?? "");
}
