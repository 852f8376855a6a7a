import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { NodeHttpHandler } from "@smithy/node-http-handler";
import { environmentProxy } from "../../../provider/util/proxy-environment";
import { trusting } from "../../../provider/util/tls-trust";
import { MisconfiguredError, StoreWrites } from "../../common/calls/misconfiguration";
import type { Environment } from "../../common/environment";
import type { StoreConfig } from "../config";
import {
  connectionFault,
  type Endpoint,
  isMisleadingPage,
  NotFromStoreError,
  redirectFault,
  responseFault,
} from "./endpoint-faults";

/** Sends HTTP requests to a store, for the SDK's clients and for admin API clients. */
export type RequestHandler = Pick<NodeHttpHandler, "handle" | "destroy">;

type Response = Awaited<ReturnType<RequestHandler["handle"]>>["response"];
type Endpoints = Partial<
  Pick<StoreConfig, "s3Endpoint" | "iamEndpoint" | "adminEndpoint" | "s3Socket" | "adminSocket">
>;

const CONNECTION_TIMEOUT_MS = 5_000;

/** Well below the callers' one-minute deadline. */
const REQUEST_TIMEOUT_MS = 20_000;

/**
 * Creates a request handler with the driver's timeouts, the configured certificate authorities and the proxy from
 * `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. The proxy is chosen per request, because S3, IAM and STS can be on
 * different hosts. A request to an endpoint that can never work fails with a `MisconfiguredError`.
 */
export function createRequestHandler(
  { certificateAuthorities: ca, ...endpoints }: Pick<StoreConfig, "certificateAuthorities"> & Endpoints,
  env: Environment = process.env,
): RequestHandler {
  const byRoute = new Map<string | undefined, NodeHttpHandler>();

  function handlerFor(proxy: string | undefined, socketPath: string | undefined): NodeHttpHandler {
    // Node's own error would quote the URL, which can contain a password.
    if (proxy !== undefined && !/^https?:$/.test(URL.parse(proxy)?.protocol ?? "")) {
      throw new Error("HTTPS_PROXY and HTTP_PROXY must be http:// or https:// URLs");
    }
    const agent = {
      keepAlive: true,
      // The Host header, the signature and the name in the certificate still follow the URL.
      ...(socketPath === undefined ? {} : { socketPath }),
      ...(proxy === undefined ? {} : { proxyEnv: { HTTP_PROXY: proxy, HTTPS_PROXY: proxy } }),
    };
    return new NodeHttpHandler({
      connectionTimeout: CONNECTION_TIMEOUT_MS,
      requestTimeout: REQUEST_TIMEOUT_MS,
      throwOnRequestTimeout: true,
      httpAgent: agent,
      httpsAgent: { ...agent, ...trusting(ca) },
    });
  }

  return {
    async handle(request, options) {
      const url = `${request.protocol}//${request.hostname}:${request.port ?? ""}`;
      const socket = socketFor(url, endpoints);
      const proxy = socket === undefined ? environmentProxy(url, env) : undefined;
      const handler = byRoute.getOrInsertComputed(socket ?? proxy, () => handlerFor(proxy, socket));
      let isWrite = !["GET", "HEAD"].includes(request.method);
      const endpoint = endpointOf(request, endpoints);
      try {
        const { response } = await handler.handle(request, options);
        return { response: await unlessWrongEndpoint(endpoint, request.path, response) };
      } catch (error) {
        const fault = error instanceof MisconfiguredError ? error : connectionFault(endpoint, error);
        isWrite &&= fault === undefined;
        throw fault ?? error;
      } finally {
        if (isWrite) StoreWrites.record();
      }
    },
    destroy() {
      for (const handler of byRoute.values()) handler.destroy();
    },
  };
}

/** @throws MisconfiguredError or NotFromStoreError if the response is not from the store's API. */
async function unlessWrongEndpoint(endpoint: Endpoint, path: string, response: Response): Promise<Response> {
  const { statusCode, headers } = response;
  const body = response.body as Readable;
  // Some stores also declare their own responses as HTML.
  const isRead = statusCode === 400 || headers["content-type"]?.startsWith("text/html") === true;
  const content = isRead ? await buffer(body) : undefined;
  const text = String(content ?? "");
  const fault: Error | undefined =
    responseFault(endpoint, headers["server"], statusCode === 400 ? text : "") ??
    redirectFault(endpoint, path, response) ??
    (isMisleadingPage(statusCode, text) ? new NotFromStoreError(endpoint.origin, path) : undefined);
  if (fault !== undefined) {
    body.destroy();
    throw fault;
  }
  if (content !== undefined) response.body = Readable.from([content], { objectMode: false });
  return response;
}

function socketFor(
  url: string,
  { s3Endpoint, s3Socket, adminEndpoint, adminSocket }: Endpoints,
): string | undefined {
  // A bucket can be a subdomain of its endpoint.
  const isAt = (endpoint: string | undefined) =>
    endpoint !== undefined && `.${new URL(url).host}`.endsWith(`.${new URL(endpoint).host}`);
  if (adminSocket !== undefined && isAt(adminEndpoint)) return adminSocket;
  return s3Socket !== undefined && isAt(s3Endpoint) ? s3Socket : undefined;
}

function endpointOf(
  { protocol, hostname, port }: Parameters<RequestHandler["handle"]>[0],
  { s3Endpoint, iamEndpoint, adminEndpoint }: Endpoints,
): Endpoint {
  const origin = `${protocol}//${hostname}${port === undefined ? "" : `:${port}`}`;
  const isOnlyFor = (url = "") => URL.parse(url)?.origin === origin && url !== s3Endpoint;
  if (isOnlyFor(adminEndpoint)) return { origin, variable: "S3_DRIVER_ADMIN_ENDPOINT" };
  return { origin, variable: isOnlyFor(iamEndpoint) ? "S3_DRIVER_IAM_ENDPOINT" : "S3_DRIVER_S3_ENDPOINT" };
}
