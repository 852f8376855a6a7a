import type { DriverNaming } from "../contract";

/**
 * The proposal announces a name pattern but never defines it, so any name is valid. Source: COSI proposal of
 * 2020-02-27, Driver Naming.
 */
export const anyNaming: DriverNaming = {
  form: "the name that classes have as their provisioner",
  problem: (name) => (name === "" ? `is "": give ${anyNaming.form}` : undefined),
  ownName: (recorded) => recorded,
};
