import { once } from "node:events";
import { type RequestListener, createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { type Answer, type StoreRequest, storeError } from "./fake-store";

/**
 * How the proxy handles a request: forward it, fail it without forwarding, forward it and drop the response, delay
 * it until a promise resolves, respond in the store's place, or fail it and forward it later.
 */
export type ProxyAction =
  | "pass"
  | "refuse"
  | "lose reply"
  | Promise<void>
  | Answer
  | { readonly deliverAfter: Promise<unknown> };

/** A fault-injecting proxy between driver and store. */
export interface FaultProxy {
  readonly endpoint: string;
  actionFor: (request: StoreRequest) => ProxyAction;
  /** Resolves once the store has responded to all requests with `deliverAfter`. */
  delivered(): Promise<unknown>;
  stop(): Promise<void>;
}

const FAULT: Answer = storeError(500, "InternalError", "injected");

/** Starts a proxy in front of a store. The signatures stay valid, as the Host header goes through unchanged. */
export async function startFaultProxy(storeEndpoint: string): Promise<FaultProxy> {
  const proxy: Pick<FaultProxy, "actionFor"> = { actionFor: () => "pass" };
  const { hostname, port } = new URL(storeEndpoint);
  const late: Promise<unknown>[] = [];
  const listener: RequestListener = (message, response) => {
    void buffer(message).then(async (body) => {
      const { method = "", url = "", rawHeaders } = message;
      const text = body.toString();
      const action = new URLSearchParams(text).get("Action") ?? undefined;
      const fate = proxy.actionFor({ method, url, action, body: text });
      const fail = () => {
        response
          .writeHead(FAULT.status)
          .end(action === undefined ? FAULT.body : `<ErrorResponse>${FAULT.body}</ErrorResponse>`);
      };
      if (fate === "refuse") {
        fail();
        return;
      }
      if (typeof fate === "object" && "status" in fate) {
        const length = { "content-length": Buffer.byteLength(fate.body) };
        response.writeHead(fate.status, { ...length, ...fate.headers }).end(fate.body);
        return;
      }
      if (typeof fate === "object" && "deliverAfter" in fate) {
        fail();
        const deliver = () =>
          once(forward({ hostname, port, method, path: url, headers: rawHeaders }).end(body), "response");
        late.push(fate.deliverAfter.then(deliver));
        return;
      }
      await fate;
      const onward = forward({ hostname, port, method, path: url, headers: rawHeaders }, (reply) => {
        if (fate === "lose reply") {
          reply.resume().once("end", fail);
          return;
        }
        response.writeHead(reply.statusCode ?? 502, reply.rawHeaders);
        reply.pipe(response);
      });
      onward.once("error", () => response.destroy());
      onward.end(body);
    });
  };
  // A test that blocks this process for five seconds would otherwise reuse a connection just as it is closed.
  const server = createServer({ keepAliveTimeout: 0 }, listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address() as AddressInfo;
  return Object.assign(proxy, {
    endpoint: `http://127.0.0.1:${address.port}`,
    delivered: () => Promise.all(late),
    stop: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, "close");
    },
  });
}
