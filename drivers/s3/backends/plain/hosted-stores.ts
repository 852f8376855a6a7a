import { isAtAmazon } from "../../aws-partition";
import type { Feature, LifecycleDialect, Unsupported } from "../../core/backend";
import { type Rule, filterOf, sameRules } from "../../core/settings/lifecycle-rules";

/** What a hosted store's documentation says and its responses would not show in time. None of it is tested there. */
export interface HostedStore {
  readonly unsupported?: Unsupported;
  /** The endpoint selects the location, and the store does not take the region as a location constraint. */
  readonly omitsLocation?: boolean;
  /** The store rejects `max-buckets`. */
  readonly omitsPageSize?: boolean;
  readonly lifecycleDialect?: LifecycleDialect;
  /** The store has bucket tags, and does not promise that a read returns the last write. */
  readonly isEventuallyConsistent?: boolean;
}

/** Backblaze B2 pairs each expiry with a rule that removes the expired delete markers of the same prefix. */
const PAIRED_MARKER_RULES: LifecycleDialect = {
  problem(rules) {
    if (!rules.every(isByPrefixAndAge))
      return "Backblaze B2 supports only enabled rules with a prefix and a number of days";
    return rules.some((rule) => isImplied(rule, rules))
      ? "Backblaze B2 always removes expired delete markers where objects expire, so that needs no rule"
      : undefined;
  },
  toStore: (rules) =>
    rules.flatMap((rule) =>
      rule.Expiration?.Days ? [rule, { ...markerRule(rule), ID: rule.ID && `${rule.ID}_marker` }] : [rule],
    ),
  fromStore: (rules) => rules.filter((rule) => !isImplied(rule, rules)),
};

function markerRule(rule: Rule): Rule {
  const Filter = { Prefix: filterOf(rule).Prefix ?? "" };
  return { Status: "Enabled", Filter, Expiration: { ExpiredObjectDeleteMarker: true } };
}

function isImplied(rule: Rule, rules: readonly Rule[]): boolean {
  return rules.some((other) => other.Expiration?.Days && sameRules([markerRule(other)], [rule]));
}

function isByPrefixAndAge(rule: Rule): boolean {
  const { Expiration, NoncurrentVersionExpiration, AbortIncompleteMultipartUpload } = rule;
  const supported: Rule = {
    ...markerRule(rule),
    Expiration: { ...Expiration, Date: undefined },
    NoncurrentVersionExpiration: { NoncurrentDays: NoncurrentVersionExpiration?.NoncurrentDays },
    AbortIncompleteMultipartUpload,
  };
  return sameRules([supported], [rule]);
}

function withoutTags(reason: string): Unsupported {
  return { records: reason, tags: reason, emptyOnDelete: `${reason}, so the driver never deletes objects` };
}

function lacking(store: string, ...features: Feature[]): Unsupported {
  return Object.fromEntries(features.map((feature) => [feature, `the S3 API of ${store} cannot set this`]));
}

const OTHER_FORMAT = "Google Cloud Storage does not use the format of S3 for this setting";

/** By the domain of the endpoint. */
const HOSTED_STORES: Readonly<Record<string, HostedStore>> = {
  "r2.cloudflarestorage.com": {
    unsupported: {
      ...withoutTags("Cloudflare R2 has no bucket tags"),
      ...lacking("Cloudflare R2", "policy", "website"),
    },
    omitsPageSize: true,
  },
  "backblazeb2.com": {
    unsupported: {
      ...withoutTags("Backblaze B2 has no bucket tags"),
      ...lacking("Backblaze B2", "policy", "website"),
    },
    lifecycleDialect: PAIRED_MARKER_RULES,
  },
  "your-objectstorage.com": {
    unsupported: {
      ...withoutTags("Hetzner Object Storage has no bucket tags"),
      ...lacking("Hetzner Object Storage", "website", "encryption"),
    },
  },
  "digitaloceanspaces.com": {
    unsupported: withoutTags("DigitalOcean Spaces has no bucket tags"),
    omitsLocation: true,
  },
  "scw.cloud": { isEventuallyConsistent: true },
  "wasabisys.com": { isEventuallyConsistent: true },
  "storage.googleapis.com": {
    unsupported: {
      ...withoutTags("the labels of Google Cloud Storage cannot hold the driver's tags"),
      lifecycleRules: OTHER_FORMAT,
      corsRules: OTHER_FORMAT,
      website: OTHER_FORMAT,
      encryption: OTHER_FORMAT,
      objectLock: OTHER_FORMAT,
      policy: OTHER_FORMAT,
    },
  },
};

/** The known differences of the store at an endpoint. Empty for any other store. */
export function hostedStore(endpoint = ""): HostedStore {
  if (URL.canParse(endpoint) && isAtAmazon(endpoint)) return { isEventuallyConsistent: true };
  const host = `.${URL.parse(endpoint)?.hostname ?? ""}`;
  return Object.entries(HOSTED_STORES).find(([domain]) => host.endsWith(`.${domain}`))?.[1] ?? {};
}

/** True for Amazon S3, which is also the default endpoint, and for the other hosted stores that are known. */
export function isHosted(endpoint: string | undefined): boolean {
  return endpoint === undefined || Object.keys(hostedStore(endpoint)).length > 0;
}
