/** An S3 endpoint and the key of its administrator. */
export interface StoreAccess {
  /** URL; buckets are addressed by path. */
  readonly endpoint: string;
  /** Only if the IAM API has its own port. */
  readonly iamEndpoint?: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** The private certificate authority of the endpoints, as PEM text. */
  readonly ca?: string | undefined;
}

/** An object store that the tests and the demo write to. */
export interface Store extends StoreAccess {
  /** False if `PULUMI_COSI_TEST_S3_ENDPOINT` selects an existing store. */
  readonly local: boolean;
  /** Stops a local store and deletes its data. Does nothing for an existing store. */
  readonly stop: () => Promise<void>;
}

/** An admin API with its own port and a bearer token. */
export interface AdminAccess {
  readonly endpoint: string;
  readonly token: string;
}

/** A store that this process started. */
export interface LocalStore extends Store {
  readonly product: string;
  readonly version: string;
  /** The folder of its data and logs. */
  readonly folder: string;
  /** Kills its processes, and starts them again with the same data. */
  readonly restart: () => Promise<void>;
  /** The matching value of `S3_DRIVER_BACKEND`. */
  readonly backend: "iam" | "minio" | "garage" | "ceph";
  /** Garage only. It has no S3 administrator: the store's access key starts without permissions. */
  readonly admin?: AdminAccess;
  /** Garage only. Serves the website of the bucket that the Host header names. */
  readonly websiteEndpoint?: string;
  /** Every user can create keys for itself, regardless of its policy. */
  readonly selfServiceKeys?: boolean;
  /** SeaweedFS only. Runs a command of `weed shell`. */
  readonly shell?: (line: string) => Promise<string>;
  /** The driver's environment, for a store that the driver does not reach at `endpoint`. */
  readonly driverVariables?: Readonly<Record<string, string>>;
}

/** The addresses of a store's APIs. */
export function serversOf({ endpoint, iamEndpoint, admin }: LocalStore): string[] {
  return [endpoint, iamEndpoint, admin?.endpoint].filter((url) => url !== undefined);
}

/** The same store, with the address of a proxy in the place of each of {@link serversOf}. */
export function reachedAt(store: LocalStore, urlOf: (server: string) => string): LocalStore {
  const { endpoint, iamEndpoint, admin } = store;
  return {
    ...store,
    endpoint: urlOf(endpoint),
    ...(iamEndpoint !== undefined && { iamEndpoint: urlOf(iamEndpoint) }),
    ...(admin && { admin: { ...admin, endpoint: urlOf(admin.endpoint) } }),
  };
}

/** The smallest environment with which `cosi-driver-s3` manages a store. The driver detects the backend. */
export function driverEnvironment(
  store: StoreAccess & Pick<LocalStore, "admin" | "driverVariables">,
): Record<string, string> {
  if (store.driverVariables !== undefined) return { ...store.driverVariables };
  return {
    AWS_REGION: store.region,
    S3_DRIVER_S3_ENDPOINT: store.endpoint,
    ...(store.iamEndpoint !== undefined && { S3_DRIVER_IAM_ENDPOINT: store.iamEndpoint }),
    ...(store.admin === undefined
      ? { AWS_ACCESS_KEY_ID: store.accessKeyId, AWS_SECRET_ACCESS_KEY: store.secretAccessKey }
      : { S3_DRIVER_ADMIN_ENDPOINT: store.admin.endpoint, S3_DRIVER_ADMIN_TOKEN: store.admin.token }),
  };
}
