import {
  IdentityService,
  ProvisionerService,
  type DeploymentStatusEnum,
  type IdentityServer,
  type ProvisionerServer,
} from "../../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import { capabilitiesTrailer } from "../../../../provider/contracts/extension/fields";
import type { Calls } from "../../../common/calls/calls";
import { checkAuthenticationType, checkMapSize, checkRequired } from "../../../common/calls/fields";
import type { Service } from "../../../common/server/driver-server";
import { quote } from "../../../common/text";
import { checkAccountParameters } from "../../core/account-parameters";
import { checkDeploymentParameters } from "../../core/deployment-parameters";
import type { DeploymentStatus } from "../../core/deployments";
import type { Driver } from "../../core/driver";
import { postgresCredentials } from "./credentials";

/** The contract `deployment.v1alpha1`. */
export function deploymentV1alpha1(driver: Driver, calls: Calls): readonly Service[] {
  return [
    { definition: IdentityService, implementation: identityServer(driver, calls) },
    { definition: ProvisionerService, implementation: provisionerServer(driver, calls) },
  ];
}

/** The service `deployment.v1alpha1.Identity`. */
function identityServer(driver: Driver, calls: Calls): IdentityServer {
  return {
    driverGetInfo: calls.unary({
      rpc: "DriverGetInfo",
      attempt: () => `get the name of driver "${driver.name}"`,
      subject: () => ({}),
      handle: () => Promise.resolve({ name: driver.name }),
      // It has no capability of a bucket, but the trailer shows that it keeps records, whatever its name.
      addTrailers(trailers) {
        trailers.set(capabilitiesTrailer, "");
        return Promise.resolve();
      },
    }),
  };
}

/** The service `deployment.v1alpha1.Provisioner`. */
function provisionerServer(driver: Driver, calls: Calls): ProvisionerServer {
  return {
    driverCreateDeployment: calls.unary({
      rpc: "DriverCreateDeployment",
      attempt: ({ name }) => `create database ${quote(name)}`,
      subject: ({ name }) => ({ deployment: quote(name) }),
      handle: async ({ name, parameters }, owner) => {
        checkRequired("name", name);
        checkMapSize("parameters", parameters);
        checkDeploymentParameters("parameters", parameters);
        await driver.deployments.create(name, parameters, owner);
        // The contract defines no database protocol.
        return { deploymentId: name, deploymentInfo: undefined };
      },
    }),

    driverDeleteDeployment: calls.unary({
      rpc: "DriverDeleteDeployment",
      attempt: ({ deploymentId }) => `delete database ${quote(deploymentId)}`,
      subject: ({ deploymentId }) => ({ deployment: quote(deploymentId) }),
      handle: async ({ deploymentId, deleteContext }) => {
        checkRequired("deployment_id", deploymentId);
        checkMapSize("delete_context", deleteContext);
        checkDeploymentParameters("delete_context", deleteContext);
        await driver.deployments.delete(deploymentId);
        return {};
      },
    }),

    driverGrantDeploymentAccess: calls.unary({
      rpc: "DriverGrantDeploymentAccess",
      attempt: ({ deploymentId, name }) =>
        `grant account ${quote(name)} access to database ${quote(deploymentId)}`,
      subject: ({ deploymentId, name }) => ({ deployment: quote(deploymentId), account: quote(name) }),
      handle: async ({ deploymentId, name, authenticationType, parameters }, owner, _id, succession) => {
        checkRequired("deployment_id", deploymentId);
        checkRequired("name", name);
        checkAuthenticationType(authenticationType);
        checkMapSize("parameters", parameters);
        checkAccountParameters("parameters", parameters);
        const grant = await driver.accounts.grant(deploymentId, name, parameters, owner, succession);
        const details = postgresCredentials(driver.client, deploymentId, grant);
        return { accountId: grant.accountId, credentials: new Map([["postgres", details]]) };
      },
    }),

    driverRevokeDeploymentAccess: calls.unary({
      rpc: "DriverRevokeDeploymentAccess",
      attempt: ({ deploymentId, accountId }) =>
        `revoke the access of account ${quote(accountId)} to database ${quote(deploymentId)}`,
      subject: ({ deploymentId, accountId }) => ({
        deployment: quote(deploymentId),
        account: quote(accountId),
      }),
      handle: async (
        { deploymentId, accountId, revokeAccessContext },
        _owner,
        _id,
        _succession,
        isInCopy,
      ) => {
        checkRequired("deployment_id", deploymentId);
        checkRequired("account_id", accountId);
        checkMapSize("revoke_access_context", revokeAccessContext);
        checkAccountParameters("revoke_access_context", revokeAccessContext);
        if (isInCopy && (await driver.checks.disableInCopy({ bucketId: deploymentId, accountId }))) return {};
        await driver.accounts.revoke(deploymentId, accountId);
        return {};
      },
    }),

    driverGetDeploymentStatus: calls.unary({
      rpc: "DriverGetDeploymentStatus",
      attempt: ({ deploymentId }) => `get the status of database ${quote(deploymentId)}`,
      subject: ({ deploymentId }) => ({ deployment: quote(deploymentId) }),
      handle: async ({ deploymentId }) => {
        checkRequired("deployment_id", deploymentId);
        const status = await driver.deployments.status(deploymentId);
        return {
          deploymentId,
          deploymentStatus: { type: memberOf(status) },
          message: status.state === "error" ? status.message : "",
        };
      },
    }),
  };
}

function memberOf({ state }: DeploymentStatus): DeploymentStatusEnum["type"] {
  return { $case: state, value: true };
}
