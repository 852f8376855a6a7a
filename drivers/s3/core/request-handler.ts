import { NodeHttpHandler } from "@smithy/node-http-handler";
import { environmentProxy } from "../../../provider/util/proxy-environment";
import { trusting } from "../../../provider/util/tls-trust";
import type { Environment } from "../../common/environment";
import type { StoreConfig } from "../config";

/** Sends HTTP requests to a store, for the SDK's clients and for admin API clients. */
export type RequestHandler = Pick<NodeHttpHandler, "handle" | "destroy">;

const CONNECTION_TIMEOUT_MS = 5_000;

/** Well below the callers' one-minute deadline. */
const REQUEST_TIMEOUT_MS = 20_000;

/**
 * Creates a request handler with the driver's timeouts, the configured certificate authorities and the proxy from
 * `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. The proxy is chosen per request, because S3, IAM and STS can be on
 * different hosts.
 */
export function createRequestHandler(
  { certificateAuthorities: ca }: Pick<StoreConfig, "certificateAuthorities">,
  env: Environment = process.env,
): RequestHandler {
  const byProxy = new Map<string | undefined, NodeHttpHandler>();

  function handlerFor(proxy: string | undefined): NodeHttpHandler {
    // Node's own error would quote the URL, which can contain a password.
    if (proxy !== undefined && !/^https?:$/.test(URL.parse(proxy)?.protocol ?? "")) {
      throw new Error("HTTPS_PROXY and HTTP_PROXY must be http:// or https:// URLs");
    }
    const agent = {
      keepAlive: true,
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
      const proxy = environmentProxy(`${request.protocol}//${request.hostname}:${request.port ?? ""}`, env);
      const handler = byProxy.get(proxy) ?? handlerFor(proxy);
      byProxy.set(proxy, handler);
      return handler.handle(request, options);
    },
    destroy() {
      for (const handler of byProxy.values()) handler.destroy();
    },
  };
}
