import { credentials, Metadata, status } from "@grpc/grpc-js";
import {
  AuthenticationType,
  type DriverCreateBucketResponse,
  type DriverDeleteBucketResponse,
  type DriverGetInfoResponse,
  type DriverGrantBucketAccessResponse,
  type DriverRevokeBucketAccessResponse,
  IdentityClient,
  ProvisionerClient,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { isServiceError, type Params, promised, rejectionOf, within } from "../../common/support/calls";

export { type Params, rejectionOf as refusal };

/** A plain gRPC client without product logic. */
export class DriverClient {
  readonly #identity: IdentityClient;
  readonly #provisioner: ProvisionerClient;

  constructor(socketPath: string) {
    const address = `unix://${socketPath}`;
    this.#identity = new IdentityClient(address, credentials.createInsecure());
    this.#provisioner = new ProvisionerClient(address, credentials.createInsecure());
  }

  getInfo(): Promise<DriverGetInfoResponse> {
    return promised((done) => this.#identity.driverGetInfo({}, new Metadata({ waitForReady: true }), done));
  }

  create(name: string, params: Params = {}, deadlineMs?: number): Promise<DriverCreateBucketResponse> {
    const request = { name, parameters: new Map(Object.entries(params)) };
    return promised((done) =>
      this.#provisioner.driverCreateBucket(request, new Metadata(), within(deadlineMs), done),
    );
  }

  delete(bucketId: string, context: Params = {}, deadlineMs?: number): Promise<DriverDeleteBucketResponse> {
    const request = { bucketId, deleteContext: new Map(Object.entries(context)) };
    return promised((done) =>
      this.#provisioner.driverDeleteBucket(request, new Metadata(), within(deadlineMs), done),
    );
  }

  /** Retries the delete while the driver reports that it is in progress. */
  async deleteUntilDone(bucketId: string): Promise<void> {
    for (let aborted = true; aborted;) {
      aborted = await this.delete(bucketId).then(
        () => false,
        (error: unknown) => {
          if (isServiceError(error) && error.code === status.ABORTED) {
            return true;
          }
          throw error;
        },
      );
    }
  }

  grant(
    bucketId: string,
    name: string,
    params: Params = {},
    authenticationType = AuthenticationType.Key,
    owner?: string,
  ): Promise<DriverGrantBucketAccessResponse> {
    const request = { bucketId, name, authenticationType, parameters: new Map(Object.entries(params)) };
    const metadata = Metadata.fromHttp2Headers(owner === undefined ? {} : { "pulumi-cosi-owner": owner });
    return promised((done) => this.#provisioner.driverGrantBucketAccess(request, metadata, done));
  }

  revoke(
    bucketId: string,
    accountId: string,
    context: Params = {},
  ): Promise<DriverRevokeBucketAccessResponse> {
    const request = { bucketId, accountId, revokeAccessContext: new Map(Object.entries(context)) };
    return promised((done) => this.#provisioner.driverRevokeBucketAccess(request, done));
  }

  close(): void {
    this.#identity.close();
    this.#provisioner.close();
  }
}
