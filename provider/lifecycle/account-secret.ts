import type { KubernetesClient } from "../kubernetes/client";
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { requireSecretCreatable } from "../kubernetes/dry-run";
import { RefusedError } from "../kubernetes/kubernetes-error";
import { describe, secretKind, type KubernetesKind, type KubernetesObject } from "../kubernetes/object";
import { isOwnedByUid, requireOwnedByUid } from "../kubernetes/ownership";
import type { RunContext } from "../run/context";
import { accountsOf, isRevokeSent, type AccountKey } from "./account-record";
import type { AccessObjects, HandsOut } from "./model";
import { revokeSentAnnotation } from "./pending-operation";
import { hasAnnotation } from "./tracked-object";

type SecretOfAccess = Pick<AccessObjects, "access" | "secretName">;

/**
 * Makes sure that the Secret of an access may be created, is its own, or is that of the object in whose place its own has come,
 * which goes in the same run. @throws RefusedError for one of somebody else, and where none can be created.
 */
export async function requireSecretName(
  ctx: RunContext,
  client: KubernetesClient,
  kind: KubernetesKind,
  { access, secretName }: SecretOfAccess,
): Promise<void> {
  const reference = { namespace: access.namespace, name: secretName };
  const found = await client.get(secretKind, reference);
  if (found === undefined) return requireSecretCreatable(client, reference);
  if (found.metadata.ownerReferences?.some(({ uid }) => ctx.objectUsage.isReplaced(uid)) === true) return;
  requireOwnedByUid(secretKind, found, { ...access, kind: kind.kind });
}

/**
 * Makes sure that the Secret of an access has other keys than those of an account that is to be revoked.
 *
 * @throws RefusedError if workloads would be left with dead keys.
 */
export async function requireSecretRotated(
  client: KubernetesClient,
  { access, secretName }: SecretOfAccess,
  { accountId, handsOut }: AccountKey & { readonly handsOut: HandsOut },
): Promise<void> {
  const found = await client.get(secretKind, { namespace: access.namespace, name: secretName });
  if (found === undefined || !isOwnedByUid(found, access.uid)) return;
  if (!handsOut(Object.values(decoded(secretFormat, found)))) return;
  throw new RefusedError(
    "ObjectConflict",
    `${describe(secretKind, found.metadata)} still has the keys of account ${accountId ?? ""}, so that account was not revoked. Next: ` +
      "`pulumi up` without --target writes the Secret, then revokes it",
  );
}

/** Prevents writing credentials that an earlier run may have revoked. */
export function requireValidCredentials(
  kind: KubernetesKind,
  owner: KubernetesObject,
  isRevoked = false,
): void {
  const records = accountsOf(owner);
  const isActive =
    records.length === 0 || records.some((record) => record.state === "active" && !isRevokeSent(record));
  if (isActive && !isRevoked && !hasAnnotation(owner, revokeSentAnnotation)) return;
  throw new RefusedError(
    "CredentialsRevoked",
    `The Secret was not written because the account of ${describe(kind, owner.metadata)} may already be revoked. ` +
      "Run `pulumi up --refresh` to issue new credentials, or `pulumi destroy` to finish the deletion.",
  );
}
