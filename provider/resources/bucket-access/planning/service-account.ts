import type { CallTarget } from "../../../contracts/contract";
import {
  oidcKeys,
  oidcVariables,
  serviceAccountFormats,
  serviceAccountParameter,
} from "../../../contracts/extension/roles";
import { hasTrait } from "../../../contracts/traits";
import type { DriverReference } from "../../../driver/reference";
import type { CheckFailures } from "../../../pulumi/check-failures";
import type { RunContext } from "../../../run/context";
import { isRecord, isUnknown, sameValue } from "../../../util/values";
import { isAppAccessUrn, isAppBucketUrn } from "../../../util/type-token";
import { isBundledS3Driver, recordedUnsupported, reportedCapabilities } from "../../driver/capabilities";
import { modelNamed } from "../../model-registry";
import type { AccessInputs } from "../inputs";

/**
 * True for an access that gets a role for a ServiceAccount instead of a key. The grant of cosi.v1alpha1 has no field for the
 * ServiceAccount, so drivers with the capability `roles` read it from a parameter.
 */
function isKeyless({ driver, authenticationType }: AccessInputs): boolean {
  return hasTrait(driver, "hasS3Features") && authenticationType === "IAM";
}

export function serviceAccountOf({ serviceAccount, objects }: AccessInputs): AccessInputs["serviceAccount"] {
  const name = objects?.serviceAccountName ?? null;
  return (
    serviceAccount ??
    (objects === undefined || name === null ? null : { namespace: objects.access.namespace, name })
  );
}

/**
 * True if the driver must have the capability `roles`. That is not required for a BucketAccess object with a vendor's
 * driver, which may find the ServiceAccount in its own way, nor if the grant names the ServiceAccount. An app component
 * always needs the capability, because its Secret names the role.
 */
export function requiresRoles(inputs: AccessInputs): boolean {
  const { driver, parent, serviceAccount = null } = inputs;
  const isNamed = hasTrait(driver, "namesRights") && !isAppBucketUrn(parent) && !isAppAccessUrn(parent);
  return isKeyless(inputs) && ((serviceAccount !== null && !isNamed) || isBundledS3Driver(driver));
}

/**
 * If a class is edited from IAM to Key, the program stops passing the ServiceAccount. An existing access keeps its
 * stored authentication type, so it must keep its stored ServiceAccount too.
 */
export function keepServiceAccount(olds: Partial<AccessInputs>, inputs: AccessInputs): void {
  const { objects } = inputs;
  if (isKeyless(inputs) && objects?.serviceAccountName === null)
    inputs.objects = { ...objects, serviceAccountName: olds.objects?.serviceAccountName ?? null };
}

/**
 * True if the BucketAccess object now names another ServiceAccount. Normally that replaces the object and the account
 * with it. But an object that was deleted from the cluster is only created again, and the old account would still trust
 * the old ServiceAccount.
 */
export function isOtherServiceAccount(olds: AccessInputs, news: AccessInputs): boolean {
  const [before, after] = [olds, news].map(({ objects }) => objects?.serviceAccountName ?? null);
  return isKeyless(news) && before !== null && !isUnknown(after) && after !== null && before !== after;
}

/**
 * Validates an access for a ServiceAccount.
 *
 * @param declaredRotation The program's `rotation`, which such an access must not have.
 */
export function checkServiceAccount(
  ctx: RunContext,
  failures: CheckFailures,
  inputs: AccessInputs,
  declaredRotation: AccessInputs["rotation"],
): void {
  const { driver, authenticationType } = inputs;
  if (hasTrait(driver, "hasS3Features") && authenticationType === "Key") {
    failures.validate(
      "serviceAccount",
      inputs.serviceAccount ?? undefined,
      () => 'requires authenticationType "IAM".',
    );
  }
  if (!requiresRoles(inputs) && !(isKeyless(inputs) && hasTrait(driver, "namesRights"))) return;
  const account = serviceAccountOf(inputs) ?? null;
  if (account === null) {
    if (!isUnknown(inputs.objects))
      failures.add("serviceAccount", 'is required with authenticationType "IAM".');
  } else if (!isUnknown(account)) {
    for (const key of ["namespace", "name"] as const) {
      const [format, expected] = serviceAccountFormats[key];
      failures.validate(`serviceAccount.${key}`, account[key], (value) =>
        format.test(value) ? undefined : `is ${JSON.stringify(value)}, but must be ${expected}.`,
      );
    }
  }
  if (declaredRotation !== undefined)
    failures.add("rotation", "does not apply to a ServiceAccount, which has no key. Remove it.");
  if (!requiresRoles(inputs)) return;
  const unsupported =
    isRecord(driver.s3) && (driver.s3.oidc ?? null) === null
      ? "Access for a ServiceAccount requires s3.oidc on the Driver, and SeaweedFS, MinIO, Ceph 20 or Amazon S3."
      : recordedUnsupported(ctx, driver, ["roles"]);
  if (unsupported !== undefined) failures.add("", unsupported, "UnsupportedFeature");
}

/**
 * The parameter that passes the ServiceAccount to the driver. If the driver lacks the capability `roles`, this warns
 * and returns none (OS1-028).
 */
export async function serviceAccountParameters(
  ctx: RunContext,
  inputs: AccessInputs,
  target: CallTarget,
): Promise<Record<string, string>> {
  const { driver, objects } = inputs;
  const account = serviceAccountOf(inputs) ?? null;
  if (!isKeyless(inputs) || account === null) return {};
  const { namespace, name } = account;
  if (requiresRoles(inputs) || (await reportedCapabilities(ctx, driver, target)).includes("roles"))
    return { [serviceAccountParameter]: `${namespace}/${name}` };
  if (objects === undefined || hasTrait(driver, "namesRights")) return {};
  ctx.log.warn(
    modelNamed(objects.model).requests.access,
    `${namespace}/${objects.access.name}`,
    `the driver cannot see the ServiceAccount ${name}, because the grant request has no field for it. ` +
      "Pass it in the parameters of the BucketAccessClass.",
  );
  return {};
}

/**
 * True if the program has changed the bundled driver's OIDC issuer or audience. The role still trusts the old one until
 * it is granted again.
 */
export function isTrustChanged(olds: AccessInputs, news: AccessInputs): boolean {
  const oidcOf = ({ s3, environment }: DriverReference) =>
    oidcKeys.map((key) => s3?.oidc?.[key] ?? environment?.[oidcVariables[key]]);
  return isKeyless(news) && !sameValue(oidcOf(olds.driver), oidcOf(news.driver));
}
