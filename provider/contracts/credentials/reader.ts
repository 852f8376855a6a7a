import { entryNames, protocols, type AuthenticationType, type BucketInfo } from "../contract";
import type { CredentialProtocol, Credentials, WebIdentity } from "./credentials";
import { CosiError } from "../../util/errors";

/** The credentials of one protocol, as the driver returned them. */
export interface GrantedSecrets {
  protocol: CredentialProtocol;
  /** Includes keys that no layout uses. */
  secrets: Record<string, string>;
  /** See {@link Credentials.extra}. It is stored at the grant, so that an upgrade changes no existing Secret. */
  extra?: Record<string, string>;
}

/** Credentials of a contract without protocols: named entries, each a map of keys. */
export type CredentialEntries = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** The stored form of a grant's credentials. */
export type GrantedCredentials = GrantedSecrets | { entries: CredentialEntries };

/** All key-value pairs. A key can occur once per entry. */
export function secretEntries(granted: GrantedCredentials | null): [string, string][] {
  if (granted === null) return [];
  const maps = "entries" in granted ? Object.values(granted.entries) : [granted.secrets];
  return maps.flatMap((secrets) => Object.entries(secrets));
}

/** Fallbacks for values that the driver omitted. */
export interface CredentialDefaults {
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  readonly bucketInfo?: BucketInfo | null | undefined;
}

/** The driver returned unusable credentials. The message never contains their values. */
export class UnusableCredentialsError extends CosiError {
  override readonly name = "UnusableCredentialsError";

  constructor(detail: string) {
    super("UnusableCredentials", detail);
  }
}

/**
 * Selects the entry of the requested protocol, or the only entry.
 *
 * @param supported The protocols that the Secret can hold.
 * @throws UnusableCredentialsError
 */
export function pickCredentials(
  granted: ReadonlyMap<string, ReadonlyMap<string, string>>,
  wanted: CredentialProtocol | undefined,
  supported: readonly CredentialProtocol[] = protocols,
): GrantedSecrets {
  const found = [...granted.keys()];
  const known = protocols.flatMap((protocol) => {
    const secrets = granted.get(entryNames[protocol]);
    return secrets === undefined ? [] : [{ protocol, secrets: Object.fromEntries(secrets) }];
  });
  const matching = wanted === undefined ? known : known.filter(({ protocol }) => protocol === wanted);
  const [only, ...others] = matching;
  const entries = found.length === 0 ? "none" : found.map((entry) => JSON.stringify(entry)).join(", ");
  if (only !== undefined && others.length === 0) {
    if (supported.includes(only.protocol)) return only;
    throw new UnusableCredentialsError(
      `The Secret supports ${supported.join(" and ")}, but not ${only.protocol}. Returned entries: ${entries}`,
    );
  }
  throw new UnusableCredentialsError(
    wanted === undefined
      ? `Without a protocol, exactly one of the entries s3, azure, gcs is required. Returned entries: ${entries}`
      : `The driver returned no credentials for ${wanted}. Returned entries: ${entries}`,
  );
}

/**
 * Normalizes credentials. Keys are case-insensitive, because drivers use both `accessKeyId` and `accessKeyID`.
 *
 * @throws UnusableCredentialsError if a required key is missing.
 */
export function readCredentials(
  { protocol, secrets, extra }: GrantedSecrets,
  authenticationType: AuthenticationType,
  defaults: CredentialDefaults,
): Credentials {
  const value = (key: string): string | null => valueOf(secrets, key);
  const webIdentity = webIdentityOf({ protocol, secrets });
  const expiry = value("expiryTs");
  const infoRegion = defaults.bucketInfo?.protocol === "S3" ? defaults.bucketInfo.region : undefined;
  const credentials: Credentials = {
    protocol,
    accessKeyId: value("accessKeyID"),
    accessSecretKey: value("accessSecretKey"),
    endpoint: value("endpoint") ?? nonEmpty(defaults.endpoint),
    region: value("region") ?? nonEmpty(infoRegion) ?? nonEmpty(defaults.region),
    accessToken: value("accessToken"),
    expiry: expiry === null ? null : readExpiry(expiry),
    ...(webIdentity === undefined ? {} : { webIdentity }),
    ...(extra === undefined ? {} : { extra }),
  };
  if (authenticationType === "Key") requireKeys(credentials, Object.keys(secrets));
  return credentials;
}

function valueOf(secrets: GrantedSecrets["secrets"], key: string): string | null {
  const spelled = Object.entries(secrets).findLast(([name]) => name.toLowerCase() === key.toLowerCase());
  return nonEmpty(secrets[key]) ?? nonEmpty(spelled?.[1]);
}

const webIdentityKeys = ["roleArn", "stsEndpoint", "audience"];

function webIdentityOf({ protocol, secrets }: GrantedSecrets): WebIdentity | undefined {
  if (protocol !== "S3" || valueOf(secrets, "accessKeyID") !== null) return undefined;
  const [roleArn, stsEndpoint, audience] = webIdentityKeys.map((key) => valueOf(secrets, key));
  return roleArn && stsEndpoint && audience ? { roleArn, stsEndpoint, audience } : undefined;
}

/** The keys that COSI defines for each protocol. */
const standardKeys: Readonly<Record<CredentialProtocol, readonly string[]>> = {
  S3: ["accessKeyID", "accessSecretKey", "endpoint", "region"],
  Azure: ["accessToken", "expiryTs"],
  GCS: [],
};

/** Adds the values of a response that COSI does not define, including those of its other entries. */
export function withExtraValues(
  picked: GrantedSecrets,
  entries: ReadonlyMap<string, ReadonlyMap<string, string>>,
): GrantedSecrets {
  const { protocol, secrets } = picked;
  const known = [...standardKeys[protocol], ...(webIdentityOf(picked) === undefined ? [] : webIdentityKeys)];
  const own = Object.entries(secrets).filter(
    ([key]) => !known.some((name) => name.toLowerCase() === key.toLowerCase()),
  );
  const others = [...entries]
    .filter(([entry]) => entry !== entryNames[protocol])
    .flatMap(([entry, values]) => [...values].map(([key, value]) => [`${entry}.${key}`, value] as const));
  const extra = [...others, ...own].filter(([, value]) => value !== "");
  return extra.length === 0 ? picked : { ...picked, extra: Object.fromEntries(extra) };
}

function requireKeys(credentials: Credentials, found: readonly string[]): void {
  const missing =
    credentials.protocol === "S3"
      ? [
          ...(credentials.accessKeyId === null ? ["accessKeyID"] : []),
          ...(credentials.accessSecretKey === null ? ["accessSecretKey"] : []),
        ]
      : credentials.protocol === "Azure" && credentials.accessToken === null
        ? ["accessToken"]
        : [];
  if (missing.length > 0) {
    throw new UnusableCredentialsError(
      `The driver omitted ${missing.join(" and ")}. Returned keys: ${found.join(", ") || "none"}`,
    );
  }
}

function nonEmpty(value: string | null | undefined): string | null {
  return value === undefined || value === "" ? null : value;
}

/** Warnings about optional values that the driver omitted. */
export function credentialWarnings(credentials: Credentials, { secrets }: GrantedSecrets): string[] {
  switch (credentials.protocol) {
    case "S3":
      return s3Warnings(credentials);
    case "Azure":
      return credentials.accessToken === null ? [] : azureWarnings(credentials, secrets);
    case "GCS":
      return [];
  }
}

function s3Warnings({ endpoint, region }: Credentials): string[] {
  const missing = [...(endpoint === null ? ["endpoint"] : []), ...(region === null ? ["region"] : [])];
  if (missing.length === 0) return [];
  return [
    `the driver does not report the ${missing.join(" and ")}. Set it on the access if workloads need it.`,
  ];
}

/** OS1-044: a missing expiry does not mean that the token never expires. */
function azureWarnings({ expiry }: Credentials, secrets: Readonly<Record<string, string>>): string[] {
  if (expiry !== null) return [];
  const hasExpiry = Object.entries(secrets).some(
    ([key, value]) => key.toLowerCase() === "expiryts" && value !== "",
  );
  return [
    hasExpiry
      ? "the token's expiry is unknown, because the driver returned an invalid expiryTs"
      : "the token's expiry is unknown, because the driver returned no expiryTs",
  ];
}

/** Go's default time format, `2006-01-02 15:04:05.999999999 -0700 MST`, with an optional monotonic clock reading. */
const goTime =
  /^(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d(?:\.\d{1,9})?) ([+-]\d\d)(\d\d)(?: [A-Za-z0-9+-]+)?(?: m=[+-][\d.]+)?$/;
const rfc3339 = /^(\d{4})-(\d\d)-(\d\d)T\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;

/** Converts an RFC 3339 or Go timestamp to RFC 3339 in UTC. Returns `null` for an invalid date or Go's zero time. */
export function readExpiry(text: string): string | null {
  const [, date = "", time = "", hours = "", minutes = ""] = goTime.exec(text) ?? [];
  const candidate = date === "" ? text : `${date}T${time}${hours}:${minutes}`;
  const [, year, month, day] = rfc3339.exec(candidate) ?? [];
  if (Number(day) > new Date(Date.UTC(Number(year), Number(month), 0)).getUTCDate()) return null;
  const milliseconds = year === undefined || year === "0001" ? Number.NaN : Date.parse(candidate);
  return Number.isNaN(milliseconds) ? null : new Date(milliseconds).toISOString().replace(".000Z", "Z");
}
