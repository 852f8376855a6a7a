import * as grpc from "@grpc/grpc-js";
import { isLoopback, type Endpoint } from "./endpoint";
import { serverIdentity } from "./server-identity";
import type { ClientTls } from "./tls-settings";

const maximumReplyBytes = 4 * 1024 * 1024;

/** A call that returned a status other than OK. */
export class StatusError extends Error {
  override readonly name = "StatusError";

  /** @param alone No other call was in flight on the connection. */
  constructor(
    readonly code: number,
    readonly reason: string,
    readonly alone = false,
    readonly trailers?: grpc.Metadata,
  ) {
    super(reason);
  }
}

export const unknownCompression = "Received message in an unknown compression";

/** grpc-js reports an unknown compression without a code or message. */
function statusOf({ code, details = "", metadata }: Partial<grpc.ServiceError>, alone: boolean): StatusError {
  return code === undefined
    ? new StatusError(grpc.status.INTERNAL, unknownCompression, alone)
    : new StatusError(code, details, alone, metadata);
}

interface ActiveCall {
  alone: boolean;
}

export interface ChannelSettings {
  readonly endpoint: Endpoint;
  /** Required for network endpoints other than loopback. */
  readonly tls?: ClientTls;
  readonly interceptors?: readonly grpc.Interceptor[];
}

/** A gRPC channel that sends and receives raw bytes. */
export class Channel {
  readonly #client: grpc.Client;
  readonly #inProgress = new Set<ActiveCall>();

  constructor({ endpoint, tls, interceptors = [] }: ChannelSettings) {
    this.#client = new grpc.Client(targetOf(endpoint), credentialsFor(endpoint, tls), {
      // GRPC-090: never use an HTTP proxy. A socket has no host name of its own.
      "grpc.enable_http_proxy": 0,
      "grpc.default_authority": endpoint.kind === "socket" ? "localhost" : endpoint.host,
      ...(tls === undefined || endpoint.kind === "socket"
        ? {}
        : { "grpc.ssl_target_name_override": serverIdentity(endpoint, tls).servername }),
      "grpc.service_config_disable_resolution": 1,
      "grpc.enable_retries": 0,
      "grpc.primary_user_agent": "pulumi-cosi",
      "grpc.initial_reconnect_backoff_ms": 100,
      "grpc.max_reconnect_backoff_ms": 250,
      "grpc.max_receive_message_length": maximumReplyBytes,
      "grpc.use_local_subchannel_pool": 1,
      interceptors: [...interceptors],
    });
  }

  /** Resolves once connected. Rejects at `deadline` (epoch milliseconds). */
  ready(deadline: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#client.waitForReady(deadline, (error) => {
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }

  /** Calls back once when the current connection closes. */
  onDisconnect(callback: () => void): void {
    const channel = this.#client.getChannel();
    channel.watchConnectivityState(grpc.connectivityState.READY, Number.POSITIVE_INFINITY, callback);
  }

  /** Sends one request. @throws StatusError */
  unary(
    path: string,
    request: Uint8Array,
    timeoutMilliseconds: number,
    metadata: Readonly<Record<string, string>> = {},
    onTrailers: (trailers: grpc.Metadata) => void = () => undefined,
  ): Promise<Uint8Array> {
    const call: ActiveCall = { alone: this.#inProgress.size === 0 };
    for (const other of this.#inProgress) other.alone = false;
    this.#inProgress.add(call);
    return new Promise((resolve, reject) => {
      const sent = this.#client.makeUnaryRequest(
        path,
        (bytes: Uint8Array) => Buffer.from(bytes),
        (bytes: Buffer) => bytes,
        request,
        grpc.Metadata.fromHttp2Headers(metadata),
        { deadline: Date.now() + timeoutMilliseconds },
        (error: grpc.ServiceError | null, reply?: Buffer) => {
          this.#inProgress.delete(call);
          if (error !== null) reject(statusOf(error, call.alone));
          else resolve(reply ?? Buffer.alloc(0));
        },
      );
      // Emitted in the same tick as the callback, so before the promise's continuations run.
      sent.on("status", (status: grpc.StatusObject) => {
        onTrailers(status.metadata);
      });
    });
  }

  close(): void {
    this.#client.close();
  }
}

/** gRPC would parse `localhost:9000` as a scheme and a path. */
function targetOf(endpoint: Endpoint): string {
  return endpoint.kind === "socket" ? `unix://${endpoint.path}` : `dns:///${endpoint.host}:${endpoint.port}`;
}

function credentialsFor(endpoint: Endpoint, tls: ClientTls | undefined): grpc.ChannelCredentials {
  if (endpoint.kind === "socket") return grpc.credentials.createInsecure();
  if (tls === undefined) {
    if (isLoopback(endpoint)) return grpc.credentials.createInsecure();
    throw new Error(`${endpoint.address} requires tls`);
  }
  return grpc.credentials.createFromSecureContext(tls.context, {
    // Explicit, so that NODE_TLS_REJECT_UNAUTHORIZED cannot disable verification.
    rejectUnauthorized: true,
    checkServerIdentity: serverIdentity(endpoint, tls).checkServerIdentity,
  });
}
