import type { RunContext } from "../run/context";
import { CosiError, revert } from "../util/errors";
import { isAppBucketUrn } from "../util/type-token";
import { readRecord, readString } from "../util/values";

/** The input of an `AppBucket` that selects where its storage comes from. */
export type AppSource = "driver" | "bucketClassName" | "storageClassName";

/**
 * The first child of an `AppBucket` is aliased to its counterparts in the other sources, so its `check` receives
 * their inputs. Without this, Pulumi would create an empty bucket and delete the old one.
 */
export async function rejectSourceChange(ctx: RunContext, olds: object, news: object): Promise<void> {
  const component = componentOf(news);
  if (!isAppBucketUrn(component)) return;
  const [before, after] = [sourceOf(olds), sourceOf(news)];
  if (before === undefined || after === undefined || before === after) return;
  const data = (await ctx.state.read())?.dataOf(componentOf(olds));
  const change = `AppBucket ${component.replace(/^.*?cosi:index:AppBucket::/, "")} was created with ${before} and cannot change to ${after}`;
  const message =
    data === "requested"
      ? `${change} in place. It has never received a bucket. Remove it from the program, run \`pulumi up\`, and add it again.`
      : [
          `${change}, which would provide a new, empty bucket.`,
          revert(),
          `To migrate, declare a second AppBucket, copy the data${data === "provided" ? "" : " if there is any"}, and then remove this one.`,
        ];
  throw new CosiError("SourceChanged", message);
}

function componentOf(inputs: object): string {
  const { resource, parent } = readRecord(inputs);
  return readString(resource ?? parent);
}

/** The fields that only the claim of one source has. `ignoreChanges` drops a class that the old claim did not have. */
const claimFields = {
  bucketClassName: ["bucketClassName", "protocols"],
  storageClassName: ["storageClassName", "bucketName", "generateBucketName"],
};

function sourceOf(inputs: object): AppSource | undefined {
  const { driver, spec } = readRecord(inputs);
  if (driver !== undefined) return "driver";
  return (["bucketClassName", "storageClassName"] as const).find((source) =>
    claimFields[source].some((field) => field in readRecord(spec)),
  );
}
