import { status } from "@grpc/grpc-js";
import type { SettingField } from "../../../contracts/extension/fields";
import { causeIn } from "../../../driver/call/cause";
import { hasCode } from "../../../driver/call/outcome";
import type { RunContext } from "../../../run/context";
import { CosiError, step } from "../../../util/errors";
import { explanationOf, missingBucket } from "../checking/missing-bucket";
import { adoptionSteps } from "../planning/plan-errors";
import { withoutSetting } from "./secret-settings";
import type { BucketOutputs, CheckedInputs } from "../state";

/**
 * Turns the driver's rejection of a settings call into an error with advice. Returns any other error unchanged.
 *
 * @param write The setting that the call has tried to write.
 */
export function explain(
  bucket: BucketOutputs,
  error: unknown,
  write?: { inputs: CheckedInputs; field: SettingField },
): unknown {
  if (hasCode(error, status.INVALID_ARGUMENT)) {
    const cause = causeIn(error.details);
    const advice =
      write && error.details.report?.reason === "AdoptionRequired"
        ? adoptionSteps(write.inputs, bucket.bucketId ?? bucket.name, write.field)
        : step(
            "Change or remove the setting, then run pulumi up.",
            write ? { do: "removeSetting", field: write.field } : { do: "correct", input: "settings" },
          );
    const masked = write ? withoutSetting(cause, write.inputs, write.field) : cause;
    return new CosiError("SettingRejected", [`${masked}.`, advice], { diagnostics: error.call });
  }
  if (hasCode(error, status.ALREADY_EXISTS)) {
    return new CosiError(
      "DataProtected",
      [
        `${causeIn(error.details)}. The setting was not applied.`,
        step("Declare it in the stack that owns the bucket, or set protectData to false.", {
          do: "set",
          input: "protectData",
          value: false,
        }),
        "If no stack manages it any more, set takeOwnershipFrom.",
      ],
      { diagnostics: error.call },
    );
  }
  if (!hasCode(error, status.NOT_FOUND) || error.errorCode === "OtherOwner") return error;
  const explanation = explanationOf(error);
  return explanation === undefined
    ? missingBucket(bucket)
    : new CosiError(
        "BucketMissing",
        `Bucket ${bucket.bucketId ?? bucket.name} was not changed: ${explanation}.`,
      );
}

export function irreversibleLock({ name }: BucketOutputs): CosiError {
  return new CosiError("IrreversibleSetting", [
    `Object lock cannot be disabled on bucket ${name}.`,
    step("Use objectLock: {} to remove only the default retention.", {
      do: "set",
      input: "objectLock",
      value: {},
    }),
  ]);
}

export function warnOfIdlePurge({ log }: RunContext, name: string): void {
  log.warn(
    "bucket",
    name,
    "settings.emptyOnDelete has no effect, because an adopted bucket is never deleted.",
  );
}
