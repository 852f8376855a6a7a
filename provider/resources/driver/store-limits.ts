import { policyOf } from "../../contracts/extension/convert";
import { ineffectiveDeny } from "../../contracts/extension/ineffective-deny";
import { parseRights } from "../../contracts/extension/key-rights";
import { allowsEveryone } from "../../contracts/extension/policy";
import {
  policyWarnings,
  rightsWarnings,
  storeProducts,
  websiteWarnings,
  type StoreProduct,
} from "../../contracts/extension/store-warnings";
import { hasTrait } from "../../contracts/traits";
import type { DriverReference } from "../../driver/reference";
import type { CheckFailures } from "../../pulumi/check-failures";
import type { RunContext } from "../../run/context";
import { containsUnknown, isUnknown, readRecord, readString, readStringMap } from "../../util/values";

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
  const product = productOf(ctx, news.driver);
  if (product === undefined) return;
  const [warningsOf, bucket] = kind === "bucket" ? [ofBucket, news.name] : [ofAccess, news.bucketName];
  const earlier = warningsOf(product, olds);
  for (const text of warningsOf(product, news).filter((each) => !earlier.includes(each))) {
    if (bucket === undefined || isUnknown(bucket)) ctx.log.warn(kind, news.logicalName, text);
    else ctx.log.warn("bucket", bucket, text);
  }
}

/** The kind of store that a bundled driver has reported to its Driver. */
export function productOf(ctx: RunContext, { seed }: DriverReference): StoreProduct | undefined {
  return storeProducts.find((known) => known === ctx.drivers.of(seed).product);
}

/** Rejects a bucket's new Deny statement that its store would ignore. */
export function rejectIneffectiveDeny(
  ctx: RunContext,
  failures: CheckFailures,
  olds: Declared,
  news: Inputs & { readonly existingBucketId?: unknown },
): void {
  // The policy of an adopted bucket is compared with the one in the store, before it is written.
  if (!hasTrait(news.driver, "hasS3Features") || Boolean(news.existingBucketId)) return;
  const [before, after] = [policiesOf(olds), policiesOf(news)];
  const earlier = Object.values(before).filter((policy) => policy !== undefined);
  for (const input of ["settings.policy", "bucketPolicy"] as const) {
    const problem = ineffectiveDeny(productOf(ctx, news.driver), after[input] ?? "", earlier);
    if (problem !== undefined) failures.add(input, problem, "SettingRejected");
  }
}

/** The policy that each input declares. It is `undefined` if the preview does not know all of it. */
function policiesOf({ settings, parameters }: Declared) {
  const { policy, publicRead } = readRecord(settings);
  const declared = { policy: readString(policy), publicRead: publicRead === true };
  const { bucketPolicy = "" } = readStringMap(parameters);
  return {
    "settings.policy": containsUnknown([policy, publicRead]) ? undefined : policyOf(declared),
    bucketPolicy: isUnknown(bucketPolicy) ? undefined : bucketPolicy,
  };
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
