import type { KubernetesClient } from "../../kubernetes/client";
import { runningDeployments } from "../../kubernetes/controller-conflict";
import { RefusedError } from "../../kubernetes/kubernetes-error";
import { deploymentKind, describe, pathOf } from "../../kubernetes/object";
import type { ClaimInputs } from "./claim-state";
import { operatorOf } from "./class-parameters";
import { objectBucketClaimKind, storageClassKind } from "./kinds";
import type { RunContext } from "../../run/context";

/**
 * Stops before a claim is created or adopted that a running Rook or NooBaa operator would also serve. The operators
 * select claims by the provisioner of their StorageClass, so claims of other provisioners need no check.
 *
 * @throws RefusedError
 */
export async function refuseOperator(
  ctx: RunContext,
  client: KubernetesClient,
  claim: ClaimInputs,
  provisioner: string,
): Promise<void> {
  const known = operatorOf(provisioner);
  if (known === undefined) return;
  const { operator, deployment, baseProvisioner } = known;
  const advice = claim.adopt
    ? "Scale the operator to 0 before adopting its claims, and delete the StorageClass before starting it again."
    : "Use a StorageClass with the driver's default provisioner, or stop the operator.";
  for (const { metadata } of await runningDeployments(ctx.log, client, deployment)) {
    const running = `the ${operator} operator is running (${describe(deploymentKind, metadata)})`;
    if ([baseProvisioner, `${metadata.namespace ?? ""}.${baseProvisioner}`].includes(provisioner)) {
      throw new RefusedError(
        "ObjectConflict",
        `Cannot ${claim.adopt ? "adopt" : "create"} ${objectBucketClaimKind.kind} ${pathOf(claim)}: ${running} ` +
          `and serves the provisioner ${provisioner} of StorageClass ${claim.storageClassName}. It would act on ` +
          `the same claim and could delete its bucket. ${advice}`,
      );
    }
    // The prefix can also be a setting of the operator, or the namespace of a cluster that it manages.
    ctx.log.warn(
      storageClassKind.kind,
      claim.storageClassName,
      `${running}. If it serves the provisioner ${provisioner}, it will act on this program's claims. ${advice}`,
    );
  }
}
