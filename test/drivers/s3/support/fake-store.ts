import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

export interface StoreRequest {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  /** The action in the body of an IAM request. Undefined for S3 requests. */
  readonly action: string | undefined;
  readonly body: string;
}

/** True for a request that changes nothing, in S3, IAM or an admin API. */
export function isRead({ method, action }: StoreRequest): boolean {
  return action === undefined ? method === "GET" || method === "HEAD" : /^(Get|List)/.test(action);
}

/** A response of a fake store. */
export interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string;
}

/** An S3 error response. The fake store adds the envelope for IAM requests. */
export function storeError(status: number, code: string, message = `${code} said the store`): Answer {
  return { status, body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>` };
}

/** An empty successful IAM response. */
export function iamOk(action: string): Answer {
  return { status: 200, body: `<${action}Response><${action}Result/></${action}Response>` };
}

/** An HTTP server whose responses the test controls. */
export interface FakeStore {
  readonly endpoint: string;
  readonly requests: readonly StoreRequest[];
  /** The headers of each request. */
  readonly headers: readonly IncomingHttpHeaders[];
  answer: (request: StoreRequest) => Answer | Promise<Answer>;
  stop(): Promise<void>;
}

/** Starts a fake store on loopback, with TLS if given a key and certificate. */
export async function startFakeStore(tls?: {
  readonly key: string;
  readonly cert: string;
}): Promise<FakeStore> {
  const requests: StoreRequest[] = [];
  const headers: IncomingHttpHeaders[] = [];
  const store: Pick<FakeStore, "answer"> = { answer: () => storeError(500, "InternalError") };
  const listener: RequestListener = (message, response) => {
    void text(message).then(async (body) => {
      const action = new URLSearchParams(body).get("Action") ?? undefined;
      const request = { method: message.method ?? "", url: message.url ?? "", action, body };
      requests.push(request);
      headers.push(message.headers);
      const answer = await store.answer(request);
      const iamError = action !== undefined && answer.body.startsWith("<Error>");
      response
        .writeHead(answer.status, { "content-type": "application/xml", ...answer.headers })
        .end(iamError ? `<ErrorResponse>${answer.body}</ErrorResponse>` : answer.body);
    });
  };
  const server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener);
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  return Object.assign(store, {
    endpoint: `${tls === undefined ? "http" : "https"}://127.0.0.1:${port}`,
    requests,
    headers,
    stop: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, "close");
    },
  });
}
