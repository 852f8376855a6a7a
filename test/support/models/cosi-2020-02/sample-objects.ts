import { kindsOf } from "../../../../provider/models/cosi-2020-02/kinds";

/** The proposal's kinds in its default group. */
export const kinds = kindsOf("cosi.io");

export const provisioner = "s3.example.com";

/** A manually written Bucket with only the required fields. */
export const bucketSpec = { requestProtocol: "s3", bucketClassName: "gold" } as const;

export const contentSpec = { bucketClassName: "gold", protocol: "s3" } as const;

export const greenfield = { provisioner, supportedProtocols: ["s3"] } as const;
export const brownfield = { ...greenfield, bucketIdentifier: { bucketName: "archive" } } as const;
export const staticClass = {
  supportedProtocols: ["s3"],
  bucketIdentifier: { bucketName: "archive" },
  secretRef: { name: "keys", namespace: "vault" },
} as const;
