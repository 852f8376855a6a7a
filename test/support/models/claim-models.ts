import { Workflow202002 } from "./cosi-2020-02/workflow";
import { Workflow202007 } from "./cosi-2020-07/workflow";
import { DeploymentWorkflow } from "./deployment/workflow";
import { ClaimWorkflow } from "./objectbucket/workflow";
import { Workflow } from "./objectstorage/workflow";
import { sampleOf } from "../faults/sample";

/** How a program declares a class and a claim in each API model. */
const allModels = [
  {
    workflow: Workflow,
    policy: "deletionPolicy",
    classType: "objectstorage.BucketClass",
    claimType: "objectstorage.BucketClaim",
    claimArgs: 'bucketClass: source, protocols: ["S3"]',
  },
  {
    workflow: DeploymentWorkflow,
    policy: "deletionPolicy",
    classType: "deployment.DeploymentClass",
    claimType: "deployment.DeploymentRequest",
    claimArgs: "deploymentClass: source",
    id: "deploymentId",
  },
  {
    workflow: ClaimWorkflow,
    policy: "reclaimPolicy",
    classType: "objectbucket.StorageClass",
    claimType: "objectbucket.ObjectBucketClaim",
    claimArgs: "storageClass: source, generateBucketName: name",
    id: "bucketName",
  },
  {
    workflow: Workflow202007,
    policy: "releasePolicy",
    classType: "cosi20200708.BucketClass",
    classArgs: 'protocol: "s3"',
    claimType: "cosi20200708.BucketRequest",
    claimArgs: 'bucketClass: source, protocol: "s3"',
  },
  {
    workflow: Workflow202002,
    policy: "releasePolicy",
    classType: "cosi20200227.BucketClass",
    classArgs: 'supportedProtocols: ["s3"]',
    claimType: "cosi20200227.Bucket",
    claimArgs: 'bucketClass: source, requestProtocol: "s3"',
  },
];

/** The sample leaves out the frozen models, and the Deployment Interface, which shares the code of a BucketClaim. */
export const models = sampleOf("claim models", allModels, ({ workflow, claimType }) =>
  workflow === Workflow || workflow === ClaimWorkflow ? [claimType] : [],
);
