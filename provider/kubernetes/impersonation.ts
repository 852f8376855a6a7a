import type { OutgoingHttpHeaders } from "node:http";
import { isRecord } from "../util/values";
import { CredentialsError } from "./kubernetes-error";
import { textOf, type Entry } from "./kubeconfig-content";

/**
 * Builds the headers for `as`, `as-uid`, `as-groups` and `as-user-extra`.
 *
 * @throws CredentialsError if any of them is set without `as`, like client-go.
 */
export function impersonationHeaders(user: Entry): OutgoingHttpHeaders {
  const name = textOf(user, "as");
  const uid = textOf(user, "as-uid");
  const groups = stringList(user["as-groups"], "as-groups");
  const extra = user["as-user-extra"] ?? {};
  if (!isRecord(extra))
    throw new CredentialsError("as-user-extra of the kubeconfig's user must be an object");
  if (name === undefined && (uid !== undefined || groups.length > 0 || Object.keys(extra).length > 0)) {
    throw new CredentialsError("the kubeconfig's user has as-uid, as-groups or as-user-extra, but no as");
  }
  return {
    ...(name === undefined ? {} : { "Impersonate-User": name }),
    ...(uid === undefined ? {} : { "Impersonate-Uid": uid }),
    ...(groups.length === 0 ? {} : { "Impersonate-Group": groups }),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [
        `Impersonate-Extra-${escapeKey(key)}`,
        stringList(values, `as-user-extra ${key}`),
      ]),
    ),
  };
}

function stringList(value: unknown, what: string): string[] {
  const list = value ?? [];
  if (!Array.isArray(list) || !list.every((entry) => typeof entry === "string")) {
    throw new CredentialsError(`${what} of the kubeconfig's user must be a list of strings`);
  }
  return list;
}

/** Percent-encodes `%` and characters that are illegal in header names, like client-go. */
function escapeKey(key: string): string {
  return key.replace(/[^!#$&'*+.^_`|~0-9A-Za-z-]/gu, (character) =>
    [...Buffer.from(character)]
      .map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, "0")}`)
      .join(""),
  );
}
