import { warnCaller } from "../../../common/calls/call-warnings";
import { DriverError } from "../../../common/driver-error";
import type { Accessors, OpenBucket, StoreSettings } from "../../core/settings/accessors";
import { notifications } from "../../core/settings/notifications";
import { reasonOf } from "../../core/store-error";

/** The permanent failures that follow the write. The first two have status 500. */
const NOT_ACTIVATED =
  /^Failed to add rules: (Configuration|Bucket notification) error|^Invalid ARN in notification/;

/** RustFS stores notifications before it validates their targets, so a rejected write must be undone. */
export const rustfsNotifications: Accessors["notifications"] = {
  ...notifications,
  async write(bucket, settings) {
    const earlier = await notifications.read(bucket);
    const rejection = await store(bucket, settings);
    // A server without targets also rejects an empty list, after it has removed the notifications.
    if (settings.notifications.length === 0) return;
    if (rejection !== undefined) {
      await store(bucket, { ...settings, notifications: earlier });
      throw new DriverError(
        "invalid-argument",
        `setting "notifications": ${reasonOf(rejection)}; create the target in RustFS and use its ARN`,
        { cause: rejection },
      );
    }
    warnCaller("RustFS may accept a notification target that does not exist. Check that the events arrive.");
  },
};

/** @returns the error if RustFS has stored the notifications but cannot activate them. */
async function store(bucket: OpenBucket, settings: StoreSettings): Promise<Error | undefined> {
  try {
    await notifications.write(bucket, settings);
    return undefined;
  } catch (error) {
    if (error instanceof Error && NOT_ACTIVATED.test(error.message)) return error;
    throw error;
  }
}
