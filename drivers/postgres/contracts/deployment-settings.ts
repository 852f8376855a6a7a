import {
  type DeploymentSettingsServiceServer,
  DeploymentSettingsServiceService,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { mutableParameters } from "../../../provider/contracts/extension/database-settings";
import { ownerMetadata } from "../../../provider/contracts/metadata";
import type { Calls } from "../../common/calls/calls";
import { checkMapSize, checkRequired } from "../../common/calls/fields";
import { DriverError } from "../../common/driver-error";
import type { Service } from "../../common/server/driver-server";
import { quote } from "../../common/text";
import { checkDeploymentParameters } from "../core/deployment-parameters";
import type { Deployments } from "../core/deployments";

/** The service `pulumicosi.extension.v1.DeploymentSettingsService`. */
export function deploymentSettingsService(
  deployments: Pick<Deployments, "readSettings" | "updateSettings" | "transfer">,
  calls: Calls,
): Service {
  const implementation: DeploymentSettingsServiceServer = {
    getDeploymentSettings: calls.unary({
      rpc: "GetDeploymentSettings",
      attempt: ({ deploymentId }) => `read the settings of database ${quote(deploymentId)}`,
      subject: ({ deploymentId }) => ({ deployment: quote(deploymentId) }),
      handle: async ({ deploymentId, keys }) => {
        checkRequest(deploymentId, keys);
        if (keys.length === 0) return { parameters: {} };
        return { parameters: Object.fromEntries(await deployments.readSettings(deploymentId, keys)) };
      },
    }),

    updateDeploymentSettings: calls.unary({
      rpc: "UpdateDeploymentSettings",
      attempt: ({ deploymentId }) => `change the settings of database ${quote(deploymentId)}`,
      subject: ({ deploymentId }) => ({ deployment: quote(deploymentId) }),
      handle: async ({ deploymentId, keys, parameters }) => {
        const wanted = new Map(Object.entries(parameters));
        checkRequest(deploymentId, keys);
        checkMapSize("parameters", wanted);
        checkDeploymentParameters("parameters", wanted);
        await deployments.updateSettings(deploymentId, wanted, keys);
        return {};
      },
    }),

    takeDeploymentOwnership: calls.unary({
      rpc: "TakeDeploymentOwnership",
      attempt: ({ deploymentId }) => `transfer database ${quote(deploymentId)}`,
      subject: ({ deploymentId }) => ({ deployment: quote(deploymentId) }),
      handle: async ({ deploymentId, previousOwner }, owner = "") => {
        checkRequired("deployment_id", deploymentId);
        checkRequired(`the metadata ${ownerMetadata}`, owner);
        await deployments.transfer(deploymentId, { owner, previousOwner });
        return {};
      },
    }),
  };
  return { definition: DeploymentSettingsServiceService, implementation };
}

function checkRequest(deploymentId: string, keys: readonly string[]): void {
  checkRequired("deployment_id", deploymentId);
  const fixed = keys.find((key) => !mutableParameters.includes(key));
  if (fixed === undefined) return;
  throw new DriverError(
    "invalid-argument",
    `keys: ${quote(fixed)} is not one of ${mutableParameters.join(", ")}`,
  );
}
