import assert from "node:assert/strict";
import type { ApiProxy, Rejection } from "./api-proxy";
import { textOf } from "./write-faults";

/** A proxy's response while the API server restarts. */
const unavailable: Rejection = {
  code: 503,
  reason: "ServiceUnavailable",
  message: "the server is restarted",
};

/**
 * An error that leaves the outcome of a write unknown. It is retried for less time than {@link unavailable}.
 */
const broken: Rejection = { code: 500, reason: "InternalError", message: "the store did not answer" };

/** The number of attempts for a write that always fails with {@link broken}. */
export const allAttempts = 5;

/**
 * Applies a write but drops its response, so that the client retries.
 *
 * @param request Matches the method, path and body.
 * @param times The number of responses to drop.
 * @returns A function that removes the fault, and asserts that the responses were dropped.
 */
export function loseResponse(api: ApiProxy, request: RegExp, times = 1): () => void {
  let lost = 0;
  api.at = (point) => {
    if (point.stage === "before" || lost === times || !request.test(textOf(point))) return undefined;
    lost += 1;
    return times === allAttempts ? broken : unavailable;
  };
  return () => {
    api.at = () => undefined;
    assert.equal(lost, times, "the write did not come");
  };
}
