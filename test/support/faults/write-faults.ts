import assert from "node:assert/strict";
import type { ApiPoint, ApiProxy, Refusal } from "./api-proxy";
import type { RunResult } from "./small-stack";

/** The API server's response to an unauthorized request. */
export const forbidden: Refusal = {
  code: 403,
  reason: "Forbidden",
  message: 'User "deployer" cannot do this in this namespace',
};

/** The method, path and body of a write, for pattern matching. */
export function textOf({ method, path, body }: Pick<ApiPoint, "method" | "path" | "body">): string {
  return `${method} ${path} ${body}`;
}

/**
 * Injects a fault into the first matching write.
 *
 * @returns A function that removes the fault and fails if no write matched.
 */
export function befallOnce(
  api: ApiProxy,
  request: RegExp,
  stage: ApiPoint["stage"],
  befall: () => Refusal | Promise<Refusal | undefined>,
): () => void {
  let isOver = false;
  api.at = (point) => {
    if (isOver || point.stage !== stage || !request.test(textOf(point))) return undefined;
    isOver = true;
    return befall();
  };
  return () => {
    api.at = () => undefined;
    assert.ok(isOver, "the write did not come");
  };
}

/** Rejects a write once. Returns a function that removes the fault. */
export function refuseOnce(api: ApiProxy, request: RegExp): () => void {
  return befallOnce(api, request, "before", () => forbidden);
}

/** Records every write before it is applied. */
export function noteWrites(api: ApiProxy, written: string[]): void {
  api.at = (point) => {
    if (point.stage === "before") written.push(textOf(point));
    return undefined;
  };
}

/** Asserts that the run failed at a resource with the {@link forbidden} message and a next step. */
export function assertForbidden({ stoppedAt, message }: RunResult, stopsAt: string, what: string): void {
  assert.equal(stoppedAt, stopsAt, `${what}: ${message}`);
  assert.ok(message.includes(`: 403 Forbidden: ${forbidden.message}`), message);
  assert.match(message, /run the command again/);
}

/** Matches the error for an API server timeout. */
export const lateText = /the API server \S+ did not respond within 30 s/;

/** Asserts that the run failed at a resource with an API server timeout and a next step. */
export function assertLate({ stoppedAt, message }: RunResult, stopsAt: string, what: string): void {
  assert.equal(stoppedAt, stopsAt, `${what}: ${message}`);
  assert.match(message, lateText);
  assert.match(message, /run the command again/);
}
