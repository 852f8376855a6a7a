// The advice for a delete that the driver has rejected, usually because the bucket or database is not empty. The driver
// does not know why Pulumi deletes the resource, and that decides which edits can still reach it.
import { status } from "@grpc/grpc-js";
import { dropsOnDelete } from "../../../contracts/extension/database-settings";
import { DriverCallError } from "../../../driver/call/driver-call-error";
import { hasCode } from "../../../driver/call/outcome";
import type { RunContext } from "../../../run/context";
import { identifyBucket } from "../../../run/resource-id";
import { declaredUrn } from "../../../run/resource-records";
import { isDeclared, isNew, type DeleteStep } from "../../../run/steps";
import { CosiError, errorDetail, revert, step, type Message } from "../../../util/errors";
import { modelNamed } from "../../model-registry";
import { policyInput } from "../planning/retention";
import type { BucketOutputs } from "../state";
import { dataNoun } from "../checking/store-name";

type Deletion = Pick<DeleteStep, "removal" | "history">;

/** The user may not have intended the replacement: reverting a change, for example, triggers `replaceWith` again. */
const toAvoidReplacement = [
  "This delete is part of a replacement.",
  step(
    "To keep the data instead, run pulumi up without what causes the replacement: a changed input, --replace, or the " +
      "option replaceWith or replacementTrigger.",
    { do: "avoidReplacement" },
  ),
];

/** Gives the error of a delete the advice that fits a removal, a destroy or a replacement. */
export function withDeleteAdvice(
  ctx: RunContext,
  error: unknown,
  outputs: BucketOutputs,
  deletion: Deletion,
): unknown {
  if (!hasCode(error, status.FAILED_PRECONDITION)) return error;
  const advised = withAdviceOnData(ctx, error, outputs, deletion);
  if (deletion.removal !== "deleteFirst") return advised;
  return new CosiError(error.errorCode, [errorDetail(advised), toAvoidReplacement], { cause: advised });
}

function withAdviceOnData(
  ctx: RunContext,
  error: DriverCallError,
  outputs: BucketOutputs,
  deletion: Deletion,
): DriverCallError {
  const { details } = error;
  const { report, terms } = details;
  const cause = report?.reason === "NotEmpty" ? report.cause : undefined;
  const isOtherProblem = cause === undefined && (details.hint !== undefined || report?.advice !== undefined);
  if (details.verb !== "delete" || isOtherProblem) return error;
  const noun = dataNoun(outputs.driver);
  const sentences =
    cause === undefined
      ? [
          `Resolve the reported condition. Usually the ${noun} is not empty: remove ${terms.content}.`,
          ...toKeepData(ctx, outputs, deletion),
        ]
      : notEmptyAdvice(ctx, outputs, deletion);
  return new DriverCallError({
    ...details,
    report: cause === undefined ? report : { cause },
    hint: sentences,
    subject: details.subject.replace(terms.object, noun),
  });
}

/** For a third-party driver, which has no setting that deletes the data. */
function toKeepData(ctx: RunContext, outputs: BucketOutputs, { removal }: Deletion): Message[] {
  if (removal === "deleteFirst") return [];
  const retain = step(`To keep the data, set ${policyInput(outputs)} to "Retain" and run pulumi up.`, {
    do: "retain",
  });
  if (removal === "superseded") return [retain];
  return [retain, declareAgain(ctx, removal, " first.")];
}

/** For a bundled driver. */
function notEmptyAdvice(ctx: RunContext, outputs: BucketOutputs, { removal, history }: Deletion): Message[] {
  const noun = dataNoun(outputs.driver);
  const { setting, isApplied, byHand, credentials } = purgingOf(outputs);
  const retain = `To keep the data, set ${policyInput(outputs)} to "Retain"`;
  const deleteByHand = step(`To delete the data, ${byHand} and repeat the command.`, { do: "emptyBucket" });
  const revoked = `Its ${credentials} are already revoked, and pulumi up issues new ones.`;
  if (removal === "deleteFirst") return [deleteByHand, revoked];
  if (removal !== "unknown" && wasRenamed(ctx, outputs, history))
    return [`A new ${noun} has replaced it. To keep the data, copy it first.`, deleteByHand];
  if (removal === "superseded")
    return [
      `A new ${noun} has replaced it.`,
      step(`${retain} and run pulumi up.`, { do: "retain" }),
      deleteByHand,
    ];
  const { objects } = outputs;
  const takesSetting = objects === undefined || modelNamed(objects.model).advice.takesSettings === true;
  // Only a refresh shows Pulumi that the store lacks a setting that the state has.
  const apply = `Apply that with pulumi up${takesSetting && isApplied ? " --refresh" : ""}, and then repeat the deletion.`;
  const mayBeRenamed = ctx.steps.all(history.type).some(isNew);
  return [
    declareAgain(ctx, removal, "."),
    // A user who has only renamed the resource must read this before any step that deletes data.
    ...(mayBeRenamed
      ? [revert("If you renamed it, revert the rename, run pulumi up, and then rename it with an alias.")]
      : []),
    step(`${retain}.`, { do: "retain" }),
    takesSetting
      ? [
          `To delete the data, set ${setting} to true. ${apply}`,
          step(`You can also ${byHand} and repeat the command.`, { do: "emptyBucket" }),
        ]
      : [apply, deleteByHand],
    revoked,
  ];
}

/**
 * True if the program still declares the resource, but under another name than the entry has. A later run cannot match
 * the replaced entry with its successor, so the successor's policy does not apply to it.
 */
function wasRenamed(ctx: RunContext, outputs: BucketOutputs, history: Deletion["history"]): boolean {
  if (isDeclared(history)) return history.id !== identifyBucket(outputs).id;
  return [...ctx.state.declared.values()].some(({ aliases }) => aliases.includes(declaredUrn(outputs)));
}

/** If this run has checked no Driver, the command is a `destroy`, or the Driver has left the program too. */
function declareAgain(ctx: RunContext, removal: Deletion["removal"], end: string): Message {
  return removal === "removed" && ctx.settingWriters.hasCheckedDriver
    ? step(`Declare it again in the program${end}`, { do: "declareAgain" })
    : `If you removed it from the program, declare it again${end}`;
}

/** How the data of a bundled driver is deleted. `isApplied` is true if the state already has the setting. */
function purgingOf(outputs: BucketOutputs) {
  return dataNoun(outputs.driver) === "bucket"
    ? {
        setting: "settings.emptyOnDelete",
        isApplied: outputs.settings?.emptyOnDelete === true,
        byHand: "remove the objects in the store",
        credentials: "keys",
      }
    : {
        setting: "dropOnDelete",
        isApplied: dropsOnDelete(outputs),
        byHand: "drop its contents as the administrator",
        credentials: "logins",
      };
}
