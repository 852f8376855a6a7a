import assert from "node:assert/strict";
import { Client, credentials, Metadata, type MethodDefinition } from "@grpc/grpc-js";
import {
  AccessMode_Mode as Mode,
  type AccessRequestedBucket,
  AuthenticationType_Type,
  type DriverGrantBucketAccessRequest,
  IdentityService,
  ObjectProtocol_Type,
  ProvisionerService,
} from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { type Params, promised } from "../../common/support/calls";

export { Mode };

const s3 = { type: ObjectProtocol_Type.S3 };
const toMap = (parameters: Params) => new Map(Object.entries(parameters));

/** One bucket of a grant. The sidecar sends `ANY` for a category that the BucketAccess omits. */
export function requested(
  bucketId: string,
  objects = Mode.READ_WRITE,
  metadata = Mode.ANY,
): AccessRequestedBucket {
  return {
    bucketId,
    objectDataAccessMode: { mode: objects },
    objectMetadataAccessMode: { mode: metadata },
    bucketMetadataAccessMode: { mode: Mode.ANY },
  };
}

/** The grant of a key. */
export function grantRequest(
  accountId: string,
  buckets: AccessRequestedBucket[],
  parameters: Params = {},
): DriverGrantBucketAccessRequest {
  const authenticationType = { type: AuthenticationType_Type.KEY };
  return {
    accountId,
    protocol: s3,
    authenticationType,
    serviceAccountName: "",
    parameters: toMap(parameters),
    buckets,
  };
}

/** A plain gRPC client of cosi.v1alpha2. Without an owner, it sends no metadata, like upstream's sidecar. */
export class V1alpha2Client {
  /** Those of the last call that has ended. */
  trailers = new Metadata();
  readonly #client: Client;

  constructor(
    endpoint: string,
    private readonly owner?: string,
    private readonly headers: Params = {},
  ) {
    this.#client = new Client(endpoint, credentials.createInsecure());
  }

  async call<Request, Response>(
    method: Pick<MethodDefinition<Request, Response>, "path" | "requestSerialize" | "responseDeserialize">,
    request: Request,
  ): Promise<Response> {
    const { path, requestSerialize, responseDeserialize } = method;
    const headers = Metadata.fromHttp2Headers({
      ...this.headers,
      ...(this.owner !== undefined && { "pulumi-cosi-owner": this.owner }),
    });
    return promised<Response>((done) =>
      this.#client
        .makeUnaryRequest(path, requestSerialize, responseDeserialize, request, headers, done as never)
        .on("status", ({ metadata }) => (this.trailers = metadata)),
    );
  }

  getInfo() {
    return this.call(IdentityService.driverGetInfo, {});
  }

  generateBucketId(name: string, parameters: Params = {}, protocols = [s3]) {
    return this.call(ProvisionerService.driverGenerateBucketId, {
      name,
      protocols,
      parameters: toMap(parameters),
    });
  }

  /** Both calls of a first create. */
  async provision(name: string, parameters: Params = {}) {
    return this.create((await this.generateBucketId(name, parameters)).bucketId, parameters);
  }

  create(bucketId: string, parameters: Params = {}) {
    return this.call(ProvisionerService.driverCreateBucket, {
      bucketId,
      protocols: [],
      parameters: toMap(parameters),
    });
  }

  get(bucketId: string) {
    return this.call(ProvisionerService.driverGetBucket, {
      bucketId,
      protocols: [s3],
      parameters: toMap({}),
    });
  }

  delete(bucketId: string, parameters: Params = {}) {
    return this.call(ProvisionerService.driverDeleteBucket, { bucketId, parameters: toMap(parameters) });
  }

  generateAccountId({ accountId, ...request }: DriverGrantBucketAccessRequest) {
    return this.call(ProvisionerService.driverGenerateBucketAccessId, { accountName: accountId, ...request });
  }

  send(request: DriverGrantBucketAccessRequest) {
    return this.call(ProvisionerService.driverGrantBucketAccess, request);
  }

  /** Returns what the sidecar writes to the Secret. */
  async grant(bucket: string, accountId: string, parameters: Params = {}, mode = Mode.READ_WRITE) {
    const response = await this.send(grantRequest(accountId, [requested(bucket, mode)], parameters));
    const info = response.buckets[0]?.bucketInfo?.s3 ?? assert.fail("The grant has no bucket.");
    const key = response.credentials?.s3 ?? assert.fail("The grant has no key.");
    const { bucketName, endpoint, region } = info;
    return {
      bucket: bucketName,
      endpoint,
      region,
      accessKeyId: key.accessKeyId,
      secretAccessKey: key.accessSecretKey,
    };
  }

  revoke(bucket: string, accountId: string, parameters: Params = {}, type = AuthenticationType_Type.KEY) {
    const request = {
      ...grantRequest(accountId, [], parameters),
      authenticationType: { type },
      buckets: [{ bucketId: bucket }],
    };
    return this.call(ProvisionerService.driverRevokeBucketAccess, request);
  }

  close(): void {
    this.#client.close();
  }
}
