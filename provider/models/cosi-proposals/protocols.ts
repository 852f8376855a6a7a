import type { Protocol } from "../../contracts/contract";

/** A protocol as both 2020 proposals spell it. Input is case-insensitive. */
export type ApiProtocol = "s3" | "gcs" | "azureBlob";

export const apiProtocols: readonly ApiProtocol[] = ["azureBlob", "gcs", "s3"];

const protocols: Readonly<Record<ApiProtocol, Protocol>> = { azureBlob: "Azure", gcs: "GCS", s3: "S3" };

/** Converts to the protocol name of driver calls. */
export function protocolOf(protocol: ApiProtocol): Protocol {
  return protocols[protocol];
}

/** Parses a protocol name in any letter case; `undefined` if it is unknown. */
export function readProtocol(text: unknown): ApiProtocol | undefined {
  if (typeof text !== "string") return undefined;
  return apiProtocols.find((known) => known.toLowerCase() === text.toLowerCase());
}

/** The field that holds the bucket's name in the backend. */
export function bucketNameField(protocol: ApiProtocol): "bucketName" | "containerName" {
  return protocol === "azureBlob" ? "containerName" : "bucketName";
}

/** Whether a bucket and its data are retained or deleted when its object is deleted. */
export type ReleasePolicy = "Retain" | "Delete";
