import type { ApiPoint, Rejection } from "./api-proxy";

/** The API server's response to an unauthorized request. */
export const forbidden: Rejection = {
  code: 403,
  reason: "Forbidden",
  message: 'User "deployer" cannot do this in this namespace',
};

export const conflict: Rejection = {
  code: 409,
  reason: "Conflict",
  message: "Operation cannot be fulfilled: the object has been modified; please apply your changes",
};

/** The method, path and body of a write, for pattern matching. */
export function textOf({ method, path, body }: Pick<ApiPoint, "method" | "path" | "body">): string {
  return `${method} ${path} ${body}`;
}
