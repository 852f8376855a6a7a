// Connects the key of an AppBucket, AppBucketAccess or AppDatabase to the component's Secret, in both modes.
import { addressOutput } from "../contracts/credentials/masking";
import type { DriverReference } from "../driver/reference";
import { fieldAt, stringAt } from "../kubernetes/fields";
import { requireRestartRights } from "../keys/restart";
import type { CompleteProvider } from "../pulumi/hosted";
import type { AccessRecord, KeyAddress } from "../run/access-records";
import type { RunContext } from "../run/context";
import { holdsSecret, sameValue } from "../util/values";
import { sameReference } from "./driver/driver-reference";

type KeyInputs = object & { readonly driver?: DriverReference };

/** Together with the driver, these decide the endpoint and the region of a key. */
const addressInputs = ["bucketName", "bucketId", "defaultRegion", "endpointOverride", "claimUid", "spec"];

/** Announces a rotation to the Secret, and checks the rights for `restartWorkloads` before the key changes. */
export function withAppKey<Inputs extends KeyInputs, Outputs extends Inputs>(
  ctx: RunContext,
  recordOf: (key: Inputs) => AccessRecord,
  provider: CompleteProvider<Inputs, Outputs>,
): CompleteProvider<Inputs, Outputs> {
  async function requireRights(key: Inputs): Promise<void> {
    const { secret } = recordOf(key);
    if (secret?.restartWorkloads === true)
      await requireRestartRights(await ctx.clusters.connect(secret.kubernetes ?? {}), secret);
  }

  return {
    ...provider,
    async diff(id, olds, news) {
      const result = await provider.diff(id, olds, news);
      const record = recordOf(olds);
      const isReplaced = (result.replaces ?? []).length > 0;
      const deletesFirst = isReplaced && result.deleteBeforeReplace === true;
      // A refresh also calls diff, without a program.
      if (record.declaredAs !== undefined && !deletesFirst && keepsAddress(olds, news))
        record.plan = { isReplaced, address: publicAddress(olds, news) };
      return result;
    },
    create: (inputs) => requireRights(inputs).then(() => provider.create(inputs)),
    update: (id, olds, news) => requireRights(news).then(() => provider.update(id, olds, news)),
    // Some replacements delete first. A key that is removed from the program is not declared, and needs no rights.
    delete: (id, olds) => requireRights(olds).then(() => provider.delete(id, olds)),
  };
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
