import { isRecord, readList } from "../../provider/util/values";
import type { BucketEndpoint } from "../../provider/models/objectbucket/endpoint";
import { quoted } from "../kubernetes/validation";

/** Key names of a claim's Secret and ConfigMap: as in Rook and NooBaa (`rook`), or as in the design document (`seed`). */
export type KeySet = "rook" | "seed";

/** All key sets, which is also the default. */
export const keySets: readonly KeySet[] = ["rook", "seed"];

/** Validates `keySets` (OBC-041). */
export function keySetProblem(value: unknown): string | undefined {
  const entries = readList(value);
  const isValid = entries.length > 0 && entries.every((entry) => keySets.some((known) => known === entry));
  if (isValid) return undefined;
  return `is ${JSON.stringify(value)}, but must be a list of "rook", "seed" or both.`;
}

export interface AccountKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export interface BucketConnection {
  readonly endpoint: BucketEndpoint;
  readonly bucketName: string;
  /** Empty if unknown. */
  readonly region: string;
  /** Empty if unknown. */
  readonly subRegion: string;
}

const inSecret: Readonly<Record<KeySet, (keys: AccountKeys) => Record<string, string>>> = {
  rook: ({ accessKeyId, secretAccessKey }) => ({
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  }),
  seed: ({ accessKeyId, secretAccessKey }) => ({
    ACCESS_KEY_ID: accessKeyId,
    SECRET_ACCESS_KEY: secretAccessKey,
  }),
};

const inConfigMap: Readonly<Record<KeySet, (connection: BucketConnection) => Record<string, string>>> = {
  rook: ({ endpoint, bucketName, region, subRegion }) => ({
    BUCKET_HOST: endpoint.host,
    BUCKET_PORT: String(endpoint.port),
    BUCKET_NAME: bucketName,
    BUCKET_REGION: region,
    BUCKET_SUBREGION: subRegion,
  }),
  seed: ({ endpoint, bucketName, region }) => ({
    S3_BUCKET_HOST: endpoint.host,
    S3_BUCKET_PORT: String(endpoint.port),
    S3_BUCKET_NAME: bucketName,
    S3_BUCKET_SSL: endpoint.ssl ? "yes" : "no",
    S3_BUCKET_REGION: region,
  }),
};

/** The data of a claim's Secret. */
export function secretKeys(sets: readonly KeySet[], keys: AccountKeys): Record<string, string> {
  return Object.fromEntries(sets.flatMap((set) => Object.entries(inSecret[set](keys))));
}

/** Updates the credentials in an adopted Secret without adding keys. */
export function presentSecretKeys(
  found: Readonly<Record<string, string>>,
  keys: AccountKeys,
): Record<string, string> {
  const known = Object.entries(secretKeys(keySets, keys));
  return { ...found, ...Object.fromEntries(known.filter(([key]) => key in found)) };
}

/** The data of a claim's ConfigMap. As in Rook, keys with empty values are included. */
export function configMapKeys(sets: readonly KeySet[], connection: BucketConnection): Record<string, string> {
  return Object.fromEntries(sets.flatMap((set) => Object.entries(inConfigMap[set](connection))));
}

/** A value that an extra key can hold. */
export type OutputName =
  | "endpointUrl"
  | "region"
  | "bucketName"
  | "host"
  | "port"
  | "accessKeyId"
  | "secretAccessKey";
type ConnectionOutput = Exclude<OutputName, keyof AccountKeys>;

/** Maps extra keys to values: `{ AWS_ENDPOINT_URL: "endpointUrl" }`. */
export type ExtraKeys = Readonly<Record<string, OutputName>>;

export type KeysObject = "secret" | "configMap";

const connectionOutputs: Readonly<Record<ConnectionOutput, (connection: BucketConnection) => string>> = {
  endpointUrl: ({ endpoint }) => endpoint.url,
  region: ({ region }) => region,
  bucketName: ({ bucketName }) => bucketName,
  host: ({ endpoint }) => endpoint.host,
  port: ({ endpoint }) => String(endpoint.port),
};
const accountOutputs: readonly string[] = ["accessKeyId", "secretAccessKey"] satisfies (keyof AccountKeys)[];
const outputNames: readonly string[] = [...Object.keys(connectionOutputs), ...accountOutputs];

/** OBC-068: `envFrom` skips keys that are not valid variable names. */
const variableName = /^[A-Za-z_][A-Za-z0-9_]*$/;

/** Validates `extraKeys` (OBC-046). */
export function extraKeysProblem(
  sets: readonly KeySet[],
  extra: unknown,
  where: KeysObject,
): string | undefined {
  if (extra === undefined || extra === null) return undefined;
  if (!isRecord(extra)) return 'must be a map, such as { AWS_REGION: "region" }';
  const defined = Object.keys(
    where === "secret" ? secretKeys(sets, noAccount) : configMapKeys(sets, noConnection),
  );
  for (const [key, output] of Object.entries(extra)) {
    const named = `has the key ${JSON.stringify(key)}`;
    if (!variableName.test(key)) {
      return `${named}, which is not a valid environment variable name. Use letters, digits and "_", and do not start with a digit.`;
    }
    if (defined.includes(key)) return `${named}, which keySets already defines. Remove or rename it.`;
    if (typeof output !== "string" || !outputNames.includes(output)) {
      return `${named} for ${JSON.stringify(output)}. Use one of: ${quoted(outputNames)}`;
    }
    if (where === "configMap" && accountOutputs.includes(output)) {
      return `${named} for ${output}, which is secret. Move it to extraKeys.secret.`;
    }
  }
  return undefined;
}

/** Placeholders for listing key names. */
export const noAccount: AccountKeys = { accessKeyId: "", secretAccessKey: "" };
const noConnection: BucketConnection = {
  endpoint: { host: "", port: 0, ssl: false, url: "" },
  bucketName: "",
  region: "",
  subRegion: "",
};

/** Expects keys that passed {@link extraKeysProblem}. */
export function extraSecretKeys(
  extra: ExtraKeys | undefined,
  keys: AccountKeys,
  connection: BucketConnection,
): Record<string, string> {
  const entries = Object.entries(extra ?? {}).map(([key, output]) => {
    const isCredential = output === "accessKeyId" || output === "secretAccessKey";
    return [key, isCredential ? keys[output] : connectionOutputs[output](connection)] as const;
  });
  return Object.fromEntries(entries);
}

/** Expects keys that passed {@link extraKeysProblem}, which excludes credentials. */
export function extraConfigMapKeys(
  extra: ExtraKeys | undefined,
  connection: BucketConnection,
): Record<string, string> {
  return extraSecretKeys(extra, noAccount, connection);
}
