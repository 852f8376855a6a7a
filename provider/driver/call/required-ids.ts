import type { CallTarget, DriverClient } from "../../contracts/contract";
import { CosiError } from "../../util/errors";

/**
 * Wraps a client so that it never sends an empty name or id. Some drivers treat an empty bucket id as the root of the
 * store and delete every bucket. Inputs and replies are validated earlier, but state can be edited or damaged.
 */
export function withRequiredIds(client: DriverClient): DriverClient {
  return {
    ...client,
    createBucket: async (request, target) => {
      requireIds("create", target, { name: request.name });
      return client.createBucket(request, target);
    },
    deleteBucket: async (request, target) => {
      requireIds("delete", target, { id: request.bucketId });
      return client.deleteBucket(request, target);
    },
    grantAccess: async (request, target) => {
      requireIds("grant", target, { id: request.bucketId, name: request.name });
      return client.grantAccess(request, target);
    },
    revokeAccess: async (request, target) => {
      requireIds("revoke", target, { id: request.bucketId, "account id": request.accountId });
      return client.revokeAccess(request, target);
    },
  };
}

function requireIds(verb: string, { subject }: CallTarget, ids: Readonly<Record<string, unknown>>): void {
  for (const [label, value] of Object.entries(ids)) {
    if (typeof value === "string" && value !== "") continue;
    throw new CosiError(
      "EmptyDriverId",
      `The ${verb} request for ${subject} has an empty ${label} and was not sent. Correct the state with ` +
        "`pulumi stack export` and `pulumi stack import`, or remove the resource with `pulumi state delete`.",
    );
  }
}
