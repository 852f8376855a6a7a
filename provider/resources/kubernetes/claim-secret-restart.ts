// Restarts the workloads of a claim's Secret as app-secret-restart.ts does for an app component. One case is the claim's
// own: an edit such as another class deletes the Secret and revokes the key before the new ones exist.
import { parseTime } from "../../keys/key-times";
import { restartMark } from "../../keys/pending-restart";
import { isRunning, listSecretUsers } from "../../keys/secret-users";
import type { KubernetesClient } from "../../kubernetes/client";
import type { DataObjectInputs } from "../../kubernetes/data-object-format";
import { KubernetesError } from "../../kubernetes/kubernetes-error";
import type { AccessRecord } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { continueRestart, withPendingRestart } from "./app-secret-restart";
import type { WriteSteps } from "./data-object";

type ClaimSecret = DataObjectInputs & { readonly restartWorkloads?: boolean | undefined };

/** The steps around a write. They do nothing for a model whose accesses declare no Secret. */
export function restartSteps(ctx: RunContext, inputs: ClaimSecret, method: "create" | "update"): WriteSteps {
  const access = ctx.accesses.ofClaimSecret(inputs);
  return {
    async before(client, content) {
      const isDefault = inputs.restartWorkloads === undefined && access !== undefined;
      if (!isDefault || method === "update") return withPendingRestart(client, content, { access });
      return {
        ...content,
        annotations: { ...content.annotations, ...(await markOfNew(client, content, access)) },
      };
    },
    after: (client, written) => continueRestart(ctx, client, inputs, written, method, access),
  };
}

/**
 * Marks a new Secret if running Pods have read another key from an earlier Secret of its name. The run that revoked that
 * key may have failed since, so the Pods' starts decide. A Secret that is only written again has the key that they hold.
 */
async function markOfNew(client: KubernetesClient, secret: DataObjectInputs, access: AccessRecord) {
  const users = await listSecretUsers(client, secret).catch((error: unknown) => {
    if (!(error instanceof KubernetesError)) throw error;
    return error.forbidden ? [] : "unknown";
  });
  const isReplacement = (access.deletedFirst ?? access.replaced) !== undefined;
  const { adoptedAt, grantedAt } = access.current?.credentials?.key ?? {};
  const keySince = isReplacement ? Infinity : (parseTime(adoptedAt ?? grantedAt) ?? 0);
  const hasOldPods =
    users === "unknown" ? isReplacement : users.some((pod) => isRunning(pod) && pod.readAt < keySince);
  return hasOldPods
    ? restartMark(undefined, users === "unknown" ? [] : users, { avoidsDowntime: false })
    : {};
}
