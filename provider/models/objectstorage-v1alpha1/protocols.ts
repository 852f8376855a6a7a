import type { BucketInfo } from "../../contracts/contract";
import type { CredentialProtocol } from "../../contracts/credentials/credentials";
import type { KubernetesObject } from "../../kubernetes/object";
import { isRecord } from "../../util/values";

/** The protocol constants of COSI v0.2.2, which uses `GCP` where the gRPC contract uses GCS. */
export type ApiProtocol = "S3" | "Azure" | "GCP";

export function apiProtocol(protocol: CredentialProtocol): ApiProtocol {
  return protocol === "GCS" ? "GCP" : protocol;
}

/** OS1-023: a warning if the driver reports a protocol that was not requested. */
export function bucketInfoProblem(
  { spec }: KubernetesObject,
  info: BucketInfo | null | undefined,
): string | undefined {
  const protocols: unknown = isRecord(spec) ? spec["protocols"] : undefined;
  if (info === null || info === undefined || !Array.isArray(protocols)) return undefined;
  const protocol = apiProtocol(info.protocol);
  if (protocols.includes(protocol)) return undefined;
  const wanted = protocols.map((entry) => JSON.stringify(entry)).join(", ");
  return (
    `the driver reports protocol ${JSON.stringify(protocol)}, which is not among the protocols ${wanted}. ` +
    "Clients may be unable to reach the bucket."
  );
}
