import { IAM } from "@aws-sdk/client-iam";
import { S3 } from "@aws-sdk/client-s3";

import { directFetch } from "../direct-fetch";
import type { StoreAccess } from "../store-access";

export function s3Client(access: StoreAccess): S3 {
  return new S3({ ...clientConfig(access), forcePathStyle: true });
}

export function iamClient(access: StoreAccess): IAM {
  return new IAM({ ...clientConfig(access), endpoint: access.iamEndpoint ?? access.endpoint });
}

function clientConfig({ endpoint, region, accessKeyId, secretAccessKey, ca }: StoreAccess) {
  const tls = ca !== undefined && { requestHandler: { httpsAgent: { ca } } };
  return { endpoint, region, credentials: { accessKeyId, secretAccessKey }, ...tls };
}

/** Sends a request below `/minio/admin/v3/` or Ceph's `/admin/`, and returns the response body. */
export type AdminClient = (
  method: string,
  call: string,
  query?: Record<string, string>,
  body?: string | Buffer,
) => Promise<string>;

/** A client of the admin API of MinIO or Ceph. Both are served at the S3 endpoint and signed like S3. */
export function adminClient(access: StoreAccess, backend: "minio" | "ceph"): AdminClient {
  const signer = s3Client(access).config.signer();
  const { protocol, hostname, host } = new URL(access.endpoint);
  return async (method, call, query = {}, body) => {
    const path = `${backend === "minio" ? "/minio/admin/v3" : "/admin"}/${call}`;
    const { headers } = await (
      await signer
    ).sign({ method, protocol, hostname, path, query, headers: { host }, body });
    const url = `${access.endpoint}${path}?${new URLSearchParams(query).toString()}`;
    const response = await directFetch(url, { method, headers, body: body ?? null });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path} failed with status ${response.status}: ${text}`);
    return text;
  };
}
