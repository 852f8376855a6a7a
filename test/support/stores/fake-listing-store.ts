import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";

const error = (code: string, message = "") =>
  `<Error><Code>${code}</Code><Message>${message}</Message></Error>`;

/** The ways in which stores reject a key. */
export const rejections = {
  unknown: [403, error("InvalidAccessKeyId")],
  badSignature: [403, error("SignatureDoesNotMatch")],
  unknownToR2: [401, error("Unauthorized")],
  suspendedInCeph: [403, error("UserSuspended")],
  expiredInGarage: [403, error("AccessDenied", "Forbidden: Access key GK1 has expired")],
} as const;

/** Failures that say nothing about the key. */
export const withoutProof = {
  proxyUnauthorized: [401, "Unauthorized"],
  proxyForbidden: [403, "<html><body>InvalidAccessKeyId</body></html>"],
  proxyDown: [502, "Bad Gateway"],
  loginPage: [200, "<html><body>Sign in</body></html>"],
  noBucket: [404, error("NoSuchBucket")],
  malformedForR2: [400, error("InvalidArgument")],
  reset: [0, ""],
} as const;

const responses = {
  ...rejections,
  ...withoutProof,
  works: [200, "<ListBucketResult><Name>photos</Name></ListBucketResult>"],
  narrow: [403, error("AccessDenied")],
} as const;
export type Response = keyof typeof responses;

interface FakeListingStore {
  endpoint: string;
  /** The key of each request. */
  requests: string[];
  /** Chooses another response than the one that the key's ID names. */
  override: (key: string, request: IncomingMessage) => Response | undefined;
}

/** A fake store for the tests of one suite. It only answers listings, and a key's ID names the response that it gets. */
export function useFakeListingStore(): FakeListingStore {
  const store: FakeListingStore = { endpoint: "", requests: [], override: () => undefined };
  const server = createServer((request, response) => {
    const key = /Credential=(\w+)/.exec(request.headers.authorization ?? "")?.[1] ?? "";
    store.requests.push(key);
    const [status, body] = responses[store.override(key, request) ?? (key as Response)];
    if (status === 0) response.destroy();
    else response.writeHead(status).end(body);
  });
  before(async () => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    store.endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  beforeEach(() => {
    store.requests = [];
    store.override = () => undefined;
  });
  after(() => server.close());
  return store;
}
