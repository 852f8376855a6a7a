import { status } from "@grpc/grpc-js";
import type { ContractName, ContractTerms, InputAdvice, UnaryMethod, Verb } from "../../contracts/contract";
import type { FailureReason } from "../../contracts/failure-report";
import { contractOf } from "../../contracts/registry";
import { sentence } from "../../util/error-text";
import {
  asksFor,
  partsOf,
  step,
  type Message,
  repeat,
  revert,
  type Action,
  type Step,
} from "../../util/errors";
import type { DriverOutput } from "../process/driver-output";
import { causeOf, mapTexts } from "./cause";
import type { DriverCallErrorDetails, Failure } from "./driver-call-error";

/** Advice by verb, with `other` as the default. */
type Hints = Partial<Record<Verb, Message>> & { readonly other: Message };

const checkLog = step("Check the driver's log.", { do: "readLog" });
const retry = repeat("Fix the reported problem, then retry.");
const checkStore = step("Check that the store is running and reachable.", { do: "checkStore" });
const checkDriver = step("Check that the driver is running and can reach its store.", { do: "checkStore" });
const toReplaceAccount = step(
  "Run `pulumi up --refresh`, which grants the access again if its account was deleted.",
  { do: "refresh" },
);
const chooseName = { do: "chooseName", of: "bucket" } as const;
/** These requests come from the state or have no arguments, so the user cannot correct them. */
const storedRequestHints = {
  delete: ["The request uses the stored inputs of the create.", checkLog],
  revoke: ["The request uses the stored inputs of the grant.", checkLog],
  identify: checkLog,
};

const defaultHints = (
  { object, content, properties }: ContractTerms,
  advice?: InputAdvice,
): ReadonlyMap<number, Hints> =>
  new Map<number, Hints>([
    [
      status.INVALID_ARGUMENT,
      {
        ...storedRequestHints,
        other:
          "Correct the argument that the driver names. Some drivers also return this code for temporary failures.",
      },
    ],
    [
      status.NOT_FOUND,
      {
        create: "Create the missing resource in the store, or correct the parameter that refers to it.",
        grant: [
          step(
            `Check that the ${object} exists in the store, and check ${advice?.existingId ?? existingId(properties)} if it was adopted.`,
            { do: "correct", input: "existingBucketId" },
          ),
          toRecreate(object),
        ],
        revoke: "Check whether the account still exists in the store.",
        other: checkLog,
      },
    ],
    [
      status.ALREADY_EXISTS,
      {
        create: [
          "The name is in use, by another owner or with different settings.",
          revert(`Revert the arguments, ${nameTaken({ object, properties }, advice)}.`, chooseName),
        ],
        grant: [
          "The name is in use with different settings.",
          revert(
            "Revert the arguments, " +
              (advice === undefined ? "choose another name, adopt the account with existingAccount, " : "") +
              "or delete the account in the store.",
          ),
        ],
        other: checkLog,
      },
    ],
    [
      status.PERMISSION_DENIED,
      {
        other: "Grant this permission to the driver's identity in the store.",
      },
    ],
    [status.UNAUTHENTICATED, { other: "Correct or renew the driver's store credentials." }],
    [
      status.FAILED_PRECONDITION,
      {
        delete: [
          `Resolve the reported condition. Usually the ${object} is not empty: remove ${content}.`,
          toKeepData(advice),
        ],
        identify: checkLog,
        other: `Resolve the reported condition of the store or the ${object}.`,
      },
    ],
    [
      status.OUT_OF_RANGE,
      { ...storedRequestHints, other: "Choose another value for the argument that the driver names." },
    ],
    [
      status.UNIMPLEMENTED,
      {
        delete: [
          `This driver cannot delete ${object}s.`,
          step(
            `Set ${advice?.policyInput ?? "deletionPolicy"} to "Retain", run pulumi up, then destroy and delete the ${object} in the store.`,
            { do: "retain" },
          ),
        ],
        revoke:
          "This driver cannot revoke access. Delete the account in the store, then remove the resource with pulumi state delete.",
        other: "This driver does not implement the RPC. Check which contract it serves.",
      },
    ],
    [
      status.DATA_LOSS,
      {
        other: ["The driver reports data loss.", repeat("Inspect the store before you retry.")],
      },
    ],
    [
      status.ABORTED,
      {
        other: [
          `Another operation on this ${object} is in progress.`,
          repeat("Wait for it to finish, then retry."),
        ],
      },
    ],
    [status.RESOURCE_EXHAUSTED, { other: "Wait for capacity or raise the quota." }],
    [status.UNAVAILABLE, { other: checkDriver }],
    [
      status.DEADLINE_EXCEEDED,
      { other: [checkDriver, "If the call needs more time, raise the Driver's callTimeoutSeconds."] },
    ],
    [status.CANCELLED, { other: checkDriver }],
  ]);

/** For a bucket or database that the store has lost. */
export function toRecreate(object: string): Step {
  return step(
    `If this stack created it, \`pulumi up --replace <URN of the ${object}>\` creates an empty one.`,
    { do: "replace" },
  );
}

function toKeepData(advice?: InputAdvice): Step {
  return step(
    `To keep the data, set ${advice?.policyInput ?? "deletionPolicy"} to "Retain" and run pulumi up.`,
    { do: "retain" },
  );
}

function nameTaken(
  { object, properties }: Pick<ContractTerms, "object" | "properties">,
  advice?: InputAdvice,
): string {
  return advice?.nameTaken ?? `choose another name, or adopt the ${object} with ${existingId(properties)}`;
}

function existingId({ existingBucketId = "existingBucketId" }: ContractTerms["properties"]): string {
  return existingBucketId;
}

/**
 * The default advice for a gRPC code.
 *
 * @param verb Absent if the connection failed.
 */
export function defaultHint(
  code: number,
  terms: ContractTerms,
  verb: Verb = "identify",
  advice?: InputAdvice,
): Message {
  const hints = defaultHints(terms, advice).get(code);
  return hints?.[verb] ?? hints?.other ?? checkLog;
}

/** The cause in a driver's message, followed by one piece of advice: the driver's own, or else the default for the code. */
export function withAdvice(
  details: Pick<DriverCallErrorDetails, "code" | "reason" | "report" | "terms" | "verb" | "advice" | "hint">,
): Message {
  const { code, report, terms, verb, advice, hint } = details;
  if (report?.reason === "AccountMissing") return [`${report.cause}.`, toReplaceAccount];
  const general = hint ?? defaultHint(code, terms, verb, advice);
  if (report?.advice === undefined) return [`${causeOf(details)}.`, general];
  const actions = (report.reason && actionsOf[report.reason]) ?? [];
  const said = [`${report.cause};`, step(`${report.advice.replace(/\.$/, "")}.`, ...actions)];
  const cause = `${report.cause}.`;
  if (report.reason === "NotEmpty" && verb === "delete")
    return [cause, toKeepData(advice), step(sentence(report.advice), ...actions)];
  // The driver does not know the inputs that choose a name or credentials, so the advice that names them wins.
  if (report.reason === "CredentialsRejected" && code === status.UNAUTHENTICATED) return [cause, general];
  if (report.reason === "NameTaken" && code === status.ALREADY_EXISTS && hint === undefined)
    return [cause, verb === "create" ? step(sentence(nameTaken(terms, advice)), chooseName) : general];
  const isFiller =
    hint === retry || hint === checkStore || (hint === undefined && codesWithOwnAdvice.includes(code));
  return isFiller ? said : [said, general];
}

/** What a bundled driver's own advice asks for. */
const actionsOf: Partial<Record<FailureReason, readonly Action[]>> = {
  AdditionalBucketMissing: [{ do: "remove", input: "additionalBuckets" }],
  Foreign: [{ do: "deleteBucket" }, { do: "forget", of: "bucket" }],
  NameTaken: [chooseName],
  NotEmpty: [{ do: "emptyBucket" }],
  ObjectsRemain: [{ do: "emptyBucket" }],
  ParameterRejected: [{ do: "remove", input: "parameters" }],
  UnprovenObjects: [{ do: "emptyBucket" }, { do: "forget", of: "bucket" }],
};

const codesWithOwnAdvice: readonly number[] = [status.ALREADY_EXISTS, status.FAILED_PRECONDITION];

/** A child process has no other log than its output. @param lines The output that the error shows. */
function checkOutput(lines: readonly string[]): string {
  return lines.length > 0
    ? "Check the driver's output below."
    : "Check the driver's output after raising its log level; it printed nothing.";
}

/** More lines would bury the cause under output about other calls. */
const shownLines = 5;

/** Appends a child driver's last output to a failure whose advice refers to the log (GRPC-062, GRPC-115). */
export async function withOutput(
  failure: Failure,
  { verb }: Pick<UnaryMethod<never, unknown>, "verb">,
  contract: ContractName,
  output?: DriverOutput,
): Promise<Failure> {
  const { code, reason, report, undecodable, reading } = failure;
  if (output === undefined || undecodable || reading?.done !== undefined) return failure;
  if (code === status.UNAUTHENTICATED && output.credentialsAdvice !== undefined) {
    return { ...failure, hint: output.credentialsAdvice };
  }
  const rewritten = mapTexts(failure, (text) => output.withInputNames?.(text) ?? text);
  if (rewritten.reason !== reason) {
    const hint =
      code === status.FAILED_PRECONDITION || failure.final === true
        ? step("Correct the Driver and run pulumi up.", { do: "correctDriver" })
        : retry;
    return { ...rewritten, hint };
  }
  // The driver has responded, so it is running.
  if (code === status.UNAVAILABLE && output.hidesLog && report !== undefined)
    return { ...failure, hint: failure.hint ?? checkStore };
  const advice = partsOf(
    failure.hint ?? reading?.hint ?? defaultHint(code, contractOf(contract).terms, verb),
  );
  if (!advice.some((part) => asksFor(part, "readLog"))) return failure;
  if (output.hidesLog) return { ...failure, hint: retry };
  const lines = (await output.lastLines()).slice(-shownLines);
  const hint = advice.map((part) => (asksFor(part, "readLog") ? checkOutput(lines) : part));
  if (lines.length === 0) return { ...failure, hint };
  const message = reason === "" ? "the driver gave no reason" : reason;
  return { ...failure, hint, reason: [message, "Last output:", ...lines].join("\n") };
}

/** The messages of Ceph's and Scality's drivers, and of the Kubernetes client in other drivers. */
export const missingBucketObject =
  /failed to get bucket( object|(?! ?\w))|buckets\.objectstorage\.k8s\.io "[^"]+" not found/i;

/** Additional advice if the driver could not read the COSI Bucket object. Otherwise empty. */
export function bucketObjectHint(verb: Verb | undefined, reason: string): string {
  if ((verb !== "delete" && verb !== "revoke") || !missingBucketObject.test(reason)) return "";
  return (
    "This driver reads a COSI Bucket object whose name is the bucket's id. An AppBucket creates it if you may get, create and " +
    "delete Buckets in the driver's cluster, so check your kubeconfig and rights. For an ObjectBucketClaim, set bucketMirror: true " +
    "or PULUMI_COSI_BUCKET_MIRROR=1. For a cosi.Bucket, add a cosi.objectstorage.BucketMirror with that name and the " +
    "bucket's parameters to its dependsOn. Run `pulumi up` after changing the program."
  );
}
