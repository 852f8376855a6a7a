import type { ContractTerms } from "./contract";

export const bucketTerms: ContractTerms = {
  object: "bucket",
  content: "its objects",
  objectId: "bucket_id",
  resource: "cosi.Bucket",
  create: "DriverCreateBucket",
  grant: "DriverGrantBucketAccess",
  properties: {},
};

/** Public property names of the deployment resources, by internal name. */
export const deploymentProperties = {
  bucketName: "deploymentName",
  bucketId: "deploymentId",
  bucketInfo: "deploymentInfo",
  existingBucketId: "existingDeploymentId",
  bucketClassName: "deploymentClassName",
  bucketAccessClassName: "deploymentAccessClassName",
} as const;

/** @param noun The noun in the RPC names, such as `Deployment`. */
export const deploymentTerms = (noun: string): ContractTerms => ({
  object: "deployment",
  content: "its contents",
  objectId: "deployment_id",
  resource: "cosi.Deployment",
  create: `DriverCreate${noun}`,
  grant: `DriverGrant${noun}Access`,
  properties: deploymentProperties,
});
