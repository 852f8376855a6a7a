// The CLI reads states and previews through this module only.
import { createRequire } from "node:module";
import { commandOf, endpointVariableOf, locationKey, type DriverLocation } from "../driver/settings";
import { pluginPrefix, resourceTypes } from "../models/descriptors";
import { decodeState } from "../pulumi/state-properties";
import { isOwnDynamicType } from "../util/type-token";
import type * as kinds from "./kinds";

type Properties = Readonly<Record<string, unknown>>;

/** Decodes stored inputs to the provider's property names. Resources of other packages are returned unchanged. */
export function readStoredInputs(stored: Properties, type: string): Properties {
  const inputs = readStoredOutputs(stored, type);
  if (!isPluginType(type)) return inputs;
  // Loaded here, because the kinds load Pulumi's SDK and the providers, which is most of a command's start.
  const { kindOf } = createRequire(__filename)("./kinds") as typeof kinds;
  return kindOf(type).toProvider(inputs);
}

/** Decodes stored outputs. After an alias, a plugin resource may still have the encoding of a dynamic one. */
export function readStoredOutputs(stored: Properties, type: string): Properties {
  return isOwnDynamicType(type) || isPluginType(type) ? decodeState(stored) : stored;
}

/** Identifies a stored driver's endpoint without reading the environment, which may differ during the update. */
export function storedDriverLocation(driver: Properties): string {
  const location = driver as DriverLocation;
  const usesEnvironment = location.endpoint === undefined && commandOf(location) === undefined;
  return usesEnvironment ? endpointVariableOf(location) : locationKey(location);
}

function isPluginType(type: string): boolean {
  return type.startsWith(pluginPrefix) && resourceTypes.has(type);
}
