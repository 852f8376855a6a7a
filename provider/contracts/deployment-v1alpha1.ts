import {
  ProvisionerService,
  type DeploymentStatusEnum,
} from "../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import type { Caller, Contract, DriverClient, Readiness } from "./contract";
import { method, withReply } from "./generated-method";
import { contractTraits } from "./traits";
import { clientOf, commonTraits, identifyOf, renamed, type WireNames } from "./v1alpha1-adapter";

/**
 * The messages of cosi.v1alpha1 under other names, plus an optional status RPC. Source: Deployment Interface;
 * requirements, sections 3 and 4.
 */
export const deploymentV1alpha1 = contractOfPackage("deployment.v1alpha1", "Deployment");

/** Differs from deployment.v1alpha1 only in its RPC paths (DEP-089). */
export const databaseV1alpha1 = contractOfPackage("database.v1alpha1", "Database");

function contractOfPackage(name: "deployment.v1alpha1" | "database.v1alpha1", noun: string): Contract {
  const names: WireNames = {
    services: name,
    noun,
    messages: { package: "deployment.v1alpha1", noun: "Deployment" },
  };
  return {
    ...commonTraits,
    ...contractTraits[name],
    name,
    descriptors: "deployment.v1alpha1",
    limitsNames: false,
    credentialsAreFree: true,
    identify: identifyOf(names),
    client: withReadiness(names),
  };
}

function withReadiness(names: WireNames): (caller: Caller) => DriverClient {
  const client = clientOf(names);
  const getStatus = renamed(method("status", ProvisionerService.driverGetDeploymentStatus), names);
  return (caller) => ({
    ...client(caller),
    readiness: async ({ bucketId }, target) => {
      const response = await caller.call(getStatus, { deploymentId: bucketId }, target);
      return withReply(response, ({ deploymentStatus, message }) => ({
        state: stateOf(deploymentStatus),
        message,
      }));
    },
  });
}

/** A missing status, or a member set to false, counts as pending. */
function stateOf(status: DeploymentStatusEnum | undefined): Readiness["state"] {
  const type = status?.type;
  return type?.value === true ? type.$case : "pending";
}
