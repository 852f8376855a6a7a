/** An AWS partition, which has separate regions, accounts and endpoints. */
export interface Partition {
  /** The name used in ARNs. */
  readonly name: string;
  /** The DNS suffix of its endpoints. */
  readonly domain: string;
  /** The DNS suffix of its dual-stack endpoints. */
  readonly dualStackDomain: string;
  /** The signing region of IAM requests. */
  readonly iamRegion: string;
}

/** The store's region and endpoints. A missing endpoint defaults to AWS. */
export interface StoreLocation {
  readonly region: string;
  readonly iamEndpoint: string | undefined;
}

const COMMON: Partition = {
  name: "aws",
  domain: "amazonaws.com",
  dualStackDomain: "api.aws",
  iamRegion: "us-east-1",
};

/** The other partitions, by region prefix. Source: the AWS SDK's `partitions.json` and IAM endpoint rules. */
const OTHERS: readonly (readonly [string, Partition])[] = [
  ["cn-", partition("aws-cn", "amazonaws.com.cn", "api.amazonwebservices.com.cn", "cn-north-1")],
  ["us-gov-", partition("aws-us-gov", "amazonaws.com", "api.aws", "us-gov-west-1")],
  ["eusc-", partition("aws-eusc", "amazonaws.eu", "api.amazonwebservices.eu", "eusc-de-east-1")],
  ["us-iso-", partition("aws-iso", "c2s.ic.gov", "api.aws.ic.gov", "us-iso-east-1")],
  ["us-isob-", partition("aws-iso-b", "sc2s.sgov.gov", "api.aws.scloud", "us-isob-east-1")],
  ["eu-isoe-", partition("aws-iso-e", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk", "eu-isoe-west-1")],
  ["us-isof-", partition("aws-iso-f", "csp.hci.ic.gov", "api.aws.hci.ic.gov", "us-isof-south-1")],
];

/** Returns the partition of a region, or the standard partition for an unknown region. */
export function partitionOf(region: string): Partition {
  return OTHERS.find(([beginning]) => region.startsWith(beginning))?.[1] ?? COMMON;
}

/** The URL of Amazon S3 in a region. */
export function amazonS3Url(region: string): string {
  return `https://s3.${region}.${partitionOf(region).domain}`;
}

/** The URL of AWS STS in a region. */
export function amazonStsUrl(region: string): string {
  return `https://sts.${region}.${partitionOf(region).domain}`;
}

/** True for AWS endpoints, including dual-stack, FIPS and VPC endpoints. */
export function isAtAmazon(url: string): boolean {
  const { hostname } = new URL(url);
  const domains = [COMMON, ...OTHERS.map(([, other]) => other)].flatMap((all) => [
    all.domain,
    all.dualStackDomain,
  ]);
  return domains.some((domain) => hostname.endsWith(`.${domain}`));
}

/** The partition for ARNs in policies. Self-hosted stores use `aws` in every region; SeaweedFS rejects any other. */
export function policyPartition({ region, iamEndpoint }: StoreLocation): string {
  return isAmazonIam(iamEndpoint) ? partitionOf(region).name : COMMON.name;
}

/**
 * The signing region of IAM requests. With an explicit endpoint, the SDK signs for the configured region, but AWS
 * accepts only one region per partition, and so does Wasabi.
 */
export function iamRegion({ region, iamEndpoint }: StoreLocation): string {
  if (URL.parse(iamEndpoint ?? "")?.hostname.endsWith(".wasabisys.com") === true) return COMMON.iamRegion;
  return isAmazonIam(iamEndpoint) ? partitionOf(region).iamRegion : region;
}

/** True if the IAM API is that of AWS. */
export function isAmazonIam(endpoint: string | undefined): boolean {
  return endpoint === undefined || isAtAmazon(endpoint);
}

function partition(name: string, domain: string, dualStackDomain: string, iamRegion: string): Partition {
  return { name, domain, dualStackDomain, iamRegion };
}
