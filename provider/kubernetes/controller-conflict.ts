import { isRecord } from "../util/values";
import type { KubernetesClient } from "./client";
import { KubernetesError, RejectedError } from "./kubernetes-error";
import { deploymentKind, describe, pathOf, type KubernetesKind, type KubernetesObject } from "./object";
import type { Logger } from "../util/logger";

/** Leader election Leases reveal running controllers, whatever their Deployments are called. */
export const leaseKind: KubernetesKind = {
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  plural: "leases",
};

/** The controller's Deployment before COSI v0.2. */
const legacyControllerDeployment = "objectstorage-controller";
/** Lease names are those of COSI v0.2.2, internal/runtime/controller.go. */
const controllerLease = "leader-lock-cosi-controller-manager";
const sidecarLeaseSuffix = "-cosi";

const advice =
  'To let them provision, set mode: "controller" (docs/controller-mode.md). Otherwise stop the controller ' +
  "and sidecar and run the command again. A Lease can outlive its process by 150 seconds. You can also use " +
  "cosi.Bucket and cosi.BucketAccess, which create no COSI objects.";

/**
 * Stops direct mode when COSI's controller or the driver's sidecar would act on the same objects (OS1-006).
 *
 * @param deployment Name of the controller's Deployment, in any namespace.
 * @param driverName Driver of the claim or access being created. Sidecars are only checked when it is given.
 * @throws RejectedError
 */
export async function requireNoController(
  log: Logger,
  client: KubernetesClient,
  deployment: string,
  driverName?: string,
): Promise<void> {
  const [leases, ...deployments] = await Promise.all([
    // Every node has a Lease in that namespace.
    listOnce(log, client, leaseKind, "metadata.namespace!=kube-node-lease", isHeld),
    runningDeployments(log, client, deployment),
    runningDeployments(log, client, legacyControllerDeployment),
  ]);
  const holders = (name: string): string[] =>
    leases
      .filter(({ metadata }) => metadata.name === name)
      .map(({ metadata }) => describe(leaseKind, metadata));

  const controllers = [
    ...deployments.flat().map(({ metadata }) => describe(deploymentKind, metadata)),
    ...holders(controllerLease),
  ];
  if (controllers.length > 0) {
    throw new RejectedError(
      "ControllerConflict",
      `The COSI controller is running in this cluster (${controllers.join(", ")}). ` +
        `It would act on the same claims as this program. ${advice}`,
    );
  }
  if (driverName === undefined) return;

  const sidecars = holders(driverName.toLowerCase().replace(/[^a-z0-9-]/g, "-") + sidecarLeaseSuffix);
  if (sidecars.length > 0) {
    throw new RejectedError(
      "ControllerConflict",
      `The COSI sidecar of driver ${driverName} is running in this cluster (${sidecars.join(", ")}). ` +
        `It would repeat this program's grants, which invalidates keys or leaves extra accounts. ${advice}`,
    );
  }
  for (const { metadata } of leases) {
    if (!metadata.name.endsWith(sidecarLeaseSuffix)) continue;
    log.warn(
      leaseKind.kind,
      pathOf(metadata),
      "the COSI sidecar of another driver is running. It does not check the driver name when a BucketAccess is " +
        "deleted, so it may send a revoke to its own driver and delete the Secret. Remove this program's accesses " +
        "with Pulumi, not with kubectl.",
    );
  }
}

/** The Deployments of this name that have an available replica, in all namespaces. */
export function runningDeployments(
  log: Logger,
  client: KubernetesClient,
  name: string,
): Promise<KubernetesObject[]> {
  return listOnce(
    log,
    client,
    deploymentKind,
    `metadata.name=${name}`,
    ({ status }) => isRecord(status) && Number(status["availableReplicas"]) > 0,
  );
}

/** A holder that exits clears its identity. One that is killed stops renewing. */
function isHeld({ spec }: KubernetesObject): boolean {
  if (!isRecord(spec) || (spec["holderIdentity"] ?? "") === "") return false;
  const renewed = Date.parse(String(spec["renewTime"] ?? spec["acquireTime"]));
  return renewed + Number(spec["leaseDurationSeconds"]) * 1000 > Date.now();
}

/**
 * Lists the live objects once per run. Liveness is decided on arrival, so that a cached Lease does not expire
 * during a long run. A user who may not list the kind gets a warning and an empty result.
 */
function listOnce(
  log: Logger,
  client: KubernetesClient,
  kind: KubernetesKind,
  fieldSelector: string,
  isLive: (object: KubernetesObject) => boolean,
): Promise<KubernetesObject[]> {
  return client.once(`live ${kind.plural}?${fieldSelector}`, () =>
    client.list(kind, { fieldSelector }).then(
      (objects) => objects.filter(isLive),
      (error: unknown) => {
        if (!(error instanceof KubernetesError && error.forbidden)) throw error;
        log.warn(
          "cluster",
          client.server,
          `the check for conflicting controllers is incomplete, because you may not list ${kind.kind}s in all ` +
            "namespaces. Make sure that no controller, sidecar or operator acts on this program's claims.",
        );
        return [];
      },
    ),
  );
}
