import { keepNameFromUid } from "../../kubernetes/identity";
import type { AccessRecord } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import type { RecordedRotation, StoredAccess } from "../../run/rotations";
import { describeResource } from "../../util/type-token";
import { isUnknown } from "../../util/values";
import { generatedName } from "../shared-plan";
import type { AccessInputs } from "./inputs";
import { planRotation, rotatedName } from "./rotation";

/**
 * Plans the rotation and returns the account name. For a replacement the engine calls `check` without the old inputs,
 * so the plan is carried over in the record.
 */
export function nameAccount(
  ctx: RunContext,
  record: AccessRecord,
  olds: Partial<AccessInputs>,
  news: AccessInputs,
  inputs: AccessInputs,
): string {
  const resource = describeResource(news.logicalName, news.parent);
  const exists = olds.name !== undefined;
  if (olds.name !== undefined) record.stored = storedAccess({ ...olds, name: olds.name });
  const replaced = exists ? undefined : record.stored;
  const before = exists ? undefined : record.replaced;
  const kept = olds.rotation?.firstName ?? olds.name ?? before?.firstName;
  const object = inputs.objects?.access;
  // The second check of a rotation has no state, and is for the same object.
  const recorded = { name: kept, object: exists ? olds.objects?.access : object };
  const given = keepNameFromUid(recorded, { name: news.name, object });
  const firstName = given ?? kept ?? computeName(inputs, replaced?.name);
  const isGenerated = given === undefined && object === undefined;
  const isRenamed = isGenerated && kept === undefined;
  const lineage = olds.lineage ?? replaced?.lineage ?? (isRenamed ? replaced?.firstName : undefined);
  if (lineage !== undefined) inputs.lineage = lineage;
  if (isGenerated && exists) record.hasGeneratedName = true;
  // Rotated accounts keep the owner of the first account.
  inputs.driver = ctx.ownerSeeds.keep(inputs.driver, [resource, firstName], exists);
  if (isUnknown(news.rotation)) return olds.name ?? firstName;
  if (exists) record.storedRotation = recordedRotation(olds);
  const rotation = planRotation(record.storedRotation, news.rotation, new Date());
  if (rotation === undefined) return firstName;
  if (exists) record.plannedRotation = rotation;
  const { since, ...schedule } = rotation;
  const planned = exists ? undefined : record.plannedRotation;
  const { generation } = planned ?? rotation;
  inputs.rotation = { ...schedule, generation, firstName };
  inputs.rotationSince = planned?.since ?? since;
  return rotatedName(firstName, generation);
}

export function storedAccess({
  name,
  rotation,
  lineage,
}: Partial<AccessInputs> & { name: string }): StoredAccess {
  return { name, firstName: rotation?.firstName ?? name, lineage };
}

export function recordedRotation({ rotation, rotationSince }: Partial<AccessInputs>): RecordedRotation {
  return rotation === undefined ? {} : { rotation: { ...rotation, since: rotationSince } };
}

/**
 * The name depends on the attributes, because drivers reject an existing name with different ones.
 *
 * @param replaces The name of the account that it replaces. With it, a revert never requests an earlier name again,
 * which would reissue the key that running Pods hold.
 */
function computeName(inputs: AccessInputs, replaces: string | undefined): string {
  const { driver, parent, bucketName, authenticationType, parameters } = inputs;
  // The names of cosi-2020-07 never depended on the ServiceAccount.
  const serviceAccount = driver.contract === "cosi.v1alpha1" ? (inputs.serviceAccount ?? null) : null;
  return generatedName(inputs, {
    parent,
    driverName: driver.driverName,
    bucketName,
    authenticationType,
    parameters,
    ...(serviceAccount === null ? {} : { serviceAccount }),
    ...(replaces === undefined ? {} : { replaces }),
  });
}
