// The replacement of an adopted key that another provider issues and deletes (`existingAccount.waitForPods`).
//
// Pulumi deletes the old key after the state entries that depend on it. So a new key replaces the access, and the delete
// of the old entry waits for the Pods. `decideRevoke` decides when that delete may finish.
import type { Observations } from "../../../keys/facts";
import type { Entry } from "../../../keys/situation";
import type { RunContext } from "../../../run/context";
import { identifyAccess } from "../../../run/resource-id";
import { withCode } from "../../../util/errors";
import { sameValue } from "../../../util/values";
import type { KnownAccount } from "../account";
import { isUsedElsewhere } from "../calls";
import { adopted } from "./existing-account";
import type { AccessInputs } from "../inputs";
import { isSameLogin, loginOf } from "../credentials/login";
import { ownedAccount, type AccessHistory, type AccessOutputs } from "../state";

/**
 * True if the old or the new inputs set `waitForPods`, and any value of the adopted key changes. An unknown key counts as
 * changed, because a saved plan rejects a replacement that its preview has not planned.
 */
export function changesAwaitedKey(olds: AccessInputs, news: AccessInputs): boolean {
  const waits = olds.waitForPods === true || news.waitForPods === true;
  return waits && !sameValue(adopted(olds), adopted(news));
}

/** What the delete of a state entry knows about its adopted key. The setting of either entry counts. */
export function observeAdoptedKey(
  ctx: RunContext,
  outputs: AccessOutputs,
  successor: Entry | undefined,
): Observations {
  const waitsForPods = outputs.waitForPods === true || successor?.waitsForPods === true;
  // With `waitForPods`, a successor with the same account is expected, so the usual warnings about that would mislead. A
  // successor with the same name has taken over the Kubernetes objects, which must not be released.
  const shared = waitsForPods
    ? successor?.name === outputs.name ||
      ctx.accounts.isInUse(ownedAccount(outputs, outputs.accountId), identifyAccess(outputs).id)
    : isUsedElsewhere(ctx, outputs, outputs.accountId);
  const isSameKey = isSameLogin(loginOf(outputs.granted), successor?.credentials?.login ?? []);
  return { adopted: true, waitsForPods, shared, replacement: isSameKey ? "sameKey" : undefined };
}

/**
 * True if no running Pod can have an adopted key from an earlier time: the last update has finished, and has waited for the
 * Pods of its old key. Only then can the key be dated. Without that date, a revert would take the Pods that never left the
 * first key for holders of the reverted one.
 */
export function isNewToPods(ctx: RunContext, inputs: AccessInputs, { granted }: KnownAccount): boolean {
  const { replaced, earlierUpdate } = ctx.accesses.of(inputs);
  const old = replaced?.account;
  if (old?.waitsForPods !== true || earlierUpdate !== undefined) return false;
  return !isSameLogin(old.credentials?.login ?? [], loginOf(granted));
}

/** Warns when `waitForPods` is set on a core access. Pods are found through a Secret, and a core access writes none. */
export function warnOfUnseenPods(
  ctx: RunContext,
  { options, stored }: AccessHistory,
  inputs: AccessInputs,
): void {
  const isAdded = inputs.waitForPods === true && stored?.waitForPods !== true;
  if (!isAdded || (options.workloadSecret ?? inputs.objects) !== undefined) return;
  const text =
    "existingAccount.waitForPods finds no Pods, because this resource writes no Secret. Set it on a component " +
    "that does, such as AppBucketAccess.";
  ctx.log.warn("access", inputs.logicalName, withCode("PodsUnchecked", text));
}
