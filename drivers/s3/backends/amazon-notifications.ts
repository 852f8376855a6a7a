import { encodeAmazonFilter } from "../../../provider/contracts/extension/amazon-filter";
import { warnCaller } from "../../common/calls/call-warnings";
import { quote } from "../../common/text";
import type { Accessors } from "../core/settings/accessors";
import { notifications } from "../core/settings/notifications";
import { retrying } from "./amazon-retry";

/** Notifications on Amazon S3, which needs encoded filters and tests its permission to send to each target. */
export const amazonNotifications: Accessors["notifications"] = {
  ...notifications,
  write(bucket, settings) {
    const encoded = settings.notifications.map((one) => ({
      ...one,
      prefix: encode(one.prefix),
      suffix: encode(one.suffix),
    }));
    return retrying(isUnconfirmedTarget, () =>
      notifications.write(bucket, { ...settings, notifications: encoded }),
    );
  },
};

function encode(filter: string): string {
  const encoded = encodeAmazonFilter(filter);
  if (encoded === filter && filter.includes("+"))
    warnCaller(
      `Amazon S3 reads "+" in the notification filter ${quote(filter)} as a space. For a plus sign, write %2B.`,
    );
  return encoded;
}

function isUnconfirmedTarget(error: unknown): boolean {
  return String(error).includes("Unable to validate the following destination configurations");
}
