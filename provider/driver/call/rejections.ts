import { status } from "@grpc/grpc-js";
import type { Verb } from "../../contracts/contract";
import {
  inheritedPolicy,
  misconfiguredMetadata,
  noOverride,
  nothingChanged,
  otherOwnerMetadata,
  retainedMetadata,
  unrecordedBucketMetadata,
  unrecordedMetadata,
  wrongStoreMetadata,
} from "../../contracts/metadata";
import { withCode, repeat, repeatWith, step, type Message } from "../../util/errors";
import type { Logger } from "../../util/logger";
import type { StatusError } from "../connect/channel";
import type { Failure } from "./driver-call-error";
import {
  acceptBucketVariable,
  acceptOwnerVariable,
  acceptStoreVariable,
  type StoreScope,
} from "./store-scope";

/** What to do about a bucket that the stack created, but that has no ownership record. */
export function confirmationAdvice(bucketId: string): Message {
  return [
    "Check the bucket's objects.",
    repeatWith(acceptBucketVariable, bucketId, "If it is yours, confirm that by running pulumi up once with"),
    step(
      "If it is not yours, remove the bucket and its accesses from the program and run pulumi up, which revokes their " +
        "keys and never deletes the bucket. You can then add it again under another name.",
      { do: "startAnew", bucketId },
    ),
  ];
}

/** For a user who must end a leaked key before there is time to find out whose bucket it is. */
export const revocationAdvice =
  "To revoke only the old key, remove its access from the program and run pulumi up, or delete its account in the store.";

/** Interprets the trailers with which a bundled driver explains a rejection. Returns `undefined` for other errors. */
export function readRejection(
  log: Logger,
  { code, reason: given, trailers }: StatusError,
  verb: Verb,
  scope: StoreScope | undefined,
): Failure | undefined {
  const [override, found, misconfigured, retained, unrecorded, unrecordedBucket] = [
    wrongStoreMetadata,
    otherOwnerMetadata,
    misconfiguredMetadata,
    retainedMetadata,
    unrecordedMetadata,
    unrecordedBucketMetadata,
  ].map((key) => trailers?.get(key)[0]?.toString());
  const reason = log.secrets.apply(given);
  const failure = { code, reason, undecodable: false };
  if (misconfigured !== undefined) {
    const hint = repeat("Correct the driver's configuration, then run the command again.");
    return { ...failure, final: true, noEffect: misconfigured === nothingChanged, hint };
  }
  if (override !== undefined) {
    // The driver's message then says what the store lacks.
    const isOverridable = ![noOverride, ...(scope?.expected?.accepted?.split(",") ?? [])].includes(override);
    const hint = isOverridable
      ? [
          step("Configure the driver for the original store.", { do: "useOriginalStore" }),
          repeatWith(
            acceptStoreVariable,
            override,
            "If this is that store or its replacement, run the command again with",
          ),
        ]
      : [repeat(), "To go back instead, restore the Driver's earlier settings."];
    const storeOverride = isOverridable ? override : undefined;
    return { ...failure, errorCode: "WrongStore", unprocessed: true, storeOverride, hint };
  }
  if (retained !== undefined && scope !== undefined) {
    scope.wasSkipped = true;
    scope.isInherited = retained === inheritedPolicy;
    const why = scope.isInherited ? "protectData keeps such data" : "The state is older than that record";
    const text =
      `It was not deleted, because ${reason}. ${why}. The resource is removed from the state. To delete the data, ` +
      'delete it in the store. If the stack still has its Driver, you can instead apply the resource again with "Delete" and ' +
      "protectData: false, then remove it.";
    return { ...failure, reading: { code, done: withCode("RetainedAtStore", text) } };
  }
  if (unrecorded !== undefined) {
    const hint =
      verb === "revoke"
        ? repeat()
        : step("Then run `pulumi up --refresh` to get a new key.", { do: "refresh" });
    return { ...failure, errorCode: "RecordMissing", hint };
  }
  if (unrecordedBucket !== undefined) {
    const hint = [confirmationAdvice(unrecordedBucket), revocationAdvice];
    return { ...failure, errorCode: "RecordMissing", unprocessed: true, unrecordedBucket, hint };
  }
  if (found === undefined) return undefined;
  const [kind, owner = ""] = found.split(" ");
  if (scope?.ownersAreComplete !== true) {
    const hint = [
      "Nothing was changed. An earlier release wrote this state, which does not prove the owner. If another stack has " +
        "taken the name, remove the resource with pulumi state delete.",
      repeatWith(
        acceptOwnerVariable,
        owner,
        "If the resource was moved here from another stack, or the stack id changed, run the command again with",
      ),
    ];
    return { ...failure, errorCode: "OtherOwner", unprocessed: true, hint };
  }
  // The record shows only the present owner, so a transfer looks like a bucket that was deleted and created again.
  const gone =
    kind === "account"
      ? "The one that this stack created no longer exists, and nothing was changed."
      : "It was taken over with takeOwnershipFrom, or deleted and created again. Nothing was changed.";
  if (verb === (kind === "account" ? "revoke" : "delete")) {
    scope.wasSkipped = true;
    return { ...failure, reading: { code, done: withCode("OtherOwner", `${reason}. ${gone}`) } };
  }
  const orAdopt = kind === "account" ? "" : ", or adopt it if it has your data";
  const hint = [
    gone,
    step(`Remove it from the program and run pulumi up. You can then add it with another name${orAdopt}.`, {
      do: "removeResource",
    }),
  ];
  // Callers already handle a bucket that is gone. They would mistake that code for a finished revoke.
  const effective = verb === "revoke" || verb === "delete" ? code : status.NOT_FOUND;
  return { ...failure, code: effective, errorCode: "OtherOwner", reading: { code: effective }, hint };
}
