import type { KubernetesClient } from "../../kubernetes/client";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, hasAnnotation } from "../../kubernetes/object";
import type { SecretHooks } from "../../lifecycle/hooks";
import type { SecretObjects } from "../../lifecycle/model";
import { revokeSentAnnotation } from "../../lifecycle/pending-operation";
import type { RunContext } from "../../run/context";
import type { Kinds } from "./kinds";
import { accessNameOf } from "./names";
import { readStatus } from "./records";

/** Prevents revoked credentials from being written to a Secret. The BucketBinding writes the phases. */
export function requestedSecretHooks(
  ctx: RunContext,
  kinds: Kinds,
  { owner, kubernetes }: SecretObjects,
): SecretHooks {
  const name = owner.kind === kinds.bucketAccess.kind ? owner.name : accessNameOf(owner);
  return { prepare: async () => requireNotRevoked(await ctx.clusters.connect(kubernetes), kinds, { name }) };
}

/** Fails if an earlier run has sent a revoke for the account. */
export async function requireNotRevoked(
  client: KubernetesClient,
  kinds: Kinds,
  { name }: { readonly name: string },
): Promise<void> {
  const access = await client.get(kinds.bucketAccess, { name });
  if (access === undefined) return;
  const isSent = hasAnnotation(access, revokeSentAnnotation);
  if (!isSent && readStatus(access).phase !== "Released") return;
  throw new RejectedError(
    "CredentialsRevoked",
    `An earlier run may have revoked the credentials of ${describe(kinds.bucketAccess, { name })}. ` +
      "Run `pulumi up --refresh` to issue new ones, or `pulumi destroy` to finish deleting the access.",
  );
}
