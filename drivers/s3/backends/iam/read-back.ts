import { isAmazonIam } from "../../aws-partition";
import type { StoreConfig } from "../../config";
import { UNTIL_GONE_MS, requireRevoked } from "../../core/read-back";
import { UNTIL_VISIBLE_MS } from "../../core/stale-reads";
import { hostedStore } from "../plain/hosted-stores";

/** Reads a deleted user or role back. AWS may return one for minutes, so its delete is trusted. */
export async function readBackRemoval(
  { iamEndpoint, s3Endpoint }: StoreConfig,
  account: string,
  canLogIn: () => Promise<boolean>,
): Promise<void> {
  if (isAmazonIam(iamEndpoint)) return;
  const isSlow = hostedStore(s3Endpoint).isEventuallyConsistent === true;
  await requireRevoked(account, canLogIn, isSlow ? UNTIL_VISIBLE_MS : UNTIL_GONE_MS);
}
