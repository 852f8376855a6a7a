// Dates a new key by the API server's clock, with which the starts of Pods are compared. The clock of the machine that runs
// Pulumi can be off by any amount, because the stores correct or ignore it.
import type { KubernetesClient } from "../../../kubernetes/client";
import { stringAt } from "../../../kubernetes/fields";
import { secretKind } from "../../../kubernetes/object";
import { timestamp } from "../../../keys/key-times";
import type { RunContext } from "../../../run/context";
import { CosiError } from "../../../util/errors";
import type { GrantedAccount, KnownAccount } from "../account";
import { isNewToPods } from "../adopting/adopted-key";
import { adopted } from "../adopting/existing-account";
import type { AccessInputs } from "../inputs";
import { accountOf } from "./replacement";

/** A time before the key reaches its Secret. Without it, every earlier Pod counts as a holder, which is safe. */
export async function keyDate(
  ctx: RunContext,
  inputs: AccessInputs,
  account: KnownAccount,
): Promise<Pick<GrantedAccount, "__adoptedAt">> {
  const { record, secrets } = accountOf(ctx, inputs);
  // The Secret of a claim's access is as new as its first key, so only a later key needs a date.
  const secret = record.appSecret ?? (record.replaced && secrets[0]);
  if (secret === undefined || (adopted(inputs) !== undefined && !isNewToPods(ctx, inputs, account)))
    return {};
  try {
    const client = await ctx.clusters.connect(secret.kubernetes ?? {});
    const offset = await client.once("clock offset", () => clockOffset(client, secret.namespace));
    const now = timestamp(Math.floor((Date.now() + offset) / 1000) * 1000);
    return now === null ? {} : { __adoptedAt: now };
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    return {};
  }
}

/** How far the API server's clock is ahead at least, in milliseconds. A dry run needs no right beyond those for the Secret. */
async function clockOffset(client: KubernetesClient, namespace: string): Promise<number> {
  const metadata = { namespace, name: "pulumi-cosi-clock" };
  const unsaved = await client.create(secretKind, { metadata }, { dryRun: true });
  return Date.parse(stringAt(unsaved, "metadata", "creationTimestamp") ?? "") - Date.now();
}
