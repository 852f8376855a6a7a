// The entries of a Secret that components share with others, and who has written them.

export type Data = Readonly<Record<string, string>>;

/** The kinds of components that can share a Secret. */
export const writers = ["bucket", "database"] as const;
export type Writer = (typeof writers)[number];

/** `<account> <secret>`. */
export type Login = `${string} ${string}`;

/** The data of each Secret that an administrator creates. A component overwrites one of its two keys. */
export const existingData = {
  AWS_ACCESS_KEY_ID: "foreign-id",
  AWS_SECRET_ACCESS_KEY: "foreign-key",
  S3_KEY: "foreign-app-id",
  S3_SECRET: "foreign-app-secret",
  OTHER: "foreign-other",
};

/** The entries for the ID and the secret of a key: with the standard entries, and without them. */
export const keyEntries = [
  ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"],
  ["S3_KEY", "S3_SECRET"],
] as const;

/** The `secretKeys` of a component with `standardEntries: false`. */
export const ownEntries = {
  S3_KEY: "accessKeyId",
  S3_SECRET: "secretAccessKey",
  BUCKET_NAME: "bucketName",
  AWS_ENDPOINT_URL_S3: "endpointUrl",
};

/** The entry to which a user copies the secret of a component's key. */
export const copyEntry = "COPIED_SECRET";

/** True if no component has written the value. */
export function isForeign(value: string | undefined): boolean {
  return value?.startsWith("foreign-") === true;
}

/** Which kind of component has written an entry; `undefined` for an entry of others. */
export function writerOf([name, value]: readonly [string, string]): Writer | undefined {
  if (isForeign(value) || name === copyEntry) return undefined;
  return /^(PG|DATABASE_)/.test(name) ? "database" : "bucket";
}

/** The key of a bucket's component, under either pair of names. Without one, the key in the standard entries. */
export function keyIn(data: Data = {}): Readonly<Record<"id" | "secret", string | undefined>> {
  const [id, secret] = keyEntries[data["S3_KEY"] === undefined || isForeign(data["S3_KEY"]) ? 0 : 1];
  return { id: data[id], secret: data[secret] };
}

/** The key for a bucket, and the login for a database. */
export function loginsIn(data: Data = {}): Readonly<Record<Writer, Login | undefined>> {
  const login = (account: string | undefined, password: string | undefined): Login | undefined =>
    account === undefined || password === undefined ? undefined : `${account} ${password}`;
  const { id, secret } = keyIn(data);
  return { bucket: login(id, secret), database: login(data["PGUSER"], data["PGPASSWORD"]) };
}
