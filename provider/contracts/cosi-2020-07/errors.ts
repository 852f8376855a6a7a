import { status } from "@grpc/grpc-js";
import { step } from "../../util/errors";
import type { InterpretedError, Verb } from "../contract";

export type NamedVerb = Exclude<Verb, "identify" | "status">;

/**
 * The proposal's error names with their gRPC codes. The first code is the default for a name, and the first name
 * is the default for a code. Source: COSI proposal of 2020-07-08, gRPC Definitions. The codes were assigned by
 * this project.
 */
const names: Readonly<Record<NamedVerb, ReadonlyMap<string, readonly number[]>>> = {
  create: new Map([
    ["CREATE_INVALID_ARGUMENT", [status.INVALID_ARGUMENT]],
    ["CREATE_INVALID_PROTOCOL", [status.INVALID_ARGUMENT]],
    ["CREATE_ALREADY_EXISTS", [status.ALREADY_EXISTS]],
    ["CREATE_INVALID_CREDENTIALS", [status.UNAUTHENTICATED, status.PERMISSION_DENIED]],
    ["CREATE_INTERNAL_ERROR", [status.INTERNAL]],
  ]),
  delete: new Map([
    ["DELETE_BUCKET_DOESNOT_EXIST", [status.NOT_FOUND]],
    ["DELETE_DELETE_INPROGRESS", [status.ABORTED]],
    ["DELETE_INVALID_CREDENTIALS", [status.UNAUTHENTICATED, status.PERMISSION_DENIED]],
    ["DELETE_INTERNAL_ERROR", [status.INTERNAL]],
    ["DELETE_INVALID_ARGUMENT", [status.INVALID_ARGUMENT]],
  ]),
  grant: new Map([
    ["GRANT_BUCKET_DOESNOT_EXIST", [status.NOT_FOUND]],
    ["GRANT_INVALID_CREDENTIALS", [status.UNAUTHENTICATED, status.PERMISSION_DENIED]],
    ["GRANT_INTERNAL_ERROR", [status.INTERNAL]],
    ["GRANT_INVALID_ARGUMENT", [status.INVALID_ARGUMENT]],
    ["GRANT_INVALID_PRINCIPAL", [status.INVALID_ARGUMENT]],
  ]),
  revoke: new Map([
    // Drivers also return NOT_FOUND for other missing things, so the code alone does not imply this error.
    ["REVOKE_BUCKET_DOESNOT_EXIST", []],
    ["REVOKE_INVALID_CREDENTIALS", [status.UNAUTHENTICATED, status.PERMISSION_DENIED]],
    ["REVOKE_INTERNAL_ERROR", [status.INTERNAL]],
    ["REVOKE_INVALID_ARGUMENT", [status.INVALID_ARGUMENT]],
    ["REVOKE_INVALID_PRINCIPAL", [status.INVALID_ARGUMENT]],
  ]),
};

/** Matches candidates for an error name. */
const word = /(?<![A-Z0-9_])[A-Z]+(?:_[A-Z]+)+(?![A-Z0-9_])/g;

const bucketMissing = "the driver reports that the bucket does not exist";

const meanings: ReadonlyMap<string, Omit<InterpretedError, "code" | "name">> = new Map([
  ["DELETE_BUCKET_DOESNOT_EXIST", { done: `${bucketMissing}; it counts as deleted` }],
  ["REVOKE_BUCKET_DOESNOT_EXIST", { done: `${bucketMissing}; the access counts as revoked` }],
  ["DELETE_DELETE_INPROGRESS", { inProgress: true }],
  [
    "REVOKE_INVALID_PRINCIPAL",
    {
      hint: [
        "The access may still be valid. Check the store.",
        step("Check the driver's log.", { do: "readLog" }),
      ],
    },
  ],
]);

/** An error name in the driver's message overrides the code, unless the message contains several names. */
export function errorReader(verb: NamedVerb): (code: number, message: string) => InterpretedError {
  const known = names[verb];
  return (code, message) => {
    const found = new Set((message.match(word) ?? []).filter((candidate) => known.has(candidate)));
    const name = found.size === 1 ? [...found][0] : nameOfCode(known, code);
    if (name === undefined) return code === status.UNIMPLEMENTED ? { code, hint: unimplemented } : { code };
    const codes = known.get(name) ?? [];
    return { code: codes.includes(code) ? code : codeOf(name, codes), name, ...meanings.get(name) };
  };
}

function nameOfCode(known: ReadonlyMap<string, readonly number[]>, code: number): string | undefined {
  return [...known].find(([, codes]) => codes.includes(code))?.[0];
}

function codeOf(name: string, codes: readonly number[]): number {
  return codes[0] ?? (name.endsWith("_DOESNOT_EXIST") ? status.NOT_FOUND : status.UNKNOWN);
}

const unimplemented =
  "The Driver uses contract cosi-2020-07 (cosi.v1.CosiController). Correct its contract or endpoint.";
