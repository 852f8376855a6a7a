import { jsonObject } from "../core/settings/json-object";
import type { Tags } from "../core/tags";

/** The record of a user that the driver did not create. It is not empty, so the user is never adopted. */
export const FOREIGN: Tags = { foreign: "true" };

/** Encodes an ownership record for stores without tags. The text is valid in names and ARNs. */
export function encodeRecord(record: Tags): string {
  return `cosi_record/${Buffer.from(JSON.stringify(record)).toString("base64url")}`;
}

/** Finds the record in a name or policy document. Returns {@link FOREIGN} if there is none. */
export function decodeRecord(text: string): Tags {
  // Some JSON encoders escape slashes.
  const [, encoded = ""] = /cosi_record\\?\/([\w-]+)/.exec(text) ?? [];
  const entries = Object.entries(jsonObject(Buffer.from(encoded, "base64url").toString()) ?? {});
  return entries.length === 0
    ? FOREIGN
    : Object.fromEntries(entries.map(([key, value]) => [key, String(value)]));
}
