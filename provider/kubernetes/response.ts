import type { IncomingHttpHeaders } from "node:http";
import { isRecord, tryParseJson } from "../util/values";
import { readRetryAfter } from "./retry";
import { foreignResponse, notFoundReason, type KubernetesFailure } from "./kubernetes-error";
import type { KubernetesKind } from "./object";
import type { Logger } from "../util/logger";

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Go's default 404 body, which an API server returns for an unknown group or version. */
const unknownPath = "404 page not found";
/** The message of the Status that it returns instead for some unknown paths. */
const unknownResource = "the server could not find the requested resource";

/** Returns the JSON object of a successful response, otherwise `undefined`. */
export function objectOf({ status, text }: HttpResponse): Readonly<Record<string, unknown>> | undefined {
  const object = status >= 200 && status < 300 ? tryParseJson(text) : undefined;
  return isRecord(object) ? object : undefined;
}

/** Parses a failed response. */
export function failureOf(
  log: Logger,
  response: HttpResponse,
  kind: KubernetesKind,
): Pick<KubernetesFailure, "code" | "reason" | "detail" | "isUnknownPath" | "retryAfterMs"> {
  const code = response.status;
  const status = tryParseJson(response.text);
  const retryAfterMs = readRetryAfter(response.headers["retry-after"]);
  const failure = { code, ...(retryAfterMs === undefined ? {} : { retryAfterMs }) };
  if (isRecord(status) && status["kind"] === "Status") {
    const message = typeof status["message"] === "string" ? status["message"] : "no message";
    // A denying webhook may omit the reason.
    const reason = typeof status["reason"] === "string" ? status["reason"] : "Unknown";
    const isUnknownPath = message.startsWith(unknownResource) && kind.apiVersion.includes("/");
    return {
      ...failure,
      reason,
      detail: log.secrets.apply(message),
      ...(isUnknownPath && { isUnknownPath }),
    };
  }
  if (isUnknownGroup(response, kind)) {
    const detail = `the API server does not have ${kind.apiVersion}`;
    return { ...failure, reason: notFoundReason, detail, isUnknownPath: true };
  }
  return {
    ...failure,
    reason: foreignResponse,
    detail: code < 400 ? "the response is not a JSON object" : "the response is not a Kubernetes Status",
  };
}

/** Only an API server sets `Audit-Id`, and the core group always exists. */
function isUnknownGroup({ status, headers, text }: HttpResponse, { apiVersion }: KubernetesKind): boolean {
  return (
    status === 404 &&
    headers["audit-id"] !== undefined &&
    text.trim() === unknownPath &&
    apiVersion.includes("/")
  );
}
