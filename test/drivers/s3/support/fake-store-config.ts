import type { StoreConfig } from "../../../../drivers/s3/config";

/** The fake store's administrator secret. It must never appear in output. */
export const SECRET = "secret-of-the-administrator";

/** Driver configuration for a fake store. */
export function fakeStoreConfig(endpoint: string): StoreConfig {
  return {
    backend: "iam",
    region: "eu-test-1",
    s3Endpoint: endpoint,
    iamEndpoint: endpoint,
    clientEndpoint: endpoint,
    pathStyle: true,
    certificateAuthorities: undefined,
    credentials: { accessKeyId: "admin", secretAccessKey: SECRET },
  };
}
