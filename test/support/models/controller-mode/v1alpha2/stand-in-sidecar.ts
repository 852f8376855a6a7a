import { credentials, status, type ServiceError } from "@grpc/grpc-js";
import {
  AccessMode_Mode as Mode,
  AuthenticationType_Type as Authentication,
  IdentityClient,
  ObjectProtocol_Type as Protocol,
  ProvisionerClient,
  S3AddressingStyle_Style as Style,
  type DriverCreateBucketResponse,
  type DriverGenerateBucketAccessIdResponse,
  type DriverGenerateBucketIdResponse,
  type DriverGetInfoResponse,
  type DriverGrantBucketAccessResponse,
  type S3BucketInfo,
} from "../../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import type { KubernetesClient } from "../../../../../provider/kubernetes/client";
import { fieldAt, listAt, stringAt, stringsAt } from "../../../../../provider/kubernetes/fields";
import {
  hasAnnotation,
  pathOf,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../../provider/kubernetes/object";
import { kinds } from "./crds";
import {
  annotations,
  deleting,
  finalizer,
  isDeleted,
  Reported,
  StandInProgram,
  succeeded,
  text,
} from "./stand-in-program";

export type Verb = "generate" | "create" | "get" | "delete" | "generateAccess" | "grant" | "revoke";

/** What outlasts a restart of the stand-in. */
export interface SidecarRecord {
  /** Completed driver calls, such as `grant shop/photos-rw` or `create bc-<uid> ALREADY_EXISTS`. */
  readonly calls: string[];
  /** Returns a gRPC error that takes the place of a driver call. */
  inject: (verb: Verb, object: KubernetesObject) => { code: status; details: string } | undefined;
}

const finalCodes = [status.INVALID_ARGUMENT, status.ALREADY_EXISTS, status.UNIMPLEMENTED];
const modes: Readonly<Record<string, Mode>> = {
  ReadWrite: Mode.READ_WRITE,
  ReadOnly: Mode.READ_ONLY,
  WriteOnly: Mode.WRITE_ONLY,
};
const s3 = { type: Protocol.S3 };

type Send<Response> = (done: (error: ServiceError | null, response: Response) => void) => unknown;
const promised = <Response>(send: Send<Response>) =>
  new Promise<Response>((resolve, reject) => {
    send((error, response) => {
      if (error) reject(error);
      else resolve(response);
    });
  });

/** A stand-in for the sidecar of upstream v0.3.0-rc1, written from the requirements. It knows only the protocol S3. */
export class StandInSidecar extends StandInProgram {
  protected readonly watched = [kinds.bucket, kinds.access];
  readonly #driver: ProvisionerClient;
  /** The inputs of each object's last pass. A new run has none, so it repeats every create and grant (OS2-045). */
  readonly #seen = new Map<string | undefined, string>();
  #driverName = "";

  constructor(
    client: KubernetesClient,
    log: string[],
    private readonly endpoint: string,
    private readonly record: SidecarRecord,
  ) {
    super(client, log);
    this.#driver = new ProvisionerClient(endpoint, credentials.createInsecure());
  }

  /** @throws ServiceError if the driver does not serve v1alpha2 (OS2-061). */
  override async start(kubeconfig: string): Promise<void> {
    const identity = new IdentityClient(this.endpoint, credentials.createInsecure());
    try {
      this.#driverName = (
        await promised<DriverGetInfoResponse>((done) => identity.driverGetInfo({}, done))
      ).name;
    } finally {
      identity.close();
    }
    await super.start(kubeconfig);
  }

  override stop(): void {
    super.stop();
    this.#driver.close();
  }

  protected onChange(kind: KubernetesKind, object: KubernetesObject): void {
    if (text(object, kind === kinds.bucket ? "spec" : "status", "driverName") !== this.#driverName) return;
    const marks = [annotations.claimDeleted, annotations.override].map((key) => hasAnnotation(object, key));
    const inputs = JSON.stringify([
      fieldAt(object, "spec", "deletionPolicy"),
      isDeleted(object),
      isDeleted(object) && marks,
    ]);
    if (this.#seen.get(object.metadata.uid) === inputs) return;
    this.#seen.set(object.metadata.uid, inputs);
    this.enqueue(kind, object.metadata);
  }

  protected errorPrefix(kind: KubernetesKind): string {
    return kind === kinds.access ? "COSI Sidecar error: " : "";
  }

  protected async pass(kind: KubernetesKind, object: KubernetesObject): Promise<void> {
    if (kind === kinds.bucket) return isDeleted(object) ? this.#delete(object) : this.#create(object);
    if (hasAnnotation(object, annotations.override) || hasAnnotation(object, annotations.revoked)) return;
    if (text(object, "status", "driverName") !== this.#driverName) return;
    return isDeleted(object) ? this.#revoke(object) : this.#grant(object);
  }

  /** OS2-032, OS2-057 */
  async #create(bucket: KubernetesObject): Promise<void> {
    const asked = listAt(bucket, "spec", "protocols");
    requireS3(...asked);
    await this.protect(kinds.bucket, bucket, true);
    await this.report(kinds.bucket, bucket, undefined);
    const common = { protocols: asked.map(() => s3), parameters: parametersOf(bucket, "spec") };
    const existing = stringAt(bucket, "spec", "existingBucketID");
    const generate: Send<DriverGenerateBucketIdResponse> = (done) =>
      this.#driver.driverGenerateBucketId({ ...common, name: bucket.metadata.name }, done);
    const bucketId =
      stringAt(bucket, "status", "bucketID") ??
      existing ??
      (await this.#call("generate", bucket, generate)).bucketId;
    await this.report(kinds.bucket, bucket, undefined, { bucketID: bucketId });
    const request = { ...common, bucketId };
    const { bucketInfo } = await this.#call<DriverCreateBucketResponse>(
      existing === null ? "create" : "get",
      bucket,
      (done) =>
        existing === null
          ? this.#driver.driverCreateBucket(request, done)
          : this.#driver.driverGetBucket(request, done),
    );
    // OS2-008
    if (bucketInfo?.s3 === undefined) throw driverError("the reply names no protocol");
    await this.report(kinds.bucket, bucket, succeeded, {
      protocols: ["S3"],
      bucketInfo: entriesOf(bucketInfo.s3),
    });
  }

  /** OS2-049, OS2-051, OS2-052, OS2-054, OS2-059 */
  async #delete(bucket: KubernetesObject): Promise<void> {
    const isBound = text(bucket, "spec", "bucketClaimRef", "uid") !== "";
    if (isBound && !hasAnnotation(bucket, annotations.claimDeleted)) return;
    if (text(bucket, "spec", "deletionPolicy") !== "Delete") return;
    await this.report(kinds.bucket, bucket, deleting);
    const bucketId = stringAt(bucket, "status", "bucketID");
    const parameters = parametersOf(bucket, "spec");
    if (bucketId !== null)
      await this.#call("delete", bucket, (done) =>
        this.#driver.driverDeleteBucket({ bucketId, parameters }, done),
      );
    await this.protect(kinds.bucket, bucket, false);
  }

  /** OS2-033 */
  async #grant(access: KubernetesObject): Promise<void> {
    requireS3(text(access, "spec", "protocol"));
    const targets = targetsOf(access);
    if (new Set(targets.map(({ secret }) => secret.name)).size < targets.length)
      throw new Reported("several claims have the same accessSecretName");
    for (const { secret } of targets) await this.#reserve(access, secret);
    const common = { ...identityOf(access), buckets: targets.map(({ request }) => request) };
    const generate: Send<DriverGenerateBucketAccessIdResponse> = (done) =>
      this.#driver.driverGenerateBucketAccessId(
        { ...common, accountName: `ba-${access.metadata.uid ?? ""}` },
        done,
      );
    const accountId =
      stringAt(access, "status", "accountID") ??
      (await this.#call("generateAccess", access, generate)).accountId;
    await this.report(kinds.access, access, undefined, { accountID: accountId });
    const reply = await this.#call<DriverGrantBucketAccessResponse>("grant", access, (done) =>
      this.#driver.driverGrantBucketAccess({ ...common, accountId }, done),
    );
    const needsKey = common.authenticationType.type === Authentication.KEY;
    const filled = targets.map(({ secret, request }) => ({
      secret,
      stringData: secretOf(reply, request.bucketId, needsKey),
    }));
    if (reply.buckets.length !== targets.length) throw driverError("the reply names other buckets");
    // OS2-046
    for (const { secret, stringData } of filled) await this.client.patch(secretKind, secret, { stringData });
    await this.report(kinds.access, access, succeeded);
  }

  /** OS2-027, OS2-030, OS2-031 */
  async #reserve(access: KubernetesObject, secret: { namespace: string; name: string }): Promise<void> {
    // Upstream reads Secrets through a cache of the whole cluster, and so needs this right.
    await this.client.once("Secrets", () => this.client.list(secretKind, { limit: 1 }));
    const found = await this.client.get(secretKind, secret);
    if (found !== undefined) {
      if (owns(access, found)) return;
      throw new Reported(`Secret "${secret.name}" exists, and does not belong to this BucketAccess`);
    }
    const { apiVersion, kind } = kinds.access;
    const { name, uid = "" } = access.metadata;
    const ownerReferences = [{ apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true }];
    await this.client.create(secretKind, {
      metadata: { ...secret, finalizers: [finalizer], ownerReferences },
    });
  }

  /** OS2-047 */
  async #revoke(access: KubernetesObject): Promise<void> {
    await this.report(kinds.access, access, deleting);
    const targets = targetsOf(access);
    for (const { secret } of targets) {
      const found = await this.client.get(secretKind, secret);
      if (found === undefined || !owns(access, found)) continue;
      await this.protect(secretKind, found, false);
      await this.client.delete(secretKind, secret);
    }
    const accountId = stringAt(access, "status", "accountID");
    const buckets = targets.map(({ request: { bucketId } }) => ({ bucketId }));
    if (accountId !== null) {
      await this.#call("revoke", access, (done) =>
        this.#driver.driverRevokeBucketAccess({ ...identityOf(access), accountId, buckets }, done),
      );
    }
    await this.annotate(kinds.access, access.metadata, annotations.revoked, true);
  }

  /** OS2-041, OS2-042 */
  async #call<Response>(verb: Verb, object: KubernetesObject, send: Send<Response>): Promise<Response> {
    this.requireRunning();
    const call = `${verb} ${pathOf(object.metadata)}`;
    try {
      const injected = this.record.inject(verb, object);
      if (injected) throw Object.assign(new Error(injected.details), injected);
      const response = await promised(send);
      this.record.calls.push(call);
      return response;
    } catch (error) {
      const { code, details } = error as ServiceError;
      this.record.calls.push(`${call} ${status[code]}`);
      const name = status[code]
        .toLowerCase()
        .replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
      const message = `rpc error: code = ${name} desc = ${details}`;
      const makesAccess = verb === "grant" || verb === "generateAccess";
      const isFinal = finalCodes.includes(code) || (makesAccess && code === status.OUT_OF_RANGE);
      throw isFinal ? driverError(message) : new Error(message, { cause: error });
    }
  }
}

const driverError = (message: string) => new Reported(message, "NonRetryableDriverError");
const parametersOf = (object: KubernetesObject, part: "spec" | "status") =>
  new Map(Object.entries(stringsAt(object, part, "parameters")));
const owns = (access: KubernetesObject, { metadata }: KubernetesObject) =>
  metadata.ownerReferences?.some(({ uid }) => uid === access.metadata.uid) === true;

function requireS3(...protocols: readonly unknown[]): void {
  if (protocols.some((name) => name !== "S3")) throw new Reported("the driver supports only the protocol S3");
}

/** OS2-040 */
function identityOf(access: KubernetesObject) {
  const isKey = text(access, "status", "authenticationType") === "Key";
  return {
    protocol: s3,
    authenticationType: { type: isKey ? Authentication.KEY : Authentication.SERVICE_ACCOUNT },
    serviceAccountName: isKey ? "" : text(access, "spec", "serviceAccountName"),
    parameters: parametersOf(access, "status"),
  };
}

/** An absent category is sent as ANY (OS2-010). */
function targetsOf(access: KubernetesObject) {
  return listAt(access, "spec", "bucketClaims").map((entry) => {
    const accessed = listAt(access, "status", "accessedBuckets").find(
      (one) => text(one, "bucketClaimName") === text(entry, "bucketClaimName"),
    );
    const mode = (category: string) => ({ mode: modes[text(entry, "accessModes", category)] ?? Mode.ANY });
    return {
      secret: { namespace: access.metadata.namespace ?? "", name: text(entry, "accessSecretName") },
      request: {
        bucketId: text(accessed, "bucketID"),
        objectDataAccessMode: mode("objectData"),
        objectMetadataAccessMode: mode("objectMetadata"),
        bucketMetadataAccessMode: mode("bucketMetadata"),
      },
    };
  });
}

/** OS2-028 */
function entriesOf(info: S3BucketInfo | undefined): Record<string, string> {
  const style = info?.addressingStyle?.style;
  return {
    BUCKET_NAME: info?.bucketName ?? "",
    AWS_ENDPOINT_URL: info?.endpoint ?? "",
    AWS_DEFAULT_REGION: info?.region ?? "",
    AWS_S3_ADDRESSING_STYLE: style === Style.PATH ? "path" : style === Style.VIRTUAL ? "virtual" : "",
  };
}

/** OS2-009, OS2-028, OS2-029 */
function secretOf(reply: DriverGrantBucketAccessResponse, bucketId: string, needsKey: boolean) {
  const info = entriesOf(reply.buckets.find((one) => one.bucketId === bucketId)?.bucketInfo?.s3);
  const { s3: key, certificateAuthority } = reply.credentials ?? {};
  if (key === undefined) throw driverError("the reply has no S3 credentials");
  const keys = { AWS_ACCESS_KEY_ID: key.accessKeyId, AWS_SECRET_ACCESS_KEY: key.accessSecretKey };
  const missing = Object.entries({ ...info, ...(needsKey ? keys : {}) }).find(([, value]) => value === "");
  if (missing) throw driverError(`the reply lacks ${missing[0]}`);
  const authority = certificateAuthority ? { COSI_CERTIFICATE_AUTHORITY: certificateAuthority } : {};
  return { COSI_PROTOCOL: "S3", ...info, ...keys, ...authority };
}
