import { OwnerGuard } from "../../../../drivers/common/calls/owner-guard";
import type { Driver } from "../../../../drivers/s3/core/driver";
import { kindOf, reasonOf } from "../../../../drivers/s3/core/store-error";
import { toWire } from "../../../../provider/contracts/extension/convert";
import { declaredFields } from "../../../../provider/contracts/extension/declared";
import type { Settings } from "../../../../provider/contracts/extension/settings";

/** `ok`, or the kind and the reason of the failure. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "ok",
    (error: unknown) => `${kindOf(error)}: ${reasonOf(error)}`,
  );
}

/** Calls as a stack that has created the bucket in an earlier run. */
export function asOwner<T>(owner: string, bucket: string, call: () => T): T {
  return new OwnerGuard({ owners: [owner], buckets: [bucket], account: false }).run(call);
}

export function configure(driver: Pick<Driver, "settings">, bucket: string, settings: Settings) {
  return driver.settings.update(bucket, declaredFields(settings), toWire(settings, bucket));
}

export function expiry(expirationDays: number): Settings {
  return { lifecycleRules: [{ id: "tmp", prefix: "tmp/", expirationDays }] };
}
