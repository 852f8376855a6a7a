// The checks that precede a write to an app component's Secret that exists already.
import { wasCreatedByComponent } from "../../kubernetes/adoption";
import type { KubernetesClient } from "../../kubernetes/client";
import type { DataObjectContent } from "../../kubernetes/data-object-format";
import { otherView } from "../../kubernetes/joined-secret";
import type { KubernetesObject } from "../../kubernetes/object";
import type { AccessRecord } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { requireNoAdministratorEntry } from "./administrator-secret";
import {
  currentRecord,
  droppedKeys,
  isShared,
  prepareAdoptedWrite,
  recordOfForeignSecret,
  requireWorkingSuccessor,
} from "./adopted-secret";
import type { AppSecretInputs, AppSecretOutputs } from "./app-secret";
import { isOwnSecret } from "./app-secret-owner";
import { requireOwnEntries } from "./app-secret-sharing";
import { foreignSecretError, requireAdoptable, warnOfPossibleController } from "./foreign-secret";
import { requireNoOldKeyLeft } from "./old-key-stop";
import { requireRestorableEntries } from "./restorable-entries";

interface Write {
  readonly inputs: AppSecretInputs;
  readonly content: DataObjectContent;
  /** Absent in a create. */
  readonly olds: AppSecretOutputs | undefined;
  /** Also true for the create of a replacement. */
  readonly hasStateEntry: boolean;
  readonly access: AccessRecord;
}

/**
 * @returns The patch for a shared Secret, or `undefined` if the component writes the whole Secret.
 * @throws RejectedError if the Secret must stay as it is.
 */
export async function prepareWrite(
  ctx: RunContext,
  client: KubernetesClient,
  found: KubernetesObject,
  { inputs, content, olds, hasStateEntry, access }: Write,
): Promise<object | undefined> {
  const isForeign = !(await isOwnSecret(ctx, found, inputs, olds));
  if (isForeign && inputs.adoptSecret !== true) throw foreignSecretError(found);
  if (isForeign) {
    await requireAdoptable(ctx.state, found);
    warnOfPossibleController(ctx.log, found);
  }
  await requireOwnEntries(ctx, found, inputs);
  if (!isShared(found, inputs)) return undefined;
  const record = isForeign
    ? await recordOfForeignSecret(client, found, content, olds ?? {})
    : await currentRecord(client, found, content, olds ?? {});
  if (record.created !== true) await requireNoAdministratorEntry(ctx, found, content);
  await requireWorkingSuccessor([found, record], content, access.adoptedKey);
  if (isForeign)
    requireNoOldKeyLeft(ctx, found, inputs, access, { hadKey: hasStateEntry || record.keys.length > 0 });
  if (olds !== undefined) {
    const dropped = droppedKeys(found, record, olds.data, content.data);
    await requireRestorableEntries(ctx, client, [found, olds], dropped, access);
  }
  // The last of two components to leave deletes a Secret that either has created.
  const created = isForeign && wasCreatedByComponent(otherView(found)) && { created: true };
  return prepareAdoptedWrite(ctx.log, client, [found, { ...record, ...created }], content, olds);
}
