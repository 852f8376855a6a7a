import { DriverError } from "../../common/driver-error";
import type { CreateIntents, UserStore } from "../core/backend";
import { isReadOnlyIam, kindOf, reasonOf } from "../core/store-error";
import { TAG } from "../core/tags";
import { intentUserName } from "../core/user-names";

/**
 * Keeps create intents as users without access.
 *
 * S3 has no portable way to create and tag a bucket in one request, so an interrupted create can leave an untagged bucket.
 * The intent is written first, and only while no such bucket exists. A user survives the driver's process and needs no
 * additional permission or configuration.
 *
 * One gap remains: if a create is interrupted before the bucket exists, and another administrator then creates a bucket of
 * that name, the retry adopts it as long as it is empty.
 */
export function userIntents(users: UserStore, driver: string): CreateIntents {
  const drop = (bucket: string) => users.removeUnused(intentUserName(driver, bucket));
  return {
    async write(bucket, record) {
      const user = intentUserName(driver, bucket);
      const intent = { ...record, [TAG.bucket]: bucket };
      if (await users.create(user, intent).catch(recommendPlain)) return false;
      await users.setRecord(user, intent);
      return true;
    },
    read: (bucket) => users.recordOf(intentUserName(driver, bucket), true).catch(recommendPlain),
    complete: drop,
    drop,
  };
}

/** The intent is the first request of a create that needs more than an S3 key. */
function recommendPlain(error: unknown): never {
  const kind = kindOf(error);
  if (isReadOnlyIam(error) || (kind !== "permission-denied" && kind !== "failed-precondition")) throw error;
  const advice = "to manage buckets with only an S3 key, set S3_DRIVER_BACKEND=s3";
  throw new DriverError(kind, reasonOf(error), { advice, cause: error });
}
