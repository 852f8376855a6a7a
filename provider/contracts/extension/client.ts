import {
  AccountServiceService as accountService,
  DeletionPolicyServiceService as policyService,
  DeploymentSettingsServiceService as deploymentService,
  ExtensionServiceService as service,
  type InspectBucketContentsRequest,
  type ListReleasedBucketsRequest,
  type GetBucketSettingsRequest,
  type GetDeploymentSettingsRequest,
  type InspectAccountRequest,
  type ListAccountsRequest,
  type ListBucketAliasesRequest,
  type RecordDeletionPolicyRequest,
  type RepairAccountRequest,
  type RevokeUnrecordedAccountRequest,
  type TakeBucketOwnershipRequest,
  type TakeDeploymentOwnershipRequest,
  type UpdateBucketAccessRequest,
  type UpdateBucketSettingsRequest,
  type UpdateDeploymentSettingsRequest,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import {
  ExistingDatabaseServiceService as existingService,
  type InspectExistingDatabaseRequest,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/existing_database";
import {
  ReachServiceService as reachService,
  type GetBucketReachRequest,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/reach";
import type { Caller, CallTarget } from "../contract";
import { method, type GeneratedMethod } from "../generated-method";

/** Calls the extension service. A driver that does not serve it fails with UNIMPLEMENTED. */
export function extensionClient(caller: Caller, target: CallTarget) {
  const call = async <Request, Reply>(rpc: GeneratedMethod<Request, Reply>, request: Request) =>
    (await caller.call(method("status", rpc), request, target)).reply;
  return {
    getCapabilities: () => call(service.getCapabilities, {}),
    getBucketSettings: (request: GetBucketSettingsRequest) => call(service.getBucketSettings, request),
    updateBucketSettings: (request: UpdateBucketSettingsRequest) =>
      call(service.updateBucketSettings, request),
    getDeploymentSettings: (request: GetDeploymentSettingsRequest) =>
      call(deploymentService.getDeploymentSettings, request),
    updateDeploymentSettings: (request: UpdateDeploymentSettingsRequest) =>
      call(deploymentService.updateDeploymentSettings, request),
    takeBucketOwnership: (request: TakeBucketOwnershipRequest) => call(service.takeBucketOwnership, request),
    takeDeploymentOwnership: (request: TakeDeploymentOwnershipRequest) =>
      call(deploymentService.takeDeploymentOwnership, request),
    inspectExistingDatabase: (request: InspectExistingDatabaseRequest) =>
      call(existingService.inspectExistingDatabase, request),
    listBucketAliases: (request: ListBucketAliasesRequest) => call(service.listBucketAliases, request),
    recordDeletionPolicy: (request: RecordDeletionPolicyRequest) =>
      call(policyService.recordDeletionPolicy, request),
    listBucketIds: () => call(policyService.listBucketIds, {}),
    listReleasedBuckets: (request: ListReleasedBucketsRequest) =>
      call(policyService.listReleasedBuckets, request),
    inspectBucketContents: (request: InspectBucketContentsRequest) =>
      call(policyService.inspectBucketContents, request),
    getBucketReach: (request: GetBucketReachRequest) => call(reachService.getBucketReach, request),
    listAccounts: (request: ListAccountsRequest) => call(accountService.listAccounts, request),
    inspectAccount: (request: InspectAccountRequest) => call(accountService.inspectAccount, request),
    repairAccount: (request: RepairAccountRequest) => call(accountService.repairAccount, request),
    revokeUnrecordedAccount: (request: RevokeUnrecordedAccountRequest) =>
      call(accountService.revokeUnrecordedAccount, request),
    updateBucketAccess: (request: UpdateBucketAccessRequest) => call(service.updateBucketAccess, request),
  };
}
