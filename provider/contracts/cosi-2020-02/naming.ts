import type { DriverNaming } from "../contract";

/**
 * The proposal announces a name pattern but never defines it, so any name is valid. Source: COSI proposal of
 * 2020-02-27, Driver Naming.
 */
export const anyNaming: DriverNaming = {
  format: "the provisioner name of the classes",
  problem: (name) => (name === "" ? `is empty. Set it to ${anyNaming.format}` : undefined),
  ownName: (recorded) => recorded,
};
