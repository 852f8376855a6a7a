import type { KubernetesClient } from "../../kubernetes/client";
import { RefusedError } from "../../kubernetes/kubernetes-error";
import { describe } from "../../kubernetes/object";
import { revokeSentAnnotation, type Kinds } from "./kinds";
import { readStatus } from "./records";

/** Fails if an earlier run has sent a revoke for the account. */
export async function requireLiving(
  client: KubernetesClient,
  kinds: Kinds,
  { name }: { readonly name: string },
): Promise<void> {
  const access = await client.get(kinds.bucketAccess, { name });
  if (access === undefined) return;
  const isSent = access.metadata.annotations?.[revokeSentAnnotation] !== undefined;
  if (!isSent && readStatus(access).phase !== "Released") return;
  throw new RefusedError(
    "ObjectConflict",
    `An earlier run may have revoked the credentials of ${describe(kinds.bucketAccess, { name })}. ` +
      "Run `pulumi up --refresh` to issue new ones, or `pulumi destroy` to finish deleting the access.",
  );
}
