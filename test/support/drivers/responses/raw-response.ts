import type { OutgoingHttpHeaders } from "node:http2";

/** The HTTP/2 frames of a response. */
export interface RawResponse {
  /** If absent, no headers are sent. */
  readonly headers?: OutgoingHttpHeaders;
  /** The content of the DATA frames. If absent, the response is trailers-only. */
  readonly body?: Uint8Array;
  readonly trailers: OutgoingHttpHeaders;
  /** How the stream ends: with trailers, a closed connection, or RST_STREAM with this code. */
  readonly end: "trailers" | "cut" | { readonly reset: number };
}

export const grpcHeaders: OutgoingHttpHeaders = { ":status": 200, "content-type": "application/grpc" };

/** A gRPC frame. The first byte is the compression flag. */
export function frame(message: Uint8Array, flag = 0, length = message.length): Buffer {
  const header = Buffer.alloc(5);
  header.writeUInt8(flag, 0);
  header.writeUInt32BE(length, 1);
  return Buffer.concat([header, message]);
}

/** A standard OK response with one message. */
export function okResponse(message: Uint8Array): RawResponse {
  return { headers: grpcHeaders, body: frame(message), trailers: { "grpc-status": "0" }, end: "trailers" };
}

/** A status other than OK. @param more Further trailers. */
export function statusResponse(
  code: number | string,
  message: string,
  more: OutgoingHttpHeaders = {},
): RawResponse {
  const trailers = { ...more, "grpc-status": String(code), "grpc-message": percentEncoded(message) };
  return { headers: grpcHeaders, trailers, end: "trailers" };
}

/** Source: gRPC over HTTP/2, Status-Message. */
function percentEncoded(text: string): string {
  return [...Buffer.from(text)]
    .map((byte) =>
      byte >= 0x20 && byte <= 0x7e && byte !== 0x25
        ? String.fromCharCode(byte)
        : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`,
    )
    .join("");
}
