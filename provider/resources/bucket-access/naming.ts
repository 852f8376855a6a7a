import { loginModes } from "../../contracts/postgres-server";
import { keepNameFromUid } from "../../kubernetes/identity";
import type { AccessRecord } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { isNew } from "../../run/steps";
import { belowStack, splitUrn } from "../../util/type-token";
import { isUnknown } from "../../util/values";
import { generatedName, keepOwner } from "../shared-plan";
import type { AccessInputs } from "./inputs";
import { planRotation, rotatedName } from "./rotation";
import type { AccessHistory } from "./state";

/** Plans the rotation and returns the account name. The second `check` of a replacement repeats the first one's plan. */
export function nameAccount(
  history: AccessHistory,
  record: AccessRecord,
  olds: Partial<AccessInputs>,
  news: AccessInputs,
  inputs: AccessInputs,
): string {
  const exists = !isNew(history);
  const replaced = exists ? undefined : (history.plan?.olds ?? history.stored);
  const firstCheck = exists ? undefined : history.checked;
  const kept = exists ? firstNameOf(olds) : record.replaced?.firstName;
  const object = inputs.objects?.access;
  // The second check of a rotation has no state, and is for the same object.
  const recorded = { name: kept, object: exists ? olds.objects?.access : object };
  const given = keepNameFromUid(recorded, { name: news.name, object });
  const isTaken = (name: string) => !exists && isNewerKey(history, name);
  let firstName = given ?? kept ?? computeName(inputs, replaced?.name);
  while ((given ?? kept) === undefined && isTaken(firstName)) firstName = computeName(inputs, firstName);
  const isGenerated = given === undefined && object === undefined;
  const isRenamed = isGenerated && kept === undefined;
  const lineage = olds.lineage ?? replaced?.lineage ?? (isRenamed ? firstNameOf(replaced) : undefined);
  if (lineage !== undefined) inputs.lineage = lineage;
  if (isGenerated && exists) record.declare({ hasGeneratedName: true });
  // Rotated accounts keep the owner of the first account.
  if (firstNameOf(firstCheck) === firstName) inputs.driver = keepOwner(inputs.driver, firstCheck);
  if (isUnknown(news.rotation)) return olds.name ?? firstName;
  const stored = exists ? olds : replaced;
  const known = stored?.rotation && { ...stored.rotation, since: stored.rotationSince };
  const rotation = planRotation(stored && { rotation: known }, news.rotation, new Date());
  if (rotation === undefined) return firstName;
  const { since, ...schedule } = rotation;
  let generation = firstCheck?.rotation?.generation ?? rotation.generation;
  while (isTaken(rotatedName(firstName, generation))) generation += 1;
  inputs.rotation = { ...schedule, generation, firstName };
  inputs.rotationSince = firstCheck?.rotationSince ?? since;
  return rotatedName(firstName, generation);
}

/** True for a key of a later state that stays valid during the replacement. A grant of its name would end it. */
function isNewerKey({ plan }: AccessHistory, name: string): boolean {
  if (plan?.order !== "createFirst" || plan.olds.authenticationType === "IAM") return false;
  return plan.olds.retiredAccounts?.some((key) => key.untracked?.isNewer && key.name === name) === true;
}

/** The name of an account before its rotations. */
export function firstNameOf({ name, rotation }: Partial<AccessInputs> = {}): string | undefined {
  return rotation?.firstName ?? name;
}

/** They are sent in a header, whose size is limited. */
const maxFormerUrns = 12;

/** The names that the first login of a database access had under its component's name or aliases, in any mode. */
export function possibleFirstNames(ctx: RunContext, inputs: AccessInputs): string[] {
  const { parent, parameters } = inputs;
  if (parameters?.["stableRole"] !== "true") return [];
  const urn = belowStack(parent ?? "");
  const aliases = ctx.state.declared.get(urn)?.aliases ?? [];
  const renamed = [...new Set(aliases)].slice(0, maxFormerUrns).map((alias) => ({
    ...inputs,
    logicalName: splitUrn(alias)[1],
    parent: (parent ?? "").slice(0, -urn.length) + alias,
  }));
  return [inputs, ...renamed].flatMap((access) =>
    loginModes.map((mode) => computeName({ ...access, parameters: { ...parameters, mode } }, undefined)),
  );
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
