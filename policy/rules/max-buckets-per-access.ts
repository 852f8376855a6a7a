import { describe } from "../resources/inspected-resource";
import { itemPaths } from "../resources/properties";
import { resourcePolicy } from "../rule";

/** Settings of `cosi-max-buckets-per-access`. */
export interface MaxBucketsPerAccessConfig {
  /**
   * Number of buckets that one account may access, including its main bucket.
   *
   * @default 1
   */
  readonly maxBuckets: number;
}

const defaults: MaxBucketsPerAccessConfig = { maxBuckets: 1 };

/** Limits `additionalBuckets` and `additionalBucketClaims`, which widen what one leaked key exposes. */
export const maxBucketsPerAccess = resourcePolicy<MaxBucketsPerAccessConfig>({
  name: "cosi-max-buckets-per-access",
  description: "One account must not have access to more than the allowed number of buckets.",
  severity: "medium",
  remediationSteps: "Use one access per bucket, raise `maxBuckets`, or add the access to `except`.",
  defaults,
  settings: {
    maxBuckets: {
      type: "integer",
      minimum: 1,
      description: "Number of buckets that one account may access",
      default: defaults.maxBuckets,
    },
  },
  validate: (resource, { maxBuckets }) =>
    resource.fields.additionalBuckets?.flatMap((path) => {
      const count = 1 + itemPaths(resource.properties, path).length;
      if (count <= maxBuckets) return [];
      return [
        `${describe(resource)}: ${path} gives one account ${count} buckets, but maxBuckets is ${maxBuckets}. Use separate accesses, or raise the limit.`,
      ];
    }),
});
