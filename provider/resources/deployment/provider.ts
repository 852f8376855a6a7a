import { deploymentV1alpha1 } from "../../contracts/v1alpha1-adapter";
import { deploymentProperties } from "../../contracts/traits";
import { withBucketRecord } from "../bucket/store-record";
import { hosted } from "../../pulumi/hosted";
import { renamed } from "../../pulumi/renamed";
import { withTypeValidation } from "../../pulumi/inputs/type-validation";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { bucketOperations } from "../bucket/provider";
import { withSecretTarget } from "../secret-target";
import { withDatabaseName } from "./database-name";
import { withDatabaseSettings } from "./settings";

/** The bucket provider with a deployment's property names. */
export function createProvider(ctx: RunContext) {
  const configurable = withDatabaseSettings(ctx, bucketOperations(ctx, deploymentV1alpha1.terms));
  const operations = withSecretTarget(ctx, withBucketRecord(ctx, withDatabaseName(configurable)));
  return hosted(ctx, withTypeValidation("Deployment", renamed(operations, deploymentProperties)));
}

export const provider = createProvider(processContext);
