import { type Connection, connectionTo } from "../../driver/connection";
import { sameDriverName } from "../../contracts/driver-name";
import { secretSettings } from "./secret-settings";
import { podLocation } from "../../driver/pod/settings";
import { postgresLocation } from "../../driver/postgres-settings";
import { s3Location } from "../../driver/s3-settings";
import { objectLocation } from "../../driver/service/settings";
import { connectionSettingsOf } from "../../driver/settings";
import { containsUnknown, isUnknown, sameValue, withoutNulls } from "../../util/values";
import { type DriverReference, type ReferenceInput, sharesIds } from "../../driver/reference";
import type { RunContext } from "../../run/context";

/** Connects with the Driver's current settings and the recorded contract. */
export function connect(ctx: RunContext, reference: DriverReference): Connection {
  return connectionTo(ctx.connections, connectionSettingsOf(ctx.drivers.current(reference)));
}

/** The name that the driver must currently report. */
export function driverNameOf(ctx: RunContext, reference: DriverReference): string {
  return ctx.drivers.current(reference).driverName;
}

/**
 * Returns the reference to store. The outputs of an updated Driver are unknown in a preview, so its name and seed
 * are taken from the state. The resource keeps its owner while it stays on the same driver.
 *
 * @param olds The stored reference, if the resource exists.
 */
export function keepIdentity(
  ctx: RunContext,
  olds: DriverReference | undefined,
  given: ReferenceInput,
): DriverReference {
  const { id, ...news } = withoutNulls(given);
  if (olds === undefined) return news;
  const seed = seedOf(ctx, olds, news.seed, id);
  const kept = {
    ...news,
    driverName: isUnknown(news.driverName) && seed === olds.seed ? olds.driverName : news.driverName,
    seed,
  };
  const ownerSeed = olds.ownerSeed ?? olds.seed;
  return ownerSeed === seed || isOtherDriver(olds, kept) ? kept : { ...kept, ownerSeed };
}

/** The plugin passes no id. There, the seed is unknown only for a new Driver. */
function seedOf(ctx: RunContext, olds: DriverReference, seed: string, id: string | undefined): string {
  if (!isUnknown(seed) || id === undefined || isUnknown(id)) return seed;
  return ctx.drivers.seedOf(id, olds.seed) ?? seed;
}

/** The stored reference, updated with the Driver's settings in this run. */
export function currentReference(ctx: RunContext, recorded: DriverReference): DriverReference {
  const { seed, ownerSeed } = recorded;
  const found = ctx.drivers.current(recorded);
  const owner = ownerSeed === undefined ? {} : { ownerSeed };
  const current = { ...connectionSettingsOf(found), driverName: found.driverName, seed, ...owner };
  return sameReference(recorded, current) ? recorded : current;
}

/** Marks the secret settings of a reference. */
export function referenceOutput(reference: DriverReference): DriverReference {
  return secretSettings(reference);
}

/** Compares references after applying default timeouts. */
export function sameReference(olds: DriverReference, news: DriverReference): boolean {
  const [before, after] = [olds, news].map((given) => ({ ...given, ...connectionSettingsOf(given) }));
  return sameValue(before, after);
}

/**
 * True if the resource switches to another Driver resource with a different name, location or incompatible
 * contract. Moving or renaming the same Driver does not count, and neither do unknown names or locations.
 */
export function isOtherDriver(olds: DriverReference, news: DriverReference): boolean {
  // The whole reference is unknown when the engine computes the dependents of a replacement.
  if (isUnknown(news) || olds.seed === news.seed) return false;
  if (!sharesIds(olds.contract, news.contract)) return true;
  if (!isUnknown(news.driverName) && !sameDriverName(olds.driverName, news.driverName)) return true;
  const after = connectionOf(news);
  return connectionOf(olds).some(
    (part, index) => !containsUnknown(after[index]) && !sameValue(part, after[index]),
  );
}

/** The location includes the TLS server name but not the certificates, which get renewed. */
function connectionOf({
  endpoint,
  tls,
  command,
  environment,
  s3,
  postgres,
  pod,
  clusterUid,
}: DriverReference): unknown[] {
  // All AWS accounts share an address, so the credential source is part of the location there.
  const account =
    (s3?.service ?? s3?.endpoint) === undefined
      ? [s3?.profile, s3?.credentialsFromEnv, s3?.accessKeyId, objectLocation(s3?.credentialsFromSecret)]
      : [];
  return [
    [endpoint, isUnknown(tls) ? tls : tls?.serverName, podLocation(pod)],
    // A cluster is identified by its UID, so a renewed kubeconfig changes nothing.
    [endpoint, podLocation(pod), clusterUid ?? (pod ?? (s3 ?? postgres)?.service)?.context],
    [command, s3Location(s3), postgresLocation(postgres), account],
    environment,
  ];
}
