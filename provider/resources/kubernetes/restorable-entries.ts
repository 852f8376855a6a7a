// Checks that the entries which a Secret gets back from its backup lock no application out.
import { isTriggered } from "../../keys/waiting-key";
import type { KubernetesClient } from "../../kubernetes/client";
import { pathOf, type KubernetesObject } from "../../kubernetes/object";
import type { AccessRecord } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { CosiError, withCode } from "../../util/errors";
import type { AppSecretOutputs } from "./app-secret";
import { requireRestorableKey } from "./disabled-key";
import { requireRestorableLogin } from "./disabled-login";

/** True if a `trigger` ends the component's key in this update. A failed step of its Secret would keep that key valid. */
export function endsLeakedKey({ replaced, current }: AccessRecord): boolean {
  return replaced?.adopted === false && isTriggered(replaced.account.rotation, current?.rotation);
}

/**
 * @param stored The Secret in the state.
 * @param restored The names of the entries.
 * @throws CosiError if they have a key or a login that no longer works.
 */
export async function requireRestorableEntries(
  ctx: RunContext,
  client: KubernetesClient,
  [found, stored]: readonly [KubernetesObject, AppSecretOutputs],
  restored: readonly string[],
  access: AccessRecord,
): Promise<void> {
  try {
    await requireRestorableLogin(ctx, client, found, stored, restored);
    await requireRestorableKey(ctx, client, [found, stored], restored, access);
  } catch (error) {
    const isStop = error instanceof CosiError && ["RoleDisabled", "OldKeyRejected"].includes(error.errorCode);
    if (!isStop || !endsLeakedKey(access)) throw error;
    const text =
      "gets earlier credentials back that may no longer work. The update continues, because rotation.trigger must end " +
      "the old key. If a workload still reads those entries, put working credentials into them.";
    ctx.log.warn("Secret", pathOf(stored), withCode(error.errorCode, text));
  }
}
