import type { S3ServiceException as S3Error } from "@aws-sdk/client-s3";
import { readPemFile } from "../../../util/text-file";
import { fieldAt } from "../../../kubernetes/fields";
import { errorText } from "../../../util/error-text";
import { environmentProxy } from "../../../util/proxy-environment";
import { signOnlyRequiredHeaders } from "../../../util/signed-headers";
import { trusting } from "../../../util/tls-trust";

export interface ProbeTarget {
  readonly endpoint: string;
  /** A Unix socket that leads to the endpoint. */
  readonly socketPath?: string | undefined;
  readonly region: string;
  readonly bucket: string;
  /** A key that is limited to a prefix may not list the root of the bucket. */
  readonly prefix?: string | undefined;
  readonly pathStyle: boolean;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly caBundle?: string | undefined;
  readonly caFile?: string | undefined;
}

export interface ProbeResult {
  /**
   * Only `rejected` proves that the store does not know the key. `denied` can come from a valid key that may not list
   * the bucket. `badSignature` can mean a wrong secret, but also a proxy that rewrites the Host header.
   */
  readonly outcome:
    | "accepted"
    | "rejected"
    | "badSignature"
    | "denied"
    | "bucketMissing"
    | "unreachable"
    | "inconclusive";
  /** The response or network error, for messages. */
  readonly detail: string;
  /**
   * Why a workload with this key fails, if the store's error document says so. It is separate from `outcome`,
   * because a refresh and an update replace issued keys on the basis of the outcome.
   */
  readonly cause?: "unauthorized" | "expired" | "suspended" | "noSuchBucket" | undefined;
  /** The response has an S3 error document. A proxy can send the same HTTP status without one. */
  readonly isFromStore?: boolean;
}

const timeoutMilliseconds = 10_000;

/** Lists at most one object, and retries only if the clock was wrong. HeadBucket would not do: its errors have no code. */
export async function probeBucket(target: ProbeTarget, timeout = timeoutMilliseconds): Promise<ProbeResult> {
  // Loaded on demand, because most programs never probe.
  const { S3Client, ListObjectsV2Command, S3ServiceException } = await import("@aws-sdk/client-s3");
  const { endpoint, region, accessKeyId, secretAccessKey } = target;
  let client: InstanceType<typeof S3Client> | undefined;
  try {
    // Only the agent's timeout closes a tunnel that a proxy never opens, which would keep the process running.
    const agent = { ...agentOptions(target), timeout };
    client = new S3Client({
      endpoint,
      region,
      credentials: { accessKeyId, secretAccessKey },
      forcePathStyle: target.pathStyle,
      maxAttempts: 1,
      requestHandler: { httpAgent: agent, httpsAgent: agent },
      // Ignore the user's own AWS configuration.
      defaultsMode: "standard",
      useFipsEndpoint: false,
      useDualstackEndpoint: false,
    });
    signOnlyRequiredHeaders(client);
    const list = new ListObjectsV2Command({ Bucket: target.bucket, Prefix: target.prefix, MaxKeys: 1 });
    const s3 = client;
    const send = () => s3.send(list, { abortSignal: AbortSignal.timeout(timeout) });
    const { Name } = await send().catch((error: unknown) => {
      // The SDK has corrected its clock by the store's response.
      if (fieldAt(error, "$metadata", "clockSkewCorrected") !== true) throw error;
      return send();
    });
    // Status 200 alone proves nothing, because a proxy's login page has it too. A real listing names the bucket.
    return Name === undefined
      ? { outcome: "inconclusive", detail: `${endpoint} did not return a bucket listing` }
      : { outcome: "accepted", detail: `${endpoint} listed the bucket` };
  } catch (error) {
    if (error instanceof S3ServiceException) {
      return {
        outcome: classify(error),
        detail: `${endpoint} returned ${error.name}`,
        cause: causeOf(error),
        isFromStore: "Code" in error && error.Code === error.name,
      };
    }
    return { outcome: "unreachable", detail: `${endpoint}: ${errorText(error).replace(/\n.*/s, "")}` };
  } finally {
    client?.destroy();
  }
}

function classify({ name, message }: Error): ProbeResult["outcome"] {
  if (name === "InvalidAccessKeyId") return "rejected";
  if (name === "SignatureDoesNotMatch") return "badSignature";
  if (name === "NoSuchBucket") return "bucketMissing";
  if (name !== "AccessDenied") return "inconclusive";
  // Garage returns AccessDenied for an unknown key and a wrong signature as well as for missing rights. Only the
  // message tells them apart.
  if (message.startsWith("Forbidden: Invalid signature")) return "badSignature";
  return message.startsWith("Forbidden: No such key") ? "rejected" : "denied";
}

/** A proxy can send the same HTTP status, so this also requires the code of an S3 error document. */
function causeOf(error: S3Error): ProbeResult["cause"] {
  const code = "Code" in error ? error.Code : undefined;
  const status = error.$metadata.httpStatusCode;
  // Cloudflare R2's response to a token that was deleted or has expired.
  if (status === 401 && code === "Unauthorized") return "unauthorized";
  // Ceph also sends this if the owner of the bucket is suspended.
  if (status === 403 && code === "UserSuspended") return "suspended";
  if (status === 404 && code === "NoSuchBucket") return "noSuchBucket";
  const hasExpiredInGarage = /^Forbidden: Access key \S+ has expired/.test(error.message);
  return status === 403 && code === "AccessDenied" && hasExpiredInGarage ? "expired" : undefined;
}

function agentOptions({ endpoint, socketPath, caBundle, caFile }: ProbeTarget): object {
  const ca = caFile === undefined ? caBundle : readPemFile(caFile);
  if (socketPath !== undefined) return { ...trusting(ca), socketPath };
  const proxy = environmentProxy(endpoint);
  // Node's own error would quote the URL, which can contain a password.
  if (proxy !== undefined && !/^https?:$/.test(URL.parse(proxy)?.protocol ?? "")) {
    throw new Error("HTTPS_PROXY and HTTP_PROXY must be http:// or https:// URLs");
  }
  return {
    ...trusting(ca),
    ...(proxy === undefined ? {} : { proxyEnv: { HTTP_PROXY: proxy, HTTPS_PROXY: proxy } }),
  };
}
