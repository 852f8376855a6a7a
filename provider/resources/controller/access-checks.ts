// The checks before a BucketAccess is created, in both versions of COSI.
import { sameDriverName } from "../../contracts/driver-name";
import type { KubernetesClient } from "../../kubernetes/client";
import { stringAt } from "../../kubernetes/fields";
import { describe, type KubernetesObject } from "../../kubernetes/object";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../models/objectstorage-v1alpha1/kinds";
import { accessModesOf } from "../../models/objectstorage-v1alpha2/access-modes";
import { claimNamesOf } from "../../models/objectstorage-v1alpha2/access-spec";
import { classFields } from "../../models/objectstorage-v1alpha2/class-fields";
import { CosiError } from "../../util/errors";
import { requireAdmitted, requireFreeNames } from "./creation-checks";
import { desiredObject } from "./desired-object";
import { ifAllowed, requireSource, type ControlledKind, type Operation, type Replacement } from "./kind";
import { bucketNameOf, pendingDeletionSteps, requireClaimNotTerminating } from "./pending-deletion";
import type { ControlledInputs } from "./state";

export async function requireGrantable(
  { client, warnings }: Operation,
  model: ControlledKind,
  access: KubernetesObject,
  accessClass: KubernetesObject | undefined,
): Promise<void> {
  const claim = await getClaim(client, model, access);
  if (claim === undefined) throw missingClaimError(access);
  requireClaimNotTerminating(claim);
  if (accessClass === undefined) return;
  const name = bucketNameOf(claim);
  const { apiVersion } = model.kind;
  const bucket =
    name === null ? undefined : await ifAllowed(client.get({ ...bucketKind, apiVersion }, { name }));
  if (bucket === null) {
    warnings.skipped({
      check: `that ${describe(bucketAccessClassKind, accessClass.metadata)} has the bucket's driver`,
      needs: ["get", bucketKind],
      risk: "With another driver, the access fails only after timeoutSeconds.",
      isGeneral: true,
    });
  }
  requireSuitableClass(access, accessClass, stringAt(bucket, "spec", "driverName"));
}

/**
 * Checks the access of an AppBucket before its claim is replaced. Pulumi deletes that access with the claim, and passes
 * its new inputs only afterwards.
 *
 * @param model The kind of the access.
 * @param bucketClass The class of the new claim, or `undefined` if it may not be read.
 */
export async function requireAppAccessReplaceable(
  operation: Operation,
  model: ControlledKind,
  bucketClass: KubernetesObject | undefined,
  { olds, news, accessClassName }: Replacement,
): Promise<void> {
  if (accessClassName === undefined) return;
  const accessOf = (claim: ControlledInputs) => {
    const spec = {
      bucketClaimName: claim.name,
      bucketAccessClassName: accessClassName,
      credentialsSecretName: `${claim.name}-cosi`,
      protocol: "S3",
    };
    return desiredObject(model, { ...claim, spec }, 0);
  };
  const access = accessOf(news);
  await requireAdmitted(operation, model.kind, access, olds.namespace);
  const accessClass = await requireSource(operation, model, access);
  if (accessClass !== undefined)
    requireSuitableClass(
      access,
      accessClass,
      stringAt(bucketClass && classFields(bucketClass), "driverName"),
    );
  await requireFreeNames(operation.client, model, access, accessOf(olds));
}

/** @param bucketDriver `null` if it is unknown. */
function requireSuitableClass(
  access: KubernetesObject,
  accessClass: KubernetesObject,
  bucketDriver: string | null,
): void {
  const prefix = `${describe(bucketAccessKind, access.metadata)}: ${describe(bucketAccessClassKind, accessClass.metadata)}`;
  const fields = classFields(accessClass);
  // Throws if the class leaves the access no mode.
  accessModesOf(accessClass);
  if (fields["authenticationType"] === "IAM" && stringAt(access, "spec", "serviceAccountName") === null)
    throw new CosiError("InvalidArgument", `${prefix} uses IAM authentication. Set serviceAccountName.`);
  const classDriver = stringAt(fields, "driverName") ?? "";
  if (bucketDriver === null || sameDriverName(bucketDriver, classDriver)) return;
  throw new CosiError(
    "ClassDriverMismatch",
    `${prefix} uses driver "${classDriver}", but the bucket uses "${bucketDriver}". Use a class of the same driver.`,
  );
}

function claimOf(access: KubernetesObject) {
  return { namespace: access.metadata.namespace, name: claimNamesOf(access)[0] ?? "" };
}

function missingClaimError(access: KubernetesObject): CosiError {
  return new CosiError(
    "ObjectMissing",
    `${describe(bucketClaimKind, claimOf(access))} no longer exists, so ${describe(bucketAccessKind, access.metadata)} was not created. ` +
      `Run \`pulumi up --refresh\`. If the claim's deletion was pending, see ${pendingDeletionSteps}.`,
  );
}

export function getClaim(
  client: KubernetesClient,
  { kind: { apiVersion } }: ControlledKind,
  access: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  return client.get({ ...bucketClaimKind, apiVersion }, claimOf(access));
}
