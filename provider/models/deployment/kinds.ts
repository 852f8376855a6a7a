import { groupedModel, kindsIn } from "../../lifecycle/group-of-model";
import type { ClaimedApi } from "../claimed/claimed-api";

/** DEP-091: the published API group. */
export const defaultGroup = "platform.plural.sh";

export function kindsOf(group: string) {
  return kindsIn(group, [
    "Deployment",
    "DeploymentClass",
    "DeploymentRequest",
    "DeploymentAccess",
    "DeploymentAccessClass",
  ]);
}

export type Kinds = ReturnType<typeof kindsOf>;

export const { modelNameOf, groupOfModel, kindsOfModel } = groupedModel("deployment-v1alpha1:", kindsOf);

/** DEP-093: protects a request, Deployment, access or Secret while its backend object exists. */
const protection = "deployment.pulumi-cosi/protection";

export const finalizers: ClaimedApi["finalizers"] = {
  claim: protection,
  bucket: protection,
  bucketInUse: "deployment.pulumi-cosi/in-use",
  access: protection,
  secret: protection,
};

/** DEP-092: names the Deployment object and the backend deployment. */
export function deploymentNameOf(requestUid: string): string {
  return `deployment-${requestUid}`;
}

/** DEP-092: an account's name is this prefix and the UID of its access. */
export const accountPrefix = "da-";

/**
 * Maps the Deployment Interface to claims and Buckets. The published `status.databaseID` is a mistake for
 * `deploymentID`.
 */
export function apiOf(group: string): ClaimedApi {
  const { deployment, deploymentRequest, deploymentAccess } = kindsOf(group);
  return {
    kinds: { claim: deploymentRequest, bucket: deployment, access: deploymentAccess },
    finalizers,
    fields: {
      claim: "deploymentRequest",
      className: "deploymentClassName",
      existing: "existingDeploymentName",
      claimName: "deploymentRequestName",
      ready: "ready",
      bucketId: "deploymentID",
      bucketName: "deploymentName",
    },
    terms: { claim: "request", bucket: "deployment" },
  };
}
