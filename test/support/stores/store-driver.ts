import assert from "node:assert/strict";
import { driverEnvironment, type LocalStore, type StoreAccess } from "../../../tools/local/store-access";
import type { DriverClient, Params } from "../../drivers/s3/support/driver-client";
import { makeFolders, startDriver } from "../../drivers/s3/support/driver-process";
import { startFaultProxy, type FaultProxy } from "../../drivers/s3/support/fault-proxy";

/** Everything a workload receives from a grant. */
export interface Grant extends StoreAccess {
  readonly bucket: string;
  readonly accountId: string;
}

/** A `cosi-driver-s3` process that manages a local store. */
export interface StoreDriver {
  readonly client: DriverClient;
  readonly endpoint: string;
  grant(bucket: string, name: string, parameters?: Params, owner?: string): Promise<Grant>;
  /** The secrets of the administrator, of all grants and among `others` that appear in the driver's output. */
  loggedSecrets(others?: readonly string[]): string[];
  /** See {@link FaultProxy.delivered}. */
  delivered(): Promise<unknown>;
  stop(): Promise<void>;
}

/**
 * @param options.actionFor - Puts proxies in front of the store's endpoints, and decides about each request.
 */
export async function startStoreDriver(
  store: LocalStore,
  { env, actionFor }: { readonly env?: Params; readonly actionFor?: FaultProxy["actionFor"] } = {},
): Promise<StoreDriver> {
  const folders = makeFolders();
  const proxies: FaultProxy[] = [];
  const release = async () => {
    for (const proxy of proxies) await proxy.stop();
    folders.remove();
  };
  const variables = { ...driverEnvironment(store), ...env };
  for (const name of ["S3_DRIVER_S3_ENDPOINT", "S3_DRIVER_IAM_ENDPOINT", "S3_DRIVER_ADMIN_ENDPOINT"]) {
    const endpoint = variables[name];
    if (actionFor === undefined || endpoint === undefined) continue;
    const proxy = Object.assign(await startFaultProxy(endpoint), { actionFor });
    proxies.push(proxy);
    variables[name] = proxy.endpoint;
    variables["S3_DRIVER_CLIENT_ENDPOINT"] = store.endpoint;
  }
  const { driver, client } = await startDriver(folders.socket, {
    workFolder: folders.workFolder,
    env: { ...variables, AWS_EC2_METADATA_DISABLED: "true" },
  }).catch(async (error: unknown) => {
    await release();
    throw error;
  });
  const secrets = [store.admin?.token ?? store.secretAccessKey];
  return {
    client,
    endpoint: `unix://${folders.socket}`,
    async grant(...args) {
      const key = await grantThrough(client, ...args);
      secrets.push(key.secretAccessKey);
      return key;
    },
    loggedSecrets: (others = []) =>
      [...secrets, ...others].filter((secret) => (driver.stdout + driver.stderr).includes(secret)),
    delivered: () => Promise.all(proxies.map((proxy) => proxy.delivered())),
    async stop() {
      client.close();
      await driver.stop("SIGKILL");
      await release();
    },
  };
}

export async function grantThrough(
  client: DriverClient,
  bucket: string,
  name: string,
  parameters?: Params,
  owner?: string,
): Promise<Grant> {
  const { accountId, credentials } = await client.grant(bucket, name, parameters, undefined, owner);
  const field = (key: string) =>
    credentials.get("s3")?.secrets.get(key) ?? assert.fail(`The grant has no ${key}.`);
  return {
    bucket,
    accountId,
    endpoint: field("endpoint"),
    region: field("region"),
    accessKeyId: field("accessKeyID"),
    secretAccessKey: field("accessSecretKey"),
  };
}
