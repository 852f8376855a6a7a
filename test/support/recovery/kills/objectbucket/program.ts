import { retryBudgetSeconds } from "../point";
import type { ProgramChoice } from "../subject";

/** Namespace of another user of the bucket. */
export const guestNamespace = (namespace: string): string => `${namespace}-guest`;

/** Settings of the bucket, before a change and after it. */
export function configOf({ isConfigChanged = false }: ProgramChoice): { readonly maxSize: string } {
  return { maxSize: isConfigChanged ? "3G" : "2G" };
}

/** A claim for a new bucket with policy Delete, and a guest claim whose class names the same bucket. */
export function programText(namespace: string, endpoint: string, choice: ProgramChoice): string {
  const { bucketClass, rotation, guest } = choice;
  const classOf = (name: string): string => `
const ${name} = new objectbucket.StorageClass("${name}", {
  driver, name: "${name}-${namespace}", reclaimPolicy: "Delete",
});`;
  const bound = `
const shelf = new objectbucket.StorageClass("shelf", {
  driver, name: "shelf-${namespace}", parameters: { bucketName: photos.bucketName },
});
new objectbucket.ObjectBucketClaim("guest", { namespace: "${guestNamespace(namespace)}", storageClass: shelf });`;
  return `
import { Driver, objectbucket } from "pulumi-cosi";
const driver = new Driver("store", {
  endpoint: ${JSON.stringify(endpoint)}, firstRetryDelayMilliseconds: 50, retryBudgetSeconds: ${retryBudgetSeconds},
});
${["gold", "silver"].map(classOf).join("")}
export const classes = [gold.className, silver.className];
const photos = new objectbucket.ObjectBucketClaim("photos", {
  namespace: "${namespace}", storageClass: ${bucketClass}, generateBucketName: "photos", protectData: false,
  additionalConfig: ${JSON.stringify(configOf(choice))}, configChange: "resend",
  rotation: ${JSON.stringify(rotation && { trigger: rotation })},
});
${guest === undefined ? "" : bound}
`;
}
