import { reportText, type FailureReport } from "../../../provider/contracts/failure-report";
import { errorText } from "../../../provider/util/error-text";
import { isTlsError } from "../../../provider/util/tls-trust";
import { describeConnectionError } from "../../common/connection-error";
import { DriverError, type ErrorKind } from "../../common/driver-error";
import type { Log } from "../../common/log";
import { shorten } from "../../common/text";

const CLOCK_SKEW = "RequestTimeTooSkewed";

/** Error kinds by S3, IAM or admin API code, without the inconsistently used suffix `Exception`. */
const KIND_BY_CODE: ReadonlyMap<string, ErrorKind> = new Map(
  Object.entries({
    "invalid-argument": [
      "InvalidBucketName",
      "InvalidArgument",
      "InvalidInput",
      "InvalidTag",
      "ValidationError",
      "MalformedPolicyDocument",
    ],
    "out-of-range": ["InvalidLocationConstraint", "IllegalLocationConstraint", "InvalidRegion"],
    "not-found": [
      "NoSuchBucket",
      "NoSuchEntity",
      "NoSuchTagSet",
      "NoSuchTagSetError",
      "NoSuchUser",
      "NoSuchAccessKey",
      "XMinioAdminNoSuchUser",
      "XMinioAdminNoSuchPolicy",
    ],
    "already-exists": [
      "BucketAlreadyExists",
      "BucketAlreadyOwnedByYou",
      "EntityAlreadyExists",
      "UserAlreadyExists",
    ],
    "failed-precondition": [
      "BucketNotEmpty",
      "DeleteConflict",
      "XMinioIAMPolicyInUse",
      "InvalidBucketState",
      "NotImplemented",
      "InvalidAction",
      "MethodNotAllowed",
      "PermanentRedirect",
      "AuthorizationHeaderMalformed",
      CLOCK_SKEW,
    ],
    "permission-denied": ["AccessDenied", "AllAccessDisabled", "AccountProblem"],
    unauthenticated: [
      "InvalidAccessKeyId",
      "SignatureDoesNotMatch",
      "InvalidClientTokenId",
      "UnrecognizedClient",
      "IncompleteSignature",
      "MissingAuthenticationToken",
      "ExpiredToken",
      "InvalidToken",
      "TokenRefreshRequired",
      "NotSignedUp",
      "OptInRequired",
    ],
    "resource-exhausted": [
      "SlowDown",
      "Throttling",
      "RequestLimitExceeded",
      "RequestThrottled",
      "TooManyRequests",
      "LimitExceeded",
      "TooManyBuckets",
    ],
    aborted: ["OperationAborted", "ConcurrentModification", "EntityTemporarilyUnmodifiable"],
    unavailable: [
      "InternalError",
      "ServiceFailure",
      "ServiceUnavailable",
      "RequestTimeout",
      "TimeoutError",
      // The credential source may be temporarily unavailable. The store has not rejected anything.
      "CredentialsProviderError",
    ],
  } satisfies Partial<Record<ErrorKind, string[]>>).flatMap(([kind, codes]) =>
    codes.map((code) => [code, kind as ErrorKind]),
  ),
);

/** Longer than a store's reason, which AWS puts after two ARNs. It keeps a proxy's page out of the gRPC trailers. */
const MAX_REASON = 1500;

/** The kind of an error code of S3 or IAM, or undefined for a code that is not known. */
export function kindOfCode(code: string): ErrorKind | undefined {
  return KIND_BY_CODE.get(code);
}

/**
 * Classifies a DriverError or an AWS SDK error. The code takes precedence over the HTTP status, which varies more
 * between stores.
 */
export function kindOf(error: unknown): ErrorKind {
  if (error instanceof DriverError) {
    return error.kind;
  }
  if (isIamQuota(error) || isReadOnlyIam(error)) return "failed-precondition";
  if (isKeyRejectedByGarage(error)) return "unauthenticated";
  const known = kindOfCode(codeOf(error));
  if (known !== undefined) {
    return known;
  }
  const status = httpStatusOf(error);
  if (status === undefined) {
    return isConnectionFailure(error) ? "unavailable" : "internal";
  }
  if (status === 405 || status === 501) return "failed-precondition";
  if (status === 401) return "unauthenticated";
  if (status >= 500 || isUnroutedRequest(error)) {
    return "unavailable";
  }
  return status === 429 ? "resource-exhausted" : status === 403 ? "permission-denied" : "internal";
}

/**
 * True if IAM has no room for another user, role or policy, or for a longer policy, which a retry does not change. The
 * limit of two keys is not among these, because a key that was just deleted can still count.
 */
function isIamQuota(error: unknown): boolean {
  return (
    codeOf(error) === "LimitExceeded" &&
    error instanceof Error &&
    /(Users|Roles|Policies)PerAccount|policy ?size/i.test(error.message)
  );
}

/** SeaweedFS's default. Its code is that of a missing permission. */
export function isReadOnlyIam(error: unknown): boolean {
  return error instanceof Error && error.message.includes("IAM write operations are disabled");
}

/** True if the store has rejected a request because of the time in its signature. */
export function isClockSkew(error: unknown): boolean {
  return codeOf(error) === CLOCK_SKEW;
}

/** Garage has the same code for a key that it cannot authenticate and for a missing permission. */
export function isKeyRejectedByGarage(error: unknown): error is Error {
  return (
    codeOf(error) === "AccessDenied" &&
    error instanceof Error &&
    /^Forbidden: (Invalid signature|No such key|Access key \S+ has expired)/.test(error.message)
  );
}

/** The names that the SDK and the admin client give to a response without an error code. */
const NO_CODE: readonly string[] = ["Error", "SyntaxError", "Unknown", "NotFound", "UnexpectedResponse"];

/** True for a 404 without an error code, which an ingress sends while the store has no ready Pod. */
export function isUnroutedRequest(error: unknown): boolean {
  return httpStatusOf(error) === 404 && NO_CODE.includes(codeOf(error));
}

/** A proxy also responds with these statuses if the store is away. */
function isFromProxy(error: unknown): boolean {
  return [404, 502, 503, 504].includes(httpStatusOf(error) ?? 0) && NO_CODE.includes(codeOf(error));
}

const REJECTIONS: readonly ErrorKind[] = [
  "invalid-argument",
  "out-of-range",
  "failed-precondition",
  "permission-denied",
  "unauthenticated",
];

/** True if the caller will not retry and will assume that nothing was created. */
export function isRejection(error: unknown): boolean {
  return REJECTIONS.includes(kindOf(error));
}

const TEMPORARY: readonly ErrorKind[] = ["unavailable", "resource-exhausted", "aborted"];

/** True if the same request may succeed later. */
export function isTemporary(error: unknown): boolean {
  return TEMPORARY.includes(kindOf(error));
}

/** Returns the result of a request, or undefined if its subject does not exist. */
export async function unlessGone<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (kindOf(error) !== "not-found") throw error;
    return undefined;
  }
}

/** Returns false if the name of a create request exists. */
export async function unlessTaken(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (kindOf(error) !== "already-exists") throw error;
    return false;
  }
}

/** Error codes that redirect a request to the bucket's region. */
const OTHER_REGION: readonly string[] = ["PermanentRedirect", "AuthorizationHeaderMalformed"];

/** True if the bucket or the whole store is in another region. */
export function isOfOtherRegion(error: unknown): boolean {
  return OTHER_REGION.includes(codeOf(error));
}

/** True if attached resources block the deletion of an IAM user. */
export function isDeleteConflict(error: unknown): boolean {
  return codeOf(error) === "DeleteConflict";
}

/** Error codes for an unsupported feature. */
const UNSUPPORTED_CODES: readonly string[] = ["NotImplemented", "MethodNotAllowed", "InvalidAction"];

/** How MinIO and Garage reject every IAM request. */
const NO_IAM = /Invalid STS API version|unexpected scope: \S*\/iam\//;

/** True if the store does not implement the request. */
export function isUnsupported(error: unknown): boolean {
  const status = httpStatusOf(error);
  if (status === 400 && error instanceof Error && NO_IAM.test(error.message)) return true;
  return UNSUPPORTED_CODES.includes(codeOf(error)) || status === 405 || status === 501;
}

/** The kinds of a 400 response that concern the request's content, not its credentials or time. */
const ABOUT_CONTENT: readonly ErrorKind[] = ["invalid-argument", "internal"];

/** Returns the reason if the store permanently rejects a feature or value, and undefined for any other error. */
export function rejectionReason(error: unknown): string | undefined {
  if (error instanceof DriverError) return undefined;
  const status = httpStatusOf(error);
  const isRejected = isUnsupported(error) || (status === 400 && ABOUT_CONTENT.includes(kindOf(error)));
  return isRejected ? reasonOf(error) : undefined;
}

/**
 * Builds the error for the caller, with the operation, the object and the reason.
 *
 * @param error - a DriverError or an AWS SDK error.
 * @param attempt - the operation, for example `create bucket "photos"`.
 */
export function toDriverError(error: unknown, attempt: string): DriverError {
  const report = reportOf(error);
  return new DriverError(kindOf(error), report.cause, { ...report, attempt, cause: error });
}

/** The same cause and advice under another kind. */
export function asKind(kind: ErrorKind, error: unknown): DriverError {
  const report = reportOf(error);
  return new DriverError(kind, report.cause, { ...report, cause: error });
}

/** True for system call and TLS errors, such as a reset connection or an untrusted certificate. */
function isConnectionFailure(error: unknown): boolean {
  const code = property(error, "code");
  return typeof code === "string" && (!code.startsWith("ERR_") || /^ERR_(TLS|SSL)_/.test(code));
}

export const credentialsRejected = {
  reason: "CredentialsRejected",
  advice: "check the driver's credentials",
} as const;

const ADVICE: Partial<Record<ErrorKind, string>> = {
  "permission-denied":
    "check the driver's credentials: they lack administrator rights, or a policy or lock forbids this request",
  "out-of-range": "check the driver's region",
};

/** Names the setting where a store's defaults cause the error. @param request - see {@link traced}. */
function adviceFor(error: unknown, request: string): string | undefined {
  if (isTlsError(codeOf(error))) return "TLS failed: check the store's certificate and S3_DRIVER_CA_FILE";
  if (isClockSkew(error))
    return "correct the clock of the machine that runs the driver, or that of the store";
  const kind = kindOf(error);
  if (kind === "permission-denied" && /^\w+ \/admin\/(user|bucket) /.test(request)) {
    return (
      "the driver's credentials lack administrator rights; give them to their Ceph user with " +
      "`radosgw-admin caps add --uid <user> --caps 'users=*;buckets=*;user-policy=*'`"
    );
  }
  return ADVICE[kind];
}

/** Without identities, SeaweedFS accepts every key for S3 and none for IAM. */
function identitiesNote(error: unknown, request: string): string {
  return codeOf(error) === "InvalidClientTokenId" && !/ at (AWS$|\S+\.amazonaws\.)/.test(request)
    ? "; if this is SeaweedFS without identities, give it an administrator with -config for `weed s3`, " +
        "-s3.config for `weed server`, or s3.enableAuth in its Helm chart"
    : "";
}

/** Logs a request's name, duration and outcome, never its content. Names the request on its error, for {@link reasonOf}. */
export async function traced<T>(
  log: Log,
  command: string | undefined,
  endpoint: string | undefined,
  send: () => Promise<T>,
): Promise<T> {
  const start = performance.now();
  let outcome = "ok";
  try {
    return await send();
  } catch (error) {
    outcome = error instanceof Error ? error.name : "error";
    const storeRequest = `${command?.replace(/Command$/, "") ?? "request"} at ${endpoint ?? "AWS"}`;
    throw error instanceof Error ? Object.assign(error, { storeRequest }) : error;
  } finally {
    log.debug("store request", { command, outcome, ms: Math.round(performance.now() - start) });
  }
}

/** One line with the store's response, the failed request and the fix, as far as they are known. */
export function reasonOf(error: unknown): string {
  return error instanceof DriverError ? error.message : reportText(reportOf(error));
}

/** The parts of {@link reasonOf}. */
function reportOf(error: unknown): FailureReport {
  if (error instanceof DriverError) return error.report;
  const request = property(error, "storeRequest");
  const [, endpoint] = / at (http\S+)$/.exec(String(request)) ?? [];
  const unreachable = describeConnectionError(error, endpoint);
  if (unreachable !== undefined) return { cause: unreachable };
  if (isReadOnlyIam(error)) {
    return {
      cause: `the IAM API of SeaweedFS at ${endpoint ?? "the endpoint"} is read-only, which is its default`,
      advice:
        "restart it with -iam.readOnly=false for `weed s3`, or -s3.iam.readOnly=false for `weed server`, `weed filer` and `weed mini`",
    };
  }
  const code = codeOf(error);
  const message = errorText(error).replace(/\s+/g, " ").trim();
  const summary = ["", code, "UnknownError"].includes(message) ? code : `${code}: ${message}`;
  const status = httpStatusOf(error);
  const answer = status === undefined ? summary : `the store returned ${status} ${summary}`;
  const where = typeof request === "string" ? ` (${request})` : "";
  if (isFromProxy(error)) {
    const cause = `the endpoint returned a ${status} that is not from the store`;
    return { cause, advice: `check that the store is running and routed there${where}` };
  }
  const cause = shorten(answer, MAX_REASON) + where;
  if (typeof request !== "string") return { cause };
  const advice = adviceFor(error, request);
  if (advice !== undefined || kindOf(error) !== "unauthenticated") return { cause, advice };
  return { ...credentialsRejected, cause: cause + identitiesNote(error, request) };
}

function codeOf(error: unknown): string {
  const name = property(error, "name");
  const code = property(error, "code");
  const found =
    typeof code === "string" && (name === "Error" || name === "AggregateError") ? code : String(name);
  return found.replace(/Exception$/, "");
}

function httpStatusOf(error: unknown): number | undefined {
  const status =
    property(property(error, "$metadata"), "httpStatusCode") ??
    property(property(error, "$response"), "statusCode");
  return typeof status === "number" ? status : undefined;
}

function property(value: unknown, key: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, key) : undefined;
}
