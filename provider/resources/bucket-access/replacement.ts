import { credentialDetector, loginOf, isSameLogin } from "./login";
import { lineageOf } from "./rotation";
import type { KnownAccount } from "./account";
import { requireExtensionSupport } from "./calls";
import type { AccessInputs, CheckedInputs } from "./inputs";
import { outputsOf, type AccessOutputs } from "./state";
import type { CredentialDetector } from "../../lifecycle/model";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { select } from "../../util/select";
import { containsUnknown } from "../../util/values";
import { isOtherDriver } from "../driver/driver-reference";
import { accessLifecycle } from "../model-registry";

/** Obtains the account and records the success, which allows its predecessor to be revoked. */
export async function activateAccount(
  ctx: RunContext,
  inputs: CheckedInputs,
  obtain: () => Promise<KnownAccount>,
): Promise<AccessOutputs> {
  const lineage = lineageOf(inputs);
  ctx.accountReplacements.expect(lineage, inputs.name);
  const account = await obtain();
  ctx.accountReplacements.activate(lineage, inputs.name, loginOf(account.granted));
  return outputsOf(inputs, account);
}

/** Prevents a revoke that would leave workloads without valid keys. */
export function requireReplacementActive(ctx: RunContext, outputs: AccessOutputs): void {
  const { name, accountId, granted } = outputs;
  const pending = ctx.accountReplacements.pendingReplacement(lineageOf(outputs), name);
  if (pending === undefined || granted === null) return;
  throw new CosiError(
    "RotationIncomplete",
    `Account ${accountId ?? ""} of access ${name} was not revoked, because its replacement ${pending} was not granted. ` +
      "Run pulumi up to complete the rotation.",
  );
}

/** Warns and returns true if the new account has the same credentials, which a revoke could invalidate. */
export function sharesLogin(
  ctx: RunContext,
  { name, accountId, granted, driver, objects, ...rest }: AccessOutputs,
): boolean {
  const after = ctx.accountReplacements.replacementLogin(lineageOf({ name, driver, ...rest }), name);
  if (after === undefined || !isSameLogin(loginOf(granted), after)) return false;
  const advice =
    objects === undefined
      ? "Delete it in the store once the credentials are unused."
      : "It will be revoked when the access is deleted.";
  ctx.log.warn(
    "access",
    name,
    `driver ${driver.driverName} returned the same credentials, so nothing was rotated. ` +
      `The old account ${accountId ?? ""} was retained. ${advice}`,
  );
  return true;
}

/** An account that is revoked before its replacement is granted may still be in the Secret. */
export function oldCredentialDetector(ctx: RunContext, outputs: AccessOutputs): CredentialDetector {
  const lineage = lineageOf(outputs);
  if (ctx.accountReplacements.isRevokedFirst(lineage, outputs.name)) return () => false;
  return credentialDetector(outputs, ctx.accountReplacements.replacementLogin(lineage, outputs.name));
}

/** False for a delete-before-replace, which may reuse the Kubernetes objects. */
export function isFinalDeletion(ctx: RunContext, outputs: AccessOutputs): boolean {
  return !ctx.accountReplacements.isRevokedFirst(lineageOf(outputs), outputs.name);
}

/** Looks for obstacles to the new grant before the old Secret and key are deleted. */
export function guardReplacement(ctx: RunContext, olds: AccessOutputs, news: AccessInputs): void {
  const { objects, driver } = olds;
  const { preconditions, controllerChecks } = ctx.accountReplacements;
  preconditions.set(preconditionKey(olds), async () => {
    // The engine also diffs with unknown values, before it replaces a dependency. Then only the grant can check.
    if (!containsUnknown(news.driver) && !isOtherDriver(driver, news.driver)) {
      const { name, bucketId, bucketName, authenticationType } = olds;
      await requireExtensionSupport(ctx, {
        authenticationType,
        ...news,
        name,
        bucketId,
        bucketName,
        ...select(olds, ["objects"]),
      });
    }
    if (objects === undefined) return;
    // OS1-006: a running sidecar would stop the grant. The stored setting is that of the access's creation.
    const current = controllerChecks.get(`${objects.model}/${objects.access.namespace}`);
    const checked = current === undefined ? objects : { ...objects, conflictingDeployment: current };
    await accessLifecycle(ctx, checked).requireNoController(driver.driverName);
  });
}

/** Runs the checks of {@link guardReplacement}, if the access is being replaced. */
export async function requireReplaceable(ctx: RunContext, outputs: AccessOutputs): Promise<void> {
  await ctx.accountReplacements.preconditions.get(preconditionKey(outputs))?.();
}

function preconditionKey(outputs: AccessOutputs): string {
  return outputs.objects?.access.uid ?? lineageOf(outputs);
}
