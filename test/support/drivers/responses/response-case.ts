import fc from "fast-check";
import { anomalousResponse, anomalyArbitrary } from "./anomalous-responses";
import { okResponse, statusResponse, type RawResponse } from "./raw-response";
import { responseBytes, type ResponseBytes, type Rpc } from "./response-bytes";
import { messageArbitrary, secretArbitrary, renderMessage, type MessagePart } from "./secret-texts";

/** The driver's response to one attempt. */
export type Reply =
  | { readonly kind: "message"; readonly message: ResponseBytes }
  | { readonly kind: "status"; readonly code: number; readonly text: readonly MessagePart[] }
  | {
      readonly kind: "odd";
      readonly name: string;
      readonly message: ResponseBytes;
      readonly text: readonly MessagePart[];
    };

/** A resource operation with scripted responses to one RPC, and the command that follows it. */
export interface ResponseCase {
  readonly rpc: Rpc;
  /** Responses to the first attempts. Later attempts get valid responses. */
  readonly replies: readonly Reply[];
  /** Responses to the first revokes after a grant with unusable credentials. */
  readonly revokes: readonly Reply[];
  /** Whether the program sets the bucket name. Otherwise it is generated. */
  readonly named: boolean;
  /** The command that the user runs after a failure. */
  readonly next: "up" | "destroy";
  /** The resource that encounters a different driver: a Driver, or a bucket being deleted. */
  readonly asks: "driver" | "bucket";
  readonly secrets: {
    readonly parameter: string;
    readonly keyId: string;
    readonly secretKey: string;
  };
}

const code = fc.oneof(
  { weight: 9, arbitrary: fc.integer({ min: 1, max: 16 }) },
  { weight: 1, arbitrary: fc.constantFrom(17, 99, 2 ** 31 - 1) },
);

function reply(rpc: Rpc): fc.Arbitrary<Reply> {
  return fc.oneof(
    {
      weight: 6,
      arbitrary: fc.record({ kind: fc.constant("message" as const), message: responseBytes(rpc) }),
    },
    {
      weight: 5,
      arbitrary: fc.record({ kind: fc.constant("status" as const), code, text: messageArbitrary }),
    },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constant("odd" as const),
        name: anomalyArbitrary,
        message: responseBytes(rpc),
        text: messageArbitrary,
      }),
    },
  );
}

const secrets = fc.record({ parameter: secretArbitrary, keyId: secretArbitrary, secretKey: secretArbitrary });

function caseOf(rpc: Rpc): fc.Arbitrary<ResponseCase> {
  return fc.record({
    rpc: fc.constant(rpc),
    replies: fc.array(reply(rpc), { minLength: 1, maxLength: 4 }),
    revokes: rpc === "grant" ? fc.array(reply("revoke"), { maxLength: 2 }) : fc.constant([]),
    named: fc.boolean(),
    next: fc.constantFrom("up" as const, "destroy" as const),
    asks: fc.constantFrom("driver" as const, "bucket" as const),
    secrets,
  });
}

/**
 * Generates cases for all RPCs. Each identity case needs a new connection, because the name is requested once
 * per connection.
 */
export const caseArbitrary: fc.Arbitrary<ResponseCase> = fc.oneof(
  { weight: 1, arbitrary: caseOf("getInfo") },
  { weight: 4, arbitrary: caseOf("create") },
  { weight: 6, arbitrary: caseOf("grant") },
  { weight: 3, arbitrary: caseOf("delete") },
  { weight: 3, arbitrary: caseOf("revoke") },
);

/**
 * Builds the raw response.
 *
 * @param known Secrets that the driver may echo in its messages.
 */
export function responseOf(given: Reply, known: readonly string[]): RawResponse {
  switch (given.kind) {
    case "message":
      return okResponse(given.message.bytes);
    case "status":
      return statusResponse(given.code, renderMessage(given.text, known));
    case "odd":
      return anomalousResponse(given.name)(given.message.bytes, renderMessage(given.text, known));
  }
}
