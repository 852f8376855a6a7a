import type { ClaimedApi } from "../claimed/claimed-api";
import { finalizers, kindsOf } from "./kinds";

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
    words: { claim: "request", bucket: "deployment" },
  };
}
