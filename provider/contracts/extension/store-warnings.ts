// Declarations that a store accepts but does not fully enforce. The driver and the preview report the same lines.
import type { KeyRights } from "./key-rights";
import { principalsOf, readPolicy } from "./policy-document";

/** The stores that the driver recognizes. Messages name them, and some have such limits. */
export const storeProducts = ["MinIO", "Silo", "RustFS", "Amazon S3", "Ceph", "Garage"] as const;
export type StoreProduct = (typeof storeProducts)[number];

/** The DriverGetInfo trailer with the {@link StoreProduct}. */
export const productTrailer = "pulumi-cosi-product";

/** Silo is a fork of MinIO, and is assumed to have the same limits. */
export function isMinio(product: StoreProduct | undefined): product is "MinIO" | "Silo" {
  return product === "MinIO" || product === "Silo";
}

export function rightsWarnings(
  product: StoreProduct | undefined,
  permissions: readonly (KeyRights & { readonly mode: string | undefined })[],
): string[] {
  if (!isMinio(product) && product !== "RustFS") return [];
  const warnings: string[] = [];
  // MinIO accepts the header x-amz-bypass-governance-retention from any key that may set retention.
  if (isMinio(product) && permissions.some(({ allowRetention }) => allowRetention)) {
    warnings.push(
      `on ${product}, a key with allowRetention can also shorten GOVERNANCE retention, although it cannot delete a version; use the mode COMPLIANCE`,
    );
  }
  // All three accept the request header Prefix in the condition s3:prefix, and no policy can tell it from the query.
  if (
    permissions.some(
      ({ prefix, mode, allowBucketListing }) => prefix !== "" && mode !== "wo" && !allowBucketListing,
    )
  ) {
    warnings.push(
      `on ${product}, an account with a prefix can still list the names of other objects, although it cannot read or change them; use a separate bucket if the names are confidential`,
    );
  }
  return warnings;
}

export function policyWarnings(product: StoreProduct | undefined, policy: string): string[] {
  if (!isMinio(product)) return [];
  const { statements } = readPolicy(policy);
  const ignored = [
    statements.some(({ Effect }) => Effect === "Deny") && "Its Deny statements do not restrict any key.",
    statements.some((statement) => statement.Effect !== "Deny" && !principalsOf(statement).includes("*")) &&
      "Its statements for named principals allow nothing.",
  ].filter(Boolean);
  if (ignored.length === 0) return [];
  return [
    `${product} applies a bucket policy only to anonymous requests, not to keys. ${ignored.join(" ")} Set a key's permissions on its access.`,
  ];
}

export function websiteWarnings(product: StoreProduct | undefined, isPublic: boolean): string[] {
  if (product !== "Amazon S3" || isPublic) return [];
  return [
    "an Amazon S3 website serves only public objects. Add publicRead: true, unless another policy publishes them.",
  ];
}
