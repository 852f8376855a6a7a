import { DriverError } from "../../common/driver-error";
import type { Backend } from "../core/backend";
import { AdminApi } from "./admin-api";
import { cephBackend } from "./ceph/backend";
import type { BackendContext } from "./context";
import { detect } from "./detect";
import { garageBackend, validateGarage } from "./garage/backend";
import { iamBackend } from "./iam/backend";
import { MinioApi } from "./minio/api";
import { minioBackend } from "./minio/backend";
import { rustfsBackend } from "./minio/rustfs";
import { plainBackend } from "./plain/backend";

/**
 * Returns the configured backend, or detects the store with read requests.
 *
 * A configured `minio` or `ceph` is verified too: another store would treat their admin requests as object uploads.
 *
 * @throws DriverError `failed-precondition` if the configuration does not match the store.
 */
export async function selectBackend(context: BackendContext): Promise<Backend> {
  const { store, config, log } = context;
  const { backend, adminToken, adminEndpoint, s3Endpoint, iamEndpoint } = config;
  if (backend === "s3") return plainBackend(context);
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

  const detected = await detect(context, anonymous(endpoint));
  if (detected === "garage") {
    throw new DriverError("failed-precondition", `the store at ${endpoint} is Garage`, {
      advice:
        "set S3_DRIVER_BACKEND=garage, S3_DRIVER_ADMIN_ENDPOINT and S3_DRIVER_ADMIN_TOKEN, " +
        "or, with only an S3 key, set S3_DRIVER_BACKEND=s3",
    });
  }
  const matching = detected === "rustfs" || detected === "silo" ? "minio" : detected;
  if (backend !== undefined && backend !== matching) {
    throw new DriverError("failed-precondition", `the store at ${endpoint} has no ${backend} admin API`, {
      advice: `set S3_DRIVER_BACKEND=${matching} or correct the endpoint`,
    });
  }
  log.debug("store detected", { backend: detected });
  if (detected === "iam") return iamBackend(context);
  const api = new AdminApi(store, endpoint, "sigv4", log, detected === "rustfs" ? "xml" : "json");
  if (detected === "rustfs") return rustfsBackend(context, api);
  if (detected === "ceph") return cephBackend(context, api);
  return minioBackend(context, new MinioApi(api), detected === "silo" ? "Silo" : "MinIO");
}
