import { CosiError } from "../util/errors";
import { isAppBucketUrn } from "../util/type-token";
import { readRecord } from "../util/values";

/** The input of an `AppBucket` that selects where its storage comes from. */
export type AppSource = "driver" | "bucketClassName" | "storageClassName";

/**
 * The first child of an `AppBucket` is aliased to its counterparts in the other sources, so its `check` receives
 * their inputs. Without this, Pulumi would create an empty bucket and delete the old one.
 */
export function rejectSourceChange(olds: object, news: object): void {
  const { resource, parent } = readRecord(news);
  const component = resource ?? parent;
  if (!isAppBucketUrn(component)) return;
  const [before, after] = [sourceOf(olds), sourceOf(news)];
  if (before === undefined || after === undefined || before === after) return;
  throw new CosiError(
    "SourceChanged",
    `AppBucket ${component.replace(/^.*?cosi:index:AppBucket::/, "")} was created with ${before} and cannot change ` +
      `to ${after}, which would provide a new, empty bucket. Revert the change. To migrate, declare a second ` +
      "AppBucket, copy the data, and then remove this one.",
  );
}

function sourceOf(inputs: object): AppSource | undefined {
  const { driver, spec } = readRecord(inputs);
  if (driver !== undefined) return "driver";
  return (["bucketClassName", "storageClassName"] as const).find((name) => name in readRecord(spec));
}
