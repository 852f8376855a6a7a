import { status } from "@grpc/grpc-js";
import { unknownCompression, type StatusError } from "../connect/channel";
import type { Failure } from "./failure";

/** An OK status without exactly one decompressible message of at most 4 MiB. */
const unreadableReplies = new Map<number, RegExp>([
  [status.INTERNAL, new RegExp(`^(${unknownCompression}|Failed to decompress )`)],
  [status.RESOURCE_EXHAUSTED, /^Received message (larger than max|that decompresses to a size larger than) /],
  [status.UNIMPLEMENTED, /^(No message|Too many responses) received$/],
]);

/** A stream reset with ENHANCE_YOUR_CALM or INADEQUATE_SECURITY. */
const resets = new Map<number, RegExp>([
  [status.RESOURCE_EXHAUSTED, /^Bandwidth exhausted or memory limit exceeded$/],
  [status.PERMISSION_DENIED, /^Protocol not secure enough$/],
]);

/** A header over Node's fixed limit of 64 KB. It closes the whole connection. */
const unreadableHeader =
  /^Received RST_STREAM with code 2 triggered by internal client error: (Protocol error|Too many CONTINUATION frames following a HEADER frame)$/;

/** An HTTP response without a gRPC status. */
const httpAnswer = /^Received HTTP status code (\d+)$/;

/**
 * Recognizes statuses that grpc-js generates itself, so that they are not mistaken for the driver's response.
 *
 * @returns `undefined` for any other status.
 */
export function readOwnStatus({ code, reason, alone }: StatusError): Failure | undefined {
  if (unreadableReplies.get(code)?.test(reason) === true) {
    // The call succeeded at the driver, regardless of the code.
    const text = `the driver answered OK, but its reply cannot be read: ${reason}`;
    return { code: status.INTERNAL, reason: text, undecodable: true };
  }
  if (resets.get(code)?.test(reason) === true) return unheard(`the stream was reset: ${reason}`);
  if (code === status.INTERNAL && unreadableHeader.test(reason)) return tooLong(alone);
  const http = httpAnswer.exec(reason)?.[1];
  if (http === undefined) return undefined;
  return {
    ...unheard(`something between here and the driver answered HTTP ${http} in its place`),
    next: "check what is between here and the driver (a proxy, an ingress) and the Driver's endpoint, then run the command again",
  };
}

/**
 * An oversized error closes the connection for all calls in flight. They are retried until the one that causes it
 * runs alone.
 *
 * @param alone No other call was in flight.
 */
function tooLong(alone: boolean): Failure {
  const next =
    "look into the driver's log for the error, have the driver shorten its text, then run the command again";
  const why = "as a rule an error text of the driver is longer than 64 KB, which gRPC cannot carry";
  return alone
    ? {
        code: status.INTERNAL,
        reason: `the driver's answer cannot be read, and its code is lost: ${why}`,
        undecodable: false,
        next,
        final: true,
      }
    : {
        ...unheard(
          `the connection was lost because of an answer that cannot be read, maybe to another call: ${why}`,
        ),
        next,
      };
}

function unheard(reason: string): Failure {
  return { code: status.UNAVAILABLE, reason, undecodable: false };
}
