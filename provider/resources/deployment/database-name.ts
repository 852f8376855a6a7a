// Rejects an AppDatabase's `databaseName` if it would move the application away from its database.
import { isSystemDatabase } from "../../contracts/extension/database-settings";
import type { CheckFailures } from "../../pulumi/check-failures";
import { CosiError } from "../../util/errors";
import { isAppDatabaseUrn } from "../../util/type-token";
import { containsUnknown, isUnknown } from "../../util/values";
import { isOwned, type BucketInputs, type BucketOutputs } from "../bucket/state";
import { isOtherDriver } from "../driver/driver-reference";
import { isBundledPostgresDriver } from "./identity";

/** @returns The inputs without the name, if the database is adopted. */
export function checkDatabaseName(failures: CheckFailures, news: BucketInputs): BucketInputs {
  const { name, ...unnamed } = news;
  const { existingBucketId: adopted, parent, driver } = news;
  if (name === undefined || !isAppDatabaseUrn(parent)) return news;
  if (adopted !== undefined && adopted !== name && !containsUnknown([name, adopted]))
    failures.add("databaseName", "differs from existingDeploymentId. Remove one of them.");
  if (isBundledPostgresDriver(driver) && isSystemDatabase(name))
    failures.add("databaseName", "is reserved for a system database. Use another name.");
  return adopted === undefined ? news : unnamed;
}

export function rejectRenamedDatabase(olds: BucketOutputs, news: BucketInputs): void {
  const { name, parent, existingBucketId, driver } = news;
  const isRenamed = name !== olds.name && !isUnknown(name) && existingBucketId === undefined;
  const isCreated = isOwned(olds) && olds.existingBucketId === undefined;
  const hasDatabase = olds.bucketId !== null && isCreated && !isOtherDriver(olds.driver, driver);
  if (!isAppDatabaseUrn(parent) || !isRenamed || !hasDatabase) return;
  throw new CosiError(
    "DataProtected",
    `databaseName differs from the existing database ${olds.name}, which cannot be renamed. Remove ` +
      `databaseName, or set it to ${JSON.stringify(olds.name)} for this stack only. For a new database, declare a second AppDatabase.`,
  );
}
