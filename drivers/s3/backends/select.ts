import { DriverError } from "../../common/driver-error";
import { quote, shorten } from "../../common/text";
import type { Backend } from "../core/backend";
import { jsonObject } from "../core/settings/json-object";
import { AdminApi } from "./admin-api";
import { cephBackend } from "./ceph/backend";
import type { BackendContext } from "./context";
import { garageBackend, validateGarage } from "./garage/backend";
import { iamBackend } from "./iam/backend";
import { minioBackend } from "./minio/backend";

/**
 * Returns the configured backend, or detects the store with anonymous GET requests.
 *
 * A configured `minio` or `ceph` is verified too: another store would treat their admin requests as object uploads.
 *
 * @throws DriverError `failed-precondition` if the configuration does not match the store.
 */
export async function selectBackend(context: BackendContext): Promise<Backend> {
  const { store, config, log } = context;
  const { backend, adminToken, adminEndpoint, s3Endpoint, iamEndpoint } = config;
  if (backend === "iam" || s3Endpoint === undefined) return iamBackend(context);
  const endpoint = adminEndpoint ?? s3Endpoint;
  const anonymous = (url: string) => new AdminApi(store, url, "anonymous", log);
  if (adminToken !== undefined) {
    await validateGarage(anonymous(endpoint), anonymous(s3Endpoint), config.region);
    return garageBackend(context, new AdminApi(store, endpoint, { token: adminToken }, log));
  }
  // AWS, or a store with a separate IAM endpoint.
  if (backend === undefined && adminEndpoint === undefined && iamEndpoint !== s3Endpoint)
    return iamBackend(context);

  const detected = await detect(anonymous(endpoint), config.region);
  if (detected === "garage") {
    throw new DriverError(
      "failed-precondition",
      `the store at ${endpoint} is Garage; set S3_DRIVER_BACKEND=garage, S3_DRIVER_ADMIN_ENDPOINT and S3_DRIVER_ADMIN_TOKEN`,
    );
  }
  if (backend !== undefined && backend !== detected) {
    throw new DriverError(
      "failed-precondition",
      `the store at ${endpoint} has no ${backend} admin API; set S3_DRIVER_BACKEND=${detected} or correct the endpoint`,
    );
  }
  log.debug("store detected", { backend: detected });
  if (detected === "iam") return iamBackend(context);
  const api = new AdminApi(store, endpoint, "sigv4", log);
  return detected === "minio" ? minioBackend(context, api) : cephBackend(context, api);
}

/** Admin APIs reject anonymous requests in JSON, and S3 does so in XML. Reverse proxies replace the Server header. */
async function detect(api: AdminApi, region: string): Promise<"iam" | "minio" | "garage" | "ceph"> {
  const isAdminError = (body: string) => typeof jsonObject(body)?.["Code"] === "string";
  const body = await api.probe("/minio/admin/v3/info");
  if (isAdminError(body)) {
    requireMinioRegion(api.endpoint, jsonObject(body)?.["Region"], region);
    return "minio";
  }
  if (/<Message>[^<]*\bGarage\b/.test(body)) return "garage";
  return isAdminError(await api.probe("/admin/user", { format: "json" })) ? "ceph" : "iam";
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
    `MinIO at ${endpoint} has region ${quote(actual)}, not "${region}"; set AWS_REGION=${shorten(actual, 64)}`,
  );
}
