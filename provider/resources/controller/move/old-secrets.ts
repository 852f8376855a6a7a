// The controller of v1alpha2 does not delete a Secret from before the move, because no access owns it (OS2-031).
import { decoded, secretFormat } from "../../../kubernetes/data-object-format";
import { secretKind, type KubernetesObject } from "../../../kubernetes/object";
import { bucketAccessKind } from "../../../models/objectstorage-v1alpha2/kinds";
import type { RunContext } from "../../../run/context";
import { digest } from "../../../util/values";
import { rotatedName } from "../../bucket-access/planning/rotation";
import { parseBucketInfo } from "../bucket-info";
import type { ControlledOutputs } from "../state";

/**
 * Deletes the old controller's Secret of each key of the entry whose BucketAccess is gone. Call it after an update or a
 * delete, also if that found nothing to revoke, because an earlier run may have stopped between the two steps.
 */
export async function deleteOldSecrets(ctx: RunContext, entry: ControlledOutputs): Promise<void> {
  const { namespace, objectName, checksum, retiredAccounts = [] } = entry;
  if (entry.servedVersion === undefined || entry.adopted) return;
  const own = entry.__movedTo === undefined ? [] : [{ name: objectName, checksum }];
  for (const key of [...retiredAccounts, ...own]) {
    const client = await ctx.clusters.connect(entry.kubernetes ?? {});
    if ((await client.get(bucketAccessKind, { namespace, name: key.name })) !== undefined) continue;
    const secret = await client.get(secretKind, { namespace, name: secretNameOf(entry, key.name) });
    if (
      secret === undefined ||
      secret.metadata.ownerReferences?.length ||
      checksumOf(secret) !== key.checksum
    )
      continue;
    // Equivalent mutant: `""` to `"Stryker was here!"`, because an object that was read has a UID.
    await client.delete(secretKind, secret.metadata, { uid: secret.metadata.uid ?? "" });
  }
}

function secretNameOf({ name, spec }: ControlledOutputs, objectName: string): string {
  const suffix = objectName === name ? null : /-r(\d+)-\w+$/.exec(objectName);
  return rotatedName(String(spec["credentialsSecretName"]), Number(suffix?.[1] ?? 0));
}

/** Equals the checksum of an access only if the Secret has its key, in the format of v1alpha1. */
function checksumOf(secret: KubernetesObject): string | undefined {
  try {
    return digest(
      parseBucketInfo(secret.metadata.name, decoded(secretFormat, secret)["BucketInfo"]).credentials,
    );
    // Equivalent mutant: `{ return undefined; }` to `{}`, because both return undefined.
  } catch {
    return undefined;
  }
}
