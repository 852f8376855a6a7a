import type { KubernetesClient } from "../kubernetes/client";
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { requireSecretCreatable } from "../kubernetes/dry-run";
import { requireOwnedByUid } from "../kubernetes/foreign-object";
import { RejectedError } from "../kubernetes/kubernetes-error";
import {
  describe,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
  hasAnnotation,
} from "../kubernetes/object";
import { isOwnedByUid } from "../kubernetes/ownership";
import type { RunContext } from "../run/context";
import { step } from "../util/errors";
import { accountsOf, isRevokeSent, type AccountKey } from "./account-record";
import type { AccessObjects, CredentialDetector } from "./model";
import { revokeSentAnnotation } from "./pending-operation";

type SecretOfAccess = Pick<AccessObjects, "access" | "secretName">;

/** Verifies that the access can create its Secret, owns it, or replaces its owner in this run. */
export async function requireSecretName(
  ctx: RunContext,
  client: KubernetesClient,
  kind: KubernetesKind,
  { access, secretName }: SecretOfAccess,
): Promise<void> {
  const reference = { namespace: access.namespace, name: secretName };
  const found = await client.get(secretKind, reference);
  if (found === undefined) return requireSecretCreatable(client, reference);
  if (found.metadata.ownerReferences?.some(({ uid }) => ctx.accesses.ofReplacedObject(uid)) === true) return;
  await requireOwnedByUid(client, secretKind, found, { ...access, ...kind });
}

/** Prevents revoking credentials that the Secret still contains. */
export async function requireSecretRotated(
  client: KubernetesClient,
  { access, secretName }: SecretOfAccess,
  { accountId, containsCredentials }: AccountKey & { readonly containsCredentials: CredentialDetector },
): Promise<void> {
  const found = await client.get(secretKind, { namespace: access.namespace, name: secretName });
  if (found === undefined || !isOwnedByUid(found, access.uid)) return;
  if (!containsCredentials(Object.values(decoded(secretFormat, found)))) return;
  throw new RejectedError(
    "SecretNotRotated",
    `Account ${accountId ?? ""} was not revoked because ${describe(secretKind, found.metadata)} still ` +
      "contains its keys. Run `pulumi up` without --target to update the Secret and revoke the account.",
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
  throw new RejectedError("CredentialsRevoked", [
    `The Secret was not written because the account of ${describe(kind, owner.metadata)} may already be revoked.`,
    step("Run `pulumi up --refresh` to issue new credentials, or `pulumi destroy` to finish the deletion.", {
      do: "refresh",
    }),
  ]);
}
