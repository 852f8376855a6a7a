import { parseRights } from "../../contracts/extension/key-rights";
import { allowsEveryone } from "../../contracts/extension/policy";
import {
  policyWarnings,
  rightsWarnings,
  storeProducts,
  websiteWarnings,
  type StoreProduct,
} from "../../contracts/extension/store-warnings";
import type { DriverReference } from "../../driver/reference";
import type { RunContext } from "../../run/context";
import { isUnknown, readRecord, readStringMap } from "../../util/values";

interface Declared {
  readonly parameters?: unknown;
  readonly settings?: unknown;
  readonly existingAccount?: unknown;
}

interface Inputs extends Declared {
  readonly driver: DriverReference;
  readonly logicalName: string;
  readonly name?: string;
  readonly bucketName?: string;
}

/** Gives the driver's warnings about a change in the preview. They are the same lines, so an update prints each once. */
export function warnOfStoreLimits(
  ctx: RunContext,
  kind: "bucket" | "access",
  olds: Declared,
  news: Inputs,
): void {
  const product = storeProducts.find((known) => known === ctx.drivers.of(news.driver.seed).product);
  if (product === undefined) return;
  const [warningsOf, bucket] = kind === "bucket" ? [ofBucket, news.name] : [ofAccess, news.bucketName];
  const earlier = warningsOf(product, olds);
  for (const text of warningsOf(product, news).filter((each) => !earlier.includes(each))) {
    if (bucket === undefined || isUnknown(bucket)) ctx.log.warn(kind, news.logicalName, text);
    else ctx.log.warn("bucket", bucket, text);
  }
}

function ofAccess(product: StoreProduct, { parameters, existingAccount }: Declared): string[] {
  if (existingAccount !== undefined) return [];
  const given = readStringMap(parameters);
  return rightsWarnings(product, [{ ...parseRights((name) => given[name]), mode: given["accessMode"] }]);
}

function ofBucket(product: StoreProduct, { settings }: Declared): string[] {
  const { policy = "", publicRead, website } = readRecord(settings);
  if (typeof policy !== "string" || isUnknown(policy)) return [];
  return [
    ...policyWarnings(product, policy),
    ...(website ? websiteWarnings(product, Boolean(publicRead) || allowsEveryone(policy)) : []),
  ];
}
