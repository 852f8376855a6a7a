import { isSystemDatabase } from "../../contracts/extension/database-settings";
import { CheckFailures } from "../../pulumi/check-failures";
import type { CompleteProvider } from "../../pulumi/hosted";
import { CosiError } from "../../util/errors";
import { isAppDatabaseUrn } from "../../util/type-token";
import { containsUnknown, isUnknown } from "../../util/values";
import { isOwned, type BucketInputs, type BucketOutputs } from "../bucket/state";
import { isOtherDriver } from "../driver/driver-reference";
import { isBundledPostgresDriver } from "./identity";

type Provider = CompleteProvider<BucketInputs, BucketOutputs>;

/** Rejects an AppDatabase's `databaseName` if it would move the application away from its database. */
export function withDatabaseName(provider: Provider): Provider {
  return {
    ...provider,

    async check(olds, news) {
      const { name, ...unnamed } = news;
      const { existingBucketId: adopted, parent, driver } = news;
      if (name === undefined || !isAppDatabaseUrn(parent)) return provider.check(olds, news);
      const failures = new CheckFailures();
      if (adopted !== undefined && adopted !== name && !containsUnknown([name, adopted]))
        failures.add("databaseName", "differs from existingDeploymentId. Remove one of them.");
      if (isBundledPostgresDriver(driver) && isSystemDatabase(name))
        failures.add("databaseName", "is reserved for a system database. Use another name.");
      const result = await provider.check(olds, adopted === undefined ? news : unnamed);
      return { ...result, failures: [...(result.failures ?? []), ...(failures.result(news).failures ?? [])] };
    },

    async diff(id, olds, news) {
      const { name, parent, existingBucketId, driver } = news;
      const isRenamed = name !== olds.name && !isUnknown(name) && existingBucketId === undefined;
      const hasDatabase = olds.bucketId !== null && isOwned(olds) && !isOtherDriver(olds.driver, driver);
      if (isAppDatabaseUrn(parent) && isRenamed && hasDatabase) {
        throw new CosiError(
          "DataProtected",
          `databaseName differs from the existing database ${olds.name}, which cannot be renamed. Remove ` +
            `databaseName, or set it to ${JSON.stringify(olds.name)}. For a new database, declare a second AppDatabase.`,
        );
      }
      return provider.diff(id, olds, news);
    },
  };
}
