import {
  CreateBucketRequest,
  CreateBucketResponse,
  DeleteBucketRequest,
  DeleteBucketResponse,
  GrantBucketAccessRequest,
  GrantBucketAccessResponse,
  RevokeBucketAccessRequest,
  RevokeBucketAccessResponse,
  type ProviderContext,
  type ProviderCredentials,
} from "../../../../gen/cosi-2020-07/cosi/v1/cosi";
import { paths } from "../../cosi-2020-07";
import type { Answer } from "../../fake-driver";
import { StoringFake, type CallOf } from "../storing-fake";

/** Requests of the CosiController. */
interface Requests {
  readonly create: CreateBucketRequest;
  readonly delete: DeleteBucketRequest;
  readonly grant: GrantBucketAccessRequest;
  readonly revoke: RevokeBucketAccessRequest;
}

export type { Rpc } from "../storing-fake";

/** A decoded call. */
export type ControllerCall = CallOf<Requests>;

/** An in-memory fake driver for the 2020-07-08 contract, served over gRPC. Calls are idempotent by name. */
export class StoringController extends StoringFake<Requests> {
  /** The create request of each bucket, by name. */
  readonly buckets = new Map<string, CreateBucketRequest>();
  /** Valid credentials, by BucketAccess name. */
  readonly accounts = new Map<string, ProviderCredentials[]>();
  /** The bucket context to return. Defaults to the request's context. */
  contextOf: (request: CreateBucketRequest) => ProviderContext | undefined = (request) =>
    request.providerContext;
  /** Chooses the name of a new bucket. Defaults to the requested name. */
  bucketNameOf: (name: string) => string = (name) => name;
  /** The credentials to issue. Defaults to one credential with keys. */
  credentialsFor: (access: string) => ProviderCredentials[] = (access) => [keysOf(access)];

  constructor() {
    super({
      create: { path: paths.create, decode: (body) => CreateBucketRequest.decode(body) },
      delete: { path: paths.delete, decode: (body) => DeleteBucketRequest.decode(body) },
      grant: { path: paths.grant, decode: (body) => GrantBucketAccessRequest.decode(body) },
      revoke: { path: paths.revoke, decode: (body) => RevokeBucketAccessRequest.decode(body) },
    });
  }

  protected override work(call: ControllerCall): Answer {
    switch (call.rpc) {
      case "create": {
        const { request } = call;
        const name = this.bucketNameOf(request.bucketName);
        this.buckets.set(name, request);
        const bucket = {
          name,
          providerContext: this.contextOf(request),
          provisioner: "",
          accessMode: request.accessMode,
        };
        return CreateBucketResponse.encode({ bucket }).finish();
      }
      case "delete":
        this.buckets.delete(call.request.bucketName);
        return DeleteBucketResponse.encode({}).finish();
      case "grant": {
        const access = accessOf(call.request.permissions);
        const creds = this.accounts.get(access) ?? this.credentialsFor(access);
        this.accounts.set(access, creds);
        return GrantBucketAccessResponse.encode({ creds }).finish();
      }
      case "revoke": {
        const access = accessOf(call.request.permissions);
        const { serviceAccount } = call.request;
        const left = (this.accounts.get(access) ?? []).filter(
          (known) => serviceAccount !== undefined && encoded(known) !== encoded(serviceAccount),
        );
        if (left.length === 0) this.accounts.delete(access);
        else this.accounts.set(access, left);
        return RevokeBucketAccessResponse.encode({ creds: [] }).finish();
      }
    }
  }
}

/** Sample account keys. */
export function keysOf(access: string): ProviderCredentials {
  const credentials = new Map([
    ["accessKeyID", `AK-${access}`],
    ["accessSecretKey", `s3cr3t/of+${access}`],
    ["endpoint", "http://127.0.0.1:9"],
    ["region", "eu-1"],
  ]);
  return { credentials: { $case: "genericCredentials", value: { credentials } } };
}

/** Name of the BucketAccess that a call is for. */
export function accessOf(permissions: ReadonlyMap<string, string>): string {
  return permissions.get("cosi.io/bucket-access") ?? "";
}

function encoded({ credentials }: ProviderCredentials): string {
  const entries =
    credentials?.$case === "genericCredentials" ? [...credentials.value.credentials] : credentials;
  return JSON.stringify(entries);
}
