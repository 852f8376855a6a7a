import { GetUserCommand, ListUserTagsCommand } from "@aws-sdk/client-iam";
import { tryParseRecord } from "../../../provider/util/values";
import { isMisconfiguration } from "../../common/calls/misconfiguration";
import { DriverError } from "../../common/driver-error";
import { quote, shorten } from "../../common/text";
import { NotFromStoreError, PageRedirectError } from "../core/endpoint-faults";
import { kindOf } from "../core/store-error";
import { intentUserName } from "../core/user-names";
import { type AdminApi, member } from "./admin-api";
import type { BackendContext } from "./context";

/** A kind of store, by its admin API. */
export type Detected = "iam" | "minio" | "silo" | "rustfs" | "garage" | "ceph";

/**
 * Identifies the store from its responses to read requests.
 *
 * @param api - sends anonymous requests.
 * @throws DriverError `unavailable` if no response proves anything.
 */
export async function detect(context: BackendContext, api: AdminApi): Promise<Detected> {
  const first = await probeAdminApis(context, api);
  if (first !== undefined) return first;
  // A proxy hides the admin paths, or the store is starting. In that case, they are reachable by now.
  if (await hasIamApi(context)) return (await probeAdminApis(context, api)) ?? "iam";
  throw new DriverError(
    "unavailable",
    `the response of ${api.endpoint} to the detection requests is not from a store`,
    {
      advice:
        "check that the store is " +
        "running and routed there; if a proxy hides its admin API, set S3_DRIVER_BACKEND to iam or s3",
    },
  );
}

/**
 * Most admin APIs reject anonymous requests in JSON, and S3 does so in XML. Reverse proxies replace the Server header.
 *
 * @returns undefined if a proxy responded in the store's place.
 */
async function probeAdminApis({ config }: BackendContext, api: AdminApi): Promise<Detected | undefined> {
  const probe = (...request: Parameters<AdminApi["probe"]>) =>
    api.probe(...request).catch((error: unknown) => {
      if (!(error instanceof NotFromStoreError || error instanceof PageRedirectError)) throw error;
      return undefined;
    });
  const { body: minio, server } = (await probe("/minio/admin/v3/info")) ?? {};
  if (isAdminError(minio)) {
    requireMinioRegion(api.endpoint, tryParseRecord(minio ?? "")?.["Region"], config.region);
    // Only this header distinguishes the fork, so Silo counts as MinIO behind such a proxy.
    return server?.toLowerCase() === "silo" ? "silo" : "minio";
  }
  if (/<Message>[^<]*\bGarage\b/.test(minio ?? "")) return "garage";
  // Other servers use the same S3 library as RustFS.
  const mayBeRustfs = minio?.includes("<Message>Signature is required<") === true;
  if (mayBeRustfs && (config.backend === "minio" || (await isRustfs(api)))) return "rustfs";
  const ceph = (await probe("/admin/user", { format: "json" }))?.body;
  if (isAdminError(ceph)) return "ceph";
  return minio === undefined || ceph === undefined ? undefined : "iam";
}

function isAdminError(body = ""): boolean {
  return typeof tryParseRecord(body)?.["Code"] === "string";
}

async function isRustfs(api: AdminApi): Promise<boolean> {
  try {
    return member(await api.call({ method: "GET", path: "/health" }), "service") === "rustfs-endpoint";
  } catch (error) {
    if (kindOf(error) === "unavailable") throw error;
    return false;
  }
}

/** Asks for a user that never exists, with the two requests that the `iam` backend may send. */
async function hasIamApi({ store: { once }, driver }: BackendContext): Promise<boolean> {
  const user = { UserName: intentUserName(driver, "") };
  const isProof = (request: Promise<unknown>) =>
    request.then(
      () => false,
      (error: unknown) => {
        if (isMisconfiguration(error)) throw error;
        return error instanceof Error && error.name.startsWith("NoSuchEntity");
      },
    );
  return (
    (await isProof(once.iam.send(new ListUserTagsCommand(user)))) ||
    isProof(once.iam.send(new GetUserCommand(user)))
  );
}

/**
 * MinIO names its region in every error, if it has one. It rejects requests for another region with the error that
 * AWS returns for an existing bucket elsewhere.
 */
function requireMinioRegion(endpoint: string, actual: unknown, region: string): void {
  // `US` is MinIO's alias of us-east-1.
  const canonical = (name: string) => (name === "US" ? "us-east-1" : name);
  if (typeof actual !== "string" || actual === "" || canonical(actual) === canonical(region)) return;
  throw new DriverError(
    "failed-precondition",
    `MinIO at ${endpoint} has region ${quote(actual)}, not "${region}"`,
    { advice: `set AWS_REGION=${shorten(actual, 64)}` },
  );
}
