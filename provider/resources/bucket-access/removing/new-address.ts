// An update that fails can store a Driver's new address without reaching its accesses. The server there may have a copy of
// their accounts, and once an access is removed, no run would look for that copy.
import { status } from "@grpc/grpc-js";
import { DriverCallError } from "../../../driver/call/driver-call-error";
import { storeScope, type StoreScope } from "../../../driver/call/store-scope";
import { type DriverReference, sharesIds } from "../../../driver/reference";
import type { RunContext } from "../../../run/context";
import { identifyAccess } from "../../../run/resource-id";
import { type CosiError, withCode } from "../../../util/errors";
import { reachesOtherAddress } from "../../driver/other-address";
import { isUnreachable, tryStore } from "../../store/store-presence";
import type { CheckedInputs } from "../inputs";
import { hasTrait } from "../../../contracts/traits";

/**
 * Call after the revoke of an account. In a removal, repeats it with the settings in the Driver's own state entry, if they
 * have a new address. That happens at once under `--run-program`, and otherwise in the Driver's delete.
 *
 * @param revoke Sends the revoke through the driver of the given access.
 */
export async function revokeAtNewAddress(
  ctx: RunContext,
  inputs: CheckedInputs,
  accountId: string,
  revoke: (access: CheckedInputs) => Promise<void>,
): Promise<void> {
  const { expected, owners, ownersAreComplete = false } = storeScope.getStore() ?? {};
  const { driver, bucketId } = inputs;
  // Only the bundled drivers record a store, and only they check the owner.
  if (expected?.intent !== "remove" || owners === undefined) return;
  // Its revoke reads Kubernetes objects, which are gone by the Driver's delete.
  if (hasTrait(driver, "takesStoreKeys")) return;
  const known = [driver, ctx.drivers.current(driver)];
  await ctx.drivers.withOwnEntry(driver.seed, async (stored) => {
    if (
      !sharesIds(stored.contract, driver.contract) ||
      !known.every((one) => reachesOtherAddress(one, stored))
    )
      return;
    const access = { ...inputs, driver: besideCurrent(stored, driver) };
    if (
      ctx.accounts.isInUse({ driver: access.driver, ids: [[bucketId, accountId]] }, identifyAccess(inputs).id)
    )
      return;
    const scopeAccepting = (accepted?: string): StoreScope => ({
      expected: { ...expected, bucketId, accountId, accepted },
      owners,
      ownersAreComplete,
    });
    const failure = await revokeInAnyStore(ctx, access, scopeAccepting, revoke);
    if (failure === undefined) return;
    // The Secret has masked its access key ID, which many stores also use as the account's ID.
    ctx.log.secrets.forget(accountId);
    const text =
      `Account ${accountId} was not revoked at the new address that a failed update gave its Driver. If the server ` +
      `there has a copy of that account, delete it. ${failure instanceof DriverCallError ? failure.details.reason : failure.detail}`;
    ctx.log.warn("access", inputs.logicalName, withCode("KeyUnverified", text));
  });
}

/** A run resolves a seed to the Driver's current settings, so other settings need a seed of their own. */
function besideCurrent(
  stored: DriverReference,
  { seed, ownerSeed = seed }: DriverReference,
): DriverReference {
  return { ...stored, seed: `${seed}-stored`, ownerSeed };
}

/**
 * A copy has another ID, so any store is accepted. The driver still revokes only an account with the stack's ownership
 * record, or a copied login that has the state's password.
 *
 * @returns The failure, if it does not show that the store has a working account of this access.
 */
async function revokeInAnyStore(
  ctx: RunContext,
  access: CheckedInputs,
  scopeAccepting: (accepted?: string) => StoreScope,
  revoke: (access: CheckedInputs) => Promise<void>,
): Promise<CosiError | undefined> {
  const ask = (accepted?: string) =>
    tryStore(ctx, { ...access, accountId: null }, scopeAccepting(accepted), "account");
  const first = await ask();
  const accepted = first instanceof DriverCallError ? first.details.storeOverride : undefined;
  const failure = accepted === undefined ? first : await ask(accepted);
  if (failure !== undefined) return failure;
  try {
    await storeScope.run(scopeAccepting(accepted), () => revoke(access));
    return undefined;
  } catch (error) {
    if (!(error instanceof DriverCallError)) throw error;
    const { code, errorCode } = error;
    const isDenied = code === status.PERMISSION_DENIED || code === status.UNAUTHENTICATED;
    const isUnproven = errorCode === "RecordMissing" || errorCode === "OtherOwner";
    if (isDenied || isUnproven || isUnreachable(ctx, access, error)) return error;
    throw error;
  }
}
