import type { DriverReference } from "../driver/reference";
import { sharesIds } from "../driver/contract-ids";
import { select } from "../util/select";
import { containsUnknown, isUnknown } from "../util/values";
import { describeDriver, isPlaceKnown, placeOf, type ConnectionSettings } from "../driver/settings";
import { digest } from "../util/digest";

/** How a driver is reached, and the name against which it is checked. */
export type ResolvedDriver = Omit<DriverReference, "seed" | "ownerSeed">;

/**
 * Where the Driver resources of this run lead. What the state holds of a bucket or an access is what was so when it was
 * written: a Driver may have moved since, and an entry that goes is never written again.
 */
export class Drivers {
  readonly #found = new Map<string, ResolvedDriver>();
  readonly #seeds = new Map<string, Set<string>>();

  /** Notes how a Driver resource is reached now, once all of it is known. What the state has of its users is no word on that. */
  record(reference: DriverReference): void {
    if (!containsUnknown(reference)) this.#found.set(reference.seed, reference);
  }

  /** Notes a Driver resource of the state. Below several parents there may be several of one id. */
  recordSeed(id: string, seed: string): void {
    this.#seeds.set(id, new Set([...(this.#seeds.get(id) ?? []), seed]));
  }

  /**
   * Seed of the Driver resource of this id, which the state has and a preview does not know.
   *
   * @param before Seed that the user of the Driver has in the state; the Driver is still that one unless the run knows better.
   * @returns `undefined` if it is one of several others.
   */
  seedOf(id: string, before: string): string | undefined {
    const seeds = this.#seeds.get(id);
    if (seeds === undefined || seeds.has(before)) return before;
    const [seed, ...others] = seeds;
    return others.length === 0 ? seed : undefined;
  }

  /**
   * The driver as it is reached now; as it is recorded, where the run knows nothing newer. Where the Driver has another
   * contract by now, the recorded one stays, with who the driver is by that: its ids mean nothing in another.
   */
  current(recorded: DriverReference): ResolvedDriver {
    const found = this.#found.get(recorded.seed);
    if (found === undefined) return recorded;
    if (sharesIds(recorded.contract, found.contract)) return found;
    const reached = { ...found };
    delete reached.identityMethod;
    return { ...reached, ...select(recorded, ["contract", "driverName", "identityMethod"]) };
  }
}

/** A Driver resource of the program, by the name that its classes have as their provisioner. */
export interface NamedDriver {
  /** What the program calls the resource. */
  readonly logicalName: string;
  readonly driverName: string;
  readonly settings: ConnectionSettings;
}

/**
 * Where the drivers of this run are, by their names. A contract that has no call for a name has nothing else that keeps a call
 * from a driver of the same name elsewhere. Source: COSI proposal of 2020-02-27, Unique Driver Names.
 */
export class DriverNames {
  readonly #known = new Map<string, NamedDriver & { readonly place: string }>();

  /** What is wrong with a name that another Driver of the program has for another place, or `undefined`. */
  problem(driver: NamedDriver): string | undefined {
    const { driverName, settings, logicalName } = driver;
    if (isUnknown(driverName) || !isPlaceKnown(settings)) return undefined;
    const place = placeOf(settings);
    const other = this.#known.get(driverName);
    if (other !== undefined && other.logicalName !== logicalName && other.place !== place) {
      return (
        `is ${JSON.stringify(driverName)}, the same as that of the Driver ${other.logicalName}, which is ` +
        `at ${describeDriver(other.settings)}: a name stands for one driver, so give one of them another name`
      );
    }
    this.#known.set(driverName, { ...driver, place });
    return undefined;
  }
}

/**
 * For whom the resources of this run have asked by which names. A driver that records owners answers a name only to the
 * one for whom it was asked first, whatever has become of the Driver resource since. To replace a resource the engine asks
 * `check` a second time, then without the state: what the first one knew is noted here.
 */
export class OwnerSeeds {
  readonly #seeds = new Map<string, string>();

  /**
   * The reference with the owner for whom a resource asks by a name.
   *
   * @param asked What the program calls the resource, and the name.
   * @param inState True if the reference is that of a resource in the state, and has its owner.
   */
  keep(driver: DriverReference, asked: readonly [string, string], inState: boolean): DriverReference {
    if (containsUnknown([asked, driver.seed])) return driver;
    const key = digest(asked);
    if (inState) this.#seeds.set(key, driver.ownerSeed ?? driver.seed);
    const ownerSeed = this.#seeds.get(key) ?? driver.seed;
    return inState || ownerSeed === driver.seed ? driver : { ...driver, ownerSeed };
  }
}
