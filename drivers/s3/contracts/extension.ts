import {
  BucketSettings,
  type ExtensionServiceServer,
  ExtensionServiceService,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { type SettingField, settingFields } from "../../../provider/contracts/extension/fields";
import { ownerMetadata } from "../../../provider/contracts/metadata";
import type { Calls } from "../../common/calls/calls";
import { checkRequired } from "../../common/calls/fields";
import { DriverError } from "../../common/driver-error";
import type { Service } from "../../common/server/driver-server";
import { quote } from "../../common/text";
import { parseAdditionalBucket } from "../core/accounts";
import type { Driver } from "../core/driver";

/** The service `pulumicosi.extension.v1.ExtensionService`. */
export function extensionService(driver: Driver, calls: Calls): Service {
  const implementation: ExtensionServiceServer = {
    getCapabilities: calls.unary({
      rpc: "GetCapabilities",
      attempt: () => "determine the capabilities of the store",
      subject: () => ({}),
      handle: async () => ({
        capabilities: await driver.settings.capabilities(),
        endpoint: driver.endpoint,
        region: driver.region,
      }),
    }),

    getBucketSettings: calls.unary({
      rpc: "GetBucketSettings",
      attempt: ({ bucketId }) => `read the settings of bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async ({ bucketId, fields }) => {
        checkRequired("bucket_id", bucketId);
        return { settings: await driver.settings.get(bucketId, parseFields(fields)) };
      },
    }),

    updateBucketSettings: calls.unary({
      rpc: "UpdateBucketSettings",
      attempt: ({ bucketId }) => `update the settings of bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async ({ bucketId, fields, settings = BucketSettings.create(), applied, appliedFields }) => {
        checkRequired("bucket_id", bucketId);
        const last = applied && {
          fields: settingFields.filter((field) => appliedFields.includes(field)),
          settings: applied,
        };
        return { warnings: await driver.settings.update(bucketId, parseFields(fields), settings, last) };
      },
    }),

    takeBucketOwnership: calls.unary({
      rpc: "TakeBucketOwnership",
      attempt: ({ bucketId }) => `transfer bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async ({ bucketId, previousOwner }, owner = "") => {
        checkRequired("bucket_id", bucketId);
        checkRequired(`the metadata ${ownerMetadata}`, owner);
        await driver.buckets.transfer(bucketId, owner, previousOwner);
        return {};
      },
    }),

    listBucketAliases: calls.unary({
      rpc: "ListBucketAliases",
      attempt: ({ bucketId }) => `list the aliases of bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async ({ bucketId }) => {
        checkRequired("bucket_id", bucketId);
        return { aliases: await driver.buckets.aliasesOf(bucketId) };
      },
    }),

    updateBucketAccess: calls.unary({
      rpc: "UpdateBucketAccess",
      attempt: ({ accountId }) => `update the buckets of account ${quote(accountId)}`,
      subject: ({ bucketId, accountId }) => ({ bucket: quote(bucketId), account: quote(accountId) }),
      handle: async ({ bucketId, accountId, additionalBuckets }) => {
        checkRequired("bucket_id", bucketId);
        checkRequired("account_id", accountId);
        await driver.accounts.setAdditionalBuckets(
          bucketId,
          accountId,
          additionalBuckets.map(parseAdditionalBucket),
        );
        return {};
      },
    }),
  };
  return { definition: ExtensionServiceService, implementation };
}

function parseFields(fields: readonly string[]): SettingField[] {
  const unknown = fields.find((name) => !settingFields.some((field) => field === name));
  if (unknown === undefined) return settingFields.filter((field) => fields.includes(field));
  throw new DriverError(
    "invalid-argument",
    `fields: ${quote(unknown)} is not one of ${settingFields.join(", ")}`,
  );
}
