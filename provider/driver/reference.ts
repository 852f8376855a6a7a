import type { StoredSettings } from "./settings";
import type { ContractName } from "../contracts/contract";
import { traitsOf } from "../contracts/traits";
import { isUnknown } from "../util/values";

/** A driver's connection and identity. Every bucket and access stores a copy, because `destroy` runs no program. */
export interface DriverReference extends StoredSettings {
  /** Verified against the connected driver before each call. */
  driverName: string;
  /** The Driver's random seed for generated names. */
  seed: string;
  /**
   * Seed of the Driver that created the resource, if that Driver was since renamed without an alias. The store may
   * have recorded it as the owner.
   *
   * @default `seed`
   */
  ownerSeed?: string;
}

/** A reference as an input. Omitted fields can be `null`. */
export interface ReferenceInput extends DriverReference {
  /** The Driver's resource id. Unknown in the preview of its creation, and absent in the plugin. */
  id?: string;
}

/** False if ids of one contract are invalid in the other. Unknown values count as compatible. */
export function sharesIds(one: ContractName | undefined, other: ContractName | undefined): boolean {
  if (one === undefined || other === undefined || isUnknown(one) || isUnknown(other)) return true;
  return traitsOf(one)?.family === traitsOf(other)?.family;
}
