/** The pull request's changes, one line each. */
export interface Shop {
  /** The class of the photos bucket. */
  readonly photosClass: "gold" | "silver";
  /** The optional line that confirms that a change may delete the photos. */
  readonly confirmed: boolean;
}

/**
 * A shop whose photos bucket is deleted with its data, and whose invoices are retained.
 *
 * @param head Defines `namespace` and `endpoint`.
 */
export function shop(head: string, { photosClass, confirmed }: Shop): string {
  return `
import * as cosi from "pulumi-cosi";
const { BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
${head}
const driver = new cosi.Driver("store", { endpoint });
const gold = new BucketClass("gold", {
  driver, name: "gold-" + namespace, deletionPolicy: "Delete", parameters: { tier: "hot" },
});
const silver = new BucketClass("silver", {
  driver, name: "silver-" + namespace, deletionPolicy: "Delete", parameters: { tier: "cold" },
});
const keys = new BucketAccessClass("keys", { driver, name: "keys-" + namespace, authenticationType: "Key" });

const photos = new BucketClaim("photos", {
  namespace,
  bucketClass: ${photosClass},
  protocols: ["S3"],
  ${confirmed ? "protectData: false," : ""}
});
new BucketAccess("photos", {
  namespace, bucketClaim: photos, bucketAccessClass: keys, credentialsSecretName: "photos",
});

const invoices = new BucketClaim("invoices", {
  namespace,
  bucketClass: gold,
  protocols: ["S3"],
  deletionPolicy: "Retain",
});
new BucketAccess("invoices", {
  namespace, bucketClaim: invoices, bucketAccessClass: keys, credentialsSecretName: "invoices",
});
`;
}
