import type { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pRetry } from "../../../gen/libraries";
import { isRecord, tryParseRecord } from "../../../provider/util/values";
import { warnCaller } from "../../common/calls/call-warnings";
import { DriverError } from "../../common/driver-error";
import type { Log } from "../../common/log";
import { NotFromStoreError } from "../core/endpoint-faults";
import type { Store } from "../core/store";
import { traced } from "../core/store-error";

/** A request to an admin API. */
export interface AdminRequest {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer | undefined;
}

interface AdminResponse {
  readonly status: number;
  /** The headers of these names, or empty. */
  readonly server: string;
  readonly date: string;
  readonly received: Buffer;
}

/** Stores accept 5 to 15 minutes. */
const MAX_SKEW_MS = 4 * 60_000;

/** SigV4 with the administrator's keys, a bearer token, or none. */
type Authentication = "sigv4" | { readonly token: string } | "anonymous";

/** Where errors are JSON, one in XML is from the S3 API and says nothing about a user. */
type ErrorFormat = "json" | "xml";

/** An error response, shaped like those of the AWS SDK so that both are classified alike. */
class AdminError extends Error {
  readonly $metadata: { readonly httpStatusCode: number };

  constructor(status: number, body: string, format: ErrorFormat) {
    const element = (name: string) => new RegExp(`<Error>.*<${name}>([^<]*)<`, "s").exec(body)?.[1];
    const fields =
      format === "xml" ? { Code: element("Code"), Message: element("Message") } : tryParseRecord(body);
    const { Code, code = Code, Message, message = Message }: Record<string, unknown> = fields ?? {};
    super(typeof message === "string" ? message : "");
    this.name = typeof code === "string" ? code : "UnexpectedResponse";
    this.$metadata = { httpStatusCode: status };
  }
}

/** A store's JSON admin API. It shares the S3 client's signer, certificate authorities, proxy and timeouts. */
export class AdminApi {
  constructor(
    private readonly store: Store,
    readonly endpoint: string,
    private readonly authentication: Authentication,
    private readonly log: Log,
    private readonly errorFormat: ErrorFormat = "json",
  ) {}

  /** Sends a write once, and a read again if its connection is reset. Returns the parsed response, or undefined if it is empty. */
  async call(
    request: AdminRequest,
    decode: (body: Buffer) => string | Promise<string> = String,
  ): Promise<unknown> {
    const { received } = await this.#send(request, (status) => status < 300);
    const body = await decode(received);
    try {
      return body === "" ? undefined : JSON.parse(body);
    } catch {
      // The parser's message would quote the body, which may contain a secret.
      throw new DriverError(
        "failed-precondition",
        `${this.endpoint} did not return JSON for ${request.path}`,
        { advice: "check that it is the store's admin endpoint" },
      );
    }
  }

  /**
   * Returns the body and the Server header of the response to a GET request, also of a rejection. Like every request
   * of the driver, it follows no redirect.
   *
   * @throws NotFromStoreError
   */
  async probe(path: string, query: AdminRequest["query"] = {}): Promise<{ body: string; server: string }> {
    const { status, server, received } = await this.#send(
      { method: "GET", path, query },
      (code) => code === 501 || (code < 500 && code !== 429),
    );
    const body = String(received);
    // A proxy answers with these for a path that it does not route, or does not allow.
    const isPage = status < 400 || [401, 403, 404].includes(status);
    const { Code, code = Code } = tryParseRecord(body) ?? {};
    if (!isPage || typeof code === "string" || /<(Error|\w+Result)\b/.test(body)) return { body, server };
    throw new NotFromStoreError(this.endpoint, path);
  }

  #send(request: AdminRequest, accept: (status: number) => boolean): Promise<AdminResponse> {
    return traced(this.log, `${request.method} ${request.path}`, this.endpoint, async () => {
      // A store or a proxy can close an idle connection just as a request takes it.
      const response = await pRetry(() => this.#sendAtStoreTime(request), {
        retries: request.method === "GET" ? 2 : 0,
        minTimeout: 50,
        shouldRetry: ({ error }) => member(error, "code") === "ECONNRESET",
      });
      if (!accept(response.status))
        throw new AdminError(response.status, String(response.received), this.errorFormat);
      return response;
    });
  }

  /**
   * A store rejects a signature with a wrong time, and MinIO reports that as a missing permission. As the SDK does for S3,
   * this signs a rejected request again with the time of the store's response.
   */
  async #sendAtStoreTime(request: AdminRequest): Promise<AdminResponse> {
    const { config } = this.store.s3;
    const known = config.systemClockOffset;
    const response = await this.#sendOnce(request, known);
    const offset = Date.parse(response.date) - Date.now();
    const isSkewed = Math.abs(offset - known) > MAX_SKEW_MS;
    if (this.authentication !== "sigv4" || !isDenial(response) || !isSkewed) return response;
    const repeated = await this.#sendOnce(request, offset);
    if (isDenial(repeated)) return repeated;
    config.systemClockOffset = offset;
    warnCaller(
      "The store rejected a request because its clock differs from that of the machine that runs the driver. The " +
        "driver now uses the store's time. Correct the clock that is wrong.",
    );
    return repeated;
  }

  async #sendOnce(
    { method, path, query = {}, body }: AdminRequest,
    clockOffset: number,
  ): Promise<AdminResponse> {
    const { config } = this.store.s3;
    const { protocol, hostname, host, port } = new URL(this.endpoint);
    const headers: Record<string, string> = { host };
    if (Buffer.isBuffer(body)) headers["content-type"] = "application/octet-stream";
    if (typeof this.authentication === "object")
      headers["authorization"] = `Bearer ${this.authentication.token}`;
    const unsigned = {
      method,
      protocol,
      hostname,
      path,
      query,
      headers,
      body,
      ...(port === "" ? {} : { port: Number(port) }),
    };
    const signingDate = new Date(Date.now() + clockOffset);
    const request =
      this.authentication === "sigv4"
        ? await (await config.signer()).sign(unsigned, { signingDate })
        : unsigned;
    // It stays out of the signature, because a proxy may drop it.
    if (method === "PUT" || method === "POST")
      request.headers["content-length"] = String(Buffer.byteLength(body ?? ""));
    const { response } = (await config.requestHandler.handle(request)) as {
      response: { statusCode: number; headers: Record<string, string>; body: Readable };
    };
    const { server = "", date = "" } = response.headers;
    return { status: response.statusCode, server, date, received: await buffer(response.body) };
  }
}

function isDenial({ status }: AdminResponse): boolean {
  return status === 401 || status === 403;
}

/** A member of a response object, or undefined. */
export function member(response: unknown, name: string): unknown {
  return isRecord(response) ? response[name] : undefined;
}

/** A required string member of a response object. */
export function stringMember(response: unknown, name: string): string {
  const value = member(response, name);
  if (typeof value === "string") return value;
  throw unexpectedResponse(`"${name}"`);
}

/** A required list in a response. Treating a missing list as empty would skip keys that must be revoked. */
export function list(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw unexpectedResponse("a list");
}

/** The members of a required response object. */
export function members(response: unknown): [string, unknown][] {
  if (isRecord(response)) return Object.entries(response);
  throw unexpectedResponse("an object");
}

function unexpectedResponse(missing: string): DriverError {
  return new DriverError("internal", `the admin API's response lacks ${missing}`, {
    advice: "check that the store's version is supported",
  });
}
