import * as pulumi from "@pulumi/pulumi";
import type { DriverReference } from "../../driver/reference";
import { connectionSettingsOf } from "../../driver/settings";
import { resolveInput } from "../../pulumi/derive";
import { DynamicResource } from "../../pulumi/resource";
import { isRecord, readRecord, sameValue } from "../../util/values";
import { reachesOtherAddress } from "./other-address";

/** The settings that hold credentials, or the address that belongs to them. */
const connectionKeys = ["s3", "postgres", "pod", "endpoint", "tls", "command", "environment"];

/**
 * Passes a Driver's declared settings to the provider in `refresh --run-program` and `destroy --run-program`.
 *
 * Those commands give a provider only the state, whose credentials may have expired. They do perform reads, so a Driver
 * whose outputs differ from its declaration reads a notice. An ordinary update stores the settings and reads nothing.
 * The notice has all settings, so that new credentials never go to a stored address.
 *
 * @returns Resolves once the provider has the settings. A refresh reads each resource as soon as it is registered.
 */
export async function announceSettings(
  name: string,
  driver: pulumi.CustomResource,
  settings: pulumi.Inputs,
  { ignoreChanges = [] }: pulumi.CustomResourceOptions,
): Promise<void> {
  const stored = async (key: string): Promise<unknown> =>
    (await resolveInput<unknown>(Reflect.get(driver, key))).value;
  const isIgnored = (key: string) =>
    ignoreChanges.some((path) => ["*", key].includes(path.split(/[.[]/)[0] ?? ""));
  const compared = connectionKeys.filter((key) => settings[key] !== undefined);
  if (compared.some(isIgnored)) return;
  // A preview knows no seed for a Driver that changes, and a destroy none for one that does not exist.
  const [seed, { value }] = await Promise.all([stored("seed"), resolveInput(settings)]);
  if (seed === undefined || value === undefined) return;
  const declared = readRecord(value);
  const isSame = await Promise.all(compared.map(async (key) => sameValue(await stored(key), declared[key])));
  // The recorded name and cluster stay, so that another driver or cluster is still rejected.
  const recorded = { seed, driverName: await stored("driverName"), clusterUid: await stored("clusterUid") };
  const reference = { ...declared, ...recorded };
  if (isSame.every(Boolean)) unchanged.set(driver, { name, reference });
  else await resolveInput(new SettingsNotice(name, driver, "declaredSettings", reference).id);
}

/** The Drivers whose state entry has their declared settings, until a notice has passed those on. */
const unchanged = new WeakMap<pulumi.CustomResource, { readonly name: string; readonly reference: object }>();

/**
 * Passes a Driver's stored settings to the provider if the state of one of its accesses has another address, as after a
 * failed update. `destroy --run-program` then revokes at both addresses. After an ordinary update, the two agree.
 */
export function announceNewAddress(driver: pulumi.CustomResource, access: pulumi.CustomResource): void {
  const announce = async () => {
    // The access was registered with the Driver's seed, so `announceSettings` has finished.
    const { value } = await resolveInput<unknown>(Reflect.get(access, "driver"));
    const found = unchanged.get(driver);
    if (found === undefined || !isRecord(value)) return;
    const settingsOf = (settings: object) => connectionSettingsOf(settings as DriverReference);
    if (!reachesOtherAddress(settingsOf(value), settingsOf(found.reference))) return;
    unchanged.delete(driver);
    new SettingsNotice(found.name, driver, "storedSettings", found.reference);
  };
  // A failed registration reports its error itself.
  announce().catch(() => undefined);
}

class SettingsNotice extends DynamicResource {
  constructor(
    name: string,
    driver: pulumi.CustomResource,
    input: "declaredSettings" | "storedSettings",
    reference: object,
  ) {
    const props = { [input]: pulumi.secret(JSON.stringify(reference)) };
    const opts = { id: name, parent: driver, protect: false };
    super("cosi", "SettingsNotice", "resources/driver/settings-notice", name, props, opts);
  }
}
