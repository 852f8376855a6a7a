import { type DriverReference, sharesIds } from "../driver/reference";
import { select } from "../util/select";
import { containsUnknown, isUnknown, digest } from "../util/values";
import { describeDriver, isLocationKnown, locationKey, type ConnectionSettings } from "../driver/settings";

/** Connection settings and the expected driver name. */
export type ResolvedDriver = Omit<DriverReference, "seed" | "ownerSeed">;

/**
 * The current settings of each Driver resource. A bucket or access that is being deleted still has the settings
 * of its last update, although the driver may have moved.
 */
export class Drivers {
  readonly #found = new Map<string, ResolvedDriver>();
  readonly #seeds = new Map<string, Set<string>>();

  /**
   * Records a Driver resource's own settings once they are fully known. Never pass the copy in a bucket's state.
   */
  record(reference: DriverReference): void {
    if (!containsUnknown(reference)) this.#found.set(reference.seed, reference);
  }

  /** The seeds of the Drivers that this run has seen so far. */
  seeds(): string[] {
    return [...this.#found.keys()];
  }

  /** Records a Driver in the state. Drivers with different parents can share an id. */
  recordSeed(id: string, seed: string): void {
    this.#seeds.set(id, new Set([...(this.#seeds.get(id) ?? []), seed]));
  }

  /**
   * Looks up a Driver's seed when it is unknown in a preview.
   *
   * @param before The seed in the dependent's state, which applies unless the id belongs to another Driver.
   * @returns `undefined` if the id is ambiguous.
   */
  seedOf(id: string, before: string): string | undefined {
    const seeds = this.#seeds.get(id);
    if (seeds === undefined || seeds.has(before)) return before;
    const [seed, ...others] = seeds;
    return others.length === 0 ? seed : undefined;
  }

  /**
   * Returns the current settings, or the recorded ones if the run has none. After a change to a contract with
   * incompatible ids, the recorded contract and identity still apply.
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

export interface NamedDriver {
  /** The Pulumi resource name. */
  readonly logicalName: string;
  readonly driverName: string;
  readonly settings: ConnectionSettings;
}

/**
 * Enforces unique driver names. Without an identity call, nothing else keeps a request from the wrong driver.
 * Source: COSI proposal of 2020-02-27, Unique Driver Names.
 */
export class DriverNames {
  readonly #known = new Map<string, NamedDriver & { readonly endpoint: string }>();

  /** Registers a driver. Returns a message if another Driver uses the name for a different endpoint. */
  problem(driver: NamedDriver): string | undefined {
    const { driverName, settings, logicalName } = driver;
    if (isUnknown(driverName) || !isLocationKnown(settings)) return undefined;
    const endpoint = locationKey(settings);
    const other = this.#known.get(driverName);
    if (other !== undefined && other.logicalName !== logicalName && other.endpoint !== endpoint) {
      return (
        `is ${JSON.stringify(driverName)}, which Driver ${other.logicalName} at ` +
        `${describeDriver(other.settings)} already uses. Give each driver a unique name.`
      );
    }
    this.#known.set(driverName, { ...driver, endpoint });
    return undefined;
  }
}

/**
 * Preserves the owner of a name across a replacement. A driver that records owners serves a name only to its
 * first owner, but the engine's second `check` of a replacement does not receive the old inputs.
 */
export class OwnerSeeds {
  readonly #seeds = new Map<string, string>();

  /**
   * Returns the reference with the name's original owner.
   *
   * @param request The resource's name in the program, and the name that it sends.
   * @param inState The reference comes from the state and already has its owner.
   */
  keep(driver: DriverReference, request: readonly [string, string], inState: boolean): DriverReference {
    if (containsUnknown([request, driver.seed])) return driver;
    const key = digest(request);
    if (inState) this.#seeds.set(key, driver.ownerSeed ?? driver.seed);
    const ownerSeed = this.#seeds.get(key) ?? driver.seed;
    return inState || ownerSeed === driver.seed ? driver : { ...driver, ownerSeed };
  }
}
