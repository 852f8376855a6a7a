import { status, type Metadata } from "@grpc/grpc-js";
import type { ContractName, UnaryMethod, Verb } from "../../contracts/contract";
import { contractTraits } from "../../contracts/traits";
import { errorText } from "../../util/error-text";
import { StatusError, type Channel } from "../connect/channel";
import type { Endpoint } from "../connect/endpoint";
import type { DriverOutput } from "../process/driver-output";
import { namesIn, redactorOf, type Redacted, type Redactor } from "../secrets/redaction";
import { ownerMetadata, requestMetadata } from "../../contracts/owner-metadata";
import type { Failure } from "./failure";
import { readOwnStatus } from "./own-status";
import { withOutput } from "./output-hints";
import { storeMetadata, wrongStoreMetadata } from "../../contracts/store-metadata";
import { acceptStoreVariable, type StoreScope } from "./store-scope";
import { traceCall } from "./trace";
import type { Logger } from "../../util/logger";

/** Where an attempt is made, and the bounds of it. */
export interface AttemptSettings {
  readonly channel: Channel;
  readonly endpoint: Endpoint;
  readonly contract: ContractName;
  /** Name of the driver, which stands in plain sight with its endpoint. @default none */
  readonly driverName?: string;
  /** Number of the attempt within its call, from 1. */
  readonly attempt: number;
  /** For whom the call makes something. @default it makes nothing */
  readonly owner?: string | undefined;
  /** What it makes something for. @default the contract has a name for it */
  readonly request?: string | undefined;
  /** @default the call is not about a resource */
  readonly store?: StoreScope | undefined;
  readonly timeoutMilliseconds: number;
  readonly onTrailers?: (trailers: Metadata) => void;
  /** What is shown of the driver. @default it was not started for the run, and is given no secrets by us */
  readonly output?: DriverOutput | undefined;
}

/**
 * Sends a request once and reads the reply: its secrets are kept out of every later text, and the trace tells of it.
 *
 * @throws Error before anything is sent if the package lacks what it needs to find the secrets of a reply.
 */
export async function attemptCall<Request, Reply>(
  log: Logger,
  settings: AttemptSettings,
  method: UnaryMethod<Request, Reply>,
  body: Uint8Array,
): Promise<{ reply: Reply } | Failure> {
  const result = await sendOnce(log, settings, method, body);
  return "reply" in result ? result : withOutput(result, method, settings.contract, settings.output);
}

async function sendOnce<Request, Reply>(
  log: Logger,
  settings: AttemptSettings,
  method: UnaryMethod<Request, Reply>,
  body: Uint8Array,
): Promise<{ reply: Reply } | Failure> {
  const { channel, endpoint, driverName = "", contract, attempt, timeoutMilliseconds, output } = settings;
  const request = redactorOf(contract, method.requestType)(body);
  const plain: InPlainSight = { names: namesIn(request), places: [driverName, endpoint.address] };
  rememberSecrets(log, request, plain);
  const redactReply = redactorOf(contract, method.replyType);
  const started = Date.now();
  let failure: Failure | undefined;
  let bytes: Uint8Array | undefined;
  try {
    let reported: string | undefined;
    bytes = await channel.unary(method.path, body, timeoutMilliseconds, metadataOf(settings), (trailers) => {
      reported = trailers.get(storeMetadata)[0]?.toString();
      settings.onTrailers?.(trailers);
    });
    if (settings.store !== undefined && reported !== undefined) settings.store.reported = reported;
    return { reply: readReply(log, method, bytes, redactReply, plain) };
  } catch (error) {
    failure = read(toFailure(log, error, Date.now() - started >= timeoutMilliseconds), method, contract);
    // Read first: a mask that goes by words may hit the name of an error.
    failure = { ...failure, reason: output?.mask(failure.reason) ?? failure.reason };
    return failure;
  } finally {
    traceCall(log, {
      contract,
      method,
      endpoint: endpoint.address,
      attempt,
      request: body,
      reply: bytes,
      code: failure?.code ?? status.OK,
      reason: failure?.reason,
      milliseconds: Date.now() - started,
      mask: output?.mask,
    });
  }
}

function metadataOf({ owner, request, store }: AttemptSettings): Readonly<Record<string, string>> {
  return {
    ...(owner === undefined ? {} : { [ownerMetadata]: owner }),
    ...(request === undefined ? {} : { [requestMetadata]: request }),
    ...(store?.expected === undefined
      ? {}
      : { [storeMetadata]: Buffer.from(JSON.stringify(store.expected)).toString("base64") }),
  };
}

class UndecodableReply extends Error {
  constructor(bytes: number) {
    super(`the driver answered OK, but its reply of ${bytes} bytes cannot be decoded`);
  }
}

/** What everybody sees, and a driver may repeat among its secrets. */
interface InPlainSight {
  /** Names and ids in the request. */
  readonly names: readonly string[];
  /** Name and address of the driver; a part of them, such as a domain, is no secret either. */
  readonly places: readonly string[];
}

function readReply<Request, Reply>(
  log: Logger,
  method: UnaryMethod<Request, Reply>,
  bytes: Uint8Array,
  redactReply: Redactor,
  { names, places }: InPlainSight,
): Reply {
  try {
    const reply = method.decode(bytes);
    const redacted = redactReply(bytes);
    rememberSecrets(log, redacted, { names: [...names, ...namesIn(redacted)], places });
    return reply;
  } catch {
    // The parser's own text may quote what it could not read. What is at fault is the bytes: see redactorOf.
    throw new UndecodableReply(bytes.length);
  }
}

/** Keeps the secrets of a message out of every later text, but for what stands in plain sight. */
function rememberSecrets(log: Logger, { secrets }: Redacted, { names, places }: InPlainSight): void {
  const shown = new Set(names);
  for (const secret of secrets) {
    const isPlace = places.some((place) => place.includes(secret));
    if (!shown.has(secret) && !isPlace) log.secrets.remember(secret);
  }
}

/** The failure in the words of a contract that has names of its own for errors. */
function read(
  failure: Failure,
  { verb, readError }: Pick<UnaryMethod<never, unknown>, "verb" | "readError">,
  contract: ContractName,
): Failure {
  if (failure.undecodable) return { ...failure, issued: issuesCredential(contract, verb) };
  if (readError === undefined || failure.wrongStore === true) return failure;
  const reading = readError(failure.code, failure.reason);
  return { ...failure, code: reading.code, reading };
}

/** True if a call that is answered OK has made a credential. */
function issuesCredential(contract: ContractName, verb: Verb): boolean {
  return verb === "grant" || (verb === "create" && contractTraits[contract].grantsAtCreate);
}

/** @param overdue The deadline had passed when the attempt ended. */
function toFailure(log: Logger, error: unknown, overdue: boolean): Failure {
  if (error instanceof StatusError) {
    const override = error.trailers?.get(wrongStoreMetadata)[0];
    if (override !== undefined) return wrongStore(log, error, override.toString());
    const own = readOwnStatus(error);
    if (own !== undefined) return own;
    return {
      code: error.code,
      reason: log.secrets.apply(error.reason),
      undecodable: false,
      unanswered: overdue && error.code === status.DEADLINE_EXCEEDED,
    };
  }
  if (error instanceof UndecodableReply) {
    return { code: status.INTERNAL, reason: error.message, undecodable: true };
  }
  // The channel was closed under the call, since its connection is gone; whether the request left is not known.
  return { code: status.UNAVAILABLE, reason: log.secrets.apply(errorText(error)), undecodable: false };
}

function wrongStore(log: Logger, { code, reason }: StatusError, override: string): Failure {
  return {
    code,
    reason: log.secrets.apply(reason),
    undecodable: false,
    wrongStore: true,
    next:
      "configure the driver for the original store; if this is that store or its replacement, run the command again with " +
      `${acceptStoreVariable}=${override}`,
  };
}
