// Recognizes the requests that have not reached the store's API. A `MisconfiguredError` is a fault that no retry cures.
import { isUntrustedCertificate } from "../../../provider/util/tls-trust";
import { MisconfiguredError } from "../../common/calls/misconfiguration";
import { DriverError } from "../../common/driver-error";
import { shorten } from "../../common/text";

/** Where a request was sent. */
export interface Endpoint {
  readonly origin: string;
  /** The variable that sets the URL. */
  readonly variable: string;
}

/** A page or a 404 from a proxy, which proves nothing about the store. */
export class NotFromStoreError extends DriverError {
  constructor(endpoint: string, path: string) {
    super("unavailable", `the response of ${endpoint} to ${path} is not from a store`, {
      advice: "check that the store is running and routed there",
    });
  }
}

/** A redirect to another path, such as a login page. A proxy may apply it only to the paths of an admin API. */
export class PageRedirectError extends MisconfiguredError {}

/** Returns undefined for a connection error that may be temporary. */
export function connectionFault(
  { origin, variable }: Endpoint,
  error: unknown,
): MisconfiguredError | undefined {
  if (!(error instanceof Error) || !("code" in error)) return undefined;
  const code = String(error.code);
  const fault = (message: string) => new MisconfiguredError(message, { cause: error });
  if (isUntrustedCertificate(code)) {
    return fault(
      `the certificate of ${origin} is not trusted (${code}); set S3_DRIVER_CA_FILE to a PEM file with its certificate authority`,
    );
  }
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return fault(`the certificate of ${origin} is for another host; use one of its names in ${variable}`);
  if (code === "CERT_HAS_EXPIRED")
    return fault(`the certificate of ${origin} has expired; renew it, or its authority in S3_DRIVER_CA_FILE`);
  // OpenSSL's errors for an HTTP response in place of a handshake, before and since version 3.2.
  if (/wrong version number|packet length too long/.test(error.message))
    return fault(
      `${origin} does not use TLS; change the scheme of ${variable} to http://, or use the store's TLS port`,
    );
  return undefined;
}

/**
 * Returns undefined for a response that may come from a store, or from a proxy that waits for one.
 *
 * @param server - the Server header, which a reverse proxy may have replaced.
 * @param rejection - the body, if the status is 400.
 */
export function responseFault(
  { origin, variable }: Endpoint,
  server: string | undefined,
  rejection: string,
): MisconfiguredError | undefined {
  if (server === "MinIO Console" || rejection.includes("<Message>S3 API Requests must be made to API port")) {
    return new MisconfiguredError(
      `${origin} is MinIO's console; set ${variable} to the port of its S3 API, which is 9000 by default`,
    );
  }
  // The responses of Go's server and of nginx.
  if (
    /^Client sent an HTTP request to an HTTPS server|<title>400 The plain HTTP request was sent/.test(
      rejection,
    )
  )
    return new MisconfiguredError(`${origin} requires TLS; change the scheme of ${variable} to https://`);
  return undefined;
}

/** Returns undefined unless a proxy redirects the request. A store's own redirect names a region, and has an error code. */
export function redirectFault(
  { origin, variable }: Endpoint,
  path: string,
  {
    statusCode,
    headers,
  }: { readonly statusCode: number; readonly headers: Readonly<Record<string, string>> },
): MisconfiguredError | undefined {
  const { location, "x-amz-request-id": requestId } = headers;
  if (statusCode < 300 || statusCode >= 400 || location === undefined || requestId !== undefined)
    return undefined;
  const target = URL.parse(location, origin);
  if (target === null) return undefined;
  // The query is left out, because it can contain a token.
  const redirects = (address: string) => `${origin} redirects to ${shorten(address, 200)}`;
  if (target.origin !== origin && target.pathname === path) {
    return new MisconfiguredError(
      `${redirects(target.origin)}; if that is the store, use its scheme, host and port in ${variable}`,
    );
  }
  return new PageRedirectError(
    `${redirects(target.origin + target.pathname)}; set ${variable} to the store's API, or exempt that from the proxy's login`,
  );
}

/** True for a web page whose status would count as the store's success, or as a feature that it lacks. */
export function isMisleadingPage(statusCode: number, body: string): boolean {
  return (
    (statusCode < 300 || statusCode === 405 || statusCode === 501) && /^\s*<(!doctype )?html/i.test(body)
  );
}
