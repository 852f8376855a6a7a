import type { Request } from "./names";

/** The inverse of `identityString`; `undefined` for a malformed value. */
export function requestOfMark(annotation: string): Request | undefined {
  const [namespace, name, uid, ...rest] = annotation.split("/");
  if (namespace === undefined || name === undefined || uid === undefined || rest.length > 0) return undefined;
  return { namespace, name, uid };
}
