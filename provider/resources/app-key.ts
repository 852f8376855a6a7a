// Connects the key of an AppBucket, AppBucketAccess or AppDatabase to the component's Secret, in both modes.
import type * as pulumi from "@pulumi/pulumi";
import { addressOutput } from "../contracts/credentials/masking";
import type { DriverReference } from "../driver/reference";
import { fieldAt, stringAt } from "../kubernetes/fields";
import { requireRestartRights } from "../keys/restart";
import type { AccessRecord, KeyAddress } from "../run/access-records";
import type { RunContext } from "../run/context";
import { holdsSecret, sameValue } from "../util/values";
import { sameReference } from "./driver/driver-reference";

type KeyInputs = object & { readonly driver?: DriverReference };

/** Together with the driver, these decide the endpoint and the region of a key. */
const addressInputs = ["bucketName", "bucketId", "defaultRegion", "endpointOverride", "claimUid", "spec"];

/** Call before a key changes. Some replacements delete first. A removed key has no declared Secret, and needs no rights. */
export async function requireRightsToRestart(ctx: RunContext, { secret }: AccessRecord): Promise<void> {
  if (secret?.restartWorkloads === true)
    await requireRestartRights(await ctx.clusters.connect(secret.kubernetes ?? {}), secret);
}

/** Announces the result of an access's `diff` to the `check` of its Secret. */
export function announceToSecret(
  record: AccessRecord,
  olds: KeyInputs,
  news: KeyInputs,
  { replaces = [], deleteBeforeReplace = false }: pulumi.dynamic.DiffResult,
): void {
  const isReplaced = replaces.length > 0;
  if (!(isReplaced && deleteBeforeReplace) && keepsAddress(olds, news))
    record.expect({ plan: { isReplaced, address: publicAddress(olds, news) } });
}

/** False if an input is unknown, so that an update confirms whatever its preview has predicted. */
function keepsAddress(olds: KeyInputs, news: KeyInputs): boolean {
  if (olds.driver && news.driver && !sameReference(olds.driver, news.driver)) return false;
  return addressInputs.every((name) => sameValue(fieldAt(olds, name), fieldAt(news, name)));
}

function publicAddress(olds: KeyInputs, news: KeyInputs): KeyAddress | undefined {
  const address = {
    endpoint: stringAt(olds, "credentials", "endpoint"),
    region: stringAt(olds, "credentials", "region"),
  };
  const isSecret = ["secretEndpoint", "secretRegion"].some((flag) => fieldAt(news, flag) === true);
  return address.endpoint === null || isSecret || holdsSecret(addressOutput(address)) ? undefined : address;
}
