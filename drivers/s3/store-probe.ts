import type { StoreProbe } from "../common/calls/store-guard";
import type { Environment } from "../common/environment";
import { amazonS3Url } from "./aws-partition";
import type { StoreConfig } from "./config";
import { accountNameOf } from "../../provider/contracts/cosi-2020-07/account-name";
import type { Driver } from "./core/driver";
import { accountUserName } from "./core/user-names";

/** Identifies the driver's object store. */
export function storeProbe(driver: Driver, config: StoreConfig, env: Environment): StoreProbe {
  const s3 = config.s3Endpoint ?? amazonS3Url(config.region);
  const admin = config.adminEndpoint ?? config.iamEndpoint ?? s3;
  const address = admin === s3 ? s3 : `${s3} (admin API ${admin})`;
  const principal =
    config.adminToken === undefined ? (config.credentials?.accessKeyId ?? env["AWS_PROFILE"] ?? "") : "";
  // Callers of cosi-2020-07 know only the name of the access, which can be too long for a user name.
  const usersOf = (bucketId: string, accountId: string) =>
    [accountId, accountUserName(driver.name, accountNameOf(bucketId, accountId))].filter((user) =>
      /^[\w+=,.@-]{1,64}$/.test(user),
    );
  return {
    address: config.cluster === undefined ? address : `${address} in cluster ${config.cluster}`,
    principal,
    id: () => driver.storeId(),
    // A driver that gets its keys with each request has none for this one.
    instanceIds: async () =>
      principal === "" && config.adminToken === undefined ? [] : driver.instanceIds(),
    bucket: (bucketId) => driver.holdsBucket(bucketId),
    account: async (bucketId, accountId) => {
      const records = await Promise.all(
        usersOf(bucketId, accountId).map((user) => driver.holdsAccount(user)),
      );
      return records.find((record) => record?.owner !== undefined);
    },
    explainAbsence: (bucketId) => driver.buckets.explainAbsence(bucketId),
    async hasAccount(bucketId, accountId) {
      const users = usersOf(bucketId, accountId);
      // Only a missing account is worth the wait for an eventually consistent store.
      for (const isExpected of [false, true]) {
        for (const user of users) if (await driver.hasAccount(user, isExpected)) return true;
      }
      return false;
    },
  };
}
