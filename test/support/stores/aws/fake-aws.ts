import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type IncomingMessage, request as send } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { createSecureContext } from "node:tls";
import type { LocalStore } from "../../../../tools/local/store-access";
import { iamClient, s3Client } from "../../../../tools/local/stores/clients";
import { CertificateAuthority } from "../../certificate-authority";
import { StaleReads, documentOf, seededRandom } from "../stale-reads";
import { skipIfUnavailable } from "../start-or-skip";
import { TunnelProxy } from "../../tunnel-proxy";
import { type Moto, startMoto } from "./moto";
import { IamPermissions, type Permission, allows, publishedPolicy, s3Permissions } from "./permissions";

export const boundaryArn = "arn:aws:iam::123456789012:policy/bucket-access-boundary";

/** As long as the ARN of a role of IAM Identity Center. */
const CALLER = `arn:aws:sts::123456789012:assumed-role/AWSReservedSSO_${"PlatformAdministrator".repeat(2)}_0123456789abcdef/${"a".repeat(40)}@example.com`;

interface Reply {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly body: Buffer | string;
}

/**
 * A fake of AWS: moto behind a layer that adds what moto lacks. These are stale reads, late buckets, throttling, tags in
 * CreateBucket, Block Public Access, and the published administrator's policy for the driver's key.
 *
 * The driver has no endpoint, so it takes its AWS path. Its proxy ends every tunnel in this process.
 */
export class FakeAws {
  readonly stale = new StaleReads<Reply>();
  /** A new bucket is missing for one to this many requests. */
  lateRequests = 0;
  /** The share of IAM requests that are throttled. */
  throttling = 0;
  accountBlocksPublicAccess = false;
  /** The actions that a service control policy denies. */
  forbidden: RegExp | undefined;
  /** Changes or replaces the response to a request. */
  intercept: (permission: Permission, reply: Reply) => Reply = (_, reply) => reply;
  /** The actions of all allowed requests, and the requests that the administrator's policy does not allow. */
  readonly used = new Set<string>();
  readonly denied: Permission[] = [];
  readonly injected = { late: 0, throttled: 0 };
  readonly #policy = publishedPolicy("administrator-policy");
  readonly #iam = new IamPermissions();
  readonly #hidden = new Map<string, number>();
  readonly #random: () => number;
  store!: LocalStore;

  private constructor(
    private readonly moto: Moto,
    seed: number,
  ) {
    this.#random = seededRandom(seed);
  }

  static async start(context: Mocha.Context, seed = 1): Promise<FakeAws> {
    const moto = await skipIfUnavailable(context, "moto", startMoto("eu-west-1"));
    const aws = new FakeAws(moto, seed);
    const PolicyDocument = JSON.stringify(publishedPolicy("bucket-access-boundary"));
    await iamClient(moto).createPolicy({ PolicyName: "bucket-access-boundary", PolicyDocument });
    const authority = new CertificateAuthority();
    const server = createServer(
      {
        SNICallback: (host, done) => {
          done(null, createSecureContext(authority.issue([host])));
        },
      },
      (request, response) => {
        aws.#answer(request).then(
          ({ status, headers, body }) => response.writeHead(status, headers).end(body),
          (error: unknown) => response.writeHead(500).end(String(error)),
        );
      },
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    const proxy = await TunnelProxy.start(() => (server.address() as AddressInfo).port);
    const caFile = join(moto.folder, "ca.pem");
    writeFileSync(caFile, authority.cert);
    aws.store = {
      ...moto,
      driverVariables: {
        AWS_REGION: moto.region,
        AWS_ACCESS_KEY_ID: moto.driverKey.accessKeyId,
        AWS_SECRET_ACCESS_KEY: moto.driverKey.secretAccessKey,
        S3_DRIVER_IAM_PATH: "/cosi/",
        S3_DRIVER_IAM_PERMISSIONS_BOUNDARY: boundaryArn,
        S3_DRIVER_CA_FILE: caFile,
        // The tests' own clients use no proxy.
        S3_DRIVER_CLIENT_ENDPOINT: moto.endpoint,
        HTTPS_PROXY: proxy.url,
        NO_PROXY: "127.0.0.1,localhost",
        NODE_OPTIONS: `${process.env["NODE_OPTIONS"] ?? ""} --require ${JSON.stringify(join(__dirname, "loopback-only.cjs"))}`,
        AWS_EC2_METADATA_DISABLED: "true",
      },
      async stop() {
        proxy.stop();
        server.close().closeAllConnections();
        await moto.stop();
      },
    };
    return aws;
  }

  async #answer(request: IncomingMessage): Promise<Reply> {
    const { method = "", url = "", headers } = request;
    const body = await buffer(request);
    const isIam = headers.host === "iam.amazonaws.com";
    const bucket = /^(.+)\.s3\.[\w-]+\.amazonaws\.com$/.exec(headers.host ?? "")?.[1];
    if (!headers.host?.endsWith(".amazonaws.com"))
      return failure(false, 421, "UnknownHost", "This is not AWS.");
    if (isIam && this.throttling > 0 && this.#random() < this.throttling) {
      this.injected.throttled++;
      return failure(true, 400, "Throttling", "Rate exceeded");
    }
    const permissions = isIam
      ? [this.#iam.of(new URLSearchParams(body.toString()))]
      : s3Permissions(bucket, method, url, body.toString(), "x-amz-bucket-object-lock-enabled" in headers);
    for (const permission of permissions) {
      const isForbidden = this.forbidden?.test(permission.action) === true;
      if (!isForbidden && allows(this.#policy, permission)) continue;
      if (!isForbidden) this.denied.push(permission);
      return denial(
        permission,
        isForbidden
          ? "with an explicit deny in a service control policy"
          : "because no identity-based policy allows it",
      );
    }
    for (const { action } of permissions) this.used.add(action);
    const [permission] = permissions as [Permission];
    const forward = () => this.#forward(request, body);
    if (bucket === undefined) return this.intercept(permission, await forward());
    if (permission.action === "s3:CreateBucket") {
      const reply = await forward();
      if (reply.status === 200) await this.#initialize(bucket, body.toString());
      return this.intercept(permission, reply);
    }
    const hidden = this.#hidden.get(bucket) ?? 0;
    if (hidden > 0) {
      this.#hidden.set(bucket, hidden - 1);
      this.injected.late++;
      return failure(false, 404, "NoSuchBucket", "The specified bucket does not exist");
    }
    if (method === "PUT" && documentOf(url) === "policy" && (await this.#blocks(bucket, body.toString())))
      return denial(
        permission,
        "because public policies are blocked by the BlockPublicPolicy block public access setting",
      );
    return this.intercept(permission, await this.stale.answer(bucket, method, url, forward));
  }

  async #initialize(Bucket: string, configuration: string): Promise<void> {
    const s3 = s3Client(this.moto);
    const TagSet = [...configuration.matchAll(/<Key>(.*?)<\/Key><Value(?:>(.*?)<\/Value>|\/>)/g)].map(
      ([, Key, Value = ""]) => ({ Key, Value }),
    );
    if (TagSet.length > 0) await s3.putBucketTagging({ Bucket, Tagging: { TagSet } });
    await s3.putPublicAccessBlock({ Bucket, PublicAccessBlockConfiguration: allBlocks });
    if (this.lateRequests > 0) this.#hidden.set(Bucket, 1 + Math.floor(this.#random() * this.lateRequests));
  }

  async #blocks(Bucket: string, policy: string): Promise<boolean> {
    const { Statement } = JSON.parse(policy) as { Statement: Record<string, unknown>[] };
    if (
      !Statement.some(
        ({ Effect, Principal, Condition }) => Effect === "Allow" && Principal === "*" && !Condition,
      )
    )
      return false;
    const reply = await s3Client(this.moto)
      .getPublicAccessBlock({ Bucket })
      .catch(() => undefined);
    return (
      this.accountBlocksPublicAccess || reply?.PublicAccessBlockConfiguration?.BlockPublicPolicy === true
    );
  }

  async #forward({ method, url: path, rawHeaders: headers }: IncomingMessage, body: Buffer): Promise<Reply> {
    const { port } = new URL(this.moto.endpoint);
    const sent = send({ host: "127.0.0.1", port, method, path, headers, agent: false }).end(body);
    const [reply] = (await once(sent, "response")) as [IncomingMessage];
    const { connection: _connection, "content-length": _length, ...others } = reply.headers;
    return { status: reply.statusCode ?? 502, headers: others, body: await buffer(reply) };
  }
}

export const allBlocks = {
  BlockPublicAcls: true,
  IgnorePublicAcls: true,
  BlockPublicPolicy: true,
  RestrictPublicBuckets: true,
};

export function failure(isIam: boolean, status: number, code: string, message: string): Reply {
  const error = `<Error><Code>${code}</Code><Message>${message}</Message></Error>`;
  return { status, headers: {}, body: isIam ? `<ErrorResponse>${error}</ErrorResponse>` : error };
}

function denial({ action, resource }: Permission, reason: string): Reply {
  const message = `User: ${CALLER} is not authorized to perform: ${action} on resource: "${resource}" ${reason}.`;
  return failure(action.startsWith("iam:"), 403, "AccessDenied", message);
}
