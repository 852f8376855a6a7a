import { clusterOf, connectionSettingsOf, type ConnectionSettings } from "../../driver/settings";
import type { DriverReference } from "../../driver/reference";
import { secretSettings } from "./secret-settings";
import { stateFormatOf } from "../../pulumi/state-format";

export interface DriverInputs extends ConnectionSettings {
  driverName?: string;
  logicalName: string;
}

export interface DriverOutputs extends ConnectionSettings {
  logicalName: string;
  /** The verified name. */
  driverName: string;
  /** The `driverName` input. */
  demandedDriverName: string | null;
  /** Random seed for generated names. */
  seed: string;
  schemaVersion: number;
}

/** The settings that came from the program. */
export function inputSettings(outputs: DriverOutputs): ConnectionSettings {
  return connectionSettingsOf({ ...outputs, clusterUid: null });
}

export function referenceTo(driver: DriverReference): DriverReference {
  const { driverName, seed } = driver;
  return { ...connectionSettingsOf(driver), driverName, seed };
}

export function outputsOf(inputs: DriverInputs, driverName: string, seed: string): DriverOutputs {
  return secretSettings({
    ...connectionSettingsOf(inputs),
    ...(clusterOf(inputs) === undefined ? {} : { clusterUid: inputs.clusterUid ?? null }),
    logicalName: inputs.logicalName,
    driverName,
    demandedDriverName: inputs.driverName ?? null,
    seed,
    schemaVersion: stateFormatOf(inputs),
  });
}
