// Tries the S3 keys that no driver checks: those of controller mode, of other drivers and of `existingAccount`.
import type { Credentials } from "../../provider/contracts/credentials/credentials";
import { isAmazonEndpoint } from "../../provider/driver/s3-settings";
import type { Unknown } from "../../provider/keys/lineage";
import { retainedAccount } from "../../provider/resources/bucket-access/existing-account";
import { KeyVerifier } from "../../provider/resources/bucket-access/key-verifier";
import {
  probeBucket,
  type ProbeResult,
  type ProbeTarget,
} from "../../provider/resources/bucket-access/s3-probe";
import { parseStoreUrl } from "../../provider/resources/bucket-access/secret-data";
import type { AccessOutputs } from "../../provider/resources/bucket-access/state";
import { storeBucketName } from "../../provider/resources/bucket-access/store-bucket-name";
import type { RunContext } from "../../provider/run/context";
import { readList, readStringMap, tryParseRecord } from "../../provider/util/values";
import { hiddenOrValue, readable } from "../review/values";
import { shownText, typed, type StoredAccess } from "./stored-access";

export interface TriedKey {
  readonly key: "works" | "dead" | "rejected" | Unknown;
  /** Absent if no request was made. `address` is for messages, and never has a secret. */
  readonly trial?: { readonly address: string; readonly outcome: ProbeResult["outcome"] };
}

/** How long all keys of an endpoint wait for it together. */
const waitMilliseconds = 4500;

export class KeyTrials {
  /** For each endpoint, the end of the wait, unless a store has responded there since it began. */
  readonly #waits = new Map<string, { end: number; failure?: ProbeResult }>();

  constructor(private readonly ctx: RunContext) {}

  /**
   * This machine may have no route to the store, and a valid key may lack the right to list, so no check fails.
   *
   * @param apiServer Returns the URL at which the command reaches the cluster of the access.
   * @returns `undefined` if the access has no S3 key.
   */
  async try(
    access: StoredAccess,
    apiServer: () => Promise<string | undefined>,
  ): Promise<TriedKey | undefined> {
    const key = keyOf(access);
    if (key === undefined) return undefined;
    for (const secret of [key.accessKeyId, key.secretAccessKey]) this.ctx.log.secrets.remember(secret);
    const atDriver = access.source === "driver" ? await this.#tryAtDriver(access) : undefined;
    if (atDriver !== undefined) return atDriver;

    const endpoints = endpointsOf(access);
    const [first] = endpoints;
    if (first === undefined) return unknown("the state has no endpoint at which to try the key");
    const endpoint = isOwnCluster(await apiServer()) ? first : endpoints.find((one) => !isClusterName(one));
    if (endpoint === undefined)
      return unknown(
        `${addressOf(access, first)} is a name inside the cluster. To try the key, run the command in a Pod there`,
      );
    const pathStyle = key.pathStyle ?? !isAmazonEndpoint(endpoint);
    return judge(access, endpoint, await this.#send({ ...key, endpoint, pathStyle }));
  }

  async #tryAtDriver(access: StoredAccess): Promise<TriedKey | undefined> {
    const outputs = typed<AccessOutputs>(access.entry);
    const sent: string[] = [];
    const result = await KeyVerifier.tryAtDriver(this.ctx, outputs, (target) => {
      sent.push(target.endpoint);
      return this.#send(target);
    });
    const [endpoint] = sent;
    if (result === undefined || endpoint === undefined) return result && unknown(result.detail);
    const tried = judge(access, endpoint, result);
    // The driver's own signatures pass at this address, and the user has supplied the secret.
    const isMistyped = result.outcome === "badSignature" && retainedAccount(outputs) !== undefined;
    return isMistyped ? { ...tried, key: "rejected" } : tried;
  }

  async #send(target: ProbeTarget): Promise<ProbeResult> {
    // Loading the client must not use up the wait.
    await import("@aws-sdk/client-s3");
    const { endpoint } = target;
    const wait = this.#waits.get(endpoint) ?? { end: Date.now() + waitMilliseconds };
    this.#waits.set(endpoint, wait);
    const timedOut = { outcome: "unreachable", detail: `${endpoint} did not respond in time` } as const;
    const remaining = wait.end - Date.now();
    if (remaining <= 0) return wait.failure ?? timedOut;
    const signal = AbortSignal.timeout(remaining);
    const result = await probeBucket(target, remaining);
    if (signal.aborted) wait.end = 0;
    if (result.outcome === "unreachable" || result.outcome === "inconclusive")
      return (wait.failure = signal.aborted ? timedOut : result);
    this.#waits.delete(endpoint);
    return result;
  }
}

function judge(access: StoredAccess, endpoint: string, { outcome, detail }: ProbeResult): TriedKey {
  const address = addressOf(access, endpoint);
  const trial = { address, outcome };
  if (outcome === "accepted") return { key: "works", trial };
  if (outcome === "rejected") return { key: "dead", trial };
  // A network error can quote any part of the address.
  if (outcome === "unreachable" && address !== endpoint)
    return { ...unknown(`${address} cannot be reached, or its certificate is not trusted`), trial };
  return { ...unknown(detail.replaceAll(endpoint, address)), trial };
}

function unknown(reason: string): TriedKey {
  return { key: { reason, isPermanent: true } };
}

function keyOf(access: StoredAccess) {
  const { entry, source } = access;
  const { credentials } = typed<{ credentials?: Credentials | null }>(entry);
  const { pathStyle, caBundle, parameters } = typed<Partial<AccessOutputs>>(entry);
  if (credentials?.protocol !== "S3" || !credentials.accessKeyId || !credentials.accessSecretKey)
    return undefined;
  // Without its token, a store does not know a temporary key.
  if (Object.keys(credentials.extra ?? {}).some((name) => /(session|security|sts).?token/i.test(name)))
    return undefined;
  const written = writtenBy(access);
  const named = source === "controller" ? access.bucket?.outputs : entry.outputs;
  const requestedName = shownText(named, "bucketName") ?? "";
  const ids = { bucketId: shownText(named, "bucketId") ?? requestedName, requestedName };
  const given = written["BUCKET_NAME"] ?? shownText(named, "storeBucketName");
  return {
    accessKeyId: credentials.accessKeyId,
    secretAccessKey: credentials.accessSecretKey,
    region: credentials.region ?? written["AWS_REGION"] ?? "us-east-1",
    bucket: storeBucketName({ ...ids, given }, credentials) || requestedName,
    prefix: parameters?.["prefix"],
    pathStyle: written["S3_FORCE_PATH_STYLE"] === "false" ? false : pathStyle,
    caBundle: caBundle ?? written["ca.crt"],
  };
}

/** The workloads' endpoint, then the one that the driver has reported. */
function endpointsOf(access: StoredAccess): string[] {
  const { AWS_ENDPOINT_URL_S3: variable, BucketInfo: info = "" } = writtenBy(access);
  return [
    variable ?? hiddenOrValue(tryParseRecord(info), "spec.secretS3.endpoint"),
    ...["credentials.endpoint", "granted.secrets.endpoint"].map((path) =>
      hiddenOrValue(access.entry.outputs, path),
    ),
  ].flatMap((endpoint) => {
    const url = parseStoreUrl(readable(endpoint));
    return url === undefined ? [] : url.origin + url.pathname.replace(/\/$/, "");
  });
}

/**
 * In controller mode, only the stored entries of the workloads' Secret have `endpointOverride` and `caBundle`. After a
 * refresh that found an edit, those entries are the cluster's, and must not decide where a key is sent.
 */
function writtenBy({ source, secret }: StoredAccess): Readonly<Record<string, string | undefined>> {
  const { data, drift } = secret?.entry.outputs ?? {};
  return source === "controller" && readList(drift).length === 0 ? readStringMap(data) : {};
}

const addressPaths = [
  "endpoint",
  "configMapData.BUCKET_HOST",
  "configMapData.S3_BUCKET_HOST",
  "driver.s3.endpoint",
];

/** An address can be a secret, so it is named only if the state has its host in plain text. */
function addressOf({ entry, source }: StoredAccess, endpoint: string): string {
  const isPlain = addressPaths
    .map((path) => parseStoreUrl(readable(hiddenOrValue(entry.shown, path))))
    .some((url) => url?.hostname === new URL(endpoint).hostname);
  if (isPlain) return endpoint;
  return source === "controller" ? "the address in endpointOverride or endpoint" : "[secret]";
}

/** Outside the cluster, such a name leads nowhere, or to somebody else's server. */
export function isClusterName(endpoint: string): boolean {
  const { hostname, protocol } = new URL(endpoint);
  const host = hostname.replace(/\.$/, "");
  if (/\.(svc|cluster\.local)$|\..+\.svc\./.test(host)) return true;
  if (/^\[|^localhost$|\.(localhost|local|lan|home|internal)$/.test(host)) return false;
  // `<service>.<namespace>` can be a public domain too, but a public store has TLS.
  return host.split(".").length <= (protocol === "http:" ? 2 : 1);
}

/** True in a Pod that reaches this API server through the Service `kubernetes` of the Pod's own cluster. */
function isOwnCluster(apiServer = ""): boolean {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  const url = URL.parse(apiServer);
  if (!host || url === null) return false;
  if (/^kubernetes\.default($|\.svc\b)/.test(url.hostname)) return true;
  return [host, `[${host}]`].includes(url.hostname) && (url.port || "443") === port;
}
